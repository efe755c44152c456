// LOCK TABLE, made of the shared and exclusive key locks of a transaction.
//
// Between LOCK TABLE statements, the eight modes conflict exactly as in PostgreSQL: they lock keys
// under index 0 of the table, where nothing is ever stored. Other statements lock only rows. So
// SHARE and stronger modes also lock all rows and the gaps between them.
#ifndef SQL_ENGINE_COMMANDS_SCHEMA_TABLE_LOCK_H_
#define SQL_ENGINE_COMMANDS_SCHEMA_TABLE_LOCK_H_

#include <string>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunLockTable(Frame* frame, ResultSink* sink);

// The lock of a schema change. It conflicts with itself and every LOCK TABLE, but locks no rows.
runtime::Task<absl::Status> TakeSchemaLock(TableId table, SqlTransaction* transaction);
// Makes later changes of the role with this name wait. The role need not exist.
runtime::Task<absl::Status> TakeRoleLock(std::string name, SqlTransaction* transaction);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_SCHEMA_TABLE_LOCK_H_
