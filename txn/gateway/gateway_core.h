// GatewayCore: the services that a gateway's transactions share: calls to shards, transaction ids,
// and background keep-alives and releases.
//
// Place:       owned by the Gateway, and outlives its transactions.
// Concurrency: one loop.
#ifndef TXN_GATEWAY_GATEWAY_CORE_H_
#define TXN_GATEWAY_GATEWAY_CORE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/world.h"
#include "truetime/truetime.h"
#include "txn/calls/group_caller.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/send_window.h"
#include "txn/gateway/shortcuts/calm_tables.h"
#include "txn/gateway/shortcuts/contended_keys.h"
#include "txn/gateway/snapshots/open_snapshots.h"
#include "txn/gateway/snapshots/promised_rows.h"
#include "txn/gateway/snapshots/replica_caller.h"
#include "txn/kernel/shard_uses.h"
#include "txn/leader/commit_calls.h"
#include "txn/leader/locked_read.h"

namespace txn {

class Enclosure;
class ReadWrite;

class GatewayCore {
 public:
  GatewayCore(runtime::World* world, truetime::TrueTime* truetime, ShardMap* map,
              ShardServer* local, GatewayOptions options);
  GatewayCore(const GatewayCore&) = delete;
  GatewayCore& operator=(const GatewayCore&) = delete;

  // Waits for the releases in flight. CHECKs that no transaction is open.
  runtime::Task<void> Close();

  const std::map<TransactionId, ReadWrite*>& transactions() const { return open_; }
  runtime::World& world() const { return world_; }
  ShardMap& map() { return map_; }
  GroupCaller& caller() { return caller_; }
  ReplicaCaller& replicas() { return replicas_; }
  PromisedRows& promised_rows() { return promised_rows_; }
  ContendedKeys& contended_keys() { return contended_keys_; }
  CalmTables& calm_tables() { return calm_tables_; }
  OpenSnapshots& snapshots() { return snapshots_; }
  const OpenSnapshots& snapshots() const { return snapshots_; }
  // Statistics, which their reader resets. They affect no transaction.
  ShardUses& uses() const { return uses_; }
  // Each Enclosure adds and removes itself.
  std::vector<Enclosure*>& enclosures() const { return enclosures_; }
  const GatewayOptions& options() const { return options_; }
  void SetLocalReads(std::function<bool(const Key&)> test) { has_local_reads_ = std::move(test); }
  void SetCommonKeys(std::vector<KeyRange> ranges) { common_keys_ = std::move(ranges); }
  bool HasLocalReads(const Key& key) const;
  bool HasDistantLeader(storage::GroupId group) const;

  static MonotonicTime Now() { return runtime::Executor::Current().Now(); }
  // Returns the deadline for a call that starts now.
  MonotonicTime Deadline() const { return Now() + options_.call_max; }
  // Returns Now().latest, which is above every acknowledged commit, or UNAVAILABLE while the node
  // is not time-safe.
  absl::StatusOr<runtime::Timestamp> NowLatest() const;
  // Returns the latest timestamp that has certainly passed.
  runtime::Timestamp Passed() const { return truetime_.Now().earliest - runtime::Duration(1); }
  // Waits until `time` has certainly passed. Refuses with kNotNow at the deadline.
  runtime::Task<absl::Status> WaitUntilAfter(runtime::Timestamp time, MonotonicTime deadline);
  // Takes locks and reads at the group's leader, and sets the request's `wait_max`. It retries like
  // GroupCaller::CallPatiently(). A leader on this node is called without a message.
  runtime::Task<absl::StatusOr<LockedRows>> Access(LockedRead* read, MonotonicTime deadline);
  // Like Access(), as a plain call. Returns false unless a leader on this node answers at once.
  bool TryAccess(const LockedRead& read, LockedRows* rows);
  // Returns an empty request, with the memory of the last small one that was recycled.
  LockedRead NewRequest() {
    return {.locks = std::exchange(spare_locks_, {}),
            .wanted = {.get = std::exchange(spare_keys_, {})}};
  }
  void Recycle(LockedRead&& read);
  // Like GroupCaller::Call(), but a leader on this node needs no message. A commit is sent once
  // (TX-ONCE). `call` must outlive the task.
  runtime::Task<absl::StatusOr<isochron::txn::CommitReply>> Commit(CommitCall* call,
                                                                   MonotonicTime deadline);
  runtime::Task<absl::StatusOr<isochron::txn::PrepareReply>> Prepare(const PrepareCall* call,
                                                                     MonotonicTime deadline);
  // Waits until a write of this size may go to the group's leader. See SendWindow::Take().
  runtime::Task<absl::Status> AwaitWindow(storage::GroupId group, size_t bytes,
                                          SendWindow::Share* share);
  // Like Gateway: Conclude(), but errors are refusals. A non-empty `give_up` asks to abort a commit
  //              in progress, with that reason. `participants` may be prepared, and are notified of
  //              an abort.
  runtime::Task<absl::StatusOr<Outcome>> Conclude(TransactionId id, storage::GroupId coordinator,
                                                  std::string give_up,
                                                  std::vector<storage::GroupId> participants,
                                                  MonotonicTime deadline);
  // Updates the map after a kWrongRange refusal. Returns when the request is worth retrying.
  runtime::Task<absl::Status> Refresh(storage::GroupId group, absl::Status wrong_range,
                                      MonotonicTime deadline);

  // Returns a new id. If `*refused` is set to an error, the transaction must not run.
  TransactionId NewId(absl::Status* refused);
  // Registers an open transaction for keep-alives.
  void Add(ReadWrite* transaction);
  // Unregisters an ended transaction. Idempotent.
  void Remove(const TransactionId& id) { open_.erase(id); }
  // Releases the transaction's locks in `group`, in the background and best effort. Later writes go
  // above `read_at`. If `waits` is set, it first waits until `read_at` has passed (TX-READ-GUARD).
  void Release(const TransactionId& id, storage::GroupId group, runtime::Timestamp read_at,
               bool waits);
  // Sends a keep-alive in the background (TX-ALIVE). The transaction gets the result if still open.
  void KeepAlive(const TransactionId& id, storage::GroupId group,
                 isochron::txn::KeepAliveRequest request);
  // Runs work that may outlast its transaction. Close() cancels it.
  void Spawn(runtime::Task<void> work) { upkeep_.Spawn(std::move(work)); }

 private:
  runtime::Task<void> KeepAlives();
  runtime::Task<void> SendKeepAlive(TransactionId id, storage::GroupId group,
                                    isochron::txn::KeepAliveRequest request);
  runtime::Task<void> SendRelease(storage::GroupId group, TransactionId id,
                                  runtime::Timestamp read_at, bool waits);
  bool LeadsHere(storage::GroupId group) const {
    return local_ != nullptr && caller_.LeadsHere(group);
  }

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  ShardMap& map_;
  ShardServer* const local_;
  const GatewayOptions options_;
  GroupCaller caller_;
  ReplicaCaller replicas_;
  PromisedRows promised_rows_{this};
  SendWindow window_;
  ContendedKeys contended_keys_;
  CalmTables calm_tables_{options_.calm};
  OpenSnapshots snapshots_;
  mutable ShardUses uses_;
  std::function<bool(const Key&)> has_local_reads_;
  std::vector<KeyRange> common_keys_;

  std::vector<Lock> spare_locks_;
  std::vector<Key> spare_keys_;
  uint64_t last_sequence_;
  runtime::Timestamp last_begun_;
  std::map<TransactionId, ReadWrite*> open_;
  mutable std::vector<Enclosure*> enclosures_;
  runtime::TaskScope releases_;
  runtime::TaskScope upkeep_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_GATEWAY_CORE_H_
