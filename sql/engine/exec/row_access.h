// RowAccess: the interface through which a statement reads and writes rows, either in a locking
// transaction or in a snapshot.
//
// All reads go through Read(), and all writes through Write(). The other calls are shorthands.
#ifndef SQL_ENGINE_EXEC_ROW_ACCESS_H_
#define SQL_ENGINE_EXEC_ROW_ACCESS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/table_locator.h"
#include "sql/engine/plan/trees/plan.h"
#include "txn/calls/row_program.h"
#include "txn/gateway/read_only.h"
#include "txn/gateway/transaction.h"

namespace sql {

txn::LockMode ModeOf(RowLock lock);

struct RowRead {
  // Each kind names the field of txn::ReadResult that it fills.
  enum class Kind : uint8_t {
    kKeys,   // `values` has one for each key.
    kScans,  // `pages` has one for each scan. Where that pays, the scans run concurrently.
    // `locked` says which keys exist. That stays true until the transaction ends.
    kExistence,
    // Locks those keys that no other transaction holds. `locked` says which they are.
    kFreeKeys,
    // At REPEATABLE READ, locks the keys, and fails with 40001 if another transaction has written
    // one since the snapshot (TX-FIRST-WRITER). At the other levels it does nothing.
    kUnchanged,
  };

  bool wants_rows() const { return kind == Kind::kKeys || kind == Kind::kScans; }
  // Whether it reads keys, or one page without a program.
  bool is_basic() const {
    return kind == Kind::kKeys || (scans.size() == 1 && program == nullptr && offered.empty());
  }

  Kind kind = Kind::kKeys;
  std::vector<txn::Key> keys = {};
  std::vector<txn::ScanQuery> scans = {};
  RowLock lock = RowLock::kPlain;
  // For kKeys, as in txn::ReadQuery (TX-COLUMNS). A RowAccess may lock whole rows all the same.
  txn::ColumnMask columns = txn::kAllColumns;
  txn::ColumnMask shown = txn::kAllColumns;
  // If set, the pages hold its output instead of the rows. Where that pays, it runs at the shards.
  txn::RowProgramPtr program = nullptr;
  // If not empty, a snapshot runs these instead of `scans`, and returns a page for each. The caller
  // must be able to tell their output from rows.
  std::vector<std::pair<txn::ScanQuery, txn::RowProgramPtr>> offered = {};
  // If set, the rows only hint at which others to read (SC-VECTORS). A serializable transaction may
  // then read them without locks, at this time. It chooses the time if there is none yet.
  std::optional<runtime::Timestamp>* hints_at = nullptr;
};

struct RowWrite {
  txn::Key key;
  std::string value = {};
  // The row differs only in these columns from the one that it replaces.
  txn::ColumnMask columns = txn::kAllColumns;
  bool deletes = false;
  // If set, these rows of one index are put instead. `key` is that of the first.
  const txn::SortedRows* rows = nullptr;
};

using ReadTask = runtime::Task<absl::StatusOr<txn::ReadResult>>;

// Returns a read that only fails.
ReadTask RefusedRead(absl::Status error);

class RowAccess {
 public:
  virtual ~RowAccess() = default;

  virtual ReadTask Read(RowRead read) = 0;
  // Fails with 25006 in a snapshot.
  virtual absl::Status Write(RowWrite&& write) = 0;

  Isolation isolation() const { return isolation_; }
  const TableLocator& locator() const { return *locator_; }

  // --- Shorthands. Those that unpack the result cost a coroutine frame. ---

  runtime::Task<absl::StatusOr<txn::Values>> Get(std::vector<txn::Key> keys, RowLock lock);
  runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::ScanQuery query, RowLock lock);
  runtime::Task<absl::StatusOr<std::vector<txn::ScanPage>>> ScanEach(
      std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program);
  runtime::Task<absl::StatusOr<std::vector<bool>>> TryLock(std::vector<txn::Key> keys,
                                                           RowLock lock);
  ReadTask LockExistence(std::vector<txn::Key> keys) {
    return Read(
        {.kind = RowRead::Kind::kExistence, .keys = std::move(keys), .lock = RowLock::kExistence});
  }
  ReadTask LockUnchanged(std::vector<txn::Key> keys, RowLock lock) {
    return Read({.kind = RowRead::Kind::kUnchanged, .keys = std::move(keys), .lock = lock});
  }
  absl::Status Put(txn::Key key, std::string value) {
    return Write({.key = std::move(key), .value = std::move(value)});
  }
  absl::Status Delete(txn::Key key) { return Write({.key = std::move(key), .deletes = true}); }

 protected:
  RowAccess() = default;
  explicit RowAccess(Isolation isolation) : isolation_(isolation) {}

  void set_locator(const TableLocator* locator) { locator_ = locator; }
  // Serves a read that is not basic through basic ones, one after the other. It takes each key to
  // be free and unchanged.
  ReadTask ReadInSteps(RowRead read);
  absl::Status PutEach(const txn::SortedRows& rows);

 private:
  Isolation isolation_ = Isolation::kSerializable;
  const TableLocator* locator_ = &kAllTablesNear;
};

// The transaction or snapshot must outlive the two adapters below.
class TransactionRows final : public RowAccess {
 public:
  explicit TransactionRows(txn::Transaction* transaction) : transaction_(*transaction) {}

  // While this is on, reads of rows take update locks in place of shared ones.
  void ReadForUpdate(bool on) { for_update_ = on; }

  ReadTask Read(RowRead read) override;
  absl::Status Write(RowWrite&& write) override;

 private:
  txn::ReadQuery QueryFor(RowLock lock) const;

  txn::Transaction& transaction_;
  bool for_update_ = false;
};

class SnapshotRows final : public RowAccess {
 public:
  explicit SnapshotRows(txn::ReadOnly* reads) : reads_(*reads) {}

  ReadTask Read(RowRead read) override;
  absl::Status Write(RowWrite&& write) override;

 private:
  txn::ReadOnly& reads_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_ROW_ACCESS_H_
