// LockedRows: caches the rows that a statement reads with exclusive locks before it writes.
//
// Keys are read in one batch, and each key is read only once.
#ifndef SQL_ENGINE_EXEC_WRITE_LOCKED_ROWS_H_
#define SQL_ENGINE_EXEC_WRITE_LOCKED_ROWS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/row_access.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/transaction_links.h"

namespace sql {

class LockedRows {
 public:
  // `rows` sees all writes. `statement` gets a read point before a trigger or a function writes.
  // It may be null. Both must last until the run ends.
  void BeginRun(RowAccess* rows, const StatementReadPoint* statement) {
    rows_ = rows;
    statement_ = statement;
  }
  // Like Forget(), but keeps little memory.
  void Rewind() { ClearBuffer(&known_); }

  // Reads and locks the keys that are not cached yet, or have been written since that point.
  runtime::Task<absl::Status> Read(std::vector<txn::Key> keys);
  // Returns the row's value, or nullopt if it does not exist. The key must have been read.
  const std::optional<std::string>& At(const txn::Key& key) const;
  // Records whether the row exists after a write by the caller.
  void NoteWrite(const txn::Key& key, bool exists);
  void Forget() { known_.clear(); }
  void Forget(const txn::Key& key) { known_.erase(key); }

 private:
  RowAccess* rows_ = nullptr;
  const StatementReadPoint* statement_ = nullptr;
  absl::flat_hash_map<txn::Key, std::optional<std::string>> known_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_WRITE_LOCKED_ROWS_H_
