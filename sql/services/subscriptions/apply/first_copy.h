// The first copy of a subscription's tables (SUB-COPY).
//
// A temporary slot gives a snapshot and its position. Several tables are read at that snapshot at a
// time, and several transactions write the rows of each. A snapshot ends with its connection, so
// after a fault the unfinished tables are emptied and copied at a new one.
//
// A table is copied in one transaction if that could not be undone: it had rows before, or it has
// triggers that fire at a replica.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_APPLY_FIRST_COPY_H_
#define SQL_SERVICES_SUBSCRIPTIONS_APPLY_FIRST_COPY_H_

#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/services/subscriptions/apply/following.h"

namespace sql::subscriptions {

runtime::Task<absl::Status> CopyTables(const Following* following, std::vector<TableId> tables);

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_APPLY_FIRST_COPY_H_
