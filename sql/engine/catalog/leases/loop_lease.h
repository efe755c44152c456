// LoopLease: one loop's copy of its node's schema lease, and a record of how the loop relies on it.
//
// A change may end the lease early (SC-LEASE). So each snapshot that relies on the lease reports
// its timestamp, and each commit is listed while it is in flight.
//
// Owner:       shared by the node's SchemaLease, the loop's VersionedCatalog and its commits.
// Concurrency: one loop. Only the constructor and the destructor may run on another.
#ifndef SQL_ENGINE_CATALOG_LEASES_LOOP_LEASE_H_
#define SQL_ENGINE_CATALOG_LEASES_LOOP_LEASE_H_

#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "absl/container/inlined_vector.h"
#include "runtime/base/time.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/leases/homes.h"
#include "storage/key_range.h"
#include "truetime/interval.h"

namespace truetime {
class TrueTime;
}

namespace sql {

// Nothing relies on a lease for a timestamp that is further ahead than this. That bounds the wait
// of a change for a commit that is stuck, and for a node that has restarted or stopped.
inline constexpr runtime::Duration kLeaseReach = std::chrono::seconds(1);

// A version of the catalog, in a form that threads can share.
struct LeasedCatalog {
  uint64_t version = 0;
  ObjectSet objects;
  runtime::Timestamp from;      // A timestamp at which this version is in force.
  bool begins_at_from = false;  // Just before `from`, its predecessor is in force.
};

// What a node that is cut off relies on: the objects of `catalog` that `home` keeps (SC-REGION).
struct RegionTerm {
  std::shared_ptr<const LeasedCatalog> catalog;
  Home home;
};

// What a node tells its loops whenever its lease changes.
struct LeaseState {
  std::shared_ptr<const LeasedCatalog> catalog;  // Null before the first lease.
  runtime::Timestamp end = runtime::Timestamp::Min();
  runtime::Timestamp passed = runtime::Timestamp::Min();  // This time has certainly passed.
  // Whether a change was announced whose outcome is not known, and the objects that it changes.
  bool announced = false;
  std::set<TableId> changing;
  // Until then, waiting for that outcome is expected to be quicker than asking the first shard.
  runtime::MonotonicTime patient_until;
  // The region's lease, which is null while the first shard answers. No change ends it early.
  std::shared_ptr<const RegionTerm> region = {};
  runtime::Timestamp region_end = runtime::Timestamp::Min();
};

// The timestamps at which one version of the catalog is known to be in force.
class LeaseTerm {
 public:
  LeaseTerm(std::shared_ptr<const LeasedCatalog> catalog, const truetime::TrueTime* truetime);

  const LeasedCatalog& catalog() const { return *catalog_; }
  // Returns whether no later version is in force at `timestamp`. If true, that stays true.
  bool Covers(runtime::Timestamp timestamp);

 private:
  friend class LoopLease;

  const std::shared_ptr<const LeasedCatalog> catalog_;
  const truetime::TrueTime& truetime_;
  runtime::Timestamp certain_;                             // No change can commit up to here.
  runtime::Timestamp leased_ = runtime::Timestamp::Min();  // Nor up to here, unless it asks first.
  runtime::Timestamp used_ = runtime::Timestamp::Min();    // The part of `leased_` that was used.
};

class LoopLease {
 public:
  using ObjectIds = absl::InlinedVector<TableId, 4>;
  class Commit;

  explicit LoopLease(const truetime::TrueTime* truetime) : truetime_(*truetime) {}

  // --- For the loop's sessions ---

  const LeaseState& state() const { return state_; }
  // The recent versions, newest first.
  const std::deque<std::shared_ptr<LeaseTerm>>& terms() const { return terms_; }
  // Whether the newest term has all changes that have committed.
  bool IsCurrent() const;
  // The same for a caller that has just read the clock.
  bool IsCurrentAt(truetime::Interval now) const;
  // Whether the loop has to rely on its region's lease, and can.
  bool IsCutOff() const;
  // Waits for the outcome of announced changes, up to LeaseState::patient_until.
  runtime::Task<void> AwaitOutcomes();

  // --- For the node's SchemaLease ---

  void Update(LeaseState state);
  // Waits for the commits that use one of the objects. Returns a timestamp above which these may
  // change. Requires a state that lists them as changing.
  runtime::Task<runtime::Timestamp> Drain(const std::set<TableId>* objects);

 private:
  struct InFlight {
    ObjectIds objects;
    runtime::Timestamp deadline;
  };

  runtime::Timestamp LastDeadline(const std::set<TableId>& objects) const;
  runtime::Task<bool> AwaitNews();
  void Notify();

  const truetime::TrueTime& truetime_;
  LeaseState state_;
  std::deque<std::shared_ptr<LeaseTerm>> terms_;
  std::list<InFlight> commits_;
  // The last deadline of the commits whose outcome stayed unknown.
  runtime::Timestamp unknown_through_ = runtime::Timestamp::Min();
  runtime::Event news_;
};

// A commit that relies on the lease. Until it has ended, changes of its objects wait.
class LoopLease::Commit {
 public:
  // Returns null unless the lease keeps the objects as they are in the newest term.
  static std::unique_ptr<Commit> Begin(std::shared_ptr<LoopLease> lease, const ObjectIds& objects);

  Commit(std::shared_ptr<LoopLease> lease, InFlight listed);
  // Without a call of Ended(), changes wait until the deadline has passed.
  ~Commit();
  Commit(const Commit&) = delete;
  Commit& operator=(const Commit&) = delete;

  // The latest timestamp at which the transaction may commit.
  runtime::Timestamp deadline() const { return listed_->deadline; }
  // The transaction has certainly aborted, or it has committed and its timestamp has passed.
  void Ended() { ended_ = true; }

 private:
  const std::shared_ptr<LoopLease> lease_;
  const std::list<InFlight>::iterator listed_;
  bool ended_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_LEASES_LOOP_LEASE_H_
