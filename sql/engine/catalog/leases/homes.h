// Homes: which tables have all their voters in one region, and how a schema change keeps clear of
// the nodes that serve them while the region is cut off (SC-REGION).
//
// One system row lists the home tables of each region. One of them is the region's *anchor*: a row
// among its keys holds the end of the region's lease (region_lease.h), and the last version of the
// catalog that changed something that the region keeps.
#ifndef SQL_ENGINE_CATALOG_LEASES_HOMES_H_
#define SQL_ENGINE_CATALOG_LEASES_HOMES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"

namespace truetime {
class TrueTime;
}
namespace txn {
class ReadOnly;
class Transaction;
}  // namespace txn

namespace sql {

struct Home {
  std::string region;
  // A random number. It changes when the home loses a table, which ends all leases on the old one.
  uint64_t epoch = 0;
  TableId anchor = {};
  std::set<TableId> tables = {};  // With the sequences that have keys of their own.

  // Whether a node that is cut off may use the object. These are the home tables, the tables that
  // they are partitions of or that are interleaved in them, their sequences, the views on any of
  // those, and all roles, routines, types and other objects without rows.
  bool Keeps(const Catalog& catalog, ObjectId id) const;

  friend bool operator==(const Home&, const Home&) = default;
};
using Homes = std::map<std::string, Home>;  // By region.

struct Anchor {
  uint64_t epoch = 0;
  uint64_t version = 0;  // A lease needs a catalog of at least this version.
  runtime::Timestamp lease_end = runtime::Timestamp::Min();
};

runtime::Task<absl::StatusOr<Homes>> ReadHomes(txn::ReadOnly* reads);
runtime::Task<absl::StatusOr<Homes>> LockHomes(txn::Transaction* transaction);
absl::Status WriteHomes(txn::Transaction* transaction, const Homes& homes);

// Returns nullopt if the row is gone, or belongs to another epoch.
runtime::Task<absl::StatusOr<std::optional<Anchor>>> LockAnchor(txn::Transaction* transaction,
                                                                const Home* home);
// Nullopt deletes the row.
absl::Status WriteAnchor(txn::Transaction* transaction, const Home& home,
                         const std::optional<Anchor>& anchor);

// Lets changes go on without a region. Its nodes must be dead. Fails with 22023 if it has no home.
runtime::Task<absl::Status> GiveUpRegion(std::string region, txn::Transaction* transaction);

// A schema change's side of the regions' leases. One for each commit.
class HomeFence {
 public:
  // Locks the anchor of each region that keeps an object which differs in `after`, and waits out
  // its lease. Call it before the version row is locked, since a region may be out of reach.
  runtime::Task<absl::Status> Raise(txn::Transaction* transaction, truetime::TrueTime* truetime,
                                    const Catalog* before, const Catalog* after);
  // Whether that has covered the change, now that it starts from a later catalog.
  bool Covers(const Catalog& before, const Catalog& after) const;
  // Tells the regions that the change has this version.
  absl::Status Write(txn::Transaction* transaction, uint64_t version) const;

 private:
  Homes homes_;
  std::map<std::string, std::optional<Anchor>> locked_;  // By region.
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_LEASES_HOMES_H_
