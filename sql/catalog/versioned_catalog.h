// VersionedCatalog: tracks which catalog is in force at each timestamp (SC-VERSIONED).
//
//   CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await catalogs.Newest());
//   ... plan and run with *lease.catalog, then commit at or before lease.through ...
//
// The catalog is stored as ordinary rows in the system key range. A change that commits at c comes
// into force no earlier than c + kNotice. A node that reads the catalog at r therefore knows which
// version is in force up to r + kNotice, without further messages. This is the schema lease.
//
// A transaction that commits within the lease of the catalog it was planned with has used the
// catalog in force at its commit timestamp. The transaction layer refuses a later timestamp
// (Transaction::CommitBy()). No node ever waits for another node's cache.
//
// Place:       one per node, on the loop of its gateway, which outlives it.
// Concurrency: one loop.
#ifndef SQL_CATALOG_VERSIONED_CATALOG_H_
#define SQL_CATALOG_VERSIONED_CATALOG_H_

#include <functional>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "sql/catalog/catalog.h"

namespace txn {
class Gateway;
}
namespace truetime {
class TrueTime;
}

namespace sql {

// A callback that adds, replaces and removes tables. Returning an error aborts the schema change.
using CatalogChange =
    std::function<absl::Status(std::vector<std::shared_ptr<const Table>>* tables)>;

struct CatalogLease {
  std::shared_ptr<const Catalog> catalog;
  // The catalog is in force for all commit timestamps up to and including this one.
  runtime::Timestamp through;
};

class VersionedCatalog {
 public:
  // The minimum delay between a change's commit and its coming into force.
  static constexpr runtime::Duration kNotice = std::chrono::milliseconds(200);

  // `lease` is how long a catalog stays valid after it was read. More than kNotice breaks
  // SC-VERSIONED.
  VersionedCatalog(txn::Gateway* gateway, truetime::TrueTime* truetime,
                   runtime::Duration lease = kNotice);
  ~VersionedCatalog();
  VersionedCatalog(const VersionedCatalog&) = delete;
  VersionedCatalog& operator=(const VersionedCatalog&) = delete;

  // Returns the catalog for current reads and writes. It does not wait while the lease has enough
  // time left, and renews the lease ahead of expiry.
  runtime::Task<absl::StatusOr<CatalogLease>> Newest();
  // Returns the catalog that was in force at a past timestamp.
  runtime::Task<absl::StatusOr<std::shared_ptr<const Catalog>>> At(runtime::Timestamp timestamp);

  // Commits a change, waits until it is in force on all nodes, and returns the resulting catalog.
  // Changes are serialized. `change` may run more than once, each time on the newest tables.
  // Cancelling the caller has no effect once the commit has started.
  runtime::Task<absl::StatusOr<CatalogLease>> Change(CatalogChange change);
  // NewTableId() returns an id that was never used before. Ids spread new tables over the shards.
  enum class Place : uint8_t { kAnyShard, kOwnShards };
  runtime::Task<absl::StatusOr<TableId>> NewTableId(Place place = Place::kAnyShard);

  // Stops the background work.
  runtime::Task<void> Close();

 private:
  class Core;
  const std::unique_ptr<Core> core_;
};

}  // namespace sql

#endif  // SQL_CATALOG_VERSIONED_CATALOG_H_
