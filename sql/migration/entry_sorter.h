// EntrySorter: an external merge sort of a build's entries by their keys.
//
// Any task makes a sorted run with MakeEntryRun(). Add all runs, call Finish(), then take the
// entries in order. Runs beyond work_mem go to a temporary file.
//
// Concurrency: one call at a time.
#ifndef SQL_MIGRATION_ENTRY_SORTER_H_
#define SQL_MIGRATION_ENTRY_SORTER_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/exec/spill/memory_budget.h"
#include "sql/exec/spill/row_store.h"
#include "sql/migration/row_job.h"

namespace sql {

// Entries in the order of their keys, encoded in blocks that fit those of a temporary file.
struct EntryRun {
  std::vector<std::string> blocks = {};
  size_t entries = 0;
};
EntryRun MakeEntryRun(const RowJob::Entries& entries);

class EntrySorter {
 public:
  explicit EntrySorter(const MemoryLimits& limits);
  ~EntrySorter();

  absl::Status Add(EntryRun run);
  absl::Status Finish();
  // The number of entries that Take() has yet to return.
  size_t remaining() const { return remaining_; }
  absl::StatusOr<RowJob::Entry> Take();

 private:
  class Merge;

  absl::Status MergeGroupsOf(size_t fan_in);

  MemoryBudget memory_;
  std::vector<RowStorePtr> runs_;  // Each of their rows is one block.
  size_t largest_block_ = 1;
  std::unique_ptr<Merge> merge_;
  size_t remaining_ = 0;
};

}  // namespace sql

#endif  // SQL_MIGRATION_ENTRY_SORTER_H_
