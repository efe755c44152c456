// SchemaLease: a node's right to use its cached catalog and roles without asking (SC-LEASE).
//
// The node writes the end of its lease into a row, and renews it in the background. A change reads
// these rows and announces itself to each holder (change_announcer.h). The holder's loops then stop
// relying on the old catalog, and go on with the new one when they learn the outcome. If that news
// is lost, the next renewal finds it out. Below level 2 the node takes no such lease.
//
// Place:       one per node, on loop 0. The constructor's arguments outlive it. It is closed after
//              the sessions of all loops have ended.
// Concurrency: loop 0, unless a method says otherwise.
#ifndef SQL_ENGINE_CATALOG_LEASES_SCHEMA_LEASE_H_
#define SQL_ENGINE_CATALOG_LEASES_SCHEMA_LEASE_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "runtime/base/time.h"
#include "runtime/tasks/task.h"

namespace runtime {
class World;
}
namespace truetime {
class TrueTime;
}
namespace txn {
class Gateway;
}

namespace sql {

class LoopLease;
struct Builtins;
struct RegionView;

class SchemaLease {
 public:
  // The difference is what a lease has left for a failover of the first shard.
  static constexpr runtime::Duration kLength = std::chrono::seconds(8);
  static constexpr runtime::Duration kRenewEvery = std::chrono::seconds(3);

  // Unless `idle_after` is 0, the renewals pause when NoteUse() has not been called for that time.
  // A node that watches its region never pauses.
  SchemaLease(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway,
              const Builtins* builtins, runtime::Duration idle_after = {});
  ~SchemaLease();
  SchemaLease(const SchemaLease&) = delete;
  SchemaLease& operator=(const SchemaLease&) = delete;

  // Any loop.
  std::shared_ptr<LoopLease> OfThisLoop() const;
  // Any loop. It does not wait: without a lease, a session reads the catalog's version itself.
  void NoteUse();
  // The version that the node takes to be the newest without asking, if there is one.
  std::optional<uint64_t> TrustedVersion() const;

  // From now on, the node goes on serving its region's tables if it is cut off (region_lease.h).
  void WatchRegion(RegionView view);

  // Gives the lease back if the first shard answers soon, so that no change waits for this node.
  runtime::Task<void> Close();

 private:
  class Holder;
  const std::unique_ptr<Holder> holder_;
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_LEASES_SCHEMA_LEASE_H_
