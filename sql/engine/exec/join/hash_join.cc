#include "sql/engine/exec/join/hash_join.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <numeric>
#include <utility>
#include <variant>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/column_flow.h"
#include "sql/engine/exec/join/join_probe.h"
#include "sql/engine/exec/join/null_key_filter.h"
#include "sql/engine/exec/join/partitioned_join.h"
#include "sql/engine/exec/pacing.h"
#include "sql/engine/exec/scan/scan_hints.h"
#include "sql/engine/exec/scan/shard_work.h"
#include "sql/engine/exec/spill/column_sorter.h"
#include "sql/engine/exec/spill/on_cores.h"
#include "sql/engine/plan/conditions/term_order.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// Tells one input of a join which values of its key columns the other input has.
void SendFilters(const ProbeTable* other, const std::vector<Type>& types,
                 const std::vector<ExpressionPtr>& own_keys, Cursor* input) {
  for (size_t i = 0; i < own_keys.size(); ++i) {
    const auto* const column = As<ColumnRef>(own_keys[i]);
    if (column == nullptr) continue;
    std::optional<JoinFilter> filter =
        JoinFilter::Make(column->slot, types[i], other != nullptr ? other->key_count() : 0);
    if (!filter) continue;
    if (other != nullptr) {
      for (const uint32_t row : other->FirstRows()) filter->Add(other->keys()[i]->At(row));
    }
    input->Hint({.matches = &*filter});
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

// Skips the projections that only pick columns.
const Plan* BelowPickedColumns(const Plan* plan) {
  const auto* const project = std::get_if<ProjectPlan>(&plan->node);
  const auto is_column = [](const ExpressionPtr& value) { return As<ColumnRef>(value) != nullptr; };
  return project != nullptr && std::ranges::all_of(project->expressions, is_column)
             ? BelowPickedColumns(project->input.get())
             : plan;
}

class HashJoinCursor final : public Cursor {
 public:
  HashJoinCursor(HashJoinRules rules, ExecutionContext* context, CursorPtr left)
      : shape_(std::move(rules)),
        left_(left != nullptr ? std::move(left) : OpenPlan(*plan_.left, context)),
        right_(OpenPlan(*plan_.right, context)),
        context_(*context),
        meter_(plan_.condition, left_.get()) {
    if (plan_.kind == JoinKind::kNullAnti)
      null_keys_ = std::make_unique<NullKeyFilter>(&shape_, context);
  }

  Task<absl::StatusOr<Batch>> Next() override;
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override;
  // The steps above a small join need not prepare their expressions for batches.
  bool by_column() const override {
    return !meter_.alternates() && !is_paced_ && rows_seen_ >= kBatchRows;
  }
  bool TakeHints(const CursorHints& hints) override {
    if (hints.rows) {
      may_end_early_ = true;
      if (!begun_) enough_ = ExpectOfLeftInput(*hints.rows, *plan_.left, left_.get());
    }
    if (hints.matches != nullptr) PassMatches(*hints.matches);
    if (hints.any_order) {
      keeps_order_ = false;
      left_->Hint({.any_order = true});
      right_->Hint({.any_order = true});
    }
    is_paced_ |= hints.alternate;
    return hints.alternate &&
           meter_.Alternate(left_ != nullptr && left_->Hint({.alternate = true}));
  }
  Task<absl::StatusOr<bool>> Delegate(ShardWork* work) override {
    if (shape_.rules.nulls_match || shape_.rules.matches_once || begun_) co_return false;
    if (const std::optional<FamilyJoin> family = AsFamilyJoin(plan_)) {
      CO_ASSIGN_OR_RETURN(const bool started,
                          co_await work->StartWith(*family, left_.get(), right_.get()));
      if (started) co_return true;
    }
    CO_RETURN_IF_ERROR(co_await Build());
    if (partitioned_ != nullptr || has_read_left_ || left_ended_) co_return false;
    CO_ASSIGN_OR_RETURN(const bool described, co_await left_->Delegate(work));
    if (!described) co_return false;
    co_return Guarded([&] { return work->AddJoin(plan_, table_->index(), context_); });
  }

 private:
  // Dropping a row must not leave a row of the other side unmatched, or free it for another match.
  void PassMatches(const JoinFilter& filter) {
    const JoinKind kind = plan_.kind;
    const size_t left_width = shape_.left_width;
    if (kind == JoinKind::kRight || kind == JoinKind::kFull || shape_.rules.matches_once) return;
    if (filter.slot < left_width) {
      left_->Hint({.matches = &filter});
    } else if (kind == JoinKind::kInner) {
      JoinFilter shifted = filter;
      shifted.slot -= left_width;
      right_->Hint({.matches = &shifted});
    }
  }

  // The steps of the build.
  Task<absl::Status> Build();
  bool ShouldTestLeftFirst() const;
  bool ShouldFilterRight() const;
  Task<absl::Status> FilterRight();
  absl::Status AddRight(ColumnBatch batch);
  Task<absl::Status> FailUnlessLeftIsEmpty(absl::Status error);
  Task<absl::Status> JoinOnDisk();

  // Appends a batch of the left input to `early_left_`, unless that input has ended.
  Task<absl::Status> ReadLeft();
  // These two return no rows at the end. The second returns rows for `table_`.
  Task<absl::StatusOr<ColumnBatch>> NextOfLeftInput();
  Task<absl::StatusOr<LeftRows>> NextLeft();
  // Fills `probes_`, or sets `left_ended_` or `left_error_`.
  Task<absl::Status> BeginProbes();
  size_t ProbesAtOnce() const;
  // Returns about `room` rows, or none at the end.
  Task<absl::StatusOr<ColumnBatch>> NextJoined(size_t room);
  Task<absl::StatusOr<ColumnBatch>> NextOutput(size_t room) {
    return sorter_ != nullptr ? sorter_->Take(shape_.output_width()) : NextJoined(room);
  }

  const JoinShape shape_;
  const HashJoinPlan& plan_ = shape_.rules.plan;
  CursorPtr left_;  // Null after its end.
  const CursorPtr right_;
  const ExecutionContext& context_;
  JoinMeter meter_;
  bool may_end_early_ = false;
  size_t enough_ = kBatchRows;  // The next batch may end at this many rows.
  bool is_paced_ = false;       // The caller has given the hint `alternate`.
  bool keeps_order_ = true;
  bool begun_ = false;
  size_t rows_seen_ = 0;  // Left rows and joined rows.

  // `partitioned_` replaces `first_table_` when that is full. Plans rely on the order of the left
  // rows. To keep it, they are then numbered, and all output goes through `sorter_`.
  std::unique_ptr<JoinTable> first_table_ = std::make_unique<JoinTable>(&shape_, context_.memory);
  std::unique_ptr<PartitionedJoin> partitioned_;
  std::unique_ptr<ColumnSorter> sorter_;
  JoinTable* table_ = first_table_.get();  // The one that is being probed. Null after the last.
  std::unique_ptr<NullKeyFilter> null_keys_;

  bool has_read_left_ = false;
  std::vector<ColumnBatch> early_left_;  // Batches that precede the rest of `left_`.
  size_t next_early_ = 0;
  MemoryShare early_memory_{context_.memory};
  PendingColumns unkeyed_;   // Left rows that precede those.
  absl::Status left_error_;  // It follows the output of `probes_`.
  bool left_ended_ = false;  // For `table_`.
  std::deque<JoinProbe> probes_;
  MemoryShare probes_memory_{context_.memory};

  PendingColumns output_;
  bool has_ended_ = false;
};

// --- The build ---

Task<absl::Status> HashJoinCursor::Build() {
  begun_ = true;
  if (ShouldFilterRight()) {
    CO_RETURN_IF_ERROR(co_await FilterRight());
  } else if (ShouldTestLeftFirst()) {
    CO_RETURN_IF_ERROR(co_await ReadLeft());
    left_ended_ = early_left_.empty();
    if (left_ended_) co_return absl::OkStatus();
  }
  for (;;) {
    absl::StatusOr<ColumnBatch> batch = co_await right_->NextColumns();
    if (!batch.ok() && !IsScanWithValues(*plan_.right)) co_return batch.status();
    if (!batch.ok()) co_return co_await FailUnlessLeftIsEmpty(batch.status());
    if (batch->selected.empty()) break;
    absl::Status added = Guarded([&] { return AddRight(*std::move(batch)); });
    if (!added.ok()) co_return co_await FailUnlessLeftIsEmpty(std::move(added));
  }
  if (partitioned_ != nullptr) co_return co_await JoinOnDisk();
  CO_RETURN_IF_ERROR(Guarded([&] { return table_->Index(); }));
  left_ended_ = table_->empty() && !shape_.keeps_unmatched_left();
  if (has_read_left_ || (plan_.kind != JoinKind::kInner && plan_.kind != JoinKind::kSemi))
    co_return absl::OkStatus();
  co_return Guarded(
      [&] { SendFilters(table_->index().get(), shape_.key_types, plan_.left_keys, left_.get()); });
}

// Whether to look for a left row before the right keys are computed. They may fail, and an empty
// left side needs none of them. That side must be a scan that cannot fail in turn. A large one is
// not read early, because it would miss the filters that the right keys give it.
bool HashJoinCursor::ShouldTestLeftFirst() const {
  if (plan_.kind == JoinKind::kRight || plan_.kind == JoinKind::kFull) return false;
  const auto* const project =
      std::get_if<ProjectPlan>(&BelowPickedColumns(plan_.right.get())->node);
  if (std::ranges::all_of(plan_.right_keys, IsHarmless) &&
      (project == nullptr || std::ranges::all_of(project->expressions, IsHarmless))) {
    return false;
  }
  const auto* const scan = std::get_if<ScanPlan>(&BelowPickedColumns(plan_.left.get())->node);
  return scan != nullptr && scan->keys.empty() && plan_.left->rows < 8 * kBatchRows &&
         (scan->filter == nullptr || IsHarmless(scan->filter));
}

// The join's kind or order can force the larger input to be the right side.
bool HashJoinCursor::ShouldFilterRight() const {
  if (may_end_early_ || meter_.alternates() || plan_.right->rows < 8 * kBatchRows ||
      !std::holds_alternative<ScanPlan>(BelowPickedColumns(plan_.right.get())->node)) {
    return false;
  }
  if (plan_.kind == JoinKind::kLeft || plan_.kind == JoinKind::kAnti) return true;
  return (plan_.kind == JoinKind::kInner || plan_.kind == JoinKind::kSemi) &&
         plan_.left->rows < plan_.right->rows;
}

// Reads the left side ahead. If it turns out to be small, its keys filter the right side.
Task<absl::Status> HashJoinCursor::FilterRight() {
  KeptColumns keys(context_.memory, ProbeTable::kRowBytes, 2);
  while (keys.size() < kJoinFilterValuesMax && !keys.full() && !early_memory_.ShouldSpill()) {
    CO_RETURN_IF_ERROR(co_await ReadLeft());
    if (left_ == nullptr) {
      co_return Guarded([&]() -> absl::Status {
        std::shared_ptr<const ProbeTable> table;
        if (keys.size() > 0) {
          ASSIGN_OR_RETURN(table, ProbeTable::Make(shape_.key_types, keys.Finish()));
        }
        SendFilters(table.get(), shape_.key_types, plan_.right_keys, right_.get());
        return absl::OkStatus();
      });
    }
    if (!early_memory_.Take(early_left_.back().bytes()).ok()) break;
    PendingColumns rows;
    for (rows.Set(early_left_.back()); !rows.empty();) {
      CO_RETURN_IF_ERROR(Guarded([&] {
        absl::Status error;
        const ColumnBatch keyed = shape_.left_keys.Take(On(&context_, nullptr), &rows, &error);
        return error.ok() ? keys.AddAll(shape_.left_keys.Of(keyed), keyed.selected) : error;
      }));
    }
  }
  co_return absl::OkStatus();
}

absl::Status HashJoinCursor::AddRight(ColumnBatch batch) {
  PendingColumns rows;
  for (rows.Set(std::move(batch)); !rows.empty();) {
    absl::Status error;
    ColumnBatch keyed = shape_.right_keys.Take(On(&context_, nullptr), &rows, &error);
    RETURN_IF_ERROR(error);
    if (null_keys_ != nullptr) RETURN_IF_ERROR(null_keys_->AddRight(keyed));
    ColumnBatch kept = shape_.ToKeep(std::move(keyed));
    if (partitioned_ == nullptr) {
      ASSIGN_OR_RETURN(const size_t added, table_->Add(kept.columns, kept.selected));
      if (added == kept.selected.size()) continue;
      kept.selected.erase(kept.selected.begin(),
                          kept.selected.begin() + static_cast<ptrdiff_t>(added));
      partitioned_ = std::make_unique<PartitionedJoin>(&shape_, context_.memory);
      const ColumnBatch earlier = table_->TakeRows();
      for (size_t first = 0; first < earlier.size; first += kColumnBatchRows) {
        const RowNumbers some = RowNumbers(earlier.selected).subspan(first, kColumnBatchRows);
        RETURN_IF_ERROR(partitioned_->AddRight(
            ColumnBatch::Of(GatherColumns(earlier.columns, some), some.size())));
      }
      table_ = nullptr;
      first_table_.reset();
    }
    RETURN_IF_ERROR(partitioned_->AddRight(kept));
  }
  return absl::OkStatus();
}

// A value of the right side that cannot be computed matters only if a left row could need it.
Task<absl::Status> HashJoinCursor::FailUnlessLeftIsEmpty(absl::Status error) {
  if (shape_.keeps_unmatched_right() || partitioned_ != nullptr ||
      !ReportOf(error).sqlstate.starts_with("22")) {
    co_return error;
  }
  if (early_left_.empty()) CO_RETURN_IF_ERROR(co_await ReadLeft());
  left_ended_ = early_left_.empty();
  co_return left_ended_ ? absl::OkStatus() : error;
}

Task<absl::Status> HashJoinCursor::JoinOnDisk() {
  for (int64_t number = 0;;) {
    CO_ASSIGN_OR_RETURN(ColumnBatch rows, co_await NextOfLeftInput());
    if (rows.size == 0) break;
    if (keeps_order_) {
      std::vector<int64_t> numbers(rows.size);
      std::iota(numbers.begin(), numbers.end(), number);
      number += std::ssize(numbers);
      rows.columns.push_back(ShareColumn(ColumnValues::OfIntegers(std::move(numbers))));
    }
    CO_RETURN_IF_ERROR(Guarded([&] { return partitioned_->AddLeft(rows); }));
  }
  null_keys_.reset();
  CO_ASSIGN_OR_RETURN(table_, co_await partitioned_->NextTable());
  if (!keeps_order_) co_return absl::OkStatus();
  const size_t width = shape_.output_width();
  auto sorter = std::make_unique<ColumnSorter>(std::vector<SortColumn>{{width, kBigintType}},
                                               context_.memory);
  for (;;) {
    CO_ASSIGN_OR_RETURN(ColumnBatch rows, co_await NextJoined(kColumnBatchRows));
    if (rows.selected.empty()) break;
    // Unmatched right rows have no number. Nulls sort last.
    if (rows.columns.size() == width)
      rows.columns.push_back(ShareColumn(ColumnValues::OfConstant(Datum(), rows.size)));
    CO_RETURN_IF_ERROR(co_await sorter->Add(std::move(rows)));
  }
  sorter_ = std::move(sorter);
  co_return co_await sorter_->Finish();
}

// --- The left rows ---

Task<absl::Status> HashJoinCursor::ReadLeft() {
  has_read_left_ = true;
  if (left_ == nullptr) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(ColumnBatch batch, co_await left_->NextColumns());
  if (batch.selected.empty()) {
    left_.reset();
  } else {
    rows_seen_ += batch.selected.size();
    early_left_.push_back(std::move(batch));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<ColumnBatch>> HashJoinCursor::NextOfLeftInput() {
  for (;;) {
    CO_RETURN_IF_ERROR(left_error_);
    if (unkeyed_.empty()) {
      if (next_early_ == early_left_.size()) {
        early_left_.clear();
        next_early_ = 0;
        early_memory_.GiveAll();
        CO_RETURN_IF_ERROR(co_await ReadLeft());
        if (early_left_.empty()) co_return ColumnBatch();
      }
      unkeyed_.Set(std::move(early_left_[next_early_++]));
    }
    // The key may fail, so it is computed only if some row could match.
    if (partitioned_ == nullptr && table_->empty() &&
        (null_keys_ == nullptr || null_keys_->empty())) {
      co_return unkeyed_.TakeAll().Compacted();
    }
    ColumnBatch rows;
    CO_RETURN_IF_ERROR(Guarded([&] {
      rows = shape_.left_keys.Take(On(&context_, nullptr), &unkeyed_, &left_error_);
      return null_keys_ != nullptr && rows.size > 0 ? null_keys_->Narrow(&rows) : absl::OkStatus();
    }));
    if (rows.selected.size() < rows.size) rows = rows.Compacted();
    if (rows.size > 0) co_return rows;
  }
}

Task<absl::StatusOr<LeftRows>> HashJoinCursor::NextLeft() {
  LeftRows rows;
  if (partitioned_ == nullptr) {
    CO_ASSIGN_OR_RETURN(rows.batch, co_await NextOfLeftInput());
  } else {
    CO_ASSIGN_OR_RETURN(rows, Guarded([&] { return partitioned_->NextLeft(); }));
    rows.is_numbered = keeps_order_;
  }
  co_return rows;
}

// --- The probes ---

// Several cores pay for a long join that reads all its rows, unless its probes cost almost nothing.
size_t HashJoinCursor::ProbesAtOnce() const {
  constexpr size_t kLongJoinRows = 32 << 10;
  constexpr size_t kCachedTableBytes = 512 << 10;
  if (may_end_early_ || is_paced_ || !shape_.probes_on_any_thread || rows_seen_ < kLongJoinRows ||
      (plan_.condition == nullptr && table_->bytes() < kCachedTableBytes)) {
    return 1;
  }
  return CoresOf(*context_.memory);
}

Task<absl::Status> HashJoinCursor::BeginProbes() {
  constexpr size_t kShareRows = 16 << 10;
  constexpr size_t kJoinedValueBytes = 16;
  const size_t cores = ProbesAtOnce();
  probes_memory_.GiveAll();
  size_t rows = 0;
  while (rows < cores * kShareRows) {
    absl::StatusOr<LeftRows> left = co_await NextLeft();
    if (!left.ok()) left_error_ = left.status();
    left_ended_ = left.ok() && left->batch.size == 0;
    if (!left.ok() || left_ended_) break;
    rows += left->batch.size;
    const bool has_room = cores > 1 && !probes_memory_.ShouldSpill() &&
                          probes_memory_
                              .Take(left->batch.bytes() +
                                    (left->batch.size * shape_.output_width() * kJoinedValueBytes))
                              .ok();
    probes_.emplace_back(table_, *std::move(left), On(&context_, nullptr));
    if (!has_room) break;
  }
  const size_t shares = std::min(cores, rows / (kShareRows / 2));
  if (shares < 2) co_return absl::OkStatus();
  co_return co_await RunOnCores(shares, [this, shares](size_t share) -> absl::Status {
    for (size_t i = share; i < probes_.size(); i += shares)
      RETURN_IF_ERROR(probes_[i].RunAhead(std::max(kColumnBatchRows, probes_[i].size())));
    return absl::OkStatus();
  });
}

Task<absl::StatusOr<ColumnBatch>> HashJoinCursor::NextJoined(size_t room) {
  while (table_ != nullptr) {
    if (!probes_.empty()) {
      JoinProbe& probe = probes_.front();
      // A batch that is a little larger than the room stays whole.
      const size_t own_room = room < kColumnBatchRows ? room : std::max(room, probe.size());
      CO_ASSIGN_OR_RETURN(ColumnBatch rows, Guarded([&] { return probe.Next(own_room); }));
      CountFigure(context_, &StepFigures::removed, probe.TakeRemoved());
      if (probe.waits()) co_await probe.Wait();
      if (probe.done()) probes_.pop_front();
      rows_seen_ += rows.selected.size();
      if (!rows.selected.empty()) co_return rows;
    } else if (!left_ended_) {
      CO_RETURN_IF_ERROR(left_error_);
      CO_RETURN_IF_ERROR(co_await BeginProbes());
    } else {
      probes_memory_.GiveAll();
      if (ColumnBatch rows = table_->TakeUnmatched(room); rows.size > 0) co_return rows;
      if (partitioned_ == nullptr) break;
      left_ended_ = false;
      CO_ASSIGN_OR_RETURN(table_, co_await partitioned_->NextTable());
    }
  }
  co_return ColumnBatch();
}

// --- The output ---

Task<absl::StatusOr<Batch>> HashJoinCursor::Next() {
  if (!begun_) CO_RETURN_IF_ERROR(co_await Build());
  const size_t enough = std::exchange(enough_, kBatchRows);
  Batch batch;
  for (;;) {
    output_.TakeRows(&meter_, &batch);
    if (has_ended_ || meter_.IsFull(batch) || batch.size() >= enough) break;
    CO_ASSIGN_OR_RETURN(ColumnBatch rows, co_await NextOutput(meter_.RoomIn(batch)));
    has_ended_ = rows.selected.empty();
    output_.Set(std::move(rows));
  }
  co_return batch;
}

Task<absl::StatusOr<ColumnBatch>> HashJoinCursor::NextColumns() {
  if (meter_.alternates() || is_paced_ || has_ended_) co_return co_await Cursor::NextColumns();
  if (!output_.empty()) co_return output_.TakeAll();
  if (!begun_) CO_RETURN_IF_ERROR(co_await Build());
  co_return co_await NextOutput(kColumnBatchRows);
}

}  // namespace

CursorPtr OpenHashJoin(HashJoinRules rules, ExecutionContext* context, CursorPtr left) {
  return std::make_unique<HashJoinCursor>(std::move(rules), context, std::move(left));
}

CursorPtr OpenStep(const HashJoinPlan& node, ExecutionContext* context) {
  return OpenHashJoin({.plan = node}, context);
}

}  // namespace sql
