// Committer: the gateway's side of a commit. Commit() follows section 4.2.1 of the Spanner paper
// (TX-2PC, TX-ONCE, TX-NO-WRITES).
//
// Owner:       a ReadWrite, on its loop. Arguments must outlive their tasks.
#ifndef TXN_GATEWAY_READ_WRITE_COMMITTER_H_
#define TXN_GATEWAY_READ_WRITE_COMMITTER_H_

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/read_write/locker.h"
#include "txn/gateway/send_window.h"
#include "txn/leader/commit_calls.h"

namespace txn {

struct PendingCommit {
  MonotonicTime deadline;
  CommitPlan plan = {};
  bool local = false;      // It is a single request to a single group.
  bool contended = false;  // Such a request has had to wait for a lock.
};

class Committer {
 public:
  Committer(AttemptState* state, Locker* locker) : state_(*state), locker_(*locker) {}

  // --- As in Transaction ---

  runtime::Task<absl::StatusOr<runtime::Timestamp>> Commit();
  runtime::Task<absl::Status> Flush();
  runtime::Task<absl::Status> LockWrites();
  void CommitBy(runtime::Timestamp latest) { commit_by_ = latest; }
  runtime::Timestamp commit_by() const { return commit_by_; }
  std::optional<storage::GroupId> coordinator() const { return coordinator_; }
  void StartOver();

  // --- After an aborted Commit() ---

  // How it has failed. Each result is returned once.
  enum class Failure : uint8_t {
    kOther,
    kWaitedPastDeadline,  // It has made no request, and the transaction is still open.
    kRefused,             // Its request has certainly not committed.
  };
  Failure TakeFailure() { return std::exchange(failure_, Failure::kOther); }
  // Forgets the deadline and the groups of that commit.
  void Reset();

  // --- The steps of Commit(): errors are for the session ---

  absl::Status UpdatePlan(CommitPlan* plan);
  runtime::Task<absl::Status> LockForCommit(PendingCommit* commit);

 private:
  // Runs `first`, takes the locks that the writes lack, and updates the plan if keys have moved.
  runtime::Task<absl::Status> LockPlan(CommitPlan* plan, runtime::Task<absl::Status> first,
                                       MonotonicTime deadline);
  absl::Status CheckDeadlineAfterWait();
  // Waits for room at the leader that gets most of the writes. One share stands for all requests,
  // because a coordinator must not wait for a prepare that queues.
  runtime::Task<absl::Status> AwaitWindow(PendingCommit* commit, SendWindow::Share* share);
  // Whether a local commit has not begun, and can be requested again after TakeBack().
  bool WasTurnedBack(const PendingCommit& commit, const absl::Status& error) const;
  runtime::Task<absl::Status> TakeBack(PendingCommit* commit, absl::Status error);
  runtime::Task<absl::StatusOr<runtime::Timestamp>> FinishCommit(
      const CommitPlan* plan, absl::StatusOr<runtime::Timestamp> outcome);

  // --- Their requests: errors are refusals ---

  absl::StatusOr<CommitPlan> MakePlan() const;
  // Returns the locks that `writes` need and that the transaction does not yet hold.
  std::vector<Lock> MissingLocks(storage::GroupId group, const std::vector<Write>& writes) const;
  // Whether the commit is a single request to a single group.
  bool IsLocal(const CommitPlan& plan) const;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> PrepareAndDecide(PendingCommit* commit);
  template <typename T>
  runtime::Task<T> ShieldedIfPatient(runtime::Task<T> task) const;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> CommitReads(MonotonicTime deadline);
  // These four move writes out of the plan.
  runtime::Task<absl::StatusOr<runtime::Timestamp>> CommitInOneGroup(CommitPlan* plan,
                                                                     MonotonicTime deadline);
  runtime::Task<absl::StatusOr<runtime::Timestamp>> CommitInGroups(CommitPlan* plan,
                                                                   MonotonicTime deadline);
  CommitCall CommitFor(storage::GroupId coordinator, CommitPlan* plan);
  PrepareCall PrepareFor(storage::GroupId group, CommitPlan* plan);
  storage::GroupId ChooseCoordinator(const CommitPlan& plan) const;
  runtime::Task<void> SendPrepare(PrepareCall call, MonotonicTime deadline);
  // Sends the commit request once, and determines the outcome (TX-ONCE).
  runtime::Task<absl::StatusOr<runtime::Timestamp>> Decide(CommitCall* call,
                                                           MonotonicTime deadline);

  AttemptState& state_;
  Locker& locker_;
  runtime::Timestamp commit_by_ = runtime::Timestamp::Max();
  std::optional<storage::GroupId> coordinator_;
  std::vector<storage::GroupId> participants_;  // The groups that the commit may have prepared.
  Failure failure_ = Failure::kOther;
  bool started_over_ = false;
};

}  // namespace txn

#endif  // TXN_GATEWAY_READ_WRITE_COMMITTER_H_
