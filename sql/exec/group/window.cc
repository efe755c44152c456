// Window functions, such as row_number() OVER (PARTITION BY ... ORDER BY ...).
//
// The rows are sorted once per call, and the last call's window determines the output order. An
// aggregate keeps its state while the frame only grows, and starts again when its start moves.
#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/exec/key_table.h"
#include "sql/exec/row_order.h"
#include "sql/exec/spill/row_sorter.h"
#include "sql/exec/step.h"
#include "sql/expression/function.h"
#include "sql/expression/window_place.h"
#include "sql/types/error.h"
#include "sql/types/format.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// Evaluates a call's arguments on the stored rows.
struct StoredPlace final : WindowPlace {
  // Separate readers, so that the current row and a distant row do not evict each other's page.
  RowStore::Reader* current = nullptr;
  RowStore::Reader* other = nullptr;
  const std::vector<ExpressionPtr>* arguments = nullptr;
  const ExecutionContext* context = nullptr;

  absl::StatusOr<Datum> Argument(size_t index, size_t of_row) const override {
    ASSIGN_OR_RETURN(const Row* const values, (of_row == row ? current : other)->Get(of_row));
    return Evaluate(*(*arguments)[index], On(context, values));
  }
};

std::vector<SortKey> KeysOfWindow(const WindowCallPlan& call) {
  std::vector<SortKey> keys;
  keys.reserve(call.partition_by.size() + call.order_by.size());
  for (const ExpressionPtr& expression : call.partition_by) keys.push_back({expression, {}});
  keys.insert(keys.end(), call.order_by.begin(), call.order_by.end());
  return keys;
}

// Sorts its input for one call, and appends that call's column.
class WindowCursor final : public Cursor {
 public:
  // `width` is the number of input columns.
  WindowCursor(const WindowCallPlan* call, CursorPtr input, size_t width,
               const ExecutionContext* context)
      : call_(*call),
        input_(std::move(input)),
        context_(*context),
        width_(width),
        keys_(KeysOfWindow(*call)),
        order_(&keys_, width, context),
        rows_(context->memory),
        memory_(context) {
    at_.current = &current_;
    at_.other = &other_;
    at_.arguments = &call->arguments;
    at_.argument_count = call->arguments.size();
    at_.context = context;
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (input_ != nullptr) CO_RETURN_IF_ERROR(co_await ReadAll());
    co_return Guarded(
        [&] { return CollectBatch(rows_.size() - at_.row, [&] { return NextRow(); }); });
  }

 private:
  using Frame = syntax::WindowFrame;

  // One end of the frame. Within a partition it only moves forward.
  struct Edge {
    Frame::Bound bound = Frame::Bound::kUnbounded;
    bool is_end = false;
    size_t operands = 0;  // Its first position in WindowCallPlan::bounds.
    int64_t offset = 0;   // In rows or peer groups. Negative for PRECEDING.
    size_t row = 0;
    int64_t group = 0;  // The number of the peer group of `row`.
  };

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
      RETURN_IF_ERROR(rows_.Add(std::move(row)));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<Row> NextRow() {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ASSIGN_OR_RETURN(const Row* const stored, current_.Get(at_.row));
    Row row = *stored;
    if (at_.row == at_.end) RETURN_IF_ERROR(BeginPartition(row));
    if (at_.row == at_.peers_end) RETURN_IF_ERROR(BeginPeers(row));
    ASSIGN_OR_RETURN(at_.frame_begin, Locate(row, &start_));
    ASSIGN_OR_RETURN(at_.frame_end, Locate(row, &end_));
    at_.frame_end = std::max(at_.frame_begin, at_.frame_end);
    if (call_.function->is_aggregate()) {
      RETURN_IF_ERROR(AggregateFrame());
    } else {
      ASSIGN_OR_RETURN(value_, std::get<WindowBody>(call_.function->body)(at_));
    }
    ++at_.row;
    row.resize(width_);
    row.push_back(value_);
    return row;
  }

  absl::Status BeginPartition(const Row& first) {
    at_.begin = at_.row;
    ASSIGN_OR_RETURN(at_.end, EndOfEqual(first, at_.row, call_.partition_by.size(), rows_.size()));
    at_.peer_groups = 0;
    RETURN_IF_ERROR(Reset(first, &start_));
    return Reset(first, &end_);
  }

  absl::Status BeginPeers(const Row& first) {
    at_.peers_begin = at_.row;
    ASSIGN_OR_RETURN(at_.peers_end, EndOfEqual(first, at_.row, keys_.size(), at_.end));
    ++at_.peer_groups;
    return absl::OkStatus();
  }

  absl::Status Reset(const Row& first, Edge* edge) const {
    if (edge->bound != Frame::Bound::kPreceding && edge->bound != Frame::Bound::kFollowing)
      return absl::OkStatus();
    const bool range = call_.frame.unit == Frame::Unit::kRange;
    edge->operands = edge->is_end ? call_.bounds.size() - (range ? 3 : 1) : 0;
    edge->row = at_.begin;
    edge->group = 1;
    const Expression& written = *call_.bounds[edge->operands];
    ASSIGN_OR_RETURN(const Datum offset, Evaluate(written, On(&context_, &first)));
    ASSIGN_OR_RETURN(const Datum zero, FromText(written.type, "0", {}));
    if (offset.is_null() || Compare(written.type, offset, zero) < 0) {
      return SqlError(offset.is_null() ? sqlstate::kNullNotAllowed : "22013",
                      absl::StrCat("frame ", edge->is_end ? "ending" : "starting",
                                   " offset must not be ", offset.is_null() ? "null" : "negative"));
    }
    const int sign = edge->bound == Frame::Bound::kPreceding ? -1 : 1;
    if (!range) edge->offset = sign * std::min(offset.integer(), at_.size());
    return absl::OkStatus();
  }

  // Returns the frame's first row, or the row after its last.
  absl::StatusOr<size_t> Locate(const Row& current, Edge* edge) {
    if (edge->bound == Frame::Bound::kUnbounded) return edge->is_end ? at_.end : at_.begin;
    const int past = edge->is_end ? 1 : 0;
    if (call_.frame.unit == Frame::Unit::kRows) {
      const int64_t place = at_.number() - 1 + edge->offset + past;
      return at_.begin + static_cast<size_t>(std::clamp<int64_t>(place, 0, at_.size()));
    }
    if (edge->bound == Frame::Bound::kCurrentRow)
      return edge->is_end ? at_.peers_end : at_.peers_begin;
    if (call_.frame.unit == Frame::Unit::kGroups) {
      for (; edge->row < at_.end && edge->group < at_.peer_groups + edge->offset + past;
           ++edge->group) {
        ASSIGN_OR_RETURN(const Row* const first, other_.Get(edge->row));
        ASSIGN_OR_RETURN(edge->row, EndOfEqual(*first, edge->row, keys_.size(), at_.end));
      }
      return edge->row;
    }
    const Expression& key = *call_.bounds[edge->operands + 1];
    ASSIGN_OR_RETURN(const Datum limit,
                     Evaluate(*call_.bounds[edge->operands + 2], On(&context_, &current)));
    for (; edge->row < at_.end; ++edge->row) {
      ASSIGN_OR_RETURN(const Row* const row, other_.Get(edge->row));
      ASSIGN_OR_RETURN(const Datum value, Evaluate(key, On(&context_, row)));
      if (CompareForSort(key.type, call_.order_by[0].order, value, limit) >= past) break;
    }
    return edge->row;
  }

  absl::Status AggregateFrame() {
    if (at_.row == at_.begin || added_begin_ != at_.frame_begin) {
      accumulator_ = call_.function->accumulate();
      added_begin_ = added_end_ = at_.frame_begin;
    } else if (added_end_ == at_.frame_end) {
      return absl::OkStatus();
    }
    Row arguments;
    for (; added_end_ < at_.frame_end; ++added_end_) {
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      ASSIGN_OR_RETURN(const Row* const row, other_.Get(added_end_));
      if (call_.filter != nullptr) {
        ASSIGN_OR_RETURN(const bool holds, Holds(*call_.filter, On(&context_, row)));
        if (!holds) continue;
      }
      RETURN_IF_ERROR(EvaluateAll(call_.arguments, &context_, row, &arguments));
      RETURN_IF_ERROR(accumulator_->Add(arguments));
      const size_t bytes = accumulator_->bytes();
      if (bytes > memory_.held()) RETURN_IF_ERROR(memory_.Take(bytes - memory_.held()));
    }
    ASSIGN_OR_RETURN(value_, accumulator_->Finish());
    return absl::OkStatus();
  }

  // Returns the end of the run of rows from `place` on that equal `current` in the first `keys`
  // keys.
  absl::StatusOr<size_t> EndOfEqual(const Row& current, size_t place, size_t keys, size_t limit) {
    const auto columns = absl::MakeConstSpan(order_.columns()).first(keys);
    for (size_t end = place + 1; end < limit && keys > 0; ++end) {
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      ASSIGN_OR_RETURN(const Row* const row, ahead_.Get(end));
      if (CompareRows(columns, current, *row) != 0) return end;
    }
    return limit;
  }

  const WindowCallPlan& call_;
  CursorPtr input_;  // Null once it has been read.
  const ExecutionContext& context_;
  const size_t width_;
  const std::vector<SortKey> keys_;
  const RowOrder order_;
  RowStore rows_;
  RowStore::Reader current_{&rows_};
  RowStore::Reader other_{&rows_};
  RowStore::Reader ahead_{&rows_};
  MemoryHold memory_;
  StoredPlace at_;
  std::unique_ptr<Accumulator> accumulator_;
  size_t added_begin_ = 0;  // The rows that `accumulator_` has seen.
  size_t added_end_ = 0;
  Edge start_{.bound = call_.frame.start};
  Edge end_{.bound = call_.frame.end, .is_end = true};
  Datum value_;
};

}  // namespace

CursorPtr OpenStep(const WindowPlan& node, ExecutionContext* context) {
  CursorPtr rows = OpenPlan(*node.input, context);
  size_t width = node.input->output.size();
  for (const WindowCallPlan& call : node.calls) {
    rows = std::make_unique<WindowCursor>(&call, std::move(rows), width++, context);
  }
  return rows;
}

}  // namespace sql
