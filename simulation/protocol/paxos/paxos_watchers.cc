#include "simulation/protocol/paxos/paxos_watchers.h"

#include <algorithm>
#include <memory>
#include <set>

#include "absl/strings/str_cat.h"

namespace simulation {

using paxos::Replica;
using storage::GroupId;
using storage::Slot;

namespace {

// Counts by the definition: with a pair, there must be a majority without either of the two.
bool IsTrueMajority(const paxos::Configuration& members, const std::set<paxos::ReplicaId>& some) {
  const auto is_one_without = [&](paxos::ReplicaId absent) {
    int lead = 0;
    for (const paxos::Member& member : members.members()) {
      if (member.voter && member.replica != absent) lead += some.contains(member.replica) ? 1 : -1;
    }
    return lead > 0;
  };
  if (!members.joint()) return is_one_without({});
  return std::ranges::all_of(members.members(), [&](const paxos::Member& member) {
    return !member.paired || is_one_without(member.replica);
  });
}

bool MayRest(PaxosNode* node) { return node->host()->options().rest_after > runtime::Duration(0); }

}  // namespace

PaxosWatchers::PaxosWatchers(simulated::Universe* universe, PaxosTruth* truth, bool clocks_lie)
    : universe_(*universe), truth_(*truth), clocks_lie_(clocks_lie) {
  universe_.AddWatcher([this] { Watch(); });
}

void PaxosWatchers::Watch() {
  for (auto& [group, leaders] : leaders_) leaders.clear();
  cut_short_.clear();
  std::map<GroupId, std::vector<const Replica*>> may_rest;
  for (const auto& [id, world] : universe_.nodes()) {
    PaxosNode* const node = FindPaxosNode(*world);
    if (node == nullptr || node->host() == nullptr) continue;
    for (const auto& [group, founding] : truth_.beginning.groups) {
      const std::shared_ptr<paxos::Group> here = node->host()->FindGroup(group);
      if (here == nullptr || here->ended()) continue;
      WatchReplica(node, world.get(), *here);
      if (MayRest(node)) may_rest[group].push_back(&here->replica());
    }
  }
  for (const auto& [group, leaders] : leaders_) {
    if (leaders.size() > 1) CheckDisjoint(group);
  }
  for (const auto& [group, voter] : cut_short_) CheckCounted(group, *voter);
  for (const auto& [group, voters] : may_rest) CheckCeiling(group, voters);
}

void PaxosWatchers::WatchReplica(PaxosNode* node, simulated::NodeWorld* world,
                                 const paxos::Group& group) {
  const Replica& replica = group.replica();
  Seen& seen = seen_[{group.id(), world->node()}];
  if (seen.incarnation != world->incarnation() || seen.host != node->hosts() ||
      seen.self != replica.self()) {
    // A restarted replica may have lost its volatile state. SentMessages checks the durable part.
    seen = {.incarnation = world->incarnation(), .host = node->hosts(), .self = replica.self()};
  }
  if (replica.hard_state().promised < seen.promised) {
    universe_.Fail(
        absl::StrCat("PX-DURABLE: node ", world->node().value(), " takes a promise back"));
  }
  seen.promised = replica.hard_state().promised;
  if (group.witness() && replica.standing()) {
    universe_.Fail(absl::StrCat("PX-WITNESS: the witness on node ", world->node().value(),
                                " stands for election"));
  }
  WatchChosen(replica, group.id(), &seen);
  WatchLead(replica, group.id(), &seen);
  if (replica.acceptor().cut_short()) cut_short_.emplace_back(group.id(), &replica);
  // A machine that is suspended reads no clock.
  if (seen.leading && !world->clock().suspended())
    leaders_[group.id()].emplace_back(node, &replica);
  const runtime::Timestamp safe = group.PaxosSafeTime();
  if (safe == seen.safe_time) return;
  seen.safe_time = safe;
  truth_.group(group.id())
      .Promised(absl::StrCat("node ", world->node().value()), group.applied(), safe);
}

void PaxosWatchers::WatchChosen(const Replica& replica, GroupId group, Seen* seen) {
  if (replica.chosen_through() == seen->chosen_through) return;
  const paxos::LogWindow& window = replica.window();
  for (Slot slot = Next(std::max(seen->chosen_through, window.base()));
       slot <= replica.chosen_through(); slot = Next(slot)) {
    const bool unequal = !truth_.roles.empty() || truth_.group(group).configuration().joint();
    if (unequal && !truth_.group(group).IsChosen(slot)) CheckMajority(replica, group, slot);
    truth_.group(group).Chosen(slot, window.Find(slot)->entry);
  }
  seen->chosen_through = replica.chosen_through();
}

void PaxosWatchers::CheckMajority(const Replica& leader, GroupId group, Slot slot) {
  // The oracle has not seen `slot` yet, so its configuration is the one that chooses it.
  const paxos::Configuration& members = truth_.group(group).configuration();
  std::set<paxos::ReplicaId> accepted = {leader.self()};
  for (const paxos::Member& member : members.members()) {
    if (truth_.sent.HasAccepted(group, member.replica, slot)) accepted.insert(member.replica);
  }
  if (members.joint()) universe_.experiments().Probe("simulation.chosen_with_pair");
  if (IsTrueMajority(members, accepted)) return;
  universe_.Fail(absl::StrCat(members.joint() ? "PX-RECONFIG" : "PX-READ-ONLY", ": slot ",
                              slot.value(), " of group ", group.value(),
                              " counts as chosen without a majority of the voters"));
}

void PaxosWatchers::WatchLead(const Replica& replica, GroupId group, Seen* seen) {
  const std::optional<paxos::Ballot> leading = replica.leading_ballot();
  if (leading != seen->leading) {
    if (seen->leading) led_[group][replica.self()].abdicated = seen->abdicating;
    if (leading) CheckBegin(group, *leading);
    seen->leading = leading;
    seen->last = replica.window().last();
  }
  if (!leading) return;
  seen->abdicating = replica.role() == paxos::Role::kAbdicating;
  led_[group][replica.self()] = {*leading, replica.last_timestamp(), false};
  for (; seen->last < replica.window().last(); seen->last = Next(seen->last)) {
    const paxos::AcceptedEntry* const entry = replica.window().Find(Next(seen->last));
    if (entry == nullptr || entry->ballot != *leading ||
        entry->entry.timestamp < replica.lease_end()) {
      continue;
    }
    universe_.Fail(absl::StrCat("PX-WITHIN-LEASE: replica ", replica.self().value(), " of group ",
                                group.value(), " gave slot ", entry->slot.value(), " a timestamp ",
                                (entry->entry.timestamp - replica.lease_end()).count(),
                                " ns past the end of its lease"));
  }
}

void PaxosWatchers::CheckBegin(GroupId group, paxos::Ballot ballot) {
  if (clocks_lie_) return;
  for (const auto& [replica, led] : led_[group]) {
    // A leader that succeeds itself under a higher ballot need not wait for its own timestamps.
    if (!led.abdicated || replica == ballot.replica) continue;
    if (led.last_timestamp < universe_.true_time()) continue;
    universe_.Fail(absl::StrCat("PX-ABDICATE: replica ", ballot.replica.value(), " of group ",
                                group.value(), " begins to lead ",
                                (led.last_timestamp - universe_.true_time()).count(),
                                " ns before the last timestamp of replica ", replica.value(),
                                ", which handed over, has passed"));
  }
}

void PaxosWatchers::CheckCounted(GroupId group, const Replica& voter) {
  for (const auto& [node, leader] : leaders_[group]) {
    if (leader->leading_ballot() != voter.hard_state().vote.ballot) continue;
    if (node->host()->options().replica.without.lease) continue;
    const paxos::VoteEnd end = voter.acceptor().vote_end();
    // After a crash at rest, a vote is held for longer than the expiry that was saved (PX-REST).
    const runtime::Timestamp held =
        MayRest(node) ? std::max(end.expiry, end.held_until) : end.expiry;
    if (MayRest(node) && clocks_lie_) continue;
    const runtime::Duration excess = leader->votes()->EndOf(voter.self()) - held;
    if (excess <= runtime::Duration(0)) continue;
    universe_.Fail(absl::StrCat("PX-SUPPORT: replica ", leader->self().value(), " of group ",
                                group.value(), " counts the vote of replica ", voter.self().value(),
                                " for ", excess.count(), " ns after its support was withdrawn"));
  }
}

void PaxosWatchers::CheckCeiling(GroupId group, const std::vector<const Replica*>& voters) {
  for (const auto& [leader, led] : led_[group]) {
    std::set<paxos::ReplicaId> lower;
    for (const Replica* const voter : voters) {
      const runtime::Timestamp ceiling =
          std::max(voter->hard_state().ceiling, voter->acceptor().vote_end().expiry);
      if (ceiling < led.last_timestamp) lower.insert(voter->self());
    }
    if (!IsTrueMajority(voters.front()->configuration(), lower)) continue;
    universe_.Fail(absl::StrCat("PX-REST: a majority of group ", group.value(),
                                " would let a leader start below a promise of replica ",
                                leader.value()));
  }
}

void PaxosWatchers::CheckDisjoint(GroupId group) {
  if (clocks_lie_) return;
  const Replica* leads = nullptr;
  for (const auto& [node, replica] : leaders_[group]) {
    if (!replica->leads(node->Now())) continue;
    if (leads != nullptr) {
      universe_.Fail(absl::StrCat("PX-DISJOINT: replicas ", leads->self().value(), " and ",
                                  replica->self().value(), " of group ", group.value(),
                                  " both lead"));
    }
    leads = replica;
  }
}

}  // namespace simulation
