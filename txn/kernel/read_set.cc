#include "txn/kernel/read_set.h"

#include <algorithm>
#include <utility>

namespace txn {

using runtime::Timestamp;
using storage::GroupId;

// --- Recording ---

void ReadSet::AddLocked(GroupId group, const std::vector<Lock>& locks, Timestamp at,
                        Timestamp guard) {
  if (locks.empty() && !locked_.contains(group)) return;
  Locked& locked = locked_[group];
  for (const Lock& lock : locks) {
    const auto own = locked.ranges.try_emplace(lock.strength()).first;
    own->second.Add(lock.range);
    if (lock.columns != kAllColumns) continue;
    // TX-ESCALATE: the locks on fewer columns must go, or the set would stay over its limit.
    for (auto fewer = locked.ranges.lower_bound({lock.mode, 0}); fewer != own; ++fewer) {
      fewer->second.RemoveWithin(lock.range);
    }
  }
  locked.at = std::max(locked.at, at);
  locked.through = std::max({locked.through, at, guard});
}

void ReadSet::AddUnlocked(Ground ground, Lock lock, Timestamp at) {
  if (!lock.range.empty()) unlocked_.push_back({ground, std::move(lock), at, at});
}

void ReadSet::AddProposed(const TransactionId& writer, GroupId group) { proposed_[writer] = group; }

void ReadSet::Saw(Timestamp timestamp) { newest_ = std::max(newest_, timestamp); }

// --- Extending ---

std::vector<Duty> ReadSet::Duties(Ground ground, Timestamp t) const {
  std::vector<Duty> duties;
  if (ground == Ground::kLock) {
    for (const auto& [group, locked] : locked_) {
      if (locked.through < t) duties.push_back({.ground = ground, .until = t, .group = group});
    }
  } else if (ground == Ground::kProposedCommit) {
    duties.reserve(proposed_.size());
    for (const auto& [writer, group] : proposed_) {
      duties.push_back({.ground = ground, .until = t, .group = group, .writer = writer});
    }
  } else {
    Duty check{.ground = ground, .until = t, .since = Timestamp::Min()};
    check.through = Timestamp::Max();
    for (const Unlocked& read : unlocked_) {
      if (read.ground != ground) continue;
      check.since = std::max(check.since, read.at);
      // A read without a ground is always due, because newest() does not count it yet.
      if (ground != Ground::kNone && read.through >= t) continue;
      check.locks.push_back(read.lock);
      check.through = std::min(check.through, read.through);
    }
    // One search serves all the reads, so it starts where none of them is in doubt.
    check.since = std::min(check.since, check.through);
    if (!check.locks.empty()) duties.push_back(std::move(check));
  }
  return duties;
}

void ReadSet::Done(const Duty& duty, Timestamp through) {
  switch (duty.ground) {
    case Ground::kLock:
      if (const auto found = locked_.find(duty.group); found != locked_.end()) {
        found->second.through = std::max(found->second.through, through);
      }
      return;
    case Ground::kSafeTime:
    case Ground::kDeferred:
      for (Unlocked& read : unlocked_) {
        const bool was_due = read.ground == duty.ground && read.through < duty.until;
        if (was_due) read.through = std::max(read.through, through);
      }
      return;
    case Ground::kProposedCommit:
      proposed_.erase(duty.writer);
      return;
    case Ground::kNone:
      Settle(duty.ground);
      return;
  }
}

void ReadSet::Settle(Ground ground) {
  if (ground == Ground::kProposedCommit) proposed_.clear();
  for (const Unlocked& read : unlocked_) {
    if (read.ground == ground) Saw(read.at);
  }
  std::erase_if(unlocked_, [ground](const Unlocked& read) { return read.ground == ground; });
}

void ReadSet::NoteCommit() {
  Settle(Ground::kNone);
  Settle(Ground::kProposedCommit);
}

void ReadSet::EndGuard(GroupId group) {
  const auto found = locked_.find(group);
  if (found != locked_.end()) found->second.through = found->second.at;
}

void ReadSet::ReplaceLocks(ReadSet reclaimed) { locked_ = std::move(reclaimed.locked_); }

// --- Looking ---

Timestamp ReadSet::HoldsThrough(Ground ground) const {
  if (ground == Ground::kProposedCommit && !proposed_.empty()) return Timestamp::Min();
  Timestamp through = Timestamp::Max();
  if (ground == Ground::kLock) {
    for (const auto& [group, locked] : locked_) through = std::min(through, locked.through);
  }
  for (const Unlocked& read : unlocked_) {
    if (read.ground == ground) through = std::min(through, read.through);
  }
  return through;
}

Timestamp ReadSet::HoldsThrough() const {
  Timestamp through = std::min(HoldsThrough(Ground::kLock), HoldsThrough(Ground::kProposedCommit));
  for (const Unlocked& read : unlocked_) through = std::min(through, read.through);
  return through;
}

size_t ReadSet::Count(Ground ground) const {
  if (ground == Ground::kLock) return locked_.size();
  if (ground == Ground::kProposedCommit) return proposed_.size();
  return static_cast<size_t>(std::ranges::count(unlocked_, ground, &Unlocked::ground));
}

Timestamp ReadSet::LockedAt() const {
  Timestamp at = Timestamp::Min();
  for (const auto& [group, locked] : locked_) at = std::max(at, locked.at);
  return at;
}

std::vector<Lock> ReadSet::LocksIn(GroupId group) const {
  std::vector<Lock> locks;
  const auto found = locked_.find(group);
  if (found == locked_.end()) return locks;
  for (const auto& [strength, held] : found->second.ranges) {
    for (const auto& [start, end] : held.ends())
      locks.push_back({{start, end}, strength.mode, strength.columns});
  }
  return locks;
}

std::vector<Lock> ReadSet::Missing(GroupId group, std::vector<Lock> wants) const {
  const auto found = locked_.find(group);
  if (found == locked_.end()) return wants;
  const auto& ranges = found->second.ranges;
  std::erase_if(wants, [&ranges](const Lock& lock) {
    ColumnMask lacking = lock.columns;
    for (auto held = ranges.lower_bound({lock.mode, 0}); held != ranges.end(); ++held) {
      if (!held->second.Contains(lock.range)) continue;
      if (Covers(held->first, {lock.mode, lacking})) return true;
      lacking &= ~held->first.columns;
    }
    return false;
  });
  return wants;
}

std::optional<GroupId> ReadSet::FindEarlierOwner(GroupId group,
                                                 const std::vector<Lock>& locks) const {
  if (locks.empty() || locked_.size() == locked_.count(group)) return std::nullopt;
  KeyRange hull = locks.front().range;
  for (const Lock& lock : locks) {
    if (lock.range.start < hull.start) hull.start = lock.range.start;
    if (!hull.Contains(lock.range)) hull.end = lock.range.end;
  }
  for (const auto& [other, locked] : locked_) {
    if (other == group) continue;
    for (const auto& held : locked.ranges) {
      const auto had = [&held](const Lock& lock) { return held.second.Overlaps(lock.range); };
      if (held.second.Overlaps(hull) && std::ranges::any_of(locks, had)) return other;
    }
  }
  return std::nullopt;
}

}  // namespace txn
