#include "txn/leader/local_reads.h"

#include <algorithm>

#include "runtime/world/experiments.h"
#include "runtime/world/network.h"

namespace txn {

using runtime::Duration;
using runtime::Timestamp;

namespace {

// What a promise has left for late messages, and for a commit that relies on it.
constexpr Duration kPromiseSlack = std::chrono::milliseconds(50);
// Schema leases and read guards give a commit one second, which must also cover its messages.
constexpr Duration kAheadMax = std::chrono::milliseconds(500);
// Commits need timestamps between the promise and the end of the lease.
constexpr Duration kLeaseKept = std::chrono::milliseconds(50);

}  // namespace

void LocalReads::Promise(const GroupPtr& group) const {
  const storage::KeyRange& shard = MachineOf(group).descriptor().keys.span();
  const auto range = std::ranges::upper_bound(ranges_, shard.start, {}, &storage::KeyRange::end);
  if (range == ranges_.end() || shard.empty() || !range->Contains(shard)) return;
  if (group->replica().configuration().members().size() == 1 || !group->leading()) return;
  // Half of the round trip takes the promise to the farthest replica. The other half takes a commit
  // that relies on it from there to a far leader (TX-PROMISED-READS).
  const truetime::Interval now = context_.truetime.Now();
  const Duration ahead =
      now.width() + context_.world.network().round_trip() + kEvery + kPromiseSlack;
  const Timestamp promise =
      std::min(now.latest + std::min(ahead, kAheadMax), group->saved_end() - kLeaseKept);
  if (group->PromiseToAll(promise).ok()) context_.world.experiments().Probe("txn.promised_ahead");
}

Timestamp NotAhead(const GroupPtr& group, Timestamp now_latest, Timestamp promised) {
  return std::min(promised, std::max(now_latest, MachineOf(group).newest_commit()));
}

}  // namespace txn
