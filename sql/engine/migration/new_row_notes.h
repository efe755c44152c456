// Tells the rows that a transaction has inserted from the older ones, across a rewrite (CS-EVENT).
//
// A rewrite gives each row a new key. Before it, the transaction writes a note for each of its new
// rows. The rewrite deletes the note, and leaves a mark behind the row's new key, as an insert at a
// freed key does (moved_rows.h). So no note is committed.
//
// Owner:       one rewrite that runs in the client's transaction.
// Concurrency: one loop, one call at a time.
#ifndef SQL_ENGINE_MIGRATION_NEW_ROW_NOTES_H_
#define SQL_ENGINE_MIGRATION_NEW_ROW_NOTES_H_

#include <deque>
#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/migration/row_job.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

// The key of a row follows this prefix. `table` is the definition before the rewrite.
txn::Key PrefixOfNewRowNotes(const Table& table);

class NewRowNotes {
 public:
  // `rewrite` and `rows` must outlive this object.
  NewRowNotes(const RowJob& rewrite, RowAccess* rows);

  // Call it for each page of the rewrite's range, in order, before the job gets those rows.
  runtime::Task<absl::Status> Take(const std::vector<txn::ScannedRow>* page);
  // Call it for all entries that the job makes, in order.
  absl::Status Mark(const RowJob::Entries& entries);

 private:
  RowAccess& rows_;
  const Table& table_;
  const Table& source_;
  const IndexCodec new_keys_;
  const IndexCodec old_keys_;
  const txn::Key prefix_;
  txn::RangeReader reader_;
  std::deque<txn::Key> notes_;  // They are read, and their rows are still to come.
  std::deque<bool> is_new_;     // For each row that is taken, but has no entry yet.
};

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_NEW_ROW_NOTES_H_
