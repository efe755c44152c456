// SortedEntries: sorts the entries of a RowJob by key, and finds the duplicates among them.
//
// Add all entries, call Finish(), then take them. Entries beyond work_mem go to a temporary file.
// A page of entries that is already in order passes through, so it can be written at once.
#ifndef SQL_ENGINE_MIGRATION_SORTED_ENTRIES_H_
#define SQL_ENGINE_MIGRATION_SORTED_ENTRIES_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/migration/entry_sorter.h"
#include "sql/engine/migration/row_job.h"
#include "txn/gateway/gateway.h"

namespace sql {

class SortedEntries {
 public:
  // The arguments must outlive this object.
  SortedEntries(const RowJob* job, txn::Gateway* gateway);

  // Some entries that are ready for Add(). Either `ascending` or `sorted` is empty.
  struct Page {
    EntryList ascending = {};
    txn::KeyRange keys = {};  // Those of `ascending`, and of their possible duplicates.
    EntryRun sorted = {};
  };
  // Sorts the entries unless they ascend. It never waits, and any thread may run it.
  static runtime::Task<absl::StatusOr<Page>> MakePage(EntryList entries);
  // Returns the entries if they pass through, and otherwise none. They then ascend, have no
  // duplicates, and lie apart from all that passed before. None passes without `may_pass`.
  runtime::Task<absl::StatusOr<EntryList>> Add(Page page, bool may_pass);
  absl::Status Finish();
  size_t remaining() const { return sorter_.remaining(); }
  // Returns the next entries, about a write buffer of them, or 23505 for a duplicate. All entries
  // that passed through must have been written by then.
  runtime::Task<absl::StatusOr<EntryList>> Take();

 private:
  bool Passes(txn::KeyRange keys);
  // Returns the first entry that is a duplicate of the one before it.
  std::optional<ListedEntry> FindDuplicate(const EntryList& entries);
  // Compares sorted entries with the written ones in their range (SC-UNIQUE).
  runtime::Task<absl::Status> CheckAgainstWritten(const EntryList* entries) const;

  const RowJob& job_;
  txn::Gateway& gateway_;
  EntrySorter sorter_;
  std::map<txn::Key, txn::Key> passed_;  // The start and end of each page that passed through.
  std::string taken_prefix_;             // The unique part of the previous key, if it has one.
};

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_SORTED_ENTRIES_H_
