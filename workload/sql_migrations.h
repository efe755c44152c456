// SqlMigrations: runs transactions that mix schema changes with writes, while other clients write
// the same tables.
//
// Each migration adds or drops one feature, such as an index or a foreign key, and records that in
// a table. Some are rolled back, wholly or to a savepoint. Writers repeat each write in a mirror
// table whose schema never changes. Every snapshot must satisfy the following:
//
// - The catalog has exactly the recorded features.
// - The table equals its mirror, by a scan and through each index.
// - All rows satisfy the constraints that exist.
//
// Place:       on one loop. The connector outlives it.
#ifndef WORKLOAD_SQL_MIGRATIONS_H_
#define WORKLOAD_SQL_MIGRATIONS_H_

#include <string>

#include "absl/status/status.h"
#include "runtime/random.h"
#include "runtime/task.h"
#include "workload/sql_schema.h"
#include "workload/sql_trouble.h"

namespace workload {

class SqlMigrations {
 public:
  SqlMigrations(runtime::Random random, SqlConnector* connector, SqlSchemaOptions options)
      : random_(random), connector_(*connector), options_(options) {}

  runtime::Task<absl::Status> Open();
  // Runs all clients until Stop(). Returns DATA_LOSS if a snapshot was wrong.
  runtime::Task<absl::Status> Work();
  void Stop() { stopped_ = true; }
  // Checks that no abandoned migration blocks the table, and audits the final state.
  runtime::Task<absl::Status> Close();

  const SqlSchemaFigures& figures() const { return figures_; }

 private:
  bool working() const { return !stopped_ && failure_.ok(); }
  std::string DrawWrite();
  std::string DrawMigration(const SqlResult& recorded);
  runtime::Task<void> RunWriter();
  runtime::Task<void> RunMigrator();
  runtime::Task<void> RunAuditor();

  runtime::Random random_;
  SqlConnector& connector_;
  const SqlSchemaOptions options_;
  bool stopped_ = false;
  absl::Status failure_;
  SqlSchemaFigures figures_;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_MIGRATIONS_H_
