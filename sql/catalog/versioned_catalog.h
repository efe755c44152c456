// VersionedCatalog: a cache of the catalog, and the schema lease that keeps it valid.
//
// The catalog at a timestamp is the content of its rows at that timestamp (SC-VERSIONED). The
// version row also holds the schema lease: a timestamp at or below which no change may commit
// (SC-LEASE). Within the lease, the cache answers without a message. Otherwise each request reads
// the version row.
//
// A change must wait for the end of the lease. So the lease is extended only while requests are
// frequent and the catalog has not changed recently.
//
// Place:       one per gateway, on its loop. The gateway outlives it.
// Concurrency: one loop; any number of calls at a time.
#ifndef SQL_CATALOG_VERSIONED_CATALOG_H_
#define SQL_CATALOG_VERSIONED_CATALOG_H_

#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "sql/catalog/catalog.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

struct CatalogLease {
  std::shared_ptr<const Catalog> catalog;
  // The catalog does not change at or below this timestamp, which may have passed.
  runtime::Timestamp through;
};

class VersionedCatalog {
 public:
  // The length of a schema lease, apart from an allowance for the time that a renewal takes.
  static constexpr runtime::Duration kLeaseLength = std::chrono::milliseconds(200);

  // A positive `overrun` trusts the cache beyond its lease, which breaks SC-VERSIONED.
  VersionedCatalog(txn::Gateway* gateway, truetime::TrueTime* truetime,
                   runtime::Duration overrun = {});
  ~VersionedCatalog();
  VersionedCatalog(const VersionedCatalog&) = delete;
  VersionedCatalog& operator=(const VersionedCatalog&) = delete;

  // Returns the cached catalog if its lease leaves enough time for a commit.
  std::optional<CatalogLease> Leased();
  // Returns a catalog with all changes that were acknowledged before the call.
  runtime::Task<absl::StatusOr<CatalogLease>> Newest();
  // Like Newest(), but always reads. `through` is the timestamp of that strong read.
  runtime::Task<absl::StatusOr<CatalogLease>> ReadNewest();
  runtime::Task<absl::StatusOr<std::shared_ptr<const Catalog>>> At(runtime::Timestamp timestamp);

  // Returns a version number for an uncommitted catalog. No other catalog on this loop has it.
  uint64_t NewDraftVersion();
  truetime::TrueTime& truetime();

  // Stops the background work.
  runtime::Task<void> Close();

 private:
  class Core;
  const std::unique_ptr<Core> core_;
};

}  // namespace sql

#endif  // SQL_CATALOG_VERSIONED_CATALOG_H_
