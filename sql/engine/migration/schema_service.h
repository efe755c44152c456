// SchemaService: the part of schema changes that outlives their transactions.
//
// It keeps the claims of this loop's builds alive, and takes them off their tables afterwards. It
// does the same for expired claims of other nodes, and deletes the entries that no index needs
// (SC-CLAIM).
//
// Place:       one per gateway, on its loop. The constructor's arguments must outlive it.
// Concurrency: one loop.
#ifndef SQL_ENGINE_MIGRATION_SCHEMA_SERVICE_H_
#define SQL_ENGINE_MIGRATION_SCHEMA_SERVICE_H_

#include <memory>
#include <set>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/catalog/leases/versioned_catalog.h"
#include "sql/engine/catalog/table_ids.h"
#include "sql/engine/jobs/attached_job.h"
#include "sql/engine/liveness/node_lease.h"
#include "sql/engine/migration/removal_worker.h"

namespace sql {

class LibraryWatch;
class TableShards;

class SchemaService {
 public:
  // If `shards` is null, tables cannot have dedicated shards or a placement. See TableIds for
  // `spread_tables`.
  SchemaService(txn::Gateway* gateway, VersionedCatalog* catalogs, NodeLiveness* liveness,
                Jobs* jobs, TableShards* shards, bool spread_tables);

  txn::Gateway& gateway() { return gateway_; }
  VersionedCatalog& catalogs() { return catalogs_; }
  TableShards* shards() { return shards_; }
  TableIds& table_ids() { return table_ids_; }
  RemovalWorker& removals() { return removals_; }

  // Records a claim, keeps it until the caller sets the returned event, and then revokes it.
  runtime::Task<absl::StatusOr<std::shared_ptr<runtime::Event>>> Hold(uint64_t claim);
  // Lists a build as a job until the caller ends it.
  std::shared_ptr<AttachedJob> Attach(JobSpec spec);
  // Watches another transaction's claim, and revokes it if it expires.
  void Supervise(uint64_t claim);
  // Looks for abandoned builds, removals and outdated indexes, now and periodically. One service
  // per node is enough.
  void StartSweeping();

  // Moves the roles and comments of level 1 into the catalog, unless they are there (SC-TAKEOVER).
  runtime::Task<absl::Status> TakeOverRoles();

  runtime::Task<void> Close();

 private:
  runtime::Task<void> RunHold(uint64_t claim, std::unique_ptr<NodeLease> lease,
                              std::shared_ptr<runtime::Event> released);
  runtime::Task<void> RunSupervision(uint64_t claim);
  runtime::Task<void> SweepForever();
  runtime::Task<absl::Status> Sweep(LibraryWatch* libraries);
  // Retries until it succeeds or the service closes.
  runtime::Task<void> Revoke(uint64_t claim);
  runtime::Task<absl::Status> ClearFromTables(uint64_t claim);

  txn::Gateway& gateway_;
  VersionedCatalog& catalogs_;
  NodeLiveness& liveness_;
  Jobs& jobs_;
  TableShards* const shards_;
  TableIds table_ids_;
  RemovalWorker removals_;
  std::set<uint64_t> watched_;  // The claims that are held or supervised.
  runtime::TaskScope scope_;
};

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_SCHEMA_SERVICE_H_
