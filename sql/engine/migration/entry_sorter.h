// EntrySorter: an external merge sort of a build's entries by their keys.
//
// Any task makes a sorted run with MakeEntryRun(). Add all runs, call Finish(), then take the
// entries in order. Runs beyond work_mem go to a temporary file.
//
// Concurrency: one call at a time.
#ifndef SQL_ENGINE_MIGRATION_ENTRY_SORTER_H_
#define SQL_ENGINE_MIGRATION_ENTRY_SORTER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/exec/spill/sorted_runs.h"
#include "sql/engine/migration/entry_list.h"

namespace sql {

// Entries in the order of their keys, encoded in blocks that fit those of a temporary file.
struct EntryRun {
  std::vector<std::string> blocks = {};
  size_t entries = 0;
  std::string prefix = {};  // All keys begin with it.
};
// It never waits.
runtime::Task<absl::StatusOr<EntryRun>> MakeEntryRun(EntryList entries);

class EntrySorter {
 public:
  explicit EntrySorter(const MemoryLimits& limits);
  ~EntrySorter();

  absl::Status Add(EntryRun run);
  absl::Status Finish();
  // The number of entries that Take() has yet to return.
  size_t remaining() const { return remaining_; }
  // Returns the next entries, until they exceed `bytes_min` or none is left.
  absl::StatusOr<EntryList> Take(size_t bytes_min);

 private:
  // A source of a RunMerge.
  struct Source {
    explicit Source(size_t common_bytes) : prefix_bytes(common_bytes) {}
    absl::Status Advance();
    int Compare(const Source& other) const {
      if (word != other.word) return word < other.word ? -1 : 1;
      return entry.key.compare(other.entry.key);
    }

    RowStorePtr run;
    uint64_t word = 0;  // The key's first bytes after the prefix. They decide most comparisons.
    ListedEntry entry;
    absl::string_view rest;  // The entries of `block` that follow `entry`.
    Row block;
    size_t next_block = 0;
    size_t prefix_bytes;
  };

  absl::Status MergeGroup(std::vector<RowStorePtr> group);

  MemoryBudget memory_;
  SortedRuns<RowStore> runs_;  // Each of their rows is one block.
  std::string prefix_;         // All keys begin with it.
  size_t added_bytes_ = 0;
  size_t largest_block_ = 1;
  RunMerge<Source> merge_;
  size_t remaining_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_ENTRY_SORTER_H_
