// SqlMigrations: runs transactions that mix schema changes with writes, while other clients write
// the same tables.
//
// Each migration adds or drops one feature, such as an index or a foreign key, and records that in
// a table. Some are rolled back, wholly or to a savepoint. Writers repeat each write in a mirror
// table whose schema never changes. Every snapshot must satisfy the following:
//
// - The catalog has exactly the recorded features.
// - The table equals its mirror, by a scan and through each index.
// - All rows satisfy the constraints that exist, and no view has lost its table.
//
// At the end, each migration must have the outcome that its client was told.
//
// Place:       on one loop. The connector outlives it.
#ifndef WORKLOAD_SQL_ADMINISTRATION_SQL_MIGRATIONS_H_
#define WORKLOAD_SQL_ADMINISTRATION_SQL_MIGRATIONS_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "runtime/base/random.h"
#include "runtime/tasks/task.h"
#include "workload/sql/administration/sql_schema.h"
#include "workload/sql/sql_trouble.h"

namespace workload {

class SqlMigrations {
 public:
  // Most migrations of a run concern one kind of feature, so that its rare races happen.
  enum class Focus : uint8_t { kIndexes, kForeignKey, kRewrites, kDependents };

  SqlMigrations(runtime::Random random, SqlConnector* connector, SqlSchemaOptions options,
                Focus focus)
      : random_(random), connector_(*connector), options_(options), focus_(focus) {}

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
  std::string DrawPause(double chance);
  std::string DrawMigration(const SqlResult& recorded);
  runtime::Task<absl::Status> Migrate(PatientClient* client);
  runtime::Task<void> RunWriter();
  runtime::Task<void> RunOwnerDeleter();
  runtime::Task<void> RunMigrator();
  runtime::Task<void> RunAuditor();

  runtime::Random random_;
  SqlConnector& connector_;
  const SqlSchemaOptions options_;
  const Focus focus_;
  int attempts_ = 0;
  std::map<int, bool> committed_;  // The attempts whose outcomes the clients have learned.
  bool stopped_ = false;
  absl::Status failure_;
  SqlSchemaFigures figures_;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_ADMINISTRATION_SQL_MIGRATIONS_H_
