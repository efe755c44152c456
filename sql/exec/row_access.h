// RowAccess: the rows of the store, as a statement reads and writes them: in a transaction with locks, or
// in a snapshot.
#ifndef SQL_EXEC_ROW_ACCESS_H_
#define SQL_EXEC_ROW_ACCESS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/plan/plan.h"
#include "txn/calls/row_program.h"
#include "txn/gateway/read_only.h"
#include "txn/gateway/transaction.h"

namespace sql {

class RowAccess {
 public:
  virtual ~RowAccess() = default;

  virtual runtime::Task<absl::StatusOr<txn::Values>> Get(std::vector<txn::Key> keys,
                                                         RowLock lock) = 0;
  virtual runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::ScanQuery query, RowLock lock) = 0;
  // A page of each, in their order. With a `program`, pages have what that makes of the rows. In a snapshot they
  // are read side by side, and the program runs at the shards.
  virtual runtime::Task<absl::StatusOr<std::vector<txn::ScanPage>>> ScanEach(
      std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program);
  // The same keys, cut where it is known that one shard ends and another begins.
  virtual std::vector<txn::KeyRange> CutAtShards(std::vector<txn::KeyRange> ranges) const {
    return ranges;
  }
  // 25006 in a snapshot.
  virtual absl::Status Put(txn::Key key, std::string value) = 0;
  virtual absl::Status Delete(txn::Key key) = 0;
};

// What they read outlives them.
class TransactionRows final : public RowAccess {
 public:
  explicit TransactionRows(txn::Transaction* transaction) : transaction_(*transaction) {}

  runtime::Task<absl::StatusOr<txn::Values>> Get(std::vector<txn::Key> keys, RowLock lock) override;
  runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::ScanQuery query, RowLock lock) override;
  absl::Status Put(txn::Key key, std::string value) override;
  absl::Status Delete(txn::Key key) override;

 private:
  txn::Transaction& transaction_;
};

class SnapshotRows final : public RowAccess {
 public:
  explicit SnapshotRows(txn::ReadOnly* reads) : reads_(*reads) {}

  runtime::Task<absl::StatusOr<txn::Values>> Get(std::vector<txn::Key> keys, RowLock lock) override;
  runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::ScanQuery query, RowLock lock) override;
  runtime::Task<absl::StatusOr<std::vector<txn::ScanPage>>> ScanEach(
      std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) override;
  absl::Status Put(txn::Key key, std::string value) override;
  absl::Status Delete(txn::Key key) override;

 private:
  txn::ReadOnly& reads_;
};

}  // namespace sql

#endif  // SQL_EXEC_ROW_ACCESS_H_
