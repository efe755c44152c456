// LockedRows: caches the rows that a statement reads with exclusive locks before it writes.
//
// Keys are read in one batch, and each key is read only once.
#ifndef SQL_EXEC_WRITE_LOCKED_ROWS_H_
#define SQL_EXEC_WRITE_LOCKED_ROWS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/exec/row_access.h"

namespace sql {

class LockedRows {
 public:
  // `rows` sees all writes. `statement` gets a read point before a trigger or a function writes.
  // Both must outlive this object.
  LockedRows(RowAccess* rows, const RowAccess* statement) : rows_(*rows), statement_(*statement) {}

  // Reads and locks the keys that are not cached yet, or have been written since that point.
  runtime::Task<absl::Status> Read(std::vector<txn::Key> keys);
  // Returns the row's value, or nullopt if it does not exist. The key must have been read.
  const std::optional<std::string>& At(const txn::Key& key) const;
  // Records whether the row exists after a write by the caller.
  void NoteWrite(const txn::Key& key, bool exists);
  void Forget() { known_.clear(); }
  void Forget(const txn::Key& key) { known_.erase(key); }

 private:
  RowAccess& rows_;
  const RowAccess& statement_;
  absl::flat_hash_map<txn::Key, std::optional<std::string>> known_;
};

}  // namespace sql

#endif  // SQL_EXEC_WRITE_LOCKED_ROWS_H_
