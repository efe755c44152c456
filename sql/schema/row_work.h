// The row-level work of a schema change. It runs in short transactions or snapshot reads,
// concurrently with other traffic.
#ifndef SQL_SCHEMA_ROW_WORK_H_
#define SQL_SCHEMA_ROW_WORK_H_

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/catalog/catalog_records.h"
#include "sql/catalog/table.h"
#include "sql/expression/evaluate.h"

namespace txn {
class Gateway;
}

namespace sql {

class VersionedCatalog;

// Backfills the table's indexes that are in state kFilling. Writes have maintained them since they
// entered the catalog. Fails with 23505 for a duplicate in a unique index, and with 55000 if the
// table was dropped or the change rolled back in the meantime.
runtime::Task<absl::Status> FillIndexes(txn::Gateway* gateway, VersionedCatalog* catalogs,
                                        TableId table);

// Validates existing rows against the pending checks. Writes have obeyed the checks since they
// entered the catalog. Fails with 23502 (NOT NULL) or 23514 (CHECK).
runtime::Task<absl::Status> ValidateRows(txn::Gateway* gateway, VersionedCatalog* catalogs,
                                         TableId table, const SessionFacts* session);

// Deletes the entries of a dropped index. Writes to the index must have stopped.
runtime::Task<absl::Status> RemoveEntries(txn::Gateway* gateway, RemovedIndex removed);

}  // namespace sql

#endif  // SQL_SCHEMA_ROW_WORK_H_
