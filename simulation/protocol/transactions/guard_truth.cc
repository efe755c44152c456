#include "simulation/protocol/transactions/guard_truth.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "runtime/base/format.h"

namespace simulation {

using runtime::Timestamp;

GuardTruth::Term GuardTruth::TermOf(const LeaderSight& leader) {
  return {leader.group->id(), leader.participant->ballot().value_or(paxos::Ballot())};
}

void GuardTruth::Update(const LeaderSight& leader) {
  const Term term = TermOf(leader);
  const auto& all = leader.participant->transactions();
  Timestamp latest = Timestamp::Min();
  for (const auto& [id, open] : all) {
    const Timestamp until = std::max(open.guard, open.promised);
    if (until > latest && !leader.table().HeldBy(id).empty()) latest = until;
  }
  const Timestamp before = std::exchange(latest_[term], latest);
  // Reshaped() forgets expired guards, so that of a paused leader would seem to be new.
  const bool is_new = latest > before && latest >= universe_.true_time();
  if (is_new && latest >= leader.group->lease_end()) {
    universe_.Fail(absl::StrCat("TX-READ-GUARD: ", leader.Name(), " guards reads for ",
                                runtime::FormatDuration(latest - leader.group->lease_end()),
                                " beyond its lease"));
  }
  for (Given& given : given_) {
    if (given.term != term) continue;
    const auto open = all.find(given.id);
    Timestamp until = Timestamp::Min();
    if (open != all.end()) {
      until = given.is_promise ? std::min(given.until, open->second.promised) : open->second.guard;
    }
    if (std::exchange(given.until, until) >= until) continue;
    for (const LeaderSight& heir : AllLeaders(universe_)) CheckGiven(heir, given);
  }
}

void GuardTruth::Reshaped(const LeaderSight& leader, const storage::KeySet& before) {
  const Term term = TermOf(leader);
  const storage::KeySet keys = leader.keys();
  const Timestamp now = universe_.true_time();
  std::erase_if(latest_, [&](const auto& one) { return one.first != term && one.second < now; });
  // A split that fails gives the keys back.
  std::erase_if(given_, [&](const Given& given) {
    if (given.term == term && given.keys.Overlaps(keys)) return true;
    return given.until < now && (given.is_promise || given.until == Timestamp::Min());
  });
  for (const auto& [other, until] : latest_) {
    if (other.first == term.first && other != term) CheckAbove(leader, until, other.first);
  }
  for (const Given& given : given_) CheckGiven(leader, given);
  if (keys.empty()) return;
  const storage::KeySet lost = before.Without(keys);
  for (const auto& [id, open] : leader.participant->transactions()) {
    const Timestamp until = std::max(open.guard, open.promised);
    const auto is_lost = [&](const txn::HeldLock& one) { return lost.Overlaps(one.lock.range); };
    const std::vector<txn::HeldLock>& held = leader.table().HeldBy(id);
    if (until == Timestamp::Min() || std::ranges::none_of(held, is_lost)) continue;
    if (until > now) universe_.experiments().Probe("simulation.guarded_keys_given_away");
    given_.push_back({term, id, lost, until, /*is_promise=*/open.guard == Timestamp::Min()});
  }
}

void GuardTruth::Forget(storage::GroupId group, paxos::Ballot ballot) {
  const Term term{group, ballot};
  latest_.erase(term);
  std::erase_if(given_, [&term](const Given& given) { return given.term == term; });
}

void GuardTruth::CheckGiven(const LeaderSight& heir, const Given& given) {
  if (heir.group->id() == given.term.first || !heir.keys().Overlaps(given.keys)) return;
  CheckAbove(heir, given.until, given.term.first);
}

void GuardTruth::CheckAbove(const LeaderSight& leader, Timestamp until, storage::GroupId of) {
  // A write gets a timestamp above both (TX-COMMIT-TS, PX-MONOTONE).
  const Timestamp floor = std::max(universe_.true_time(), leader.group->last_timestamp());
  if (floor >= until || !leader.MayServe(universe_.true_time())) return;
  universe_.Fail(absl::StrCat(
      "TX-READ-GUARD: ", leader.Name(), " may write ", runtime::FormatDuration(until - floor),
      " below a guard that a leader of group ", of.value(), " gave on its keys"));
}

}  // namespace simulation
