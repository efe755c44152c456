#include "txn/gateway/lock_ledger.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "txn/gateway/range_cover.h"

namespace txn {

using storage::GroupId;

const LockLedger::Group* LockLedger::Find(GroupId group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

std::vector<Lock> LockLedger::Escalate(const ReadSet& reads, const ShardMap& map, GroupId group,
                                       std::vector<Lock> missing, size_t bytes_max) {
  Group& known = groups_[group];
  size_t added = 0;
  for (const Lock& lock : missing) added += LockBytes(lock.range);
  size_t total = added;
  if (const auto locked = reads.locked().find(group); locked != reads.locked().end()) {
    for (const auto& [strength, held] : locked->second.ranges) total += held.bytes();
  }
  const bool overflows = total > bytes_max;
  // After an escalation, large requests are widened at once, which spares the leader their keys.
  const bool bulk = known.escalated && missing.size() >= kEscalationFactor * kEscalationFactor;
  if (!overflows && !bulk) return missing;
  known.escalated = true;
  if (overflows) std::ranges::move(reads.LocksIn(group), std::back_inserter(missing));

  const size_t cover_bytes = (overflows ? bytes_max : added) / kEscalationFactor;
  std::map<LockMode, RangeCover> covers;
  std::optional<ShardLocation> shard;
  for (Lock& lock : missing) {
    RangeCover& cover = covers.try_emplace(lock.mode, cover_bytes).first->second;
    if (!shard || !shard->range.Contains(lock.range.start)) shard = map.Find(lock.range.start);
    if (shard) cover.AddWall(shard->range.start);
    cover.Add(std::move(lock.range));
  }
  std::vector<Lock> wider;
  for (auto& [mode, cover] : covers) {
    for (const KeyRange& range : cover.Ranges()) wider.push_back({range, mode});
  }
  return wider;
}

}  // namespace txn
