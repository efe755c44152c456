// ShardContext: what the parts of a node's shards share. Owned by the ShardServer, which outlives
// them.
#ifndef TXN_LEADER_SHARD_CONTEXT_H_
#define TXN_LEADER_SHARD_CONTEXT_H_

#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "paxos/errors.h"
#include "paxos/group.h"
#include "runtime/world.h"
#include "truetime/truetime.h"
#include "txn/calls/group_caller.h"
#include "txn/leader/shard_options.h"
#include "txn/shard/refusal.h"

namespace txn {

// Whoever waits holds its group by this.
using GroupPtr = std::shared_ptr<paxos::Group>;

struct ShardContext {
  runtime::World& world;
  truetime::TrueTime& truetime;
  GroupCaller& caller;
  const ShardServerOptions& options;

  // TX-COMMIT-TS: at or above it is above all that has been acknowledged. Refused as kNotNow while
  // the clock cannot be trusted.
  absl::StatusOr<runtime::Timestamp> NowLatest() const {
    const runtime::Timestamp latest = truetime.Now().latest;
    if (const absl::Status safe = truetime.CheckSafe(); !safe.ok()) {
      return Refuse(Refusal::Kind::kNotNow, safe.message());
    }
    return latest;
  }
};

inline ShardMachine& MachineOf(const GroupPtr& group) {
  return static_cast<ShardMachine&>(group->state_machine());
}

// How a transaction has ended, as far as this replica knows. One that cannot say, perhaps for as long as a snapshot takes,
// sends whoever asks to the leader.
inline absl::StatusOr<std::optional<Outcome>> OutcomeAt(const GroupPtr& group,
                                                        const TransactionId& id) {
  absl::StatusOr<std::optional<Outcome>> known = MachineOf(group).OutcomeOf(id);
  if (known.ok() || group->leading()) return known;
  return paxos::NotLeader(group->id(), group->leader_node());
}

// What became of a proposal whose wait ended well.
inline absl::StatusOr<CommandResult> ResultOf(const GroupPtr& group, storage::Slot slot) {
  std::optional<CommandResult> result = MachineOf(group).ResultOf(slot);
  if (result) return *std::move(result);
  return Refuse(Refusal::Kind::kUnknown, "the command was applied, but its result was not kept");
}

}  // namespace txn

#endif  // TXN_LEADER_SHARD_CONTEXT_H_
