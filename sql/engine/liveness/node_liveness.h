// NodeLiveness: renews the one record that keeps all leases of a node alive (LV-RECORD).
//
// Renewals:    as often as the most demanding lease asks. A node without leases writes nothing.
// Guarantee:   a renewal commits before the end of every lease that it extends. If it is too late
//              for one, the incarnation expires for good, and the holders write their leases again
//              under a new one.
// Place:       one per node, on the loop of its primary Database. Holders use it through NodeLease.
// Concurrency: Close() on that loop; all else on any loop.
#ifndef SQL_ENGINE_LIVENESS_NODE_LIVENESS_H_
#define SQL_ENGINE_LIVENESS_NODE_LIVENESS_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/liveness/liveness_rows.h"

namespace runtime {
class World;
}

namespace sql {

class NodeLiveness {
 public:
  // The arguments must outlive this object.
  NodeLiveness(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway)
      : world_(*world), truetime_(*truetime), gateway_(*gateway) {}

  runtime::Task<void> Close();

 private:
  friend class NodeLease;

  // The number of the node's present incarnation, or 0. A number is never used again.
  class Incarnation {
   public:
    uint64_t get() const { return number_; }
    // Begins one if there is none.
    uint64_t GetOrBegin(runtime::World* world);
    // Does nothing if `number` has ended already.
    void End(uint64_t number) { number_.compare_exchange_strong(number, 0); }

   private:
    std::atomic<uint64_t> number_ = 0;
  };

  // What a lease's holder shares with the renewal loop.
  struct Lease {
    explicit Lease(LeaseTerms its_terms) : terms(its_terms) {}
    runtime::Timestamp until() const { return runtime::Timestamp(until_nanoseconds); }
    void Extend(runtime::Timestamp to);

    const LeaseTerms terms;
    std::atomic<int64_t> until_nanoseconds = 0;
    std::atomic<uint64_t> incarnation = 0;  // The one that its row is known to name, or 0.
    runtime::MonotonicTime due = {};        // Its next renewal. Only the loop uses this.
  };
  using Leases = std::vector<std::shared_ptr<Lease>>;

  // Lets the renewals extend a lease whose row has just been written.
  void Cover(std::shared_ptr<Lease> lease);
  void CoverAtHome(const std::shared_ptr<Lease>& lease);
  runtime::Task<void> RenewWhileNeeded();
  runtime::Task<absl::Status> Renew(uint64_t incarnation, runtime::Timestamp now, Leases leases);
  runtime::Task<absl::Status> AwaitNewLease();
  runtime::Task<void> DeleteOldRecords();

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  txn::Gateway& gateway_;
  runtime::Executor& home_ = runtime::Executor::Current();
  // A lease may be destroyed after this object.
  const std::shared_ptr<Incarnation> incarnation_ = std::make_shared<Incarnation>();
  Leases leases_;
  bool renewing_ = false;
  runtime::Event covered_;
  runtime::TaskScope scope_{home_};
  // Work that is posted to `home_` may arrive after Close(), which makes the pointee null.
  const std::shared_ptr<NodeLiveness*> open_ = std::make_shared<NodeLiveness*>(this);
};

}  // namespace sql

#endif  // SQL_ENGINE_LIVENESS_NODE_LIVENESS_H_
