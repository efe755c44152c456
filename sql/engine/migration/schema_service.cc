#include "sql/engine/migration/schema_service.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/world.h"
#include "sql/engine/define/features.h"
#include "sql/engine/migration/claims.h"
#include "sql/engine/migration/commits.h"
#include "sql/engine/migration/library_watch.h"
#include "sql/engine/migration/transaction_catalog.h"

namespace sql {

using runtime::Task;

namespace {

constexpr runtime::Duration kServicePause = std::chrono::seconds(1);
constexpr runtime::Duration kServiceSweepInterval = 2 * kClaimLength;

Task<void> KeepWrittenClaim(uint64_t claim, NodeLease* lease) {
  if (!(co_await runtime::SleepFor(kClaimTerms.renewal)).ok()) co_return;
  (co_await lease->KeepWhile([] { return true; }, StoreOfClaim(claim))).IgnoreError();
}

Task<absl::Status> ClearClaim(uint64_t claim, TransactionCatalog* catalog,
                              txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await catalog->Refresh());
  CatalogChanges claimed;
  for (const auto* table : catalog->committed()->tables()) {
    if (table->build_claim == claim) claimed[table->id] = CopyObject(*table);
  }
  catalog->Change(claimed);
  co_return (co_await catalog->PrepareCommit(transaction, /*build_claim=*/0)).status();
}

// Any change takes the legacy rows over, also one that changes nothing.
Task<absl::Status> TakeOverLegacyRows(TransactionCatalog* catalog, txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await catalog->Refresh());
  if (catalog->committed()->holds_roles()) co_return absl::OkStatus();
  catalog->Annotate(
      {{kInitialDatabase, CopyObject(*catalog->committed()->Find(kInitialDatabase))}});
  co_return (co_await catalog->PrepareCommit(transaction)).status();
}

}  // namespace

SchemaService::SchemaService(txn::Gateway* gateway, VersionedCatalog* catalogs,
                             NodeLiveness* liveness, Jobs* jobs, TableShards* shards,
                             bool spread_tables)
    : gateway_(*gateway),
      catalogs_(*catalogs),
      liveness_(*liveness),
      jobs_(*jobs),
      shards_(shards),
      table_ids_(gateway, spread_tables),
      removals_(gateway, &catalogs->truetime(), liveness),
      scope_(runtime::Executor::Current()) {}

Task<absl::StatusOr<std::shared_ptr<runtime::Event>>> SchemaService::Hold(uint64_t claim) {
  auto lease = std::make_unique<NodeLease>(&liveness_, &gateway_, kClaimTerms);
  const absl::Status made = co_await lease->Write(StoreOfClaim(claim));
  if (absl::IsUnknown(made)) co_return absl::AbortedError("the build could not record its claim");
  CO_RETURN_IF_ERROR(made);
  auto released = std::make_shared<runtime::Event>();
  watched_.insert(claim);
  if (!scope_.closed()) scope_.Spawn(RunHold(claim, std::move(lease), released));
  co_return released;
}

Task<void> SchemaService::RunHold(uint64_t claim, std::unique_ptr<NodeLease> lease,
                                  std::shared_ptr<runtime::Event> released) {
  runtime::TaskScope keeping(runtime::Executor::Current());
  keeping.Spawn(KeepWrittenClaim(claim, lease.get()));
  (co_await released->Wait()).IgnoreError();
  co_await keeping.Close();
  co_await Revoke(claim);
  lease->End(/*row_is_clear=*/!watched_.contains(claim));
}

std::shared_ptr<AttachedJob> SchemaService::Attach(JobSpec spec) {
  auto job = std::make_shared<AttachedJob>();
  scope_.Spawn(AttachedJob::Record(job, &jobs_, std::move(spec)));
  return job;
}

void SchemaService::Supervise(uint64_t claim) {
  if (!scope_.closed() && watched_.insert(claim).second) scope_.Spawn(RunSupervision(claim));
}

Task<void> SchemaService::RunSupervision(uint64_t claim) {
  while ((co_await IsClaimed(&gateway_, &catalogs_.truetime(), claim)).value_or(true)) {
    if (!(co_await runtime::SleepFor(kServicePause)).ok()) co_return;
  }
  co_await Revoke(claim);
}

void SchemaService::StartSweeping() { scope_.Spawn(SweepForever()); }

Task<void> SchemaService::SweepForever() {
  for (LibraryWatch libraries(this);;) {
    // The first sweeps fail if the initial shards do not exist yet.
    const bool swept = (co_await Sweep(&libraries)).ok();
    if (!(co_await runtime::SleepFor(swept ? kServiceSweepInterval : kServicePause)).ok()) break;
  }
}

Task<absl::Status> SchemaService::Sweep(LibraryWatch* libraries) {
  CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await catalogs_.Newest());
  for (const auto* table : lease.catalog->tables()) {
    if (table->build_claim != 0) Supervise(table->build_claim);
  }
  // A new cluster leaves this to its first change.
  // One of level 3 cannot wait, or its databases would count as new after the finalize.
  const bool is_new =
      lease.catalog->version() == 0 && catalogs_.world().level().get() != runtime::Level::k3;
  if (!is_new && !lease.catalog->holds_roles() &&
      catalogs_.world().level().Allows(runtime::feature::kRolesInRecords)) {
    (co_await TakeOverRoles()).IgnoreError();
  }
  (co_await libraries->Inspect(lease.catalog)).IgnoreError();
  CO_RETURN_IF_ERROR(co_await removals_.TakeOver());
  co_return co_await DeleteExpiredClaims(&gateway_, &catalogs_.truetime());
}

Task<absl::Status> SchemaService::TakeOverRoles() {
  return RunChangeExactlyOnce(&gateway_, &catalogs_, TakeOverLegacyRows);
}

Task<void> SchemaService::Revoke(uint64_t claim) {
  while (!(co_await ClearFromTables(claim)).ok()) {
    if (!(co_await runtime::SleepFor(kServicePause)).ok()) co_return;
  }
  watched_.erase(claim);
  removals_.Wake();
}

// The tables get new revisions, so the claim's transaction can no longer commit.
Task<absl::Status> SchemaService::ClearFromTables(uint64_t claim) {
  CO_RETURN_IF_ERROR(
      co_await RunChangeExactlyOnce(&gateway_, &catalogs_, std::bind_front(ClearClaim, claim)));
  co_return co_await GiveUpClaim(&gateway_, claim);
}

Task<void> SchemaService::Close() {
  co_await scope_.Close();
  co_await removals_.Close();
}

}  // namespace sql
