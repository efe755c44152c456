// ShardContext: the dependencies that a node's shards share. The ShardServer owns it and outlives
// the shards.
#ifndef TXN_LEADER_SHARD_CONTEXT_H_
#define TXN_LEADER_SHARD_CONTEXT_H_

#include <algorithm>
#include <boost/intrusive/list.hpp>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "paxos/errors.h"
#include "paxos/group.h"
#include "paxos/signal.h"
#include "runtime/metrics/metrics.h"
#include "runtime/world/world.h"
#include "storage/key_space.h"
#include "storage/room.h"
#include "truetime/truetime.h"
#include "txn/calls/group_caller.h"
#include "txn/leader/shard_options.h"
#include "txn/shard/refusal.h"

namespace txn {

// Keeps a group alive while a coroutine is suspended.
using GroupPtr = std::shared_ptr<paxos::Group>;

// A batch of outcomes that waits for another entry (outcome_log.h).
struct DelayedBatch : boost::intrusive::list_base_hook<runtime::AutoUnlink> {
  runtime::MonotonicTime ripe_at;  // From then on, an entry of any shard ends the wait.
  paxos::Signal* flush = nullptr;
};

struct ShardContext {
  runtime::World& world;
  truetime::TrueTime& truetime;
  GroupCaller& caller;
  const ShardServerOptions& options;
  runtime::LatencyHistogram& lock_waits = world.metrics().GetLatencyHistogram(
      "isochron_lock_wait_seconds", "How long requests waited until they got their locks", {});
  // The delayed batches of all these shards, oldest first.
  mutable boost::intrusive::list<DelayedBatch, boost::intrusive::constant_time_size<false>>
      delayed = {};

  // Returns Now().latest, which is above every acknowledged commit (TX-COMMIT-TS). Refuses with
  // kNotNow while the node is not time-safe.
  // `reading`, if given, receives the whole interval.
  absl::StatusOr<runtime::Timestamp> NowLatest(truetime::Interval* reading = nullptr) const {
    const truetime::Interval now = truetime.Now();
    if (reading != nullptr) *reading = now;
    if (const absl::Status safe = truetime.CheckSafe(); !safe.ok()) {
      return Refuse(Refusal::Kind::kNotNow, safe.message());
    }
    return now.latest;
  }

  // A cluster with records of its own also has some under the last id of a part. No table has such
  // an id (docs/formats.md, "Stripes").
  bool IsOwnRecord(const Key& key) const {
    if (options.records_end.empty()) return false;
    return key < options.records_end || (storage::IdOfKey(key) + 1) % storage::kIdsPerPart == 0;
  }

  // Refuses the writes if the group's disks have no room for their kind (PX-DISK-FULL).
  absl::Status CheckSpaceFor(const paxos::Group& group, const std::vector<Write>& writes) const {
    if (group.CheckSpace().ok()) return absl::OkStatus();
    storage::Room needed = storage::Room::kRecords;
    for (const Write& write : writes) {
      if (IsOwnRecord(write.key)) continue;
      needed = std::max(needed, write.value ? storage::Room::kAll : storage::Room::kDeletions);
    }
    return group.CheckSpace(needed);
  }
};

inline ShardMachine& MachineOf(const GroupPtr& group) {
  return static_cast<ShardMachine&>(group->state_machine());
}

// Returns the transaction's outcome, if this replica knows one. A follower that cannot read its
// state, as while it installs a snapshot, redirects the caller to the leader.
inline absl::StatusOr<std::optional<Outcome>> OutcomeAt(const GroupPtr& group,
                                                        const TransactionId& id) {
  absl::StatusOr<std::optional<Outcome>> known = MachineOf(group).OutcomeOf(id);
  if (known.ok() || group->leading()) return known;
  return paxos::NotLeader(group->id(), group->leader_node());
}

// Returns the result of the command that a successful proposal put in `slot`.
inline absl::StatusOr<CommandResult> ResultOf(const GroupPtr& group, storage::Slot slot) {
  std::optional<CommandResult> result = MachineOf(group).ResultOf(slot);
  if (result) return *std::move(result);
  return Refuse(Refusal::Kind::kUnknown, "the command was applied, but its result was not kept");
}

}  // namespace txn

#endif  // TXN_LEADER_SHARD_CONTEXT_H_
