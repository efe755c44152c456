// Window functions, such as row_number() OVER (PARTITION BY ... ORDER BY ...).
//
// The rows are sorted once per call, and the last call's window determines the output order. The
// frame is always PostgreSQL's default: from the partition's first row to the current row's last
// peer.
#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/exec/key_table.h"
#include "sql/exec/memory_hold.h"
#include "sql/exec/row_order.h"
#include "sql/exec/step.h"
#include "sql/expression/function.h"
#include "sql/types/error.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// The current row and the bounds of its partition, as positions in `rows`.
struct WindowPlace {
  const std::vector<Row>* rows = nullptr;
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
    return Evaluate(*(*arguments)[index], On(context, &(*rows)[of_row]));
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

class WindowCursor final : public Cursor {
 public:
  WindowCursor(const WindowPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        input_(OpenPlan(*plan->input, context)),
        context_(*context),
        width_(plan->input->output.size()),
        memory_(context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!done_) {
      CO_RETURN_IF_ERROR(co_await ReadAll());
      for (const WindowCallPlan& call : plan_.calls)
        CO_RETURN_IF_ERROR(Guarded([&] { return Add(call); }));
      done_ = true;
    }
    co_return TakeBatch(&rows_, &next_);
  }

 private:
  Task<absl::Status> ReadAll() {
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
      if (batch.empty()) co_return absl::OkStatus();
      for (Row& row : batch) {
        CO_RETURN_IF_ERROR(memory_.Take(BytesOf(row)));
        rows_.push_back(std::move(row));
      }
    }
  }

  // Appends the column of one call.
  absl::Status Add(const WindowCallPlan& call) {
    std::vector<SortKey> keys;
    for (const ExpressionPtr& expression : call.partition_by) keys.push_back({expression, {}});
    keys.insert(keys.end(), call.order_by.begin(), call.order_by.end());
    const RowOrder order(&keys, width_, &context_);
    for (Row& row : rows_) RETURN_IF_ERROR(order.AddKeys(&row));
    order.Sort(&rows_);

    std::vector<Datum> values;
    values.reserve(rows_.size());
    for (size_t begin = 0; begin < rows_.size();) {
      const size_t end = EndOfEqual(order, call.partition_by.size(), begin, rows_.size());
      RETURN_IF_ERROR(AddPartition(call, order, begin, end, &values));
      begin = end;
    }
    for (size_t i = 0; i < rows_.size(); ++i) {
      order.DropKeys(&rows_[i]);
      rows_[i].push_back(std::move(values[i]));
    }
    ++width_;
    return absl::OkStatus();
  }

  // Returns the end of the run of rows that equal row `begin` in the first `keys` sort keys.
  size_t EndOfEqual(const RowOrder& order, size_t keys, size_t begin, size_t limit) const {
    size_t end = begin + 1;
    while (end < limit && order.CompareFirst(keys, rows_[begin], rows_[end]) == 0) ++end;
    return end;
  }

  absl::Status AddPartition(const WindowCallPlan& call, const RowOrder& order, size_t begin,
                            size_t end, std::vector<Datum>* values) {
    const auto* const named = std::find_if(
        std::begin(kWindowFunctions), std::end(kWindowFunctions),
        [&](const NamedWindowFunction& function) { return function.name == call.function; });
    if (call.aggregate == nullptr && named == std::end(kWindowFunctions)) {
      return NotSupported(absl::StrCat("window function ", call.function, "()"));
    }
    std::unique_ptr<Accumulator> accumulator;
    if (call.aggregate != nullptr) accumulator = call.aggregate->make(*call.aggregate);
    const size_t all_keys = call.partition_by.size() + call.order_by.size();
    WindowPlace at = {.rows = &rows_,
                      .arguments = &call.arguments,
                      .context = &context_,
                      .begin = begin,
                      .end = end};
    for (at.row = begin; at.row < end;) {
      at.peers_begin = at.row;
      at.peers_end = EndOfEqual(order, all_keys, at.row, end);
      ++at.peer_groups;
      if (accumulator != nullptr) {
        RETURN_IF_ERROR(Accumulate(at, accumulator.get()));
        ASSIGN_OR_RETURN(const Datum value, accumulator->Finish());
        // Each copy of a text uses its own memory. Copies of an array or a numeric share theirs.
        const size_t copy = value.kind() == Datum::Kind::kText ? value.bytes() : sizeof(Datum);
        RETURN_IF_ERROR(memory_.Take(value.bytes() + (at.peers_end - at.peers_begin - 1) * copy));
        values->insert(values->end(), at.peers_end - at.peers_begin, value);
        at.row = at.peers_end;
        continue;
      }
      for (; at.row < at.peers_end; ++at.row) {
        ASSIGN_OR_RETURN(Datum value, named->function(at));
        RETURN_IF_ERROR(memory_.Take(value.bytes()));
        values->push_back(std::move(value));
      }
    }
    return absl::OkStatus();
  }

  absl::Status Accumulate(const WindowPlace& at, Accumulator* accumulator) const {
    Row arguments;
    for (size_t row = at.peers_begin; row < at.peers_end; ++row) {
      RETURN_IF_ERROR(EvaluateAll(*at.arguments, &context_, &rows_[row], &arguments));
      RETURN_IF_ERROR(accumulator->Add(arguments));
    }
    return absl::OkStatus();
  }

  const WindowPlan& plan_;
  const CursorPtr input_;
  const ExecutionContext& context_;
  size_t width_;
  bool done_ = false;
  std::vector<Row> rows_;
  size_t next_ = 0;
  MemoryHold memory_;
};

}  // namespace

CursorPtr OpenStep(const WindowPlan& node, ExecutionContext* context) {
  return std::make_unique<WindowCursor>(&node, context);
}

}  // namespace sql
