// TemporarySchemas: names the temporary schemas of one loop's sessions, and drops them afterwards.
//
// A name has the form pg_temp_CLAIM_NUMBER. The loop renews the claim (sql/migration/claims.h)
// while any of its schemas is in use. Each node sweeps the catalog for the schemas of expired
// claims, so a crash leaves nothing behind.
//
// Place:       one per Database, on its loop.
// Concurrency: one loop.
#ifndef SQL_SESSION_TEMPORARY_SCHEMAS_H_
#define SQL_SESSION_TEMPORARY_SCHEMAS_H_

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "runtime/task_scope.h"
#include "sql/catalog/table.h"

namespace sql {

class Database;

class TemporarySchemas {
 public:
  explicit TemporarySchemas(Database* database)
      : database_(*database), scope_(runtime::Executor::Current()) {}

  // One loop of each node calls this.
  void StartSweeping() { scope_.Spawn(SweepForever()); }
  // Returns an unused name. The caller creates the schema.
  std::string Acquire();
  // Drops the schema in the background, if it exists.
  void Release(TableId database, std::string name);

  runtime::Task<void> Close() { return scope_.Close(); }

 private:
  runtime::Task<void> KeepClaim();
  runtime::Task<void> DropReleased(TableId database, std::string name);
  runtime::Task<absl::Status> Drop(TableId database, std::string name);
  runtime::Task<void> SweepForever();
  // Drops the schemas whose claims are expired and are among the `suspects` of the previous sweep.
  // Returns the expired claims.
  runtime::Task<absl::StatusOr<std::set<uint64_t>>> Sweep(std::set<uint64_t> suspects);

  Database& database_;
  uint64_t claim_ = 0;  // 0 while KeepClaim() is not running.
  uint64_t last_number_ = 0;
  uint64_t in_use_ = 0;
  runtime::TaskScope scope_;
};

}  // namespace sql

#endif  // SQL_SESSION_TEMPORARY_SCHEMAS_H_
