#include "txn/leader/proposed_commits.h"

#include <algorithm>
#include <set>
#include <string>

#include "runtime/base/threshold.h"
#include "txn/kernel/stamp.h"

namespace txn {

namespace {

// Beyond this number of shared or of exclusive locks, a commit counts as having that kind of lock
// on all keys of its shard.
constexpr runtime::Threshold kOnlyLockedMax{64, 1};

// The check of a foreign key promises no order.
bool IsOrderedAfter(LockStrength next, const Lock& freed) {
  return next.mode != LockMode::kExistence && Conflicts(freed.strength(), next);
}

bool FollowsFreedLock(const Lock& next, const Lock& freed) {
  return IsOrderedAfter(next.strength(), freed) && Overlap(freed.range, next.range);
}

// Whether any lock of `holder` follows `freed`. A long list of locks is not walked.
bool HoldsFollowingLock(const LockTable& table, const TransactionId& holder, const Lock& freed) {
  const std::vector<HeldLock>& held = table.HeldBy(holder);
  if (held.size() <= kOnlyLockedMax) {
    return std::ranges::any_of(
        held, [&freed](const HeldLock& one) { return FollowsFreedLock(one.lock, freed); });
  }
  return table.segments().AnyOf(freed.range, [&](const LockSegments::Segment& segment) {
    return std::ranges::any_of(segment.holders, [&](const LockSegments::Holder& one) {
      return one.owner->id == holder && IsOrderedAfter(one.strength, freed);
    });
  });
}

bool ReadsSameClock(const ProposedCommit& commit, const TransactionId& holder,
                    const Following& following) {
  return !commit.forwarded && !following.forwarded && commit.id.gateway == holder.gateway;
}

}  // namespace

void ProposedCommits::Add(ProposedCommit commit) {
  const TransactionId id = commit.id;
  commits_.try_emplace(id, Entry{std::move(commit)});
}

void ProposedCommits::Unlock(const TransactionId& id) {
  Entry& entry = commits_.at(id);
  if (std::exchange(entry.unlocked, true)) return;
  for (const Write& write : *entry.commit.writes) {
    written_[write.key].push_back({&entry.commit, &write});
  }
  size_t shared = 0;
  size_t exclusive = 0;
  for (const HeldLock& held : locks_.table().HeldBy(id)) {
    const bool is_shared = held.lock.mode < LockMode::kExclusive;
    // FOR SHARE locks whole rows. A lock of fewer columns comes from a plain read.
    if (is_shared && !Covers(held.lock.strength(), {LockMode::kShared})) continue;
    const KeyRange& range = held.lock.range;
    const auto found = IsPoint(range) ? written_.find(range.start) : written_.end();
    if (found != written_.end() && found->second.back().by == &entry.commit) continue;
    const LockMode mode = is_shared ? LockMode::kShared : LockMode::kExclusive;
    const size_t earlier = is_shared ? shared++ : exclusive++;
    if (earlier > kOnlyLockedMax) continue;
    entry.only_locked.push_back({earlier < kOnlyLockedMax ? range : KeyRange(), mode});
  }
  locks_.Release(id);
}

void ProposedCommits::UnlockFor(const std::vector<Lock>& wanted, Sees sees) {
  if (commits_.empty()) return;
  std::vector<TransactionId> holders;
  for (const Lock& lock : wanted) {
    locks_.table().segments().ForEach(lock.range, [&](const LockSegments::Segment& segment) {
      for (const LockSegments::Holder& holder : segment.holders) {
        if (!holder.owner->prepared || !Conflicts(holder.strength, lock.strength())) continue;
        const auto found = commits_.find(holder.owner->id);
        if (found != commits_.end() && (found->second.commit.certain || sees == Sees::kProposed)) {
          holders.push_back(found->first);
        }
      }
    });
  }
  for (const TransactionId& id : holders) Unlock(id);
}

void ProposedCommits::Remove(const TransactionId& id, bool committed) {
  const auto found = commits_.find(id);
  if (found == commits_.end()) return;
  const ProposedCommit& commit = found->second.commit;
  if (found->second.unlocked) {
    for (const Write& write : *commit.writes) {
      std::vector<Written>& all = written_.at(write.key);
      std::erase_if(all, [&commit](const Written& one) { return one.by == &commit; });
      if (all.empty()) written_.erase(write.key);
    }
    if (!committed) {
      for (auto& [other, entry] : commits_) entry.commit.suspect = true;
    }
    removed_.Raise();
  }
  commits_.erase(found);
}

void ProposedCommits::Clear() {
  written_.clear();
  commits_.clear();
  removed_.Raise();
}

bool ProposedCommits::IsUnlocked(const TransactionId& id) const {
  const auto found = commits_.find(id);
  return found != commits_.end() && found->second.unlocked;
}

runtime::Timestamp ProposedCommits::NewestUnlocked() const {
  runtime::Timestamp newest = runtime::Timestamp::Min();
  for (const auto& [id, entry] : commits_) {
    if (entry.unlocked) newest = std::max(newest, entry.commit.timestamp);
  }
  return newest;
}

template <typename Visit>
void ProposedCommits::ForEachKey(const KeyRange& range, Visit visit) const {
  for (auto key = written_.lower_bound(range.start);
       key != written_.end() && range.Contains(key->first); ++key) {
    visit(key->second);
  }
}

bool ProposedCommits::WritesIn(const KeyRange& range) const {
  const auto first = written_.lower_bound(range.start);
  return first != written_.end() && range.Contains(first->first);
}

bool ProposedCommits::HasOnlyLocked(const Lock& lock) const {
  return std::ranges::any_of(commits_, [&lock](const auto& one) {
    return std::ranges::any_of(one.second.only_locked, [&lock](const Lock& freed) {
      return FollowsFreedLock(lock, freed);
    });
  });
}

ProposedCommits::Beneath ProposedCommits::Under(const TransactionId& holder,
                                                const Following& following) const {
  Beneath beneath;
  if (written_.empty()) return beneath;
  std::set<TransactionId> uncertain;
  for (const HeldLock& held : locks_.table().HeldBy(holder)) {
    ForEachKey(held.lock.range, [&](const std::vector<Written>& all) {
      if (std::ranges::count(following.keys, all.front().write->key) > 0) return;
      const ProposedCommit* last = nullptr;
      for (const auto& [by, write] : all) {
        const LockStrength needed = StrengthFor(*write);
        if (!Conflicts(held.lock.strength(), needed)) continue;
        last = by;
        if (!by->certain) beneath.doubtful |= by->suspect ? kAllColumns : needed.columns;
        if (by->certain) beneath.to_pass = std::max(beneath.to_pass, by->timestamp);
      }
      if (last == nullptr) return;
      if (!last->certain) uncertain.insert(last->id);
      beneath.latest = std::max(beneath.latest, last->timestamp);
    });
  }
  // TX-DRAW: an explicit lock orders the clock readings of its holders, even if they write nothing.
  for (const auto& [id, entry] : commits_) {
    const ProposedCommit& commit = entry.commit;
    for (const Lock& freed : entry.only_locked) {
      // Most shared locks come from plain reads, which must not slow the writers of their node.
      if (freed.mode == LockMode::kShared && !commit.certain &&
          ReadsSameClock(commit, holder, following)) {
        continue;
      }
      if (commit.timestamp > beneath.to_pass && HoldsFollowingLock(locks_.table(), holder, freed))
        beneath.to_pass = commit.timestamp;
    }
  }
  beneath.uncertain.assign(uncertain.begin(), uncertain.end());
  if (uncertain.empty() || (following.shown == 0 && !following.reads_clock)) return beneath;
  // TX-DRAW: the holder's clock must not be behind that of a writer's node. A writer may itself
  // have followed any earlier commit, on other keys.
  for (const auto& [id, entry] : commits_) {
    const ProposedCommit& commit = entry.commit;
    const bool same_clock = ReadsSameClock(commit, holder, following);
    if (entry.unlocked && !same_clock && commit.timestamp <= beneath.latest)
      beneath.to_pass = std::max(beneath.to_pass, commit.timestamp);
  }
  return beneath;
}

ProposedCommits::Cells ProposedCommits::Find(const TransactionId& holder,
                                             const std::vector<Key>& keys) const {
  Cells cells;
  for (size_t i = 0; i < keys.size() && !written_.empty(); ++i) {
    const auto found = written_.find(keys[i]);
    if (found == written_.end()) continue;
    const LockStrength held = locks_.table().StrengthOn(holder, keys[i]).value_or(LockStrength());
    const std::vector<Written>& all = found->second;
    const auto last = std::find_if(all.rbegin(), all.rend(), [held](const Written& one) {
      return Conflicts(held, StrengthFor(*one.write));
    });
    if (last == all.rend()) continue;
    const auto& [by, write] = *last;
    std::optional<storage::Cell>& cell = cells.emplace_back(i, std::nullopt).second;
    if (const std::optional<std::string>& value = write->value)
      cell = {by->timestamp, Stamped(*value, by->timestamp)};
  }
  return cells;
}

std::vector<TransactionId> ProposedCommits::PreparedIn(const std::vector<Write>& writes,
                                                       const std::vector<KeyRange>& ranges) const {
  if (written_.empty()) return {};
  std::set<TransactionId> prepared;
  const auto note = [&prepared](const std::vector<Written>& all) {
    if (all.front().by->certain) prepared.insert(all.front().by->id);
  };
  for (const Write& write : writes) ForEachKey(PointRange(write.key), note);
  for (const KeyRange& range : ranges) ForEachKey(range, note);
  return {prepared.begin(), prepared.end()};
}

}  // namespace txn
