// RegionLease: a node's right to go on using what its region keeps (homes.h), while the first shard
// is out of reach (SC-REGION).
//
// As long as the node has its schema lease, it only keeps the list of its region's home tables up
// to date. When that lease runs low and the first shard does not answer, it takes a lease at the
// region's anchor, and renews it there until the first shard is back.
//
// Place:       owned by the node's SchemaLease, on loop 0. The constructor's arguments outlive it.
// Concurrency: loop 0.
#ifndef SQL_ENGINE_CATALOG_LEASES_REGION_LEASE_H_
#define SQL_ENGINE_CATALOG_LEASES_REGION_LEASE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/catalog/leases/homes.h"
#include "sql/engine/catalog/leases/loop_lease.h"
#include "storage/key_range.h"

namespace runtime {
class World;
}
namespace txn {
class Gateway;
}

namespace sql {

// What a node knows of its cluster's regions. Outdated answers cost only availability.
struct RegionView {
  std::string region;  // The node's own.
  std::function<bool()> has_other_regions;
  // Whether all voters of all shards with these keys are in the node's region.
  std::function<bool(const storage::KeyRange&)> votes_inside;
};

class RegionLease {
 public:
  struct Base {
    runtime::World* world;
    truetime::TrueTime* truetime;
    txn::Gateway* gateway;
    const Builtins* builtins;
    const LoopLease* schema_lease;  // The lease of loop 0.
    std::function<void()> changed;  // It runs when term() or end() has changed.
  };

  RegionLease(Base base, RegionView view);
  runtime::Task<void> Close() { return scope_.Close(); }

  bool has_other_regions() const { return view_.has_other_regions(); }
  // Null unless the node is cut off.
  const std::shared_ptr<const RegionTerm>& term() const { return term_; }
  runtime::Timestamp end() const { return end_; }

 private:
  // The region's home, and the version of the catalog at a timestamp at which it was read.
  struct Known {
    uint64_t version = 0;
    std::optional<Home> home = {};
  };
  using Step = runtime::Task<absl::Status> (RegionLease::*)();

  runtime::Task<void> Repeat(Step step, runtime::Duration pause);
  runtime::Task<absl::StatusOr<Known>> Read(txn::ReadOnly* reads) const;

  // --- While the node is connected ---
  runtime::Task<absl::Status> Register();
  std::set<TableId> TablesInside(const LeasedCatalog& catalog) const;
  runtime::Task<absl::Status> Replace(std::optional<Home> old, std::set<TableId> tables);

  // --- While it is cut off ---
  runtime::Task<absl::Status> Watch();
  runtime::Task<bool> ReachesFirstShard() const;
  // Returns null if the region has no home.
  runtime::Task<absl::StatusOr<std::shared_ptr<const RegionTerm>>> ChooseTerm();
  runtime::Task<absl::Status> Renew(std::shared_ptr<const RegionTerm> term);
  void Hold(std::shared_ptr<const RegionTerm> term, runtime::Timestamp end);

  const Base base_;
  const RegionView view_;
  std::optional<Known> known_;
  std::set<TableId> last_inside_;  // The result of the previous look at the directory.
  std::shared_ptr<const RegionTerm> term_;
  runtime::Timestamp end_ = runtime::Timestamp::Min();
  runtime::TaskScope scope_;
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_LEASES_REGION_LEASE_H_
