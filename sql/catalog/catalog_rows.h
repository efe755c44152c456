// Reads the catalog's rows, in a snapshot or with locks, and writes the rows of a schema change.
#ifndef SQL_CATALOG_CATALOG_ROWS_H_
#define SQL_CATALOG_CATALOG_ROWS_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "sql/catalog/catalog_records.h"
#include "sql/catalog/table.h"
#include "txn/gateway/read_only.h"
#include "txn/gateway/transaction.h"

namespace sql {

using Tables = std::vector<std::shared_ptr<const Table>>;  // Sorted by id.

// Decodes tables, reusing the objects of tables that are unchanged since the last call. Plans and
// sessions can thus detect a change by comparing pointers, and only changed tables are decoded.
class TableDecoder {
 public:
  absl::StatusOr<Tables> Decode(std::vector<txn::ScannedRow> rows);

 private:
  std::map<std::string, std::shared_ptr<const Table>> last_;  // Keyed by the encoded record.
};

runtime::Task<absl::StatusOr<CatalogVersion>> ReadVersion(txn::ReadOnly* reads);
runtime::Task<absl::StatusOr<std::vector<txn::ScannedRow>>> ReadTables(txn::ReadOnly* reads);
// Reads and locks the version row, which blocks other catalog changes until the transaction ends.
runtime::Task<absl::StatusOr<CatalogVersion>> LockVersion(txn::Transaction* transaction);
runtime::Task<absl::StatusOr<std::vector<txn::ScannedRow>>> ReadTables(
    txn::Transaction* transaction);

// Writes the difference between `before` and `after`, and schedules dropped indexes for removal
// once `version` is in force. `after` may be in any order.
absl::Status WriteChange(txn::Transaction* transaction, const Tables& before, const Tables& after,
                         const CatalogVersion& version);

}  // namespace sql

#endif  // SQL_CATALOG_CATALOG_ROWS_H_
