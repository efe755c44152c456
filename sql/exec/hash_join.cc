// Hash join: builds a hash table of the right rows and probes it with the left rows.
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/batch_meter.h"
#include "sql/exec/joined_rows.h"
#include "sql/exec/key_table.h"
#include "sql/exec/memory_hold.h"
#include "sql/exec/step.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// The build side: the right rows, chained by key.
class BuiltRows {
 public:
  static constexpr size_t kNone = ~size_t{0};

  BuiltRows(const HashJoinPlan* plan, ExecutionContext* context)
      : keys_expressions_(plan->right_keys),
        context_(*context),
        keys_(TypesOf(plan->left_keys), context),
        memory_(context) {}

  absl::Status Add(Row row) {
    RETURN_IF_ERROR(EvaluateAll(keys_expressions_, &context_, &row, &key_));
    RETURN_IF_ERROR(memory_.Take(BytesOf(row) + sizeof(size_t)));
    const size_t number = rows_.size();
    rows_.push_back(std::move(row));
    next_.push_back(kNone);
    if (HasNull(key_)) {
      null_keys_.push_back(key_);
      with_null_.push_back(number);
      return absl::OkStatus();
    }
    ASSIGN_OR_RETURN(const KeyTable::Added added, keys_.Add(&key_));
    if (added.is_new) {
      lists_.push_back({number, number});
    } else {
      next_[std::exchange(lists_[added.number].last, number)] = number;
    }
    return absl::OkStatus();
  }

  // Returns the first row with this key, or kNone. next() follows the chain.
  size_t Find(const Row& key) const {
    if (HasNull(key)) return kNone;
    const std::optional<size_t> number = keys_.Find(key);
    return number ? lists_[*number].first : kNone;
  }
  size_t next(size_t row) const { return next_[row]; }

  size_t size() const { return rows_.size(); }
  const Row& row(size_t number) const { return rows_[number]; }

  // The rows whose keys have a null, and those keys.
  const std::vector<size_t>& with_null() const { return with_null_; }
  const std::vector<Row>& null_keys() const { return null_keys_; }

 private:
  struct List {
    size_t first = 0;
    size_t last = 0;
  };

  const std::vector<ExpressionPtr>& keys_expressions_;
  const ExecutionContext& context_;
  KeyTable keys_;
  std::vector<List> lists_;  // Indexed by the key's number in `keys_`.
  std::vector<Row> rows_;
  std::vector<size_t> next_;
  std::vector<size_t> with_null_;
  std::vector<Row> null_keys_;
  Row key_;
  MemoryHold memory_;
};

// The join kind for JoinedRows. NOT IN becomes a plain anti join there, because the hash join
// handles null keys itself.
JoinKind KindOfShown(JoinKind kind) { return kind == JoinKind::kNullAnti ? JoinKind::kAnti : kind; }

class HashJoinCursor final : public Cursor {
 public:
  HashJoinCursor(const HashJoinPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        left_(OpenPlan(*plan->left, context)),
        right_(OpenPlan(*plan->right, context)),
        context_(*context),
        built_(plan, context),
        joined_(KindOfShown(plan->kind), plan->condition.get(), plan->left->output.size(),
                plan->right->output.size(), context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!begun_) CO_RETURN_IF_ERROR(co_await Build());
    begun_ = true;
    Batch batch;
    while (!meter_.IsFull(batch) && !left_ended_) {
      if (!in_row_ && next_left_ == left_rows_.size()) {
        CO_ASSIGN_OR_RETURN(left_rows_, co_await left_->Next());
        next_left_ = 0;
        left_ended_ = left_rows_.empty();
        continue;
      }
      CO_RETURN_IF_ERROR(Guarded(
          [&] { return plan_.kind == JoinKind::kNullAnti ? JoinNullAnti(&batch) : Join(&batch); }));
    }
    if (left_ended_ && joined_.keeps_unmatched_right()) AddUnmatched(&batch);
    co_return batch;
  }

 private:
  Task<absl::Status> Build() {
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await right_->Next());
      if (batch.empty()) break;
      for (Row& row : batch)
        CO_RETURN_IF_ERROR(Guarded([&] { return built_.Add(std::move(row)); }));
    }
    if (joined_.keeps_unmatched_right()) matched_.resize(built_.size());
    const bool needs_right = plan_.kind == JoinKind::kInner || plan_.kind == JoinKind::kSemi;
    left_ended_ = needs_right && built_.size() == 0;
    co_return absl::OkStatus();
  }

  // Joins one left row, and pauses if the batch fills up.
  absl::Status Join(Batch* batch) {
    if (!in_row_) {
      Row& left = left_rows_[next_left_++];
      RETURN_IF_ERROR(EvaluateAll(plan_.left_keys, &context_, &left, &key_));
      joined_.Begin(std::move(left));
      candidate_ = built_.Find(key_);
      in_row_ = true;
    }
    for (; candidate_ != BuiltRows::kNone && !joined_.decided();
         candidate_ = built_.next(candidate_)) {
      if (meter_.IsFull(*batch)) return absl::OkStatus();
      ASSIGN_OR_RETURN(const bool matches, joined_.Show(built_.row(candidate_), batch));
      if (matches && !matched_.empty()) matched_[candidate_] = true;
    }
    in_row_ = false;
    joined_.End(batch);
    return absl::OkStatus();
  }

  // Joins one left row for NOT IN, where a null in either key counts as a possible match.
  absl::Status JoinNullAnti(Batch* batch) {
    Row& left = left_rows_[next_left_++];
    RETURN_IF_ERROR(EvaluateAll(plan_.left_keys, &context_, &left, &key_));
    joined_.Begin(std::move(left));
    const bool has_null = HasNull(key_);
    for (size_t i = built_.Find(key_); i != BuiltRows::kNone && !joined_.decided();
         i = built_.next(i)) {
      RETURN_IF_ERROR(joined_.Show(built_.row(i), batch).status());
    }
    for (size_t i = 0; i < built_.with_null().size() && !joined_.decided(); ++i) {
      if (!MayBeEqual(key_, built_.null_keys()[i])) continue;
      RETURN_IF_ERROR(joined_.Show(built_.row(built_.with_null()[i]), batch).status());
    }
    Row right_key;
    for (size_t i = 0; has_null && i < built_.size() && !joined_.decided(); ++i) {
      RETURN_IF_ERROR(EvaluateAll(plan_.right_keys, &context_, &built_.row(i), &right_key));
      if (!MayBeEqual(key_, right_key)) continue;
      RETURN_IF_ERROR(joined_.Show(built_.row(i), batch).status());
    }
    joined_.End(batch);
    return absl::OkStatus();
  }

  bool MayBeEqual(const Row& a, const Row& b) const {
    for (size_t i = 0; i < a.size(); ++i) {
      if (a[i].is_null() || b[i].is_null()) continue;
      if (Compare(plan_.left_keys[i]->type, a[i], b[i]) != 0) return false;
    }
    return true;
  }

  void AddUnmatched(Batch* batch) {
    for (; next_unmatched_ < matched_.size() && !meter_.IsFull(*batch); ++next_unmatched_) {
      if (matched_[next_unmatched_]) continue;
      batch->push_back(joined_.WithoutLeft(built_.row(next_unmatched_)));
    }
  }

  const HashJoinPlan& plan_;
  const CursorPtr left_;
  const CursorPtr right_;
  const ExecutionContext& context_;
  bool begun_ = false;
  BuiltRows built_;
  std::vector<bool> matched_;  // Indexed by right row. Used only by RIGHT and FULL joins.
  JoinedRows joined_;
  BatchMeter meter_;
  Batch left_rows_;
  size_t next_left_ = 0;
  bool left_ended_ = false;
  bool in_row_ = false;  // The current left row is only partly joined.
  size_t candidate_ = BuiltRows::kNone;
  Row key_;
  size_t next_unmatched_ = 0;
};

}  // namespace

CursorPtr OpenStep(const HashJoinPlan& node, ExecutionContext* context) {
  return std::make_unique<HashJoinCursor>(&node, context);
}

}  // namespace sql
