// AdvisoryLocks: takes and releases cluster-wide advisory locks for the sessions of one node.
//
// Storage:     a lock's queue is a row, changed in separate transactions. Unlike a row lock, an
//              advisory lock therefore survives a change of leader and is never wounded.
// Lease:       while a node has requests, it keeps one row with a lease (liveness/). Another
//              node that finds it expired deletes that row, which revokes all its locks for good.
// Fencing:     a revocation commits after the lease's end. A holder commits only up to that time
//              (Ticket::HeldUntil()), so its writes come before those of the next holder.
// Waiting:     first come, first served. The node polls the row (advisory_waiters.h).
// Releasing:   a node that is far from the others stores a release in the background (AL-LATE).
//              A node that would report such a lock as held asks the holder's node first.
// Concurrency: Close() on the loop that created the object; all else on any loop.
#ifndef SQL_ENGINE_COORDINATION_ADVISORY_LOCKS_H_
#define SQL_ENGINE_COORDINATION_ADVISORY_LOCKS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/network.h"
#include "sql/engine/coordination/advisory_queue.h"

namespace isochron::sql {
class AdvisoryRequests;
}
namespace runtime {
class World;
}
namespace truetime {
class TrueTime;
}
namespace txn {
class Gateway;
class Transaction;
}  // namespace txn

namespace sql {

class NodeLiveness;

class AdvisoryLocks {
 public:
  static constexpr runtime::Duration kLease = std::chrono::seconds(15);

  struct Lease;
  // A request of this node. Each granted ticket must be released once.
  struct Ticket {
    AdvisoryKey key;
    AdvisoryRequest request;
    std::shared_ptr<Lease> lease;

    // Returns the time until which the lock is certainly held, or nullopt if it was revoked.
    std::optional<runtime::Timestamp> HeldUntil() const;
  };
  struct Wanted {
    AdvisoryKey key;
    int32_t process_id = 0;
    bool shared = false;
    bool wait = false;
  };

  // The arguments must outlive this object.
  AdvisoryLocks(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway,
                NodeLiveness* liveness);
  runtime::Task<void> Close();

  // Returns nullopt if the lock is taken and the caller does not wait. Fails with 40P01 on a
  // deadlock.
  runtime::Task<absl::StatusOr<std::optional<Ticket>>> Acquire(Wanted wanted);
  // A release that has failed, or is late (AL-LATE), continues in the background.
  runtime::Task<absl::Status> Release(std::vector<Ticket> tickets);
  void ReleaseLater(std::vector<Ticket> tickets);
  // Returns the requests of all nodes whose leases have not expired.
  runtime::Task<absl::StatusOr<AdvisoryQueues>> List();
  // Returns how many sessions of this node wait.
  runtime::Task<size_t> CountWaiters();

 private:
  // A queue as this node has committed it.
  struct Written {
    AdvisoryKey key;
    AdvisoryQueue queue;
    runtime::Timestamp at;
  };
  using RequestIds = std::set<std::pair<uint64_t, uint64_t>>;  // Leases and numbers.
  using Edit =
      std::function<runtime::Task<absl::StatusOr<bool>>(txn::Transaction*, AdvisoryQueue*)>;

  // These run on `home_`.
  bool IsFar() const;
  // Commits an edit of a queue, which returns whether to store it. With `guesses`, a node that is
  // far from the others first tries an earlier state of the queue, which saves the read.
  runtime::Task<absl::Status> Change(AdvisoryKey key, bool guesses, Edit edit);
  runtime::Task<absl::StatusOr<std::optional<Ticket>>> AcquireAtHome(Wanted wanted);
  runtime::Task<absl::StatusOr<bool>> Obtain(const Ticket* ticket, bool wait);
  // Grants the request if possible. Otherwise queues it if `wait` is set.
  runtime::Task<absl::StatusOr<bool>> Request(const Ticket* ticket, bool wait, bool* granted,
                                              txn::Transaction* transaction, AdvisoryQueue* edited);
  runtime::Task<size_t> CountWaitersAtHome() const;
  runtime::Task<absl::Status> ReleaseAtHome(std::vector<Ticket> tickets);
  runtime::Task<absl::Status> TryRelease(const std::vector<Ticket>* tickets);
  runtime::Task<void> KeepReleasing(std::vector<Ticket> tickets);
  runtime::Task<absl::StatusOr<AdvisoryQueues>> ListAtHome();

  // Stores the releases in `given_up_`, unless requests for the same locks come first.
  runtime::Task<void> ReleaseAfterPause();
  // Waits for the lock's late releases that are under way. Returns those that have not begun, which
  // the caller must store.
  runtime::Task<std::vector<Ticket>> TakeOverReleases(AdvisoryKey key);
  runtime::Task<absl::Status> WaitForReleases(AdvisoryKey key);
  // Whether this node has made the request, and no session holds it or waits for it any longer.
  bool HasEnded(uint64_t lease, uint64_t number) const;
  // Returns those of `requests` whose nodes say that they have ended.
  runtime::Task<RequestIds> FindReleased(AdvisoryQueue requests);
  runtime::Task<absl::StatusOr<isochron::sql::AdvisoryRequests>> AnswerReleased(
      isochron::sql::AdvisoryRequests asked);

  runtime::Task<void> KeepLease(std::shared_ptr<Lease> lease);
  runtime::Task<absl::Status> EndLease(uint64_t id);
  // Deletes the requests that dead nodes have left on locks that no one has asked for since.
  runtime::Task<void> Sweep();

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  txn::Gateway& gateway_;
  NodeLiveness& liveness_;
  runtime::Executor& home_;
  std::shared_ptr<Lease> lease_;  // Null unless the node has requests, or has had some lately.
  std::deque<Written> written_;   // The last few, the newest first.
  uint64_t requests_made_ = 0;
  std::vector<Ticket> given_up_;          // The late releases that have not begun.
  std::multiset<AdvisoryKey> releasing_;  // The locks whose late releases are under way.
  runtime::Event released_;
  runtime::TaskScope scope_;
  runtime::Network::Registration questions_;
  // Work that is posted to `home_` may arrive after Close(), which makes the pointee null.
  const std::shared_ptr<AdvisoryLocks*> open_ = std::make_shared<AdvisoryLocks*>(this);
};

}  // namespace sql

#endif  // SQL_ENGINE_COORDINATION_ADVISORY_LOCKS_H_
