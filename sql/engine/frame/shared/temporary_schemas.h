// TemporarySchemas: names the temporary schemas of one loop's sessions, and drops them afterwards.
//
// A name has the form pg_temp_CLAIM_NUMBER. The loop keeps the claim
// (sql/engine/migration/claims.h) while any of its schemas is in use. Each node sweeps the catalog
// for the schemas of expired claims, so a crash leaves nothing behind.
//
// Place:       one per Database, on its loop.
// Concurrency: one loop.
#ifndef SQL_ENGINE_FRAME_SHARED_TEMPORARY_SCHEMAS_H_
#define SQL_ENGINE_FRAME_SHARED_TEMPORARY_SCHEMAS_H_

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/catalog/objects/table.h"

namespace sql {

class LoopShared;

class TemporarySchemas {
 public:
  // Drops a schema with all that it holds. It succeeds if the schema or its database is gone.
  using Dropper = std::function<runtime::Task<absl::Status>(TableId database, std::string name)>;

  TemporarySchemas(LoopShared* database, Dropper drop)
      : database_(*database), drop_(std::move(drop)), scope_(runtime::Executor::Current()) {}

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
  runtime::Task<void> SweepForever();
  // Drops the schemas whose claims are expired and are among the `suspects` of the previous sweep.
  // Returns the expired claims.
  runtime::Task<absl::StatusOr<std::set<uint64_t>>> Sweep(std::set<uint64_t> suspects);

  LoopShared& database_;
  const Dropper drop_;
  uint64_t claim_ = 0;  // 0 while KeepClaim() is not running.
  uint64_t last_number_ = 0;
  uint64_t in_use_ = 0;
  runtime::TaskScope scope_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_TEMPORARY_SCHEMAS_H_
