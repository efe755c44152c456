#include "workload/keys/answers/due_locks.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "runtime/base/format.h"
#include "txn/kernel/lock_conflict.h"

namespace workload {

using runtime::Timestamp;

namespace {

// A client that has crashed never ends its attempt.
constexpr runtime::Duration kReaderSilenceMax = std::chrono::seconds(5);

}  // namespace

absl::Status DueLocks::Gap::Violation(const char* rule, const std::string& relies,
                                      Timestamp at) const {
  return absl::InternalError(absl::StrCat(rule, ": less than is due: ", relies, " at ",
                                          at.nanoseconds(), ", and the leader of group ",
                                          group.value(), " could write ", txn::PrintKeys(keys[0]),
                                          " ", runtime::FormatDuration(at - floor), " below that"));
}

// --- For clients ---

void DueLocks::Add(Reader reader, const txn::TransactionId& id, txn::Lock lock, From from,
                   Timestamp now) {
  if (lock.range.empty()) return;
  Claims& claims = readers_.try_emplace(reader, Claims{id, now}).first->second;
  claims.active_at = now;
  const auto is_same = [&](const Due& due) { return due.from == from && due.lock == lock; };
  if (std::ranges::any_of(claims.dues, is_same)) return;
  claims.dues.push_back({std::move(lock), from});
  news_ |= from == From::kRead;
}

void DueLocks::Confirm(Reader reader) {
  const auto found = readers_.find(reader);
  if (found == readers_.end()) return;
  for (Due& due : found->second.dues) {
    if (due.from == From::kConfirmation) due.from = From::kRead;
  }
  news_ = true;
}

void DueLocks::Commits(Reader reader, const txn::TransactionId& id, Timestamp now) {
  const auto found = readers_.find(reader);
  if (found == readers_.end()) return;
  Claims& claims = found->second;
  claims.active_at = now;
  if (std::exchange(claims.id, id) == id) return;
  claims.commits_in.clear();
  for (Due& due : claims.dues) due.gaps.clear();
  news_ = true;
}

// The timestamp has passed by now, so no later gap reaches below it.
void DueLocks::Committed(const txn::TransactionId& id, Timestamp at) {
  const auto found =
      std::ranges::find_if(readers_, [&id](const auto& one) { return one.second.id == id; });
  if (found == readers_.end()) return;
  if (const std::optional<Gap> gap = LowestGap(found->first); gap && gap->floor < at) {
    status_.Update(gap->Violation("TX-READ-SET", absl::StrCat(ToText(id), " commits"), at));
  }
  readers_.erase(found);
}

void DueLocks::AddSnapshot(storage::KeyRange range, Timestamp at) {
  snapshots_.emplace_back(std::move(range), at);
  news_ = true;
}

void DueLocks::DemandFloor(Reader reader, Timestamp through, const Leader& leader) {
  const auto found = readers_.find(reader);
  if (found == readers_.end() || !leader.serves) return;
  const Claims& claims = found->second;
  const Timestamp floor = std::max(leader.floor, leader.PromisedTo(claims.id));
  if (through <= floor) return;
  for (const Due& due : claims.dues) {
    if (due.from != From::kRead || !leader.keys.Overlaps(due.lock.range)) continue;
    const Gap gap{leader.keys.Within(due.lock.range), floor, leader.group};
    status_.Update(gap.Violation("TX-TRUE-READS",
                                 absl::StrCat("the locks of ", ToText(claims.id), " are confirmed"),
                                 through));
  }
}

std::optional<DueLocks::Gap> DueLocks::LowestGap(Reader reader) const {
  const auto found = readers_.find(reader);
  std::optional<Gap> lowest;
  if (found == readers_.end()) return lowest;
  for (const Due& due : found->second.dues) {
    for (const Gap& gap : due.gaps) {
      if (!lowest || gap.floor < lowest->floor) lowest = gap;
    }
  }
  return lowest;
}

// --- For the watcher ---

void DueLocks::Show(const Leader& leader, Timestamp now) {
  std::erase_if(snapshots_, [now](const auto& one) { return one.second <= now; });
  for (const auto& [range, at] : snapshots_) {
    if (!leader.serves || at <= leader.floor || !leader.keys.Overlaps(range)) continue;
    const Gap gap{leader.keys.Within(range), leader.floor, leader.group};
    status_.Update(gap.Violation("TX-SAFE-TIME", "a snapshot is read", at));
  }
  std::erase_if(readers_,
                [now](const auto& one) { return one.second.active_at + kReaderSilenceMax < now; });
  for (auto& [reader, claims] : readers_) {
    const bool begins = NoteCommit(leader, &claims);
    for (Due& due : claims.dues) {
      if (due.from != From::kRead && claims.commits_in.empty()) continue;
      // The commit's own entry may have raised the floor, which does not replace a lock.
      Compare(leader, claims.id, begins && due.from != From::kSafeTime ? now : leader.floor, &due);
    }
  }
}

bool DueLocks::NoteCommit(const Leader& leader, Claims* claims) {
  if (!leader.Commits(claims->id)) return false;
  const auto [known, is_new] = claims->commits_in.try_emplace(leader.group, leader.round);
  if (!is_new) {
    if (std::exchange(known->second, leader.round) == leader.round) return false;
    // A request that had no effect was repeated at the next leader.
    for (Due& due : claims->dues) due.gaps.clear();
  }
  news_ = true;
  return true;
}

void DueLocks::Compare(const Leader& leader, const txn::TransactionId& id, Timestamp floor,
                       Due* due) {
  if (!txn::Overlap(leader.keys.span(), due->lock.range)) return;
  for (const storage::KeyRange& range : leader.keys.Within(due->lock.range)) {
    if (leader.Holds(id, {range, due->lock.mode, due->lock.columns})) {
      for (Gap& gap : due->gaps) gap.keys = gap.keys.Without(range);
      std::erase_if(due->gaps, [](const Gap& gap) { return gap.keys.empty(); });
      continue;
    }
    const auto is_known = [&](const Gap& gap) {
      return gap.floor <= floor && gap.keys.Contains(range);
    };
    if (leader.serves && std::ranges::none_of(due->gaps, is_known)) {
      due->gaps.push_back({range, floor, leader.group});
    }
  }
}

}  // namespace workload
