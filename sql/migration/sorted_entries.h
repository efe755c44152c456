// SortedEntries: sorts the entries of a RowJob by key, and finds the duplicates among them.
//
// Add all entries, call Finish(), then take them. Entries beyond work_mem go to a temporary file.
// A page of entries that is already in order passes through, so it can be written at once.
#ifndef SQL_MIGRATION_SORTED_ENTRIES_H_
#define SQL_MIGRATION_SORTED_ENTRIES_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/migration/entry_sorter.h"
#include "sql/migration/row_job.h"
#include "txn/gateway/gateway.h"

namespace sql {

class SortedEntries {
 public:
  // The arguments must outlive this object.
  SortedEntries(const RowJob* job, txn::Gateway* gateway);

  // Some entries that are ready for Add(). Either member is empty.
  struct Page {
    RowJob::Entries ascending = {};
    EntryRun sorted = {};
  };
  // Sorts the entries unless they ascend. Any thread may call this.
  static Page MakePage(RowJob::Entries entries);
  // Returns the entries if they pass through, and otherwise none. They then ascend, have no
  // duplicates, and lie apart from all that passed before. None passes without `may_pass`.
  absl::StatusOr<RowJob::Entries> Add(Page page, bool may_pass);
  absl::Status Finish();
  size_t remaining() const { return sorter_.remaining(); }
  // Returns the next entries, about a write buffer of them, or 23505 for a duplicate. All entries
  // that passed through must have been written by then.
  runtime::Task<absl::StatusOr<RowJob::Entries>> Take();

 private:
  bool Passes(const RowJob::Entries& ascending);
  // Stops after an entry that is a duplicate of the one before it, and then returns false.
  absl::StatusOr<bool> TakeDistinct(RowJob::Entries* entries);
  // Compares sorted entries with the written ones in their range (SC-UNIQUE).
  runtime::Task<absl::Status> CheckAgainstWritten(const RowJob::Entries* entries) const;

  const RowJob& job_;
  txn::Gateway& gateway_;
  EntrySorter sorter_;
  std::map<txn::Key, txn::Key> passed_;  // The start and end of each page that passed through.
  std::string taken_prefix_;             // The unique part of the previous key, if it has one.
};

// The room that an entry takes in a transaction's buffer.
size_t BufferBytes(const RowJob::Entry& entry);

// Gives the job the rows from `*next` on, until their entries take some megabytes, and advances
// `*next`. The entries of a page can be far larger than its rows.
runtime::Task<absl::StatusOr<RowJob::Entries>> AddSomeRows(RowJob* job, RowAccess* source,
                                                           std::vector<txn::ScannedRow>* rows,
                                                           size_t* next);

}  // namespace sql

#endif  // SQL_MIGRATION_SORTED_ENTRIES_H_
