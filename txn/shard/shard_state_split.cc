// The Split command, which moves part of a shard's keys to a new shard (SH-SPLIT).
#include <algorithm>
#include <utility>

#include "txn/shard/shard_records.h"
#include "txn/shard/shard_state.h"

namespace txn {
namespace {

// Returns a copy of `prepared` with its writes and locks restricted to `range`.
PreparedTransaction PartIn(const PreparedTransaction& prepared, const KeyRange& range) {
  PreparedTransaction part = prepared;
  std::erase_if(part.writes, [&range](const Write& write) { return !range.Contains(write.key); });
  part.locks.clear();
  for (const KeyRange& lock : prepared.locks) {
    const KeyRange both = Intersection(lock, range);
    if (!both.empty()) part.locks.push_back(both);
  }
  return part;
}

}  // namespace

absl::StatusOr<CommandResult> ShardState::Apply(Split* split, Timestamp t) {
  // SH-FENCE: a stale or invalid split has no effect.
  const KeyRange before = descriptor_.range;
  if (split->generation != descriptor_.generation || split->at == before.start ||
      !before.Contains(split->at) || offers_keys_) {
    return WrongRange();
  }
  if (HasStagedFrom(split->at)) return WrongRange();
  descriptor_ = {{before.start, split->at}, descriptor_.generation + 1};
  rows_ = descriptor_.range;
  const ShardDescriptor given{{split->at, before.end}, descriptor_.generation};
  storage::ApplyBatch state(batch_->epoch());
  // The child inherits no outcomes: a repeated request names its group, so it still comes to this
  // shard (TX-ONCE).
  state.PutState(
      split->child, kShardMetaKey,
      EncodeShardMeta({.descriptor = given, .marks = {}, .repaired_through = repaired_through_}));
  if (!split->locks.empty()) state.PutState(split->child, kSplitLocksKey, split->locks);
  for (auto& [id, prepared] : prepared_) {
    PreparedTransaction theirs = PartIn(*prepared, given.range);
    if (theirs.writes.empty() && theirs.locks.empty()) continue;
    // TX-2PC: the coordinator knows only this shard, which forwards the outcome to the child.
    theirs.coordinator = group_;
    theirs.participants.clear();
    state.PutState(split->child, PreparedKey(id), EncodePrepared(theirs));
    PreparedTransaction rest = PartIn(*prepared, descriptor_.range);
    rest.participants.insert(std::ranges::upper_bound(rest.participants, split->child),
                             split->child);
    prepared = std::make_shared<const PreparedTransaction>(std::move(rest));
    changes_.emplace_back(Parted{prepared});
  }
  birth_ = paxos::Birth{.group = split->child,
                        .slot = {},
                        .timestamp = t,
                        .floor = std::max(t, split->floor),
                        .range = given.range,
                        .state = std::move(state)};
  return CommandResult{.descriptor = descriptor_};
}

}  // namespace txn
