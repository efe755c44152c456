// MemoryBudget: counts the memory of one statement, and tells its steps when to spill to disk.
//
// A step spills when it holds more than work_mem, or earlier if the node is short of memory. Data
// that cannot spill, such as the array of array_agg(), is limited only by the node's total.
//
// A large value that many rows share, such as a document beside each of its elements, is pinned:
// the budget keeps it until the statement ends and counts it once, and spilled rows only name it.
//
// Place:       one per running statement. It outlives the statement's steps.
#ifndef SQL_ENGINE_EXEC_SPILL_MEMORY_BUDGET_H_
#define SQL_ENGINE_EXEC_SPILL_MEMORY_BUDGET_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "sql/engine/types/datum.h"

namespace sql {

class BlockFile;
class Workspace;
struct PinnedValues;

struct MemoryLimits {
  // The limit of a statement without a workspace, which cannot spill.
  size_t bytes_max = 0;
  Workspace* workspace = nullptr;
  size_t work_mem = 0;
  // A budget reserves the node's memory in steps of this size. Its first step is not counted, so
  // small statements never touch the shared counter and still run when memory is exhausted.
  size_t step_bytes = 256 << 10;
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
  // The memory that steps hold.
  size_t taken() const { return taken_ - pinned_bytes_; }
  const MemoryLimits& limits() const { return limits_; }

  // Ends a run: gives up the pinned values, the temporary file and the share of the workspace.
  // Returns false, and does nothing, if a step still holds memory.
  bool Rewind();
  // For the next run, after Rewind().
  void set_limits(const MemoryLimits& limits) { limits_ = limits; }

  // Returns the number of a pinned value. Pins it first if it is worth it and there is room.
  std::optional<size_t> Pin(const Datum& value);
  // Returns null if no value has this number.
  const Datum* Pinned(size_t number) const;
  // Returns the memory that a buffered row uses besides pinned values. It never grows for a row.
  size_t OwnBytesOf(const Row& row);

  // Whether a step that holds `bytes` must move on to the temporary file.
  bool ShouldSpill(size_t bytes) const;
  // The statement's temporary file. Call it only after ShouldSpill() has returned true.
  BlockFile& file();
  uint64_t file_bytes() const;

 private:
  MemoryLimits limits_;
  size_t taken_ = 0;
  size_t reserved_ = 0;  // The statement's share of the workspace.
  std::unique_ptr<BlockFile> file_;
  std::unique_ptr<PinnedValues> pinned_;
  size_t pinned_bytes_ = 0;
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
  void GiveAll() {
    if (held_ > 0) Give(held_);
  }

  size_t held() const { return held_; }
  bool ShouldSpill() const { return budget_.ShouldSpill(held_); }
  MemoryBudget* budget() const { return &budget_; }

 private:
  MemoryBudget& budget_;
  size_t held_ = 0;
};

// Returns the memory of a row that shares nothing.
inline size_t BytesOf(const Row& row) {
  size_t bytes = sizeof(Row);
  for (const Datum& value : row) bytes += value.bytes();
  return bytes;
}

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_MEMORY_BUDGET_H_
