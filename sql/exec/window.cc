// Window functions, such as row_number() OVER (PARTITION BY ... ORDER BY ...).
//
// The rows are sorted once per call, and the last call's window determines the output order. The
// frame is always PostgreSQL's default: from the partition's first row to the current row's last
// peer.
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
#include "sql/types/error.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// The current row and the bounds of its partition, as positions in the sorted input.
struct WindowPlace {
  // Separate readers, so that the current row and a distant row do not evict each other's page.
  RowStore::Reader* current = nullptr;
  RowStore::Reader* other = nullptr;
  const std::vector<ExpressionPtr>* arguments = nullptr;
  const ExecutionContext* context = nullptr;
  size_t begin = 0;
  size_t end = 0;
  size_t row = 0;
  // The current row's peers: the rows with equal sort keys.
  size_t peers_begin = 0;
  size_t peers_end = 0;
  int64_t peer_groups = 0;  // The number of peer groups so far, including the current one.

  absl::StatusOr<Datum> Argument(size_t index, size_t of_row) const {
    ASSIGN_OR_RETURN(const Row* const values, (of_row == row ? current : other)->Get(of_row));
    return Evaluate(*(*arguments)[index], On(context, values));
  }
  int64_t rank() const { return static_cast<int64_t>(peers_begin - begin) + 1; }
  int64_t number() const { return static_cast<int64_t>(row - begin) + 1; }
  int64_t size() const { return static_cast<int64_t>(end - begin); }
};

using WindowFunction = absl::StatusOr<Datum> (*)(const WindowPlace& at);

// Implements lag() and lead(). Returns the default if the offset leaves the partition.
absl::StatusOr<Datum> Shifted(const WindowPlace& at, int direction) {
  int64_t by = 1;
  if (at.arguments->size() > 1) {
    ASSIGN_OR_RETURN(const Datum offset, at.Argument(1, at.row));
    if (offset.is_null()) return Datum();
    by = offset.integer();
  }
  // Clamping the offset to the partition size prevents overflow and does not change the result.
  const int64_t place =
      at.number() - 1 + direction * std::clamp<int64_t>(by, -at.size(), at.size());
  if (place >= 0 && place < at.size()) return at.Argument(0, at.begin + static_cast<size_t>(place));
  return at.arguments->size() > 2 ? at.Argument(2, at.row) : Datum();
}

absl::StatusOr<Datum> NthValue(const WindowPlace& at) {
  ASSIGN_OR_RETURN(const Datum n, at.Argument(1, at.row));
  if (n.is_null()) return Datum();
  if (n.integer() <= 0) {
    return SqlError("22016", "argument of nth_value must be greater than zero");
  }
  const auto place = static_cast<uint64_t>(n.integer()) - 1;
  return place < at.peers_end - at.begin ? at.Argument(0, at.begin + place) : Datum();
}

// The first rows % n buckets have one row more than the others.
absl::StatusOr<Datum> NTile(const WindowPlace& at) {
  ASSIGN_OR_RETURN(const Datum n, at.Argument(0, at.begin));
  if (n.is_null()) return Datum();
  if (n.integer() <= 0) return SqlError("22014", "argument of ntile must be greater than zero");
  const int64_t small = at.size() / n.integer();
  const int64_t large_buckets = at.size() % n.integer();
  const int64_t in_large = large_buckets * (small + 1);
  const int64_t place = at.number() - 1;
  if (place < in_large) return Datum(place / (small + 1) + 1);
  return Datum(large_buckets + (place - in_large) / small + 1);
}

struct NamedWindowFunction {
  absl::string_view name;
  WindowFunction function;
};
constexpr NamedWindowFunction kWindowFunctions[] = {
    {"row_number",
     [](const WindowPlace& at) -> absl::StatusOr<Datum> { return Datum(at.number()); }},
    {"rank", [](const WindowPlace& at) -> absl::StatusOr<Datum> { return Datum(at.rank()); }},
    {"dense_rank",
     [](const WindowPlace& at) -> absl::StatusOr<Datum> { return Datum(at.peer_groups); }},
    {"percent_rank",
     [](const WindowPlace& at) -> absl::StatusOr<Datum> {
       const auto others = static_cast<double>(at.size() - 1);
       return Datum(others == 0 ? 0.0 : static_cast<double>(at.rank() - 1) / others);
     }},
    {"cume_dist",
     [](const WindowPlace& at) -> absl::StatusOr<Datum> {
       return Datum(static_cast<double>(at.peers_end - at.begin) / static_cast<double>(at.size()));
     }},
    {"ntile", NTile},
    {"lag", [](const WindowPlace& at) { return Shifted(at, -1); }},
    {"lead", [](const WindowPlace& at) { return Shifted(at, 1); }},
    {"first_value", [](const WindowPlace& at) { return at.Argument(0, at.begin); }},
    {"last_value", [](const WindowPlace& at) { return at.Argument(0, at.peers_end - 1); }},
    {"nth_value", NthValue},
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
        memory_(context),
        at_{.current = &current_,
            .other = &other_,
            .arguments = &call->arguments,
            .context = context} {
    for (const NamedWindowFunction& named : kWindowFunctions) {
      if (named.name == call->function) function_ = named.function;
    }
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (call_.aggregate == nullptr && function_ == nullptr) {
      co_return NotSupported(absl::StrCat("window function ", call_.function, "()"));
    }
    if (input_ != nullptr) CO_RETURN_IF_ERROR(co_await ReadAll());
    co_return Guarded(
        [&] { return CollectBatch(rows_.size() - at_.row, [&] { return NextRow(); }); });
  }

 private:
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
    if (accumulator_ == nullptr) {
      ASSIGN_OR_RETURN(value_, function_(at_));
    }
    ++at_.row;
    row.resize(width_);
    row.push_back(value_);
    return row;
  }

  absl::Status BeginPartition(const Row& first) {
    at_.begin = at_.row;
    ASSIGN_OR_RETURN(at_.end, EndOfEqual(first, call_.partition_by.size(), rows_.size()));
    at_.peer_groups = 0;
    if (call_.aggregate != nullptr) accumulator_ = call_.aggregate->make(*call_.aggregate);
    return absl::OkStatus();
  }

  absl::Status BeginPeers(const Row& first) {
    at_.peers_begin = at_.row;
    ASSIGN_OR_RETURN(at_.peers_end, EndOfEqual(first, keys_.size(), at_.end));
    ++at_.peer_groups;
    if (accumulator_ == nullptr) return absl::OkStatus();
    Row arguments;
    for (size_t i = at_.peers_begin; i < at_.peers_end; ++i) {
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      ASSIGN_OR_RETURN(const Row* const peer, other_.Get(i));
      RETURN_IF_ERROR(EvaluateAll(call_.arguments, &context_, peer, &arguments));
      RETURN_IF_ERROR(accumulator_->Add(arguments));
      const size_t bytes = accumulator_->bytes();
      if (bytes > memory_.held()) RETURN_IF_ERROR(memory_.Take(bytes - memory_.held()));
    }
    ASSIGN_OR_RETURN(value_, accumulator_->Finish());
    return absl::OkStatus();
  }

  // Returns the end of the run of rows that equal the current row in the first `keys` sort keys.
  absl::StatusOr<size_t> EndOfEqual(const Row& current, size_t keys, size_t limit) {
    const auto columns = absl::MakeConstSpan(order_.columns()).first(keys);
    for (size_t end = at_.row + 1; end < limit && keys > 0; ++end) {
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
  WindowPlace at_;
  WindowFunction function_ = nullptr;
  std::unique_ptr<Accumulator> accumulator_;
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
