// LockedRows: what a change has read of the store, with exclusive locks, before it writes.
//
// Reads all that it needs in one call, and remembers it, so that each row is read once.
#ifndef SQL_EXEC_LOCKED_ROWS_H_
#define SQL_EXEC_LOCKED_ROWS_H_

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
  // Which outlives it.
  explicit LockedRows(RowAccess* rows) : rows_(*rows) {}

  // Reads those that it does not know yet.
  runtime::Task<absl::Status> Read(std::vector<txn::Key> keys);
  // None: there is no such row. The key must have been read.
  const std::optional<std::string>& At(const txn::Key& key) const;
  // Notes what the caller writes: whether there is a row from now on.
  void NoteWrite(const txn::Key& key, bool exists);
  void Forget() { known_.clear(); }

 private:
  RowAccess& rows_;
  absl::flat_hash_map<txn::Key, std::optional<std::string>> known_;
};

}  // namespace sql

#endif  // SQL_EXEC_LOCKED_ROWS_H_
