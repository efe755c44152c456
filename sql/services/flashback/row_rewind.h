// Gives a table the rows that it had in an old snapshot, as writes of one transaction.
//
// It writes only the rows that differ, with their entries in the present indexes. The rows must
// satisfy the present constraints. No trigger and no action of a foreign key runs.
#ifndef SQL_SERVICES_FLASHBACK_ROW_REWIND_H_
#define SQL_SERVICES_FLASHBACK_ROW_REWIND_H_

#include <cstdint>
#include <set>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/migration/row_job.h"

namespace sql::flashback {

// `context.before` is the catalog of `past`, and has the table under the id `context.source`.
// Returns the number of rows that the table then has.
runtime::Task<absl::StatusOr<int64_t>> RewindRows(TableId table, RowJobContext context,
                                                  RowAccess* past, RowAccess* present);

// Validates the foreign keys from and to these tables.
runtime::Task<absl::Status> CheckForeignKeys(std::set<TableId> tables, RowJobContext context,
                                             RowAccess* present);

}  // namespace sql::flashback

#endif  // SQL_SERVICES_FLASHBACK_ROW_REWIND_H_
