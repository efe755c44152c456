// SortedEntries: sorts the entries of a RowJob by key, and finds the duplicates among them.
//
// Add all entries, call Finish(), then take them. Entries beyond work_mem go to a temporary file.
#ifndef SQL_MIGRATION_SORTED_ENTRIES_H_
#define SQL_MIGRATION_SORTED_ENTRIES_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/exec/spill/row_sorter.h"
#include "sql/migration/row_job.h"

namespace sql {

class SortedEntries {
 public:
  // `job` must outlive this object.
  explicit SortedEntries(const RowJob* job);

  absl::Status Add(RowJob::Entries entries);
  absl::Status Finish() { return sorter_.Finish(); }
  size_t remaining() const { return sorter_.remaining(); }
  // Fails with 23505 if the entry duplicates the previous one. The result needs no further check.
  absl::StatusOr<RowJob::Entry> Take();

 private:
  const RowJob& job_;
  MemoryBudget memory_;
  RowSorter sorter_;
  std::string taken_prefix_;  // The unique part of the previous key, if it has one.
};

}  // namespace sql

#endif  // SQL_MIGRATION_SORTED_ENTRIES_H_
