// The marks with which READ COMMITTED follows a row to a new primary key or partition (TX-MOVED).
//
// A move is stored as a deletion and an insertion, so the writer also leaves a mark that names both
// keys. A mark is the deletion of a key that lies right behind the row's old key. No ordinary read
// sees it, and it ends with the other old versions. Format: docs/formats.md, "Rows".
//
// Order:       a commit may pass several rows through one key, so its marks are numbered.
// Concurrency: that of the RowAccess.
#ifndef SQL_ENGINE_EXEC_MOVED_ROWS_H_
#define SQL_ENGINE_EXEC_MOVED_ROWS_H_

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/exec/row_access.h"
#include "sql/engine/exec/transaction_links.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

// Writes the marks for one writer of a table.
class MoveMarker {
 public:
  // The arguments must outlive this object.
  MoveMarker(RowAccess* writes, const RowMarks* marks) : writes_(writes), marks_(marks) {}

  // Call it before each write of a set of changes, which may come in two passes.
  void BeginWrite(bool removes, bool adds);
  // Call it before a row is put at a key that is new for it. If the transaction has deleted another
  // row there, the mark says that this is not the same one.
  absl::Status NoteNewKey(const txn::Key& key);
  // Call it after NoteNewKey(to). `table` stores the row from now on.
  absl::Status NoteMove(const txn::Key& from, TableId table, const txn::Key& to);

 private:
  RowAccess* writes_;
  const RowMarks* marks_;
  uint64_t departure_ = 0;  // The number at which the rows of the set have left their keys.
  bool removing_ = false;   // The set is in its first pass.
};

// Returns the key for the mark of an explicit lock on a row (TX-REPLAY). It lies among the row's
// other marks, and FollowTrails() ignores it.
txn::Key LockMarkOfRow(const txn::Key& key);
// Returns the range of the marks that a MoveMarker writes for the rows that leave a key.
txn::KeyRange MoveMarksOf(const txn::Key& key);
// Returns the range that has a row's key and all its marks, and no other row.
txn::KeyRange RowWithMarks(const txn::Key& key);

// The last known place of a row that the statement's snapshot has.
struct RowTrail {
  txn::Key key;
  TableId table = {};  // Set once the row has moved.
  bool deleted = false;
  // The commit and the number of the mark with which the row has come to `key`.
  std::pair<runtime::Timestamp, uint64_t> since = {runtime::Timestamp::Min(), 0};
};

// Reads a page as RowMarks::ScanVersions() does.
using VersionSource = txn::VersionReader::ReadPage;
template <typename Source>
VersionSource VersionsIn(Source* source) {
  return [source](storage::VersionQuery query) { return source->ScanVersions(std::move(query)); };
}

// Follows each trail through the commits so far, and returns the positions of those that have
// advanced to a key. It reads only the versions of the keys on the way, and takes no lock. `table`
// is for the error RowHasMoved().
runtime::Task<absl::StatusOr<std::vector<size_t>>> FollowTrails(VersionSource source,
                                                                const Table* table,
                                                                std::vector<RowTrail>* trails);

// Returns the ABORTED with which a statement that cannot follow a row asks for a new snapshot.
absl::Status RowHasMoved(const Table& table);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_MOVED_ROWS_H_
