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
    at = ends_.erase(at);
  }
  ends_.emplace(whole.start, whole.end);
}

bool RangeSet::Contains(const KeyRange& range) const {
  const auto after = ends_.upper_bound(range.start);
  if (after == ends_.begin()) return false;
  const auto found = std::prev(after);
  return KeyRange{found->first, found->second}.Contains(range);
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
    return known->held[static_cast<size_t>(lock.mode)].Contains(lock.range);
  });
  return wants;
}

void LockLedger::Granted(GroupId group, const std::vector<Lock>& locks,
                         const isochron::txn::Ballot& ballot, runtime::MonotonicTime now) {
  Group& known = groups_[group];
  known.ballot = ballot;
  known.heard_at = now;
  for (const Lock& lock : locks) {
    for (size_t mode = 0; mode <= static_cast<size_t>(lock.mode); ++mode) {
      known.held[mode].Add(lock.range);
    }
  }
}

bool LockLedger::Holds(GroupId group) const {
  const Group* const known = Find(group);
  return known != nullptr && known->ballot.has_value();
}

std::optional<GroupId> LockLedger::FindEarlierOwner(GroupId group,
                                                    const std::vector<Lock>& locks) const {
  for (const auto& [other, known] : groups_) {
    // The set for shared mode includes the locks of every mode.
    const RangeSet& held = known.held[static_cast<size_t>(LockMode::kShared)];
    if (other == group || held.empty()) continue;
    const bool had =
        std::ranges::any_of(locks, [&held](const Lock& lock) { return held.Overlaps(lock.range); });
    if (had) return other;
  }
  return std::nullopt;
}

}  // namespace txn
