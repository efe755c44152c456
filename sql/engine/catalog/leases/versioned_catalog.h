// VersionedCatalog: one loop's cache of the catalog.
//
// The catalog at a timestamp is the content of its rows at that timestamp (SC-VERSIONED). Under the
// node's schema lease (schema_lease.h), the cache answers without a message. Otherwise each request
// reads the version row.
//
// Below level 2 there is only the short lease in the version row (SC-SHORT-LEASE). Every change
// waits for its end, so it is extended only while requests are frequent and the catalog has not
// changed recently.
//
// Place:       one per gateway, on its loop. The gateway outlives it.
// Concurrency: one loop; any number of calls at a time.
#ifndef SQL_ENGINE_CATALOG_LEASES_VERSIONED_CATALOG_H_
#define SQL_ENGINE_CATALOG_LEASES_VERSIONED_CATALOG_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/leases/loop_lease.h"
#include "sql/engine/catalog/records/legacy_rows.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

class ChangeAnnouncer;
class SchemaLease;

// A catalog, and the timestamps for which a snapshot may use it.
struct CatalogLease {
  // Returns whether no later catalog is in force at `timestamp`. If true, that stays true.
  bool Covers(runtime::Timestamp timestamp) const {
    return term != nullptr ? term->Covers(timestamp) : timestamp <= through;
  }
  // Fails with 57P03 if the node is cut off, and the object may have changed.
  absl::Status CheckKeeps(ObjectId id) const;
  // The same for a statement's relations, without those in the sorted list `related`.
  absl::Status CheckKeepsNamed(absl::Span<const TableId> relations,
                               absl::Span<const TableId> related = {}) const;
  // Fails with 57P03 if the node is cut off, so that it cannot change the schema.
  absl::Status CheckConnected() const;

  std::shared_ptr<const Catalog> catalog;
  // The end of the lease, which may have passed, but had not when the lease was requested.
  runtime::Timestamp through;
  std::shared_ptr<LeaseTerm> term = {};  // Null unless a change can end the lease earlier.
  // Set if the node is cut off. The lease then holds only for what its region keeps (SC-REGION).
  std::shared_ptr<const RegionTerm> region = {};
};

// A catalog with which a transaction may commit up to `deadline`.
struct CommitLease {
  std::shared_ptr<const Catalog> catalog;
  runtime::Timestamp deadline;
  std::unique_ptr<LoopLease::Commit> in_flight = {};  // Null under the short lease.
};

class VersionedCatalog {
 public:
  // The length of the short lease, apart from an allowance for the time that a renewal takes.
  static constexpr runtime::Duration kShortLease = std::chrono::milliseconds(200);

  // All its catalogs have `builtins`.
  // Without the node's `lease`, it uses the short one at every level. A positive `overrun` trusts
  // the cache beyond the short lease, which breaks SC-VERSIONED.
  VersionedCatalog(runtime::World* world, txn::Gateway* gateway, truetime::TrueTime* truetime,
                   const SchemaLease* lease, const Builtins* builtins = nullptr,
                   runtime::Duration overrun = {});
  ~VersionedCatalog();
  VersionedCatalog(const VersionedCatalog&) = delete;
  VersionedCatalog& operator=(const VersionedCatalog&) = delete;

  // Returns the cached catalog if a lease says that it is the newest.
  std::optional<CatalogLease> Leased();
  // Returns the newest catalog in the cache, which may be outdated, or an empty one of version 0.
  std::shared_ptr<const Catalog> LastKnown();
  uint64_t LastKnownVersion() const;
  // Returns the cached catalog if a lease keeps these objects unchanged during a commit.
  std::optional<CommitLease> LeaseCommit(const LoopLease::ObjectIds& objects);
  // Returns a catalog with all changes that were acknowledged before the call.
  runtime::Task<absl::StatusOr<CatalogLease>> Newest();
  // Returns the same if that needs no wait.
  std::optional<CatalogLease> NewestAtOnce();
  // Like Newest(), but `through` is a timestamp for a strong snapshot, and no change can revoke it.
  runtime::Task<absl::StatusOr<CatalogLease>> ReadNewest();
  runtime::Task<absl::StatusOr<std::shared_ptr<const Catalog>>> At(runtime::Timestamp timestamp);
  // Returns the catalog of the region's lease, if the node is cut off and has one.
  std::optional<CatalogLease> Kept();
  // Like Newest() and At(), but these two fall back on Kept().
  runtime::Task<absl::StatusOr<CatalogLease>> NewestOrKept();
  runtime::Task<absl::StatusOr<CatalogLease>> AtOrKept(runtime::Timestamp timestamp);
  // Returns nullopt if there is no such role. Under the schema lease it sends no message.
  runtime::Task<absl::StatusOr<std::optional<Role>>> NewestRole(std::string name);
  // Reads the legacy rows, or those of one role. Returns nullopt if Newest() holds the roles.
  runtime::Task<absl::StatusOr<std::optional<LegacyRows>>> NewestLegacyRows(
      std::optional<std::string> role = {});
  // Returns `catalog` with the roles and comments of the present.
  runtime::Task<absl::StatusOr<std::shared_ptr<const Catalog>>> WithNewestRolesAndComments(
      std::shared_ptr<const Catalog> catalog);

  ChangeAnnouncer& announcer();
  // Returns a version number for an uncommitted catalog. No other catalog on this loop has it.
  uint64_t NewDraftVersion();
  truetime::TrueTime& truetime();
  runtime::World& world();

  // Stops the background work.
  runtime::Task<void> Close();

 private:
  class Core;
  const std::unique_ptr<Core> core_;
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_LEASES_VERSIONED_CATALOG_H_
