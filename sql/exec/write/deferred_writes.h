// DeferredWrites: holds a statement's writes back until it ends.
//
// Subqueries in RETURNING, and the other parts of a statement with a data-modifying WITH query, run
// after rows have changed but must see the tables as they were when the statement began. They read
// the transaction directly. TableWriter goes through this class, so its uniqueness checks do see
// the statement's earlier writes.
//
// Owner:  the statement's top cursor.
// Bounds: writes beyond work_mem go to temporary files.
#ifndef SQL_EXEC_WRITE_DEFERRED_WRITES_H_
#define SQL_EXEC_WRITE_DEFERRED_WRITES_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/exec/memory_hold.h"
#include "sql/exec/row_access.h"
#include "txn/gateway/write_buffer.h"
#include "txn/gateway/write_spiller.h"

namespace sql {

class DeferredWrites final : public RowAccess {
 public:
  explicit DeferredWrites(const ExecutionContext* context);

  runtime::Task<absl::StatusOr<txn::Values>> Get(std::vector<txn::Key> keys, RowLock lock) override;
  // Always fails with XX000, because writers read single keys only.
  runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::ScanQuery query, RowLock lock) override;
  absl::Status Put(txn::Key key, std::string value) override;
  absl::Status Delete(txn::Key key) override;

  absl::StatusOr<bool> Holds(const txn::Key& key) const;
  // Passes all writes on to the transaction. Later calls must not use this object.
  absl::Status Flush();

 private:
  absl::Status Hold(txn::Key key, std::optional<std::string> value);

  RowAccess& rows_;
  const size_t bytes_max_;
  txn::WriteBuffer writes_;
  txn::WriteSpiller spiller_;
  MemoryHold memory_;
};

}  // namespace sql

#endif  // SQL_EXEC_WRITE_DEFERRED_WRITES_H_
