// TransactionLinks: what the steps of a statement need of their transaction, besides its rows.
//
// The defaults serve a plan that runs outside a statement, such as one of a schema change.
//
// Owner:       the caller of Open(). The targets of the pointers outlive the run.
// Concurrency: that of the RowAccess.
#ifndef SQL_ENGINE_EXEC_TRANSACTION_LINKS_H_
#define SQL_ENGINE_EXEC_TRANSACTION_LINKS_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/objects/table.h"
#include "storage/store/scans/version_scan.h"
#include "txn/gateway/transaction.h"

namespace sql {

class PendingChecks;  // Defined in write/pending_checks.h.
struct UsageTally;    // Defined in usage_tally.h.

// While a statement has a read point, its reads do not see the transaction's later writes.
class StatementReadPoint {
 public:
  virtual ~StatementReadPoint() = default;

  virtual bool has_read_point() const = 0;
  virtual absl::StatusOr<bool> IsWrittenAfterReadPoint(const txn::Key& key) const = 0;
  // Reads see all writes again, until an inner statement is about to write.
  virtual void DropReadPoint() = 0;
};

// Serves the marks of moved_rows.h. The base class has none.
class RowMarks {
 public:
  constexpr virtual ~RowMarks() = default;

  // Returns a higher number than the transaction has had before, or 0 if it must write no marks.
  virtual uint64_t NextMarkNumber() const { return 0; }
  // Whether the transaction's last write of the key is a deletion.
  virtual absl::StatusOr<bool> HasDeleted(const txn::Key& /*key*/) const { return false; }
  // If this is false, so is HasDeleted() for each row. It takes one or more rows of one index.
  virtual bool MayHaveDeleted(const txn::SortedRows& /*rows*/) const { return true; }
  // At the weaker levels, returns a page of the versions that were committed after the statement's
  // snapshot and after `query.after`. It takes no lock.
  virtual runtime::Task<absl::StatusOr<storage::VersionPage>> ScanVersions(
      storage::VersionQuery /*query*/) const {
    co_return storage::VersionPage();
  }
};

// Hears what a writer of a table is about to do. The base class ignores it.
class WriteListener {
 public:
  constexpr virtual ~WriteListener() = default;

  // Announces locks that will be needed soon, so that the next read of keys can take them too.
  virtual void Foresee(std::vector<txn::Lock>&& /*locks*/) const {}
  // For the rows that the transaction inserts and deletes (CS-EVENT). If RecordsPassingRows()
  // holds, call RecordIfWritten() before each row of the table is deleted.
  virtual void NoteInsertion(TableId /*table*/) const {}
  virtual bool RecordsPassingRows(const Table& /*table*/) const { return false; }
  virtual absl::Status RecordIfWritten(const Table& /*table*/, const txn::Key& /*key*/) const {
    return absl::OkStatus();
  }
};

inline constexpr RowMarks kNoRowMarks{};
inline constexpr WriteListener kNoWriteListener{};

struct TransactionLinks {
  bool has_read_point() const { return read_point != nullptr && read_point->has_read_point(); }
  absl::StatusOr<bool> IsWrittenAfterReadPoint(const txn::Key& key) const {
    return read_point != nullptr ? read_point->IsWrittenAfterReadPoint(key) : false;
  }

  // The read point of ExecutionContext::rows. It is null if those reads always see all writes.
  StatementReadPoint* read_point = nullptr;
  const RowMarks* marks = &kNoRowMarks;
  const WriteListener* listener = &kNoWriteListener;
  // The transaction's deferred constraints. If null, each statement checks all constraints.
  PendingChecks* pending_checks = nullptr;
  // Where the steps count their use of tables and indexes. If null, nothing is counted.
  UsageTally* usage = nullptr;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_TRANSACTION_LINKS_H_
