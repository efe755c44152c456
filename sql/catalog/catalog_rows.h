// Reads the catalog's rows, in a snapshot or with locks, and writes what a change makes of them.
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

using Tables = std::vector<std::shared_ptr<const Table>>;  // Ascending by id.

// Decodes tables. What has not changed since the last time is the same object again: so plans and sessions
// can tell by the pointer, and a change costs what it changes.
class TableDecoder {
 public:
  absl::StatusOr<Tables> Decode(std::vector<txn::ScannedRow> rows);

 private:
  std::map<std::string, std::shared_ptr<const Table>> last_;  // By their records.
};

runtime::Task<absl::StatusOr<CatalogVersion>> ReadVersion(txn::ReadOnly* reads);
runtime::Task<absl::StatusOr<std::vector<txn::ScannedRow>>> ReadTables(txn::ReadOnly* reads);
// Locked, so that nobody else changes the catalog until the transaction ends.
runtime::Task<absl::StatusOr<CatalogVersion>> LockVersion(txn::Transaction* transaction);
runtime::Task<absl::StatusOr<std::vector<txn::ScannedRow>>> ReadTables(
    txn::Transaction* transaction);

// Writes the difference of the tables, and that the indexes which are gone are to be removed once
// `version` is in force. `after` may be in any order.
absl::Status WriteChange(txn::Transaction* transaction, const Tables& before, const Tables& after,
                         const CatalogVersion& version);

}  // namespace sql

#endif  // SQL_CATALOG_CATALOG_ROWS_H_
