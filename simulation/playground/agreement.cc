#include "simulation/playground/agreement.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace simulation::playground {

const paxos::Configuration& ThreeVoters() {
  static const auto* const voters = new paxos::Configuration(
      paxos::Configuration::Initial({runtime::NodeId(1), runtime::NodeId(2), runtime::NodeId(3)}));
  return *voters;
}

paxos::Without SwitchesFor(const std::string& without) {
  return {.lease = without == "PX-LEASE",
          .promise = without == "PX-PROMISE",
          .quorum = without == "PX-QUORUM",
          .adopt = without == "PX-ADOPT"};
}

std::string ValueOf(const paxos::Entry& entry) {
  return entry.command == nullptr ? "no-op" : *entry.command;
}

void Agreement::Accepted(paxos::ReplicaId acceptor, const paxos::AcceptedEntry& accepted) {
  if (!needs_majority_) return Declared(accepted);
  Note(acceptor, accepted);
  std::set<paxos::ReplicaId>& acceptors = acceptors_[{accepted.slot, accepted.ballot}];
  acceptors.insert(acceptor);
  if (ThreeVoters().HasMajority(acceptors) && !IsChosen(accepted))
    Choose(accepted, "A majority has accepted it in one ballot");
}

void Agreement::Declared(const paxos::AcceptedEntry& accepted) {
  if (IsChosen(accepted)) return;
  // The invariant knows only majorities, so it gets one, in a ballot that nobody else uses.
  paxos::AcceptedEntry by_all = accepted;
  by_all.ballot = {facts_.size(), paxos::ReplicaId()};
  for (const paxos::Member& member : ThreeVoters().members()) Note(member.replica, by_all);
  Choose(accepted, needs_majority_ ? "A majority has answered" : "One acceptor is enough here");
}

void Agreement::Note(paxos::ReplicaId acceptor, paxos::AcceptedEntry accepted) {
  // These chapters compare values, and leave timestamps out.
  accepted.entry.timestamp = paxos::Timestamp(static_cast<int64_t>(accepted.slot.value()));
  facts_.push_back(
      {explorer::Fact::Kind::kAccepted, acceptor, accepted.slot, accepted.ballot, accepted.entry});
}

bool Agreement::IsChosen(const paxos::AcceptedEntry& accepted) const {
  return accepted.slot.value() <= chosen_.size() &&
         std::ranges::count(chosen_[accepted.slot.value() - 1], ValueOf(accepted.entry),
                            &Cell::text) > 0;
}

void Agreement::Choose(const paxos::AcceptedEntry& accepted, const char* why) {
  const uint64_t slot = accepted.slot.value();
  if (chosen_.size() < slot) chosen_.resize(slot);
  std::vector<Cell>& values = chosen_[slot - 1];
  values.push_back({.text = ValueOf(accepted.entry),
                    .owner = static_cast<int>(accepted.ballot.replica.value()) - 1,
                    .settled = true});
  const std::string where = has_log_ ? absl::StrCat(" in slot ", slot) : "";
  board_.Say(why, ", so ", values.back().text, " is chosen", where, ".");
  if (explorer::Judge(facts_, ThreeVoters()).violation.empty()) return;
  board_.Break("PX-ONE-VALUE", absl::StrCat("Both ", values.front().text, " and ",
                                            values.back().text, " are chosen", where, "."));
}

}  // namespace simulation::playground
