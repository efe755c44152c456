// SqlSchema: writes rows while their table's schema changes, and checks that snapshots stay
// consistent.
//
// It creates and drops indexes and a column with a default. In every snapshot, an index must return
// exactly the table's rows, also for a range and in order. Either all rows have the column, with
// its default, or none does.
//
// Place:       on one loop. The connector outlives it.
#ifndef WORKLOAD_SQL_ADMINISTRATION_SQL_SCHEMA_H_
#define WORKLOAD_SQL_ADMINISTRATION_SQL_SCHEMA_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "runtime/base/random.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_connection.h"
#include "workload/sql/sql_trouble.h"

namespace workload {

struct SqlSchemaOptions {
  int rows = 30;
  int writers = 4;
  int auditors = 2;
  // The number of clients that change the schema.
  int changers = 1;
  // The number of shards that the table is split into.
  int shards = 1;
  // If it is not 0, the key and the indexes have this number of buckets, and `shards` is ignored.
  int buckets = 0;
  // How long one statement is tried before that counts as a failure of the cluster.
  runtime::Duration patience = std::chrono::seconds(60);
};

struct SqlSchemaFigures {
  uint64_t writes = 0;
  uint64_t changes = 0;  // Schema changes.
  uint64_t audits = 0;
};

class SqlSchema {
 public:
  SqlSchema(runtime::Random random, SqlConnector* connector, SqlSchemaOptions options);

  // Creates the table if it does not exist.
  runtime::Task<absl::Status> Open();
  // Runs all clients until Stop(). Returns DATA_LOSS if an index disagreed with the table, or only
  // some rows had the added column.
  runtime::Task<absl::Status> Work();
  void Stop() { stopped_ = true; }
  // Audits the table's final state.
  runtime::Task<absl::Status> Close();

  const SqlSchemaFigures& figures() const { return figures_; }

 private:
  bool working() const { return !stopped_ && failure_.ok(); }
  // Replaces each @ with the parameters of an index.
  std::string WithBuckets(const char* text) const;
  void Fail(const absl::Status& why);
  runtime::Task<void> Writer();
  runtime::Task<void> Changer();
  runtime::Task<void> Auditor();
  runtime::Task<absl::Status> Audit(PatientClient* client);

  runtime::Random random_;
  SqlConnector& connector_;
  const SqlSchemaOptions options_;
  bool stopped_ = false;
  absl::Status failure_;
  SqlSchemaFigures figures_;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_ADMINISTRATION_SQL_SCHEMA_H_
