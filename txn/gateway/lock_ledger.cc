#include "txn/gateway/lock_ledger.h"

#include <algorithm>
#include <iterator>

namespace txn {

using storage::GroupId;

void RangeSet::Add(const KeyRange& range) {
  if (range.empty()) return;
  KeyRange whole = range;
  auto at = ends_.upper_bound(whole.start);
  if (at != ends_.begin()) {
    const auto before = std::prev(at);
    if (before->second.empty() || before->second >= whole.start) at = before;
  }
  while (at != ends_.end() && (whole.end.empty() || at->first <= whole.end)) {
    whole.start = std::min(whole.start, at->first);
    if (at->second.empty() || (!whole.end.empty() && at->second > whole.end)) {
      whole.end = at->second;
    }
    bytes_ -= LockBytes({at->first, at->second});
    at = ends_.erase(at);
  }
  bytes_ += LockBytes(whole);
  ends_.emplace_hint(at, std::move(whole.start), std::move(whole.end));
}

bool RangeSet::Contains(const KeyRange& range) const {
  const auto after = ends_.upper_bound(range.start);
  if (after == ends_.begin()) return false;
  const auto found = std::prev(after);
  return found->second.empty() || (!range.end.empty() && range.end <= found->second);
}

bool RangeSet::Overlaps(const KeyRange& range) const {
  if (range.empty()) return false;
  const auto after = range.end.empty() ? ends_.end() : ends_.lower_bound(range.end);
  if (after == ends_.begin()) return false;
  const Key& end = std::prev(after)->second;
  return end.empty() || end > range.start;
}

const LockLedger::Group* LockLedger::Find(GroupId group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

std::vector<Lock> LockLedger::Missing(GroupId group, std::vector<Lock> wants) const {
  const Group* const known = Find(group);
  if (known == nullptr) return wants;
  std::erase_if(wants, [known](const Lock& lock) {
    return std::any_of(known->held.lower_bound(lock.mode), known->held.end(),
                       [&lock](const auto& held) { return held.second.Contains(lock.range); });
  });
  return wants;
}

void LockLedger::Granted(GroupId group, const std::vector<Lock>& locks, paxos::Ballot ballot,
                         runtime::MonotonicTime now) {
  Group& known = groups_[group];
  known.ballot = ballot;
  known.heard_at = now;
  for (const Lock& lock : locks) known.held[lock.mode].Add(lock.range);
}

std::vector<Lock> LockLedger::Escalate(GroupId group, std::vector<Lock> missing, size_t bytes_max) {
  Group& known = groups_[group];
  size_t added = 0;
  for (const Lock& lock : missing) added += LockBytes(lock.range);
  size_t total = added;
  for (const auto& [mode, held] : known.held) total += held.bytes();
  const bool overflows = total > bytes_max;
  // After an escalation, large requests are widened at once, which spares the leader their keys.
  const bool bulk = known.escalated && missing.size() >= kEscalationFactor * kEscalationFactor;
  if (!overflows && !bulk) return missing;
  known.escalated = true;
  if (overflows) std::ranges::move(LocksIn(group), std::back_inserter(missing));

  const size_t cover_bytes = (overflows ? bytes_max : added) / kEscalationFactor;
  std::map<LockMode, RangeCover> covers;
  for (Lock& lock : missing) {
    covers.try_emplace(lock.mode, cover_bytes).first->second.Add(std::move(lock.range));
  }
  std::vector<Lock> wider;
  for (auto& [mode, cover] : covers) {
    for (const KeyRange& range : cover.Ranges()) wider.push_back({range, mode});
  }
  return wider;
}

std::vector<Lock> LockLedger::LocksIn(GroupId group) const {
  std::vector<Lock> locks;
  for (const auto& [mode, held] : groups_.at(group).held) {
    for (const auto& [start, end] : held.ends()) locks.push_back({{start, end}, mode});
  }
  return locks;
}

bool LockLedger::LastsThrough(runtime::Timestamp timestamp) const {
  return std::ranges::all_of(
      groups_, [timestamp](const auto& one) { return one.second.LastsThrough(timestamp); });
}

bool LockLedger::Holds(GroupId group) const {
  const Group* const known = Find(group);
  return known != nullptr && known->ballot.has_value();
}

std::optional<GroupId> LockLedger::FindEarlierOwner(GroupId group,
                                                    const std::vector<Lock>& locks) const {
  if (locks.empty() || groups_.size() == groups_.count(group)) return std::nullopt;
  KeyRange hull = locks.front().range;
  for (const auto& [range, mode] : locks) {
    if (range.start < hull.start) hull.start = range.start;
    if (!hull.Contains(range)) hull.end = range.end;
  }
  for (const auto& [other, known] : groups_) {
    if (other == group) continue;
    for (const auto& held : known.held) {
      const auto had = [&held](const Lock& lock) { return held.second.Overlaps(lock.range); };
      if (held.second.Overlaps(hull) && std::ranges::any_of(locks, had)) return other;
    }
  }
  return std::nullopt;
}

}  // namespace txn
