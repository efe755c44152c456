// Merges the sorted inputs of a UNION ALL. It holds one batch of each input, and reads the next one
// only when it needs its first row. Of equal rows, that of the earlier input comes first.
#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/memory_hold.h"
#include "sql/engine/exec/row_order.h"
#include "sql/engine/exec/spill/batch_meter.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/spill/sort_rows.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

class MergeAppendCursor final : public Cursor {
 public:
  MergeAppendCursor(const AppendPlan* plan, ExecutionContext* context)
      : order_(&plan->order, plan->inputs.front()->output.size(), context), memory_(context) {
    inputs_.reserve(plan->inputs.size());
    for (const PlanPtr& input : plan->inputs) inputs_.push_back({OpenPlan(*input, context)});
    DrainAll();
  }

  Task<absl::StatusOr<Batch>> Next() override {
    for (; !drained_.empty(); drained_.pop_back()) {
      Input& input = inputs_[drained_.back()];
      if (input.cursor->ended()) continue;
      CO_ASSIGN_OR_RETURN(input.rows, co_await input.cursor->Next());
      if (!input.rows.empty()) CO_RETURN_IF_ERROR(Guarded([&] { return Offer(drained_.back()); }));
    }
    co_return Guarded([&]() -> absl::StatusOr<Batch> { return TakeRows(); });
  }
  bool TakeHints(const CursorHints& hints) override {
    for (const Input& input : inputs_) input.cursor->Hint({.rows = hints.rows});
    return false;
  }
  bool Rewind() override {
    for (Input& input : inputs_) {
      if (!input.cursor->Rewind()) return false;
      ClearBuffer(&input.rows);
      input.run = {};
    }
    memory_.GiveAll();
    DrainAll();
    return true;
  }

 private:
  struct Input {
    CursorPtr cursor;
    Batch rows = {};  // Rewind() keeps its memory.
    struct RunState {
      size_t next = 0;   // A position in `rows`.
      size_t bytes = 0;  // Their share of `memory_`.
    } run = {};
  };

  void DrainAll() {
    ready_.clear();
    drained_.clear();
    for (size_t i = inputs_.size(); i-- > 0;) drained_.push_back(i);
  }

  auto ComesLater() const {
    return [this](size_t a, size_t b) {
      const int order = CompareRows(order_.columns(), inputs_[a].rows[inputs_[a].run.next],
                                    inputs_[b].rows[inputs_[b].run.next]);
      return order != 0 ? order > 0 : a > b;
    };
  }

  // Enters an input's new rows into the merge.
  absl::Status Offer(size_t position) {
    size_t bytes = 0;
    for (const Row& row : inputs_[position].rows) bytes += BytesOf(row);
    RETURN_IF_ERROR(memory_.Take(bytes));
    inputs_[position].run.bytes = bytes;
    ready_.push_back(position);
    std::ranges::push_heap(ready_, ComesLater());
    return absl::OkStatus();
  }

  // Takes rows in order until an input needs another read.
  Batch TakeRows() {
    Batch batch;
    for (BatchMeter meter; drained_.empty() && !ready_.empty() && !meter.IsFull(batch);) {
      std::ranges::pop_heap(ready_, ComesLater());
      Input& input = inputs_[ready_.back()];
      batch.push_back(std::move(input.rows[input.run.next++]));
      if (input.run.next < input.rows.size()) {
        std::ranges::push_heap(ready_, ComesLater());
        continue;
      }
      input.rows.clear();
      input.run.next = 0;
      memory_.Give(std::exchange(input.run.bytes, 0));
      drained_.push_back(ready_.back());
      ready_.pop_back();
    }
    return batch;
  }

  const RowOrder order_;
  MemoryHold memory_;
  std::vector<Input> inputs_;
  // These two hold positions in `inputs_`.
  std::vector<size_t> drained_;  // They must be read before the next row is known.
  std::vector<size_t> ready_;    // A heap by their next rows.
};

}  // namespace

CursorPtr OpenMergeAppend(const AppendPlan& node, ExecutionContext* context) {
  return std::make_unique<MergeAppendCursor>(&node, context);
}

}  // namespace sql
