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
  // `rows` must outlive this object.
  explicit LockedRows(RowAccess* rows) : rows_(*rows) {}

  // Reads and locks the keys that are not cached yet.
  runtime::Task<absl::Status> Read(std::vector<txn::Key> keys);
  // Returns the row's value, or nullopt if it does not exist. The key must have been read.
  const std::optional<std::string>& At(const txn::Key& key) const;
  // Records whether the row exists after a write by the caller.
  void NoteWrite(const txn::Key& key, bool exists);
  void Forget() { known_.clear(); }

 private:
  RowAccess& rows_;
  absl::flat_hash_map<txn::Key, std::optional<std::string>> known_;
};

}  // namespace sql

#endif  // SQL_EXEC_WRITE_LOCKED_ROWS_H_
