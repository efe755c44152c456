#include "workload/sql/sql_isolation.h"

#include "runtime/base/status_macros.h"

namespace workload {

checker::Isolation SomeIsolation(SqlLevels levels, runtime::Random* random) {
  if (levels == SqlLevels::kSerializable) return checker::Isolation::kSerializable;
  return static_cast<checker::Isolation>(random->Uniform(0, 2));
}

std::string BeginAt(checker::Isolation isolation) {
  switch (isolation) {
    case checker::Isolation::kRepeatableRead:
      return "BEGIN ISOLATION LEVEL REPEATABLE READ";
    case checker::Isolation::kReadCommitted:
      return "BEGIN ISOLATION LEVEL READ COMMITTED";
    case checker::Isolation::kSerializable:
      break;
  }
  return "BEGIN ISOLATION LEVEL SERIALIZABLE";
}

runtime::Task<absl::StatusOr<std::unique_ptr<SqlConnection>>> ConnectFor(SqlLevels levels,
                                                                         SqlConnector* connector) {
  CO_ASSIGN_OR_RETURN(std::unique_ptr<SqlConnection> connection, co_await connector->Connect());
  if (levels == SqlLevels::kMixed) {
    CO_RETURN_IF_ERROR((co_await connection->Run("SET isochron.isolation_levels = on")).status());
  }
  co_return connection;
}

}  // namespace workload
