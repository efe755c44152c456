// Merge join of two inputs that are sorted by the join keys. Only the right rows of the current key
// are buffered.
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/joined_rows.h"
#include "sql/engine/exec/key_table.h"
#include "sql/engine/exec/pacing.h"
#include "sql/engine/exec/scan/scan_hints.h"
#include "sql/engine/exec/scan/shard_work.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// Iterates over one input of the join and evaluates each row's key.
class SortedInput {
 public:
  SortedInput(const Plan& plan, const std::vector<ExpressionPtr>* keys, std::vector<Type> types,
              ExecutionContext* context)
      : input_(OpenPlan(plan, context)),
        keys_(*keys),
        types_(std::move(types)),
        context_(*context) {}

  Cursor& cursor() { return *input_; }
  // Whether the current batch is used up, so that the caller must await Fetch().
  bool needs_rows() const { return next_ == rows_.size() && !ended_; }
  Task<absl::Status> Fetch() {
    CO_ASSIGN_OR_RETURN(rows_, co_await input_->Next());
    next_ = 0;
    ended_ = rows_.empty();
    co_return EvaluateKey();
  }

  bool ended() const { return ended_; }
  Row* row() { return &rows_[next_]; }
  const Row& key() const { return key_; }
  absl::Status Advance() {
    ++next_;
    return EvaluateKey();
  }

 private:
  absl::Status EvaluateKey() {
    if (next_ == rows_.size()) return absl::OkStatus();
    RETURN_IF_ERROR(EvaluateAll(keys_, &context_, &rows_[next_], &key_));
    // Check types here: keys are compared in a coroutine, which Guarded() cannot wrap.
    for (size_t i = 0; i < key_.size(); ++i) {
      if (!IsHeldAs(types_[i], key_[i])) return InternalError("a join key has an unexpected type");
    }
    return absl::OkStatus();
  }

  const CursorPtr input_;
  const std::vector<ExpressionPtr>& keys_;
  const std::vector<Type> types_;  // The types used to compare keys.
  const ExecutionContext& context_;
  Batch rows_;
  size_t next_ = 0;
  bool ended_ = false;
  Row key_;
};

class MergeJoinCursor final : public Cursor {
 public:
  MergeJoinCursor(const MergeJoinPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        left_(*plan->left, &plan->left_keys, TypesOf(plan->left_keys), context),
        right_(*plan->right, &plan->right_keys, TypesOf(plan->left_keys), context),
        joined_(plan->kind, plan->condition.get(), plan->left->output.size(),
                plan->right->output.size(), context),
        meter_(plan->condition, &left_.cursor()),
        group_(context->memory) {}

  bool TakeHints(const CursorHints& hints) override {
    if (hints.matches != nullptr) PassMatches(*hints.matches);
    if (!hints.alternate) return false;
    const bool right_alternates = right_.cursor().Hint({.alternate = true});
    return meter_.Alternate(left_.cursor().Hint({.alternate = true}) || right_alternates);
  }

  Task<absl::StatusOr<bool>> Delegate(ShardWork* work) override {
    const std::optional<FamilyJoin> family = AsFamilyJoin(plan_);
    if (!family) co_return false;
    co_return co_await work->StartWith(*family, &left_.cursor(), &right_.cursor());
  }

  Task<absl::StatusOr<Batch>> Next() override {
    Batch batch;
    while (!meter_.IsFull(batch)) {
      if (!in_row_) {
        if (left_.needs_rows()) CO_RETURN_IF_ERROR(co_await left_.Fetch());
        if (left_.ended()) break;
        CO_RETURN_IF_ERROR(co_await FindGroup());
        matches_ = !HasNull(left_.key()) && !group_.empty() && CompareKeys(left_.key(), key_) == 0;
        joined_.Begin(std::move(*left_.row()));
        CO_RETURN_IF_ERROR(left_.Advance());
        in_row_ = true;
        candidate_ = 0;
      }
      CO_RETURN_IF_ERROR(Join(&batch));
      if (joined_.waits()) co_await joined_.Wait();
    }
    co_return batch;
  }

 private:
  // A filter of a left key also holds for the right key that equals it.
  void PassMatches(const JoinFilter& filter) {
    if (filter.slot >= plan_.left->output.size()) return;
    left_.cursor().Hint({.matches = &filter});
    for (size_t i = 0; i < plan_.left_keys.size() && plan_.kind == JoinKind::kInner; ++i) {
      const auto* const left = As<ColumnRef>(plan_.left_keys[i]);
      const auto* const right = As<ColumnRef>(plan_.right_keys[i]);
      if (left == nullptr || right == nullptr || left->slot != filter.slot ||
          plan_.left_keys[i]->type != filter.type) {
        continue;
      }
      const JoinFilter of_right{right->slot, filter.type, filter.words, filter.min, filter.max};
      right_.cursor().Hint({.matches = &of_right});
    }
  }

  int CompareKeys(const Row& a, const Row& b) const {
    for (size_t i = 0; i < a.size(); ++i) {
      const int compared = CompareForSort(plan_.left_keys[i]->type, {}, a[i], b[i]);
      if (compared != 0) return compared;
    }
    return 0;
  }

  // Advances the right input to the left key and collects the matching rows in `group_`.
  Task<absl::Status> FindGroup() {
    if (!group_.empty() && CompareKeys(key_, left_.key()) >= 0) co_return absl::OkStatus();
    group_.Clear();
    reader_.Reset();
    for (;;) {
      if (right_.needs_rows()) CO_RETURN_IF_ERROR(co_await right_.Fetch());
      if (right_.ended()) co_return absl::OkStatus();
      const int compared = CompareKeys(right_.key(), left_.key());
      if (compared > 0) co_return absl::OkStatus();
      if (compared == 0) {
        if (group_.empty()) key_ = right_.key();
        CO_RETURN_IF_ERROR(group_.Add(std::move(*right_.row())));
      }
      CO_RETURN_IF_ERROR(right_.Advance());
    }
  }

  // Joins one left row, and pauses if the batch fills up or the condition waits.
  absl::Status Join(Batch* batch) {
    for (; matches_ && candidate_ < group_.size(); ++candidate_) {
      if (meter_.IsFull(*batch)) return absl::OkStatus();
      ASSIGN_OR_RETURN(const Row* const right, reader_.Get(candidate_));
      RETURN_IF_ERROR(joined_.Show(*right, batch).status());
      if (joined_.waits()) return absl::OkStatus();
    }
    in_row_ = false;
    joined_.End(batch);
    return absl::OkStatus();
  }

  const MergeJoinPlan& plan_;
  SortedInput left_;
  SortedInput right_;
  JoinedRows joined_;
  JoinMeter meter_;
  // The right rows that match `key_`, the most recent left key.
  RowStore group_;
  RowStore::Reader reader_{&group_};
  Row key_;
  bool matches_ = false;
  bool in_row_ = false;  // The current left row is only partly joined.
  size_t candidate_ = 0;
};

}  // namespace

CursorPtr OpenStep(const MergeJoinPlan& node, ExecutionContext* context) {
  return std::make_unique<MergeJoinCursor>(&node, context);
}

}  // namespace sql
