#include "sql/engine/exec/joined_rows.h"

#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/step.h"

namespace sql {

void JoinedRows::Begin(Row left) {
  left_ = std::move(left);
  both_.clear();
  matched_ = false;
}

void JoinedRows::Rewind() {
  evaluator_.reset();
  waits_ = false;
  Begin({});
}

absl::StatusOr<bool> JoinedRows::Show(const Row& right, Batch* rows) {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (needs_right() && !evaluator_) {
    if (both_.empty()) {
      both_.reserve(left_width_ + right_width_);
      both_.assign(left_.begin(), left_.end());
    }
    both_.resize(left_width_);
    both_.insert(both_.end(), right.begin(), right.end());
  }
  ASSIGN_OR_RETURN(const bool matches, Matches());
  if (!matches && !waits_) CountFigure(context_, &StepFigures::removed);
  if (!matches) return false;
  matched_ = true;
  if (gives_both()) rows->push_back(std::exchange(both_, Row()));
  return true;
}

absl::StatusOr<bool> JoinedRows::Matches() {
  if (condition_ == nullptr) return true;
  // For NOT IN, a comparison that yields null counts as a match.
  const bool null_matches = kind_ == JoinKind::kNullAnti;
  if (!evaluator_) {
    evaluator_.emplace(*condition_, On(&context_, &both_),
                       null_matches ? Evaluator::Use::kValue : Evaluator::Use::kFilter);
    waits_ = !evaluator_->Run();
  }
  if (waits_) return false;
  const absl::StatusOr<Datum> value = evaluator_->TakeValue();
  evaluator_.reset();
  RETURN_IF_ERROR(value.status());
  return value->is_null() ? null_matches : value->boolean();
}

void JoinedRows::End(Batch* rows) {
  switch (kind_) {
    case JoinKind::kInner:
    case JoinKind::kRight:
      return;
    case JoinKind::kLeft:
    case JoinKind::kFull:
      if (matched_) return;
      left_.resize(left_width_ + right_width_);
      break;
    case JoinKind::kSemi:
      if (!matched_) return;
      break;
    case JoinKind::kAnti:
    case JoinKind::kNullAnti:
      if (matched_) return;
      break;
  }
  rows->push_back(std::move(left_));
}

Row JoinedRows::WithoutLeft(const Row& right) const {
  Row row(left_width_);
  row.reserve(left_width_ + right_width_);
  row.insert(row.end(), right.begin(), right.end());
  return row;
}

}  // namespace sql
