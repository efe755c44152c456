// AdvisoryWaiters: the sessions of a node that wait for advisory locks under one lease.
//
// Cost:        one task polls a lock's queue for all its waiters, and one searches for deadlocks
//              for all locks. So the number of reads does not grow with the length of a queue.
// Owner:       the lease, in AdvisoryLocks. The tasks keep this object alive while they run.
// Concurrency: the loop of AdvisoryLocks.
#ifndef SQL_ENGINE_COORDINATION_ADVISORY_WAITERS_H_
#define SQL_ENGINE_COORDINATION_ADVISORY_WAITERS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/coordination/advisory_queue.h"

namespace runtime {
class World;
}

namespace sql {

class AdvisoryWaiters : public std::enable_shared_from_this<AdvisoryWaiters> {
 public:
  // Reads the live requests for one lock, or for all locks.
  using Reader =
      std::function<runtime::Task<absl::StatusOr<AdvisoryQueues>>(std::optional<AdvisoryKey>)>;

  // The tasks run in `scope`. `world` and `read` must be valid until that is closed.
  AdvisoryWaiters(runtime::World* world, runtime::TaskScope* scope, uint64_t lease, Reader read)
      : world_(*world), scope_(*scope), lease_(lease), read_(std::move(read)) {}

  // Waits until the stored request has no blockers. Fails with 40P01 if it closes a deadlock.
  runtime::Task<absl::Status> WaitForTurn(AdvisoryKey key, AdvisoryRequest request);
  // Makes the lock's waiters look at its queue now.
  void NoteRelease(const AdvisoryKey& key);

 private:
  struct Waiter {
    AdvisoryRequest request;
    absl::Status outcome = {};
    runtime::Event ended = {};
  };
  // The waiters for one lock. A line exists as long as its Poll() runs.
  struct Line {
    void EndWait(uint64_t number, const absl::Status& outcome);

    std::map<uint64_t, std::shared_ptr<Waiter>> waiters;  // By the numbers of their requests.
    runtime::Event changed;                               // This node has written the queue.
  };

  runtime::Task<void> Poll(std::shared_ptr<AdvisoryWaiters> kept, AdvisoryKey key);
  runtime::Task<absl::Status> PollWhileAnyWaits(AdvisoryKey key, Line* line);
  void WakeUnblocked(AdvisoryQueue queue, Line* line) const;
  runtime::Task<void> SearchForDeadlocks(std::shared_ptr<AdvisoryWaiters> kept);

  runtime::World& world_;
  runtime::TaskScope& scope_;
  const uint64_t lease_;
  const Reader read_;
  std::map<AdvisoryKey, Line> lines_;
  size_t size_ = 0;
  bool searches_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_COORDINATION_ADVISORY_WAITERS_H_
