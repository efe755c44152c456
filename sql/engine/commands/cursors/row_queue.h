// RowQueue: the rows of a portal that the client has not fetched yet. They go to a temporary file
// past work_mem, and may outlive the statement that produced them.
#ifndef SQL_ENGINE_COMMANDS_CURSORS_ROW_QUEUE_H_
#define SQL_ENGINE_COMMANDS_CURSORS_ROW_QUEUE_H_

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/spill/row_store.h"

namespace sql {

class RowQueue {
 public:
  // `limits` apply from the first row until the queue is empty again.
  absl::Status Add(std::vector<Row> rows, const MemoryLimits& limits) {
    if (state_ == nullptr && !rows.empty()) state_ = std::make_unique<State>(limits);
    for (Row& row : rows) RETURN_IF_ERROR(state_->rows.Add(std::move(row)));
    return absl::OkStatus();
  }

  // Removes one batch of at most `rows_max` rows. The queue must not be empty.
  absl::StatusOr<std::vector<Row>> Take(size_t rows_max) {
    auto batch = CollectBatch(std::min(rows_max, state_->rows.size() - state_->next),
                              [this] { return state_->rows.Take(state_->next++); });
    if (state_->next == state_->rows.size()) clear();
    return batch;
  }

  // A scrollable cursor uses these two, and never Take().
  size_t size() const { return empty() ? 0 : state_->rows.size(); }
  absl::StatusOr<Row> CopyOf(size_t index) {
    ASSIGN_OR_RETURN(const Row* const row, state_->reader.Get(index));
    return *row;
  }

  bool empty() const { return state_ == nullptr; }
  void clear() { state_.reset(); }

 private:
  struct State {
    explicit State(const MemoryLimits& limits) : memory(limits) {}
    MemoryBudget memory;
    RowStore rows{&memory};
    RowStore::Reader reader{&rows};
    size_t next = 0;
  };

  std::unique_ptr<State> state_;
};

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_CURSORS_ROW_QUEUE_H_
