// MemoryBudget: counts the memory of one statement, and tells its steps when to spill to disk.
//
// A step spills when it holds more than work_mem, or earlier if the node is short of memory. Data
// that cannot spill, such as the array of array_agg(), is limited only by the node's total.
//
// Place:       one per running statement. It outlives the statement's steps.
#ifndef SQL_EXEC_SPILL_MEMORY_BUDGET_H_
#define SQL_EXEC_SPILL_MEMORY_BUDGET_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "sql/types/datum.h"

namespace sql {

class BlockFile;
class Workspace;

struct MemoryLimits {
  // The limit of a statement without a workspace, which cannot spill.
  size_t bytes_max = 0;
  Workspace* workspace = nullptr;
  size_t work_mem = 0;
};

class MemoryBudget {
 public:
  explicit MemoryBudget(const MemoryLimits& limits);
  explicit MemoryBudget(size_t bytes_max) : MemoryBudget(MemoryLimits{.bytes_max = bytes_max}) {}
  ~MemoryBudget();
  MemoryBudget(const MemoryBudget&) = delete;
  MemoryBudget& operator=(const MemoryBudget&) = delete;

  // Reserves `bytes`. Fails with 53200 and reserves nothing if that would exceed the limit.
  absl::Status Take(size_t bytes);
  void Give(size_t bytes);
  size_t taken() const { return taken_; }
  const MemoryLimits& limits() const { return limits_; }

  // Whether a step that holds `bytes` must move on to the temporary file.
  bool ShouldSpill(size_t bytes) const;
  // The statement's temporary file. Call it only after ShouldSpill() has returned true.
  BlockFile& file();
  uint64_t file_bytes() const;

 private:
  const MemoryLimits limits_;
  size_t taken_ = 0;
  size_t reserved_ = 0;  // The statement's share of the workspace.
  std::unique_ptr<BlockFile> file_;
};

// One step's share of a budget, released on destruction.
class MemoryShare {
 public:
  explicit MemoryShare(MemoryBudget* budget) : budget_(*budget) {}
  ~MemoryShare() { GiveAll(); }
  MemoryShare(const MemoryShare&) = delete;
  MemoryShare& operator=(const MemoryShare&) = delete;

  absl::Status Take(size_t bytes) {
    absl::Status taken = budget_.Take(bytes);
    if (taken.ok()) held_ += bytes;
    return taken;
  }
  // Releases bytes that Take() has reserved.
  void Give(size_t bytes) {
    budget_.Give(bytes);
    held_ -= bytes;
  }
  void GiveAll() { Give(held_); }

  size_t held() const { return held_; }
  bool ShouldSpill() const { return budget_.ShouldSpill(held_); }
  MemoryBudget* budget() const { return &budget_; }

 private:
  MemoryBudget& budget_;
  size_t held_ = 0;
};

// Returns the memory that a buffered row uses.
inline size_t BytesOf(const Row& row) {
  size_t bytes = sizeof(Row);
  for (const Datum& value : row) bytes += value.bytes();
  return bytes;
}

}  // namespace sql

#endif  // SQL_EXEC_SPILL_MEMORY_BUDGET_H_
