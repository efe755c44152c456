// Window functions, such as row_number() OVER (PARTITION BY ... ORDER BY ...).
//
// The rows are sorted once per call, and the last call's window determines the output order.
// If the plan has sorted them, each call reads only as far as its next results need.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/group/frame_aggregate.h"
#include "sql/engine/exec/group/frame_finder.h"
#include "sql/engine/exec/row_order.h"
#include "sql/engine/exec/spill/batch_meter.h"
#include "sql/engine/exec/spill/row_sorter.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/window_place.h"
#include "sql/engine/plan/trees/window_reach.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// Evaluates a call's arguments on the stored rows.
class StoredPlace final : public WindowPlace {
 public:
  StoredPlace(const WindowCallPlan* call, const RowStore* rows, const ExecutionContext* context)
      : call_(*call), context_(*context), current_(rows), other_(rows) {
    argument_count = call->arguments.size();
  }

  absl::StatusOr<const Row*> At(size_t position) const {
    return (position == row ? current_ : other_).Get(position);
  }
  absl::StatusOr<Datum> Argument(size_t index, size_t of_row) const override {
    ASSIGN_OR_RETURN(const Row* const values, At(of_row));
    return Evaluate(*call_.arguments[index], On(&context_, values));
  }

 private:
  const WindowCallPlan& call_;
  const ExecutionContext& context_;
  // Separate readers, so that the current row and a distant row do not evict each other's page.
  mutable RowStore::Reader current_;
  mutable RowStore::Reader other_;
};

std::vector<SortKey> KeysOfWindow(const WindowCallPlan& call) {
  std::vector<SortKey> keys;
  keys.reserve(call.partition_by.size() + call.order_by.size());
  for (const ExpressionPtr& expression : call.partition_by) keys.push_back({expression, {}});
  keys.insert(keys.end(), call.order_by.begin(), call.order_by.end());
  return keys;
}

// Appends the column of one call.
class WindowCursor final : public Cursor {
 public:
  // `width` is the number of input columns.
  WindowCursor(const WindowCallPlan* call, CursorPtr input, size_t width, bool sorted,
               const ExecutionContext* context)
      : call_(*call),
        input_(std::move(input)),
        context_(*context),
        width_(width),
        sorted_(sorted),
        reach_(ReachOf(*call)),
        keys_(KeysOfWindow(*call)),
        order_(&keys_, width, context),
        rows_(context->memory),
        at_(call, &rows_, context),
        finder_(call, order_.columns(), &rows_, context, &at_) {
    if (call->function->is_aggregate()) aggregate_.emplace(call, &rows_, context);
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (!sorted_ && input_ != nullptr) CO_RETURN_IF_ERROR(co_await ReadAll());
    for (Batch batch; failure_.ok();) {
      if (aggregate_ && aggregate_->waits()) {
        CO_RETURN_IF_ERROR(co_await AwaitResults(&batch));
      } else {
        CO_RETURN_IF_ERROR(Guarded([&] { return AddResults(&batch); }));
      }
      if (!batch.empty() || (input_ == nullptr && failure_.ok())) co_return batch;
      if (failure_.ok()) CO_RETURN_IF_ERROR(co_await ReadMore());
    }
    co_return failure_;
  }
  bool TakeHints(const CursorHints& hints) override {
    if (!hints.rows) return false;
    expected_ = std::clamp<size_t>(*hints.rows, 1, kBatchRows);
    if (sorted_ && input_ != nullptr && *hints.rows < kBatchRows)
      input_->Hint({.rows = *hints.rows + (reach_ == WindowReach::kRank ? 0 : 1)});
    return false;
  }

 private:
  Task<absl::Status> ReadMore() {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
    if (batch.empty()) input_.reset();
    co_return Guarded([&]() -> absl::Status {
      const size_t old_size = rows_.size();
      for (Row& row : batch) {
        RETURN_IF_ERROR(order_.AddKeys(&row));
        RETURN_IF_ERROR(Store(std::move(row)));
      }
      return finder_.Extend(old_size);
    });
  }

  Task<absl::Status> ReadAll() {
    RowSorter sorter(order_.columns(), context_.memory);
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
      if (batch.empty()) break;
      for (Row& row : batch) {
        CO_RETURN_IF_ERROR(order_.AddKeys(&row));
        CO_RETURN_IF_ERROR(Guarded([&] { return sorter.Add(std::move(row)); }));
      }
    }
    input_.reset();
    co_return Guarded([&] { return StoreSorted(&sorter); });
  }

  absl::Status StoreSorted(RowSorter* sorter) {
    RETURN_IF_ERROR(sorter->Finish());
    while (sorter->remaining() > 0) {
      ASSIGN_OR_RETURN(Row row, sorter->Take());
      RETURN_IF_ERROR(Store(std::move(row)));
    }
    return absl::OkStatus();
  }

  absl::Status Store(Row row) {
    if (aggregate_ && bad_arguments_.ok()) {
      bad_arguments_ = aggregate_->AddArguments(&row);
      if (!bad_arguments_.ok()) bad_row_ = rows_.size();
    }
    return rows_.Add(std::move(row));
  }

  // Whether the current row's result may depend on a row that has not been read.
  absl::StatusOr<bool> NeedsMoreRows() const {
    if (input_ == nullptr || at_.end < rows_.size() || reach_ == WindowReach::kRank) return false;
    if (reach_ == WindowReach::kPartition) return true;
    if (reach_ == WindowReach::kFrame) return EndOfFrame(at_.frame) == at_.end;
    ASSIGN_OR_RETURN(const Datum offset,
                     call_.arguments.size() > 1 ? at_.Argument(1, at_.row) : Datum(int64_t{1}));
    const int direction = reach_ == WindowReach::kLead ? 1 : -1;
    return !offset.is_null() && at_.number() + direction * offset.integer() > at_.size();
  }

  // Returns the current row, or nothing if its result needs more input.
  absl::StatusOr<std::optional<Row>> Arrive() {
    if (at_.row == rows_.size()) return std::nullopt;
    ASSIGN_OR_RETURN(const Row* const stored, at_.At(at_.row));
    RETURN_IF_ERROR(finder_.Arrive(*stored));
    if (EndOfFrame(at_.frame) > bad_row_) return bad_arguments_;
    std::optional<Row> row = *stored;
    ASSIGN_OR_RETURN(const bool needs_more, NeedsMoreRows());
    if (needs_more) row.reset();
    return row;
  }

  Row Leave(Row row, Datum value) {
    ++at_.row;
    row.resize(width_);
    row.push_back(std::move(value));
    return row;
  }

  absl::StatusOr<std::optional<Row>> NextRow() {
    ASSIGN_OR_RETURN(std::optional<Row> row, Arrive());
    if (!row) return row;
    ASSIGN_OR_RETURN(Datum value, aggregate_ ? aggregate_->ValueAt(at_)
                                             : std::get<WindowBody>(call_.function->body)(at_));
    return Leave(*std::move(row), std::move(value));
  }

  absl::Status AddResults(Batch* batch) {
    for (BatchMeter meter; !meter.IsFull(*batch);) {
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      absl::StatusOr<std::optional<Row>> row = NextRow();
      failure_ = row.status();
      if (!row.ok() || !row->has_value()) break;
      batch->push_back(**std::move(row));
    }
    return absl::OkStatus();
  }

  // The transition function may be slow or have effects, so it runs only for the expected rows.
  Task<absl::Status> AwaitResults(Batch* batch) {
    for (BatchMeter meter; batch->size() < expected_ && !meter.IsFull(*batch);) {
      CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
      CO_ASSIGN_OR_RETURN(std::optional<Row> row, Guarded([&] { return Arrive(); }));
      if (!row) break;
      CO_ASSIGN_OR_RETURN(Datum value, co_await aggregate_->AwaitValueAt(&at_));
      batch->push_back(Leave(*std::move(row), std::move(value)));
    }
    expected_ = batch->size() < expected_ ? expected_ - batch->size() : kBatchRows;
    co_return absl::OkStatus();
  }

  const WindowCallPlan& call_;
  CursorPtr input_;  // Null once it has been read.
  const ExecutionContext& context_;
  const size_t width_;
  const bool sorted_;
  const WindowReach reach_;
  const std::vector<SortKey> keys_;
  const RowOrder order_;
  RowStore rows_;
  StoredPlace at_;
  FrameFinder finder_;
  std::optional<FrameAggregate> aggregate_;
  size_t expected_ = kBatchRows;
  // The reader may stop early, so an error waits until it has taken the rows before.
  absl::Status failure_;
  size_t bad_row_ = SIZE_MAX;  // The first row on which the aggregate's arguments fail.
  absl::Status bad_arguments_;
};

// Ends the rows at WindowPlan::last_rank.
class RankLimitCursor final : public Cursor {
 public:
  RankLimitCursor(const WindowPlan* plan, CursorPtr input, const ExecutionContext* context)
      : plan_(*plan), input_(std::move(input)), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!last_) {
      CO_ASSIGN_OR_RETURN(const auto last, LimitOf(plan_.last_rank, &context_));
      last_ = last.value_or(0);
      ended_ = last_ == 0;
      if (const size_t rows = std::min(*last_ + 1, expected_); rows < kBatchRows)
        input_->Hint({.rows = rows});
    }
    if (ended_) co_return Batch();
    CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
    const auto is_beyond = [this](const Row& row) {
      return std::cmp_greater(row[plan_.rank_slot].integer(), *last_);
    };
    ended_ = std::erase_if(batch, is_beyond) > 0;
    co_return batch;
  }
  bool TakeHints(const CursorHints& hints) override {
    if (hints.rows) expected_ = *hints.rows;
    return false;
  }

 private:
  const WindowPlan& plan_;
  const CursorPtr input_;
  const ExecutionContext& context_;
  std::optional<size_t> last_;
  size_t expected_ = kBatchRows;
  bool ended_ = false;
};

}  // namespace

CursorPtr OpenStep(const WindowPlan& node, ExecutionContext* context) {
  CursorPtr rows = OpenPlan(*node.input, context);
  size_t width = node.input->output.size();
  for (const WindowCallPlan& call : node.calls) {
    rows = std::make_unique<WindowCursor>(&call, std::move(rows), width++, node.sorted, context);
  }
  if (node.last_rank == nullptr) return rows;
  return std::make_unique<RankLimitCursor>(&node, std::move(rows), context);
}

}  // namespace sql
