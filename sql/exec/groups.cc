#include "sql/exec/groups.h"

#include <utility>

#include "runtime/status_macros.h"

namespace sql {

absl::StatusOr<std::optional<size_t>> Groups::Find() {
  size_t number = 0;
  if (!by_.empty()) {
    if (closed_) return keys_.Find(key_);
    ASSIGN_OR_RETURN(const KeyTable::Added added, keys_.Add(&key_));
    number = added.number;
  }
  if (number == count_) {
    RETURN_IF_ERROR(calls_.AddGroup());
    ++count_;
  }
  return number;
}

absl::StatusOr<bool> Groups::Add(const Row& row) {
  if (!by_.empty()) RETURN_IF_ERROR(EvaluateAll(by_, &context_, &row, &key_));
  ASSIGN_OR_RETURN(const std::optional<size_t> group, Find());
  if (group) RETURN_IF_ERROR(calls_.Add(row, *group));
  return group.has_value();
}

absl::StatusOr<bool> Groups::Merge(const Row& saved) {
  key_.assign(saved.begin(), saved.begin() + std::ssize(by_));
  ASSIGN_OR_RETURN(const std::optional<size_t> group, Find());
  if (group) RETURN_IF_ERROR(calls_.Merge(absl::MakeConstSpan(saved).subspan(by_.size()), *group));
  return group.has_value();
}

absl::Status Groups::EndInput() {
  if (by_.empty()) RETURN_IF_ERROR(Find().status());
  return calls_.EndInput();
}

absl::StatusOr<Batch> Groups::TakeBatch() {
  return CollectBatch(size(), [this]() -> absl::StatusOr<Row> {
    Row row = by_.empty() ? Row() : keys_.TakeKey(taken_);
    RETURN_IF_ERROR(calls_.Finish(taken_++, &row));
    return row;
  });
}

}  // namespace sql
