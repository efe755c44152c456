// The schedule of each table whose rows expire. It is written with the table's definition, in the
// same transaction, so it follows every way to create, change, restore or drop a table.
#ifndef SQL_ENGINE_MIGRATION_EXPIRY_SCHEDULES_H_
#define SQL_ENGINE_MIGRATION_EXPIRY_SCHEDULES_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "txn/gateway/transaction.h"

namespace sql {

// The arguments of such a job are the table's id, in decimal digits.
inline constexpr char kExpiryJob[] = "expiry";

std::string ExpiryScheduleName(TableId table);

// Writes what `changes` to the catalog `before` mean for the schedules.
runtime::Task<absl::Status> WriteExpirySchedules(std::shared_ptr<const Catalog> before,
                                                 CatalogChanges changes, runtime::Timestamp now,
                                                 txn::Transaction* transaction);

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_EXPIRY_SCHEDULES_H_
