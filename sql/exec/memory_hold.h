// MemoryHold: one step's share of the statement's memory budget, released on destruction.
#ifndef SQL_EXEC_MEMORY_HOLD_H_
#define SQL_EXEC_MEMORY_HOLD_H_

#include <cstddef>

#include "absl/status/status.h"
#include "sql/exec/execute.h"
#include "sql/types/datum.h"

namespace sql {

// Returns the memory that a buffered row uses.
inline size_t BytesOf(const Row& row) {
  size_t bytes = sizeof(Row);
  for (const Datum& value : row) bytes += value.bytes();
  return bytes;
}

class MemoryHold {
 public:
  explicit MemoryHold(const ExecutionContext* context) : budget_(*context->memory) {}
  ~MemoryHold() { GiveAll(); }
  MemoryHold(const MemoryHold&) = delete;
  MemoryHold& operator=(const MemoryHold&) = delete;

  absl::Status Take(size_t bytes) {
    const absl::Status taken = budget_.Take(bytes);
    if (taken.ok()) held_ += bytes;
    return taken;
  }
  // Releases bytes that Take() has reserved.
  void Give(size_t bytes) {
    budget_.Give(bytes);
    held_ -= bytes;
  }
  void GiveAll() { Give(held_); }

 private:
  MemoryBudget& budget_;
  size_t held_ = 0;
};

}  // namespace sql

#endif  // SQL_EXEC_MEMORY_HOLD_H_
