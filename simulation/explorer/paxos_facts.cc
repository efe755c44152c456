#include "simulation/explorer/paxos_facts.h"

#include <map>
#include <set>

#include "simulation/explorer/numbering.h"

namespace simulation::explorer {
namespace {

// Checks a fact against any other one.
std::string Contradiction(const Fact& a, const Fact& b) {
  using enum Fact::Kind;
  if (a.kind == kAccepted && b.kind == kAccepted && a.slot == b.slot && a.ballot == b.ballot &&
      a.entry != b.entry)
    return Text("PX-ONE-VALUE: in slot ", a.slot, ", ballot ", a.ballot, " has both ", a.entry,
                " and ", b.entry);
  if (a.kind == kReserved && b.kind == kAssigned && a.ballot < b.ballot &&
      b.timestamp <= a.timestamp) {
    return Text("PX-CEILING: ballot ", b.ballot, " assigns ", b.timestamp.nanoseconds(),
                ", but ballot ", a.ballot, " has used or guarded ", a.timestamp.nanoseconds());
  }
  return "";
}

// Checks a fact against the chosen entries.
std::string Contradiction(const Fact& fact, const std::map<paxos::Slot, paxos::Entry>& log) {
  if (fact.kind == Fact::Kind::kApplied &&
      (!log.contains(fact.slot) || log.at(fact.slot) != fact.entry))
    return Text("PX-DURABLE: ", fact.entry, " is applied in slot ", fact.slot,
                ", but no majority has saved it");
  const auto next = log.upper_bound(fact.slot);
  if (fact.kind == Fact::Kind::kSafe && next != log.end() &&
      next->second.timestamp <= fact.timestamp) {
    return Text("TX-SAFE-TIME: ", next->second, " is chosen in slot ", next->first, ", but ",
                fact.timestamp.nanoseconds(), " was safe after slot ", fact.slot);
  }
  return "";
}

}  // namespace

Judgement Judge(const std::vector<Fact>& facts, const paxos::Configuration& members) {
  std::map<std::pair<paxos::Slot, paxos::Ballot>, std::set<paxos::ReplicaId>> acceptors;
  std::map<paxos::Slot, paxos::Entry> log;
  std::set<paxos::Ballot> ballots;
  for (const Fact& fact : facts) {
    for (const Fact& other : facts) {
      if (std::string found = Contradiction(fact, other); !found.empty()) return {found};
    }
    if (fact.kind != Fact::Kind::kAccepted || !members.IsVoter(fact.replica)) continue;
    std::set<paxos::ReplicaId>& voters = acceptors[{fact.slot, fact.ballot}];
    voters.insert(fact.replica);
    if (2 * voters.size() <= members.voters()) continue;
    ballots.insert(fact.ballot);
    const paxos::Entry& chosen = log.try_emplace(fact.slot, fact.entry).first->second;
    if (chosen != fact.entry)
      return {Text("PX-ONE-VALUE: in slot ", fact.slot, ", both ", chosen, " and ", fact.entry,
                   " are chosen")};
  }
  for (const auto& [slot, entry] : log) {
    const auto next = log.upper_bound(slot);
    if (next != log.end() && next->second.timestamp <= entry.timestamp)
      return {Text("PX-MONOTONE: ", next->second, " in slot ", next->first, " follows ", entry)};
  }
  for (const Fact& fact : facts) {
    if (std::string found = Contradiction(fact, log); !found.empty()) return {found};
  }
  return {"", log.size(), ballots.size()};
}

}  // namespace simulation::explorer
