// SqlConstraints: transactions whose results and errors reveal a state that never existed, and
// transactions that race to break a constraint. A fifth of the blocks end with ROLLBACK.
//
// Checks:      at every isolation level, and whether or not the transaction commits:
//              - An invoice number that was drawn from a counter is free (no false 23505).
//              - The sum of the accounts is exact in one statement, and passes a CHECK (no false
//                23514). Above READ COMMITTED it is also exact over two statements.
//              - No snapshot has a name twice, an orphaned child, or a gap in the invoices.
// Place:       on one loop. The connector outlives it.
#ifndef WORKLOAD_SQL_TRANSACTIONS_SQL_CONSTRAINTS_H_
#define WORKLOAD_SQL_TRANSACTIONS_SQL_CONSTRAINTS_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/random.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_connection.h"
#include "workload/sql/sql_isolation.h"

namespace workload {

struct SqlConstraintsOptions {
  int clients = 4;
  SqlLevels levels = SqlLevels::kSerializable;
  // If it is not 0, the keys of invoices, parents and children have this number of buckets.
  int buckets = 0;
  // How long Open() and Close() retry a statement.
  runtime::Duration patience = std::chrono::seconds(60);
};

struct SqlConstraintsFigures {
  uint64_t committed = 0;
  uint64_t rolled_back = 0;
  uint64_t refused = 0;  // True violations of a unique or foreign key.
};

class SqlConstraints {
 public:
  SqlConstraints(runtime::Random random, SqlConnector* connector, SqlConstraintsOptions options)
      : random_(random), connector_(*connector), options_(options) {}

  // Creates the tables.
  runtime::Task<absl::Status> Open();
  // Runs the clients until Stop(). Returns DATA_LOSS, with the evidence, if a check fails.
  runtime::Task<absl::Status> Work();
  void Stop() { stopped_ = true; }
  // Checks the constraints once more.
  runtime::Task<absl::Status> Close();

  const SqlConstraintsFigures& figures() const { return figures_; }

 private:
  runtime::Task<void> Client();
  runtime::Task<absl::Status> Transact(SqlConnection* connection);
  // These run the statements of one transaction.
  runtime::Task<absl::Status> Act(SqlConnection* connection, checker::Isolation isolation);
  runtime::Task<absl::Status> Transfer(SqlConnection* connection);
  runtime::Task<absl::Status> Race(SqlConnection* connection);
  std::string SomeRacingStatement();

  runtime::Random random_;
  SqlConnector& connector_;
  const SqlConstraintsOptions options_;
  bool stopped_ = false;
  absl::Status failure_;
  SqlConstraintsFigures figures_;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_TRANSACTIONS_SQL_CONSTRAINTS_H_
