// LOCK TABLE, made of the shared and exclusive key locks of a transaction.
//
// Between LOCK TABLE statements, the eight modes conflict exactly as in PostgreSQL: they lock keys
// under index 0 of the table, where nothing is ever stored. Other statements lock only rows. So
// SHARE and stronger modes also lock all rows and the gaps between them.
#ifndef SQL_COMMANDS_TABLE_LOCK_H_
#define SQL_COMMANDS_TABLE_LOCK_H_

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/catalog/catalog.h"
#include "sql/frame/transaction/sql_transaction.h"
#include "sql/syntax/statement.h"

namespace sql {

struct TableLock {
  TableId table;
  syntax::LockTable::Mode mode = syntax::LockTable::Mode::kAccessExclusive;
};

// `catalog` has the table, and `transaction` is not a snapshot.
runtime::Task<absl::Status> TakeTableLock(TableLock lock, const Catalog* catalog,
                                          SqlTransaction* transaction);

// The lock of a schema change. It conflicts with itself and every LOCK TABLE, but locks no rows.
runtime::Task<absl::Status> TakeSchemaLock(TableId table, SqlTransaction* transaction);

}  // namespace sql

#endif  // SQL_COMMANDS_TABLE_LOCK_H_
