#include "sql/exec/join/hash_join.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/exec/join/partitioned_join.h"
#include "sql/exec/pacing.h"
#include "sql/exec/scan/scan_hints.h"
#include "sql/exec/scan/shard_work.h"
#include "sql/plan/optimize/term_order.h"
#include "sql/types/error.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// NOT IN rejects a left row if a null makes its comparison with some right row unknown. A hash
// table cannot find such pairs, so this filter drops those left rows before the anti join.
class NullKeyFilter {
 public:
  NullKeyFilter(const HashJoinPlan* plan, const ExecutionContext* context)
      : plan_(*plan),
        context_(*context),
        with_null_(context->memory),
        without_null_(context->memory) {}

  absl::Status AddRight(const Row& row) {
    RETURN_IF_ERROR(EvaluateAll(plan_.right_keys, &context_, &row, &right_key_));
    return (HasNull(right_key_) ? with_null_ : without_null_).Add(row);
  }

  absl::Status Filter(Batch* left_rows) {
    if (with_null_.empty() && without_null_.empty()) return absl::OkStatus();
    for (Row& left : std::exchange(*left_rows, {})) {
      RETURN_IF_ERROR(EvaluateAll(plan_.left_keys, &context_, &left, &left_key_));
      ASSIGN_OR_RETURN(bool unknown, MayMatch(left, with_null_));
      if (!unknown && HasNull(left_key_)) {
        ASSIGN_OR_RETURN(unknown, MayMatch(left, without_null_));
      }
      if (!unknown) left_rows->push_back(std::move(left));
    }
    return absl::OkStatus();
  }

 private:
  absl::StatusOr<bool> MayMatch(const Row& left, const RowStore& rights) {
    RowStore::Reader reader(&rights);
    for (size_t i = 0; i < rights.size(); ++i) {
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      ASSIGN_OR_RETURN(const Row* const right, reader.Get(i));
      RETURN_IF_ERROR(EvaluateAll(plan_.right_keys, &context_, right, &right_key_));
      if (!KeysMayBeEqual()) continue;
      if (plan_.condition == nullptr) return true;
      Row both = left;
      both.insert(both.end(), right->begin(), right->end());
      ASSIGN_OR_RETURN(const bool holds, Holds(*plan_.condition, On(&context_, &both)));
      if (holds) return true;
    }
    return false;
  }

  bool KeysMayBeEqual() const {
    for (size_t i = 0; i < left_key_.size(); ++i) {
      if (left_key_[i].is_null() || right_key_[i].is_null()) continue;
      if (Compare(plan_.left_keys[i]->type, left_key_[i], right_key_[i]) != 0) return false;
    }
    return true;
  }

  const HashJoinPlan& plan_;
  const ExecutionContext& context_;
  // The right rows, divided by whether their keys contain a null.
  RowStore with_null_;
  RowStore without_null_;
  Row left_key_;
  Row right_key_;
};

// Tells one input of a join which values of its key columns the other input has.
void SendFilters(const KeyTable& keys, const std::vector<ExpressionPtr>& own_keys, Cursor* input) {
  for (size_t i = 0; i < own_keys.size(); ++i) {
    const auto* const column = As<ColumnRef>(own_keys[i]);
    if (column == nullptr) continue;
    std::optional<JoinFilter> filter = JoinFilter::Make(column->slot, keys.types()[i], keys.size());
    if (!filter) continue;
    for (size_t key = 0; key < keys.size(); ++key) filter->Add(keys.key(key)[i]);
    input->ExpectMatches(*filter);
  }
}

// Whether the plan only computes values from the rows of a scan. It then shares nothing with other
// steps, so the statement can go on if it fails.
bool IsScanWithValues(const Plan& plan) {
  if (const auto* const project = std::get_if<ProjectPlan>(&plan.node))
    return !AnyWaits(project->expressions) && IsScanWithValues(*project->input);
  if (const auto* const distinct = std::get_if<DistinctPlan>(&plan.node))
    return !AnyWaits(distinct->keys) && IsScanWithValues(*distinct->input);
  const auto* const scan = std::get_if<ScanPlan>(&plan.node);
  return scan != nullptr && scan->keys.empty() && scan->hashed == nullptr &&
         scan->partitions == nullptr && (scan->filter == nullptr || !Waits(*scan->filter));
}

class HashJoinCursor final : public Cursor {
 public:
  HashJoinCursor(HashJoinRules rules, ExecutionContext* context, CursorPtr left)
      : rules_(std::move(rules)),
        left_(left != nullptr ? std::move(left) : OpenPlan(*rules_.plan.left, context)),
        right_(OpenPlan(*rules_.plan.right, context)),
        context_(*context),
        table_(std::make_unique<JoinTable>(&rules_, context)),
        width_(table_->width()),
        meter_(rules_.plan.condition, left_.get()) {
    if (rules_.plan.kind == JoinKind::kNullAnti)
      null_keys_ = std::make_unique<NullKeyFilter>(&rules_.plan, context);
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (!std::exchange(begun_, true)) CO_RETURN_IF_ERROR(co_await Build());
    if (output_ != nullptr) co_return Guarded([&] { return output_->TakeBatch(width_); });
    for (;;) {
      if (table_ == nullptr) CO_RETURN_IF_ERROR(Guarded([&] { return NextPartition(); }));
      if (table_ == nullptr) co_return Batch();
      CO_ASSIGN_OR_RETURN(Batch batch, co_await NextOfTable());
      if (!batch.empty() || partitioned_ == nullptr) co_return batch;
      table_.reset();
    }
  }
  void Expect(size_t /*rows*/) override { may_end_early_ = true; }
  bool Alternate() override { return meter_.Alternate(left_ != nullptr && left_->Alternate()); }
  // Dropping a row must not leave a row of the other side unmatched, or free it for another match.
  void ExpectMatches(const JoinFilter& filter) override {
    const JoinKind kind = rules_.plan.kind;
    const size_t left_width = rules_.plan.left->output.size();
    if (kind == JoinKind::kRight || kind == JoinKind::kFull || rules_.matches_once) return;
    if (filter.slot < left_width) {
      left_->ExpectMatches(filter);
    } else if (kind == JoinKind::kInner) {
      JoinFilter shifted = filter;
      shifted.slot -= left_width;
      right_->ExpectMatches(shifted);
    }
  }
  void IgnoreOrder() override {
    keeps_order_ = false;
    left_->IgnoreOrder();
    right_->IgnoreOrder();
  }
  Task<absl::StatusOr<bool>> Delegate(ShardWork* work) override {
    if (rules_.nulls_match || rules_.matches_once || std::exchange(begun_, true)) co_return false;
    CO_RETURN_IF_ERROR(co_await Build());
    if (partitioned_ != nullptr || stored_left_ != nullptr || left_ended_ || !left_rows_.empty())
      co_return false;
    CO_ASSIGN_OR_RETURN(const bool described, co_await left_->Delegate(work));
    if (!described) co_return false;
    co_return Guarded([&] { return work->AddJoin(rules_.plan, table_->rows(), context_); });
  }

 private:
  Task<absl::StatusOr<Batch>> NextOfTable() {
    Batch batch;
    while (!meter_.IsFull(batch) && !left_ended_) {
      if (table_->in_row() || next_left_ < left_rows_.size()) {
        CO_RETURN_IF_ERROR(Guarded([&] { return Probe(&batch); }));
        if (table_->waits()) co_await table_->Wait();
      } else {
        CO_RETURN_IF_ERROR(co_await FetchLeft());
      }
    }
    if (left_ended_) CO_RETURN_IF_ERROR(table_->AddUnmatched(&meter_, &batch));
    co_return batch;
  }

  Task<absl::Status> Build() {
    const JoinKind kind = rules_.plan.kind;
    if (ShouldFilterRight()) {
      CO_RETURN_IF_ERROR(co_await FilterRight());
    } else if (ShouldTestLeftFirst()) {
      CO_ASSIGN_OR_RETURN(Batch first, co_await left_->Next());
      left_ended_ = first.empty();
      if (left_ended_) co_return absl::OkStatus();
      stored_left_ = std::make_unique<RowStore>(context_.memory);
      for (Row& row : first) CO_RETURN_IF_ERROR(stored_left_->Add(std::move(row)));
    }
    for (;;) {
      absl::StatusOr<Batch> batch = co_await right_->Next();
      if (!batch.ok() && !IsScanWithValues(*rules_.plan.right)) co_return batch.status();
      if (!batch.ok()) co_return co_await FailUnlessLeftIsEmpty(batch.status());
      if (batch->empty()) break;
      for (Row& row : *batch) {
        absl::Status added = Guarded([&] { return AddRight(std::move(row)); });
        if (!added.ok()) co_return co_await FailUnlessLeftIsEmpty(std::move(added));
      }
    }
    if (partitioned_ != nullptr) co_return co_await JoinOnDisk();
    if (kind == JoinKind::kRight) left_ended_ = table_->rows().empty();
    if (kind != JoinKind::kInner && kind != JoinKind::kSemi) co_return absl::OkStatus();
    left_ended_ = table_->rows().empty();
    if (stored_left_ != nullptr) co_return absl::OkStatus();
    co_return Guarded([&] { SendFilters(table_->keys(), rules_.plan.left_keys, left_.get()); });
  }

  // A value of the right side that cannot be computed matters only if a left row could need it.
  Task<absl::Status> FailUnlessLeftIsEmpty(absl::Status error) {
    const JoinKind kind = rules_.plan.kind;
    if (kind == JoinKind::kRight || kind == JoinKind::kFull || partitioned_ != nullptr ||
        !ReportOf(error).sqlstate.starts_with("22")) {
      co_return error;
    }
    CO_RETURN_IF_ERROR(co_await FetchLeft());
    co_return left_ended_ ? absl::OkStatus() : error;
  }

  // Whether to look for a left row before the right keys are computed. They may fail, and an empty
  // left side needs none of them. That side must be a scan that cannot fail in turn. A large one is
  // not read early, because it would miss the filters that the right keys give it.
  bool ShouldTestLeftFirst() const {
    const HashJoinPlan& plan = rules_.plan;
    if (plan.kind == JoinKind::kRight || plan.kind == JoinKind::kFull) return false;
    const auto* const project = std::get_if<ProjectPlan>(&plan.right->node);
    if (std::ranges::all_of(plan.right_keys, IsHarmless) &&
        (project == nullptr || std::ranges::all_of(project->expressions, IsHarmless))) {
      return false;
    }
    const auto* const scan = std::get_if<ScanPlan>(&plan.left->node);
    return scan != nullptr && scan->keys.empty() && plan.left->rows < 8 * kBatchRows &&
           (scan->filter == nullptr || IsHarmless(scan->filter));
  }

  // The join's kind or order can force the larger input to be the right side.
  bool ShouldFilterRight() const {
    const HashJoinPlan& plan = rules_.plan;
    if (may_end_early_ || meter_.alternates() || plan.right->rows < 8 * kBatchRows ||
        !std::holds_alternative<ScanPlan>(plan.right->node)) {
      return false;
    }
    if (plan.kind == JoinKind::kLeft || plan.kind == JoinKind::kAnti) return true;
    return (plan.kind == JoinKind::kInner || plan.kind == JoinKind::kSemi) &&
           plan.left->rows < plan.right->rows;
  }

  // Reads the left side ahead. If it turns out to be small, its keys filter the right side.
  Task<absl::Status> FilterRight() {
    stored_left_ = std::make_unique<RowStore>(context_.memory);
    KeyTable keys(TypesOf(rules_.plan.left_keys), &context_);
    while (stored_left_->size() < JoinFilter::kValuesMax && !stored_left_->spilled()) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await left_->Next());
      if (batch.empty()) {
        left_.reset();
        co_return Guarded([&] { SendFilters(keys, rules_.plan.right_keys, right_.get()); });
      }
      for (Row& row : batch) {
        Row key;
        CO_RETURN_IF_ERROR(EvaluateAll(rules_.plan.left_keys, &context_, &row, &key));
        CO_RETURN_IF_ERROR(Guarded([&] { return keys.Add(&key).status(); }));
        CO_RETURN_IF_ERROR(stored_left_->Add(std::move(row)));
      }
    }
    co_return absl::OkStatus();
  }

  // Leaves `table_` null after the last partition.
  absl::Status NextPartition() {
    ASSIGN_OR_RETURN(PartitionedJoin::Pair pair, partitioned_->NextPair());
    table_ = std::move(pair.right);
    stored_left_ = std::move(pair.left);
    next_stored_ = 0;
    left_ended_ = false;
    return absl::OkStatus();
  }

  absl::Status AddRight(Row row) {
    if (null_keys_ != nullptr) RETURN_IF_ERROR(null_keys_->AddRight(row));
    if (partitioned_ == nullptr) {
      if (!table_->IsFull(0)) return table_->Add(std::move(row));
      partitioned_ = std::make_unique<PartitionedJoin>(&rules_, &context_, 0);
      RETURN_IF_ERROR(partitioned_->AddRight(&table_->rows(), 0));
      table_.reset();
    }
    return partitioned_->AddRight(std::move(row));
  }

  Task<absl::Status> FetchLeft() {
    left_rows_.clear();
    if (stored_left_ != nullptr && next_stored_ < stored_left_->size()) {
      CO_ASSIGN_OR_RETURN(left_rows_, stored_left_->TakeBatch(&next_stored_));
    } else if (left_ != nullptr) {
      CO_ASSIGN_OR_RETURN(left_rows_, co_await left_->Next());
      if (left_rows_.empty()) left_.reset();
    }
    next_left_ = 0;
    left_ended_ = left_rows_.empty();
    if (null_keys_ == nullptr) co_return absl::OkStatus();
    co_return Guarded([&] { return null_keys_->Filter(&left_rows_); });
  }

  absl::Status Probe(Batch* batch) {
    if (!table_->in_row()) RETURN_IF_ERROR(table_->Begin(std::move(left_rows_[next_left_++])));
    return table_->Continue(&meter_, batch);
  }

  Task<absl::Status> JoinOnDisk() {
    for (int64_t number = 0; !left_ended_;) {
      CO_RETURN_IF_ERROR(co_await FetchLeft());
      for (Row& row : left_rows_) {
        if (keeps_order_) row.emplace_back(number++);
        CO_RETURN_IF_ERROR(Guarded([&] { return partitioned_->AddLeft(std::move(row)); }));
      }
    }
    null_keys_.reset();
    if (!keeps_order_) co_return absl::OkStatus();
    output_ = std::make_unique<RowSorter>(std::vector<SortColumn>{{width_, kBigintType}},
                                          context_.memory);
    CO_RETURN_IF_ERROR(co_await partitioned_->Run(output_.get()));
    co_return Guarded([&] { return output_->Finish(); });
  }

  const HashJoinRules rules_;
  CursorPtr left_;  // Null after its end.
  const CursorPtr right_;
  const ExecutionContext& context_;
  std::unique_ptr<JoinTable> table_;
  const size_t width_;
  std::unique_ptr<NullKeyFilter> null_keys_;
  // This replaces `table_` when that is full. To keep the order, all output then goes through
  // `output_`. Otherwise, each pair of partitions in turn is in `table_` and `stored_left_`.
  std::unique_ptr<PartitionedJoin> partitioned_;
  bool keeps_order_ = true;
  std::unique_ptr<RowSorter> output_;
  bool may_end_early_ = false;
  RowStorePtr stored_left_;  // Rows that precede the rest of `left_`.
  size_t next_stored_ = 0;
  bool begun_ = false;
  JoinMeter meter_;
  Batch left_rows_;
  size_t next_left_ = 0;
  bool left_ended_ = false;
};

}  // namespace

CursorPtr OpenHashJoin(HashJoinRules rules, ExecutionContext* context, CursorPtr left) {
  return std::make_unique<HashJoinCursor>(std::move(rules), context, std::move(left));
}

CursorPtr OpenStep(const HashJoinPlan& node, ExecutionContext* context) {
  return OpenHashJoin({.plan = node}, context);
}

}  // namespace sql
