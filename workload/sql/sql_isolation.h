// How SQL workloads choose and name the isolation level of a transaction.
#ifndef WORKLOAD_SQL_SQL_ISOLATION_H_
#define WORKLOAD_SQL_SQL_ISOLATION_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/base/random.h"
#include "runtime/tasks/task.h"
#include "workload/checker/history.h"
#include "workload/sql/sql_connection.h"

namespace workload {

enum class SqlLevels : uint8_t {
  kSerializable,
  kMixed,  // Each transaction block draws one of the three levels.
};

checker::Isolation SomeIsolation(SqlLevels levels, runtime::Random* random);
// Returns the statement that begins a block at this level.
std::string BeginAt(checker::Isolation isolation);
// Opens a connection whose session honours the levels that it names, if they are mixed.
runtime::Task<absl::StatusOr<std::unique_ptr<SqlConnection>>> ConnectFor(SqlLevels levels,
                                                                         SqlConnector* connector);

}  // namespace workload

#endif  // WORKLOAD_SQL_SQL_ISOLATION_H_
