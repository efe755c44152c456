#include "txn/leader/proposed_commits.h"

#include <algorithm>
#include <set>
#include <string>

#include "txn/kernel/stamp.h"

namespace txn {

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
  locks_.Release(id);
}

void ProposedCommits::UnlockFor(const std::vector<Lock>& wanted, Sees sees) {
  if (commits_.empty()) return;
  std::vector<TransactionId> holders;
  for (const Lock& lock : wanted) {
    locks_.table().segments().ForEach(lock.range, [&](const LockSegments::Segment& segment) {
      for (const LockSegments::Holder& holder : segment.holders) {
        if (!holder.owner->prepared || !Conflicts(holder.mode, lock.mode)) continue;
        const auto found = commits_.find(holder.owner->id);
        if (found != commits_.end() && (found->second.commit.certain || sees == Sees::kProposed)) {
          holders.push_back(found->first);
        }
      }
    });
  }
  for (const TransactionId& id : holders) Unlock(id);
}

void ProposedCommits::Remove(const TransactionId& id) {
  const auto found = commits_.find(id);
  if (found == commits_.end()) return;
  const ProposedCommit& commit = found->second.commit;
  if (found->second.unlocked) {
    for (const Write& write : *commit.writes) {
      std::vector<Written>& all = written_.at(write.key);
      std::erase_if(all, [&commit](const Written& one) { return one.by == &commit; });
      if (all.empty()) written_.erase(write.key);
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

ProposedCommits::Beneath ProposedCommits::Under(const TransactionId& holder) const {
  Beneath beneath;
  if (written_.empty()) return beneath;
  std::set<TransactionId> uncertain;
  const auto deletes = [](const Written& one) { return !one.write->value; };
  for (const HeldLock& held : locks_.table().HeldBy(holder)) {
    ForEachKey(held.lock.range, [&](const std::vector<Written>& all) {
      // TX-EXISTS: such a lock admits writers, and depends only on deletions.
      if (held.lock.mode == LockMode::kExistence && std::ranges::none_of(all, deletes)) return;
      const ProposedCommit& first = *all.front().by;
      const ProposedCommit& last = *all.back().by;
      if (first.certain) beneath.certain = std::max(beneath.certain, first.timestamp);
      if (!last.certain) uncertain.insert(last.id);
      beneath.latest = std::max(beneath.latest, last.timestamp);
    });
  }
  beneath.uncertain.assign(uncertain.begin(), uncertain.end());
  return beneath;
}

ProposedCommits::Cells ProposedCommits::Find(const std::vector<Key>& keys) const {
  Cells cells;
  for (size_t i = 0; i < keys.size() && !written_.empty(); ++i) {
    const auto found = written_.find(keys[i]);
    if (found == written_.end()) continue;
    const auto& [by, write] = found->second.back();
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
