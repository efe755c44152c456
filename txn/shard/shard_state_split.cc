// The Split command, which moves part of a shard's keys to a new shard (SH-SPLIT), and the Divide
// command, which changes the boundaries within a shard (SH-RANGES).
#include <algorithm>
#include <optional>
#include <utility>

#include "txn/shard/shard_records.h"
#include "txn/shard/shard_state.h"

namespace txn {
namespace {

// Returns a copy of `prepared` with its writes and locks restricted to `keys`.
PreparedTransaction PartIn(const PreparedTransaction& prepared, const KeySet& keys) {
  PreparedTransaction part = prepared;
  std::erase_if(part.writes, [&keys](const Write& write) { return !keys.Contains(write.key); });
  part.locks.clear();
  for (const KeyRange& lock : prepared.locks) {
    for (const KeyRange& both : keys.Within(lock)) part.locks.push_back(both);
  }
  return part;
}

}  // namespace

absl::StatusOr<CommandResult> ShardState::Apply(Split* split, Timestamp t) {
  // SH-FENCE: a stale or invalid split has no effect.
  const KeySet asked = split->within.Within({split->at, ""});
  const ShardDescriptor given{descriptor_.keys.Within(asked), descriptor_.generation + 1};
  KeySet kept = descriptor_.keys.Without(asked);
  if (split->generation != descriptor_.generation || given.keys.empty() || kept.empty() ||
      offers_keys_) {
    return WrongRange();
  }
  if (HasStagedFrom(split->at)) return WrongRange();
  descriptor_ = {std::move(kept), given.generation};
  rows_ = descriptor_.keys;
  storage::ApplyBatch state(batch_->epoch());
  // The child inherits no outcomes: a repeated request names its group, so it still comes to this
  // shard (TX-ONCE).
  state.PutState(
      split->child, kShardMetaKey,
      EncodeShardMeta({.descriptor = given, .marks = {}, .repaired_through = repaired_through_}));
  if (!split->locks.empty()) state.PutState(split->child, kSplitLocksKey, split->locks);
  for (auto& [id, prepared] : prepared_) {
    PreparedTransaction theirs = PartIn(*prepared, given.keys);
    if (theirs.writes.empty() && theirs.locks.empty()) continue;
    // TX-2PC: the coordinator knows only this shard, which forwards the outcome to the child.
    theirs.coordinator = group_;
    theirs.participants.clear();
    state.PutState(split->child, PreparedKey(id), EncodePrepared(theirs));
    PreparedTransaction rest = PartIn(*prepared, descriptor_.keys);
    rest.participants.insert(std::ranges::upper_bound(rest.participants, split->child),
                             split->child);
    prepared = std::make_shared<const PreparedTransaction>(std::move(rest));
    changes_.emplace_back(Parted{prepared});
  }
  birth_ = paxos::Birth{.group = split->child,
                        .slot = {},
                        .timestamp = t,
                        .floor = std::max(t, split->floor),
                        .keys = given.keys,
                        .state = std::move(state)};
  return CommandResult{.descriptor = descriptor_};
}

absl::StatusOr<CommandResult> ShardState::Apply(Divide* divide, Timestamp) {
  const KeySet& before = descriptor_.keys;
  std::optional<KeySet> keys =
      divide->undo ? before.UnitedAt(divide->at) : before.DividedAt(divide->at);
  // SH-FENCE. An offer has named the ranges as they are.
  if (divide->generation != descriptor_.generation || !keys || offers_keys_) return WrongRange();
  descriptor_ = {*std::move(keys), descriptor_.generation + 1};
  rows_ = descriptor_.keys;
  return CommandResult{.descriptor = descriptor_};
}

}  // namespace txn
