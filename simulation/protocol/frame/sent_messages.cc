#include "simulation/protocol/frame/sent_messages.h"

#include <algorithm>
#include <sstream>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "paxos/codec.h"
#include "paxos/paxos.pb.h"
#include "runtime/simulated/universe.h"

namespace simulation {
namespace {

using paxos::Ballot;
using storage::GroupId;
using storage::Slot;

std::string Show(Ballot ballot) {
  std::ostringstream text;
  text << ballot;
  return text.str();
}

}  // namespace

void SentMessages::Fail(absl::string_view rule, GroupId group, paxos::ReplicaId replica,
                        absl::string_view what) {
  universe_.Fail(absl::StrCat(std::string(rule), ": replica ", replica.value(), " of group ",
                              group.value(), " ", std::string(what)));
}

void SentMessages::Sent(runtime::NodeId node, runtime::NodeId peer, const std::string& batch) {
  paxos::wire::MessageBatch parsed;
  if (!parsed.ParseFromString(batch)) {
    return universe_.Fail(absl::StrCat("node ", node.value(), " sends what is no batch"));
  }
  for (paxos::wire::GroupMessage& wire : *parsed.mutable_messages()) {
    const GroupId group(wire.group());
    const absl::StatusOr<paxos::Message> message = paxos::DecodeMessage(&wire);
    if (!message.ok()) {
      return universe_.Fail(absl::StrCat("node ", node.value(), " sends what cannot be read: ",
                                         std::string(message.status().message())));
    }
    Note(node, group, *message);
  }
  if (parsed.has_renewals()) Note(node, peer, parsed.renewals());
  if (parsed.has_renewed()) Note(node, peer, parsed.renewed());
}

void SentMessages::Note(runtime::NodeId node, runtime::NodeId peer,
                        const paxos::wire::Renewals& renewals) {
  Asked& asked = asked_[{node, peer}];
  asked = {.number = renewals.number(),
           .expiry = runtime::Timestamp(renewals.vote().expiry()),
           .voters = {}};
  // PX-REST: a crash may erase this expiry. PX-DISJOINT checks that the vote is still held.
  if (renewals.at_rest()) asked.expiry = runtime::Timestamp::Min();
  for (int i = 0; i < renewals.group_size(); ++i) {
    asked.voters.push_back({GroupId(renewals.group(i)), paxos::ReplicaId(renewals.to(i)),
                            Ballot{renewals.round(i), paxos::ReplicaId(renewals.from(i))}});
  }
}

void SentMessages::Note(runtime::NodeId node, runtime::NodeId peer,
                        const paxos::wire::Renewed& renewed) {
  const Asked& asked = asked_[{peer, node}];
  if (asked.number != renewed.number()) return;
  const std::set<uint32_t> refused(renewed.refused().begin(), renewed.refused().end());
  for (uint32_t i = 0; i < asked.voters.size(); ++i) {
    if (refused.contains(i)) continue;
    const Asked::Voter& voter = asked.voters[i];
    Said& said = said_[{voter.group, voter.replica}];
    if (said.lost) Fail("PX-DURABLE", voter.group, voter.replica, "votes though its disk was lost");
    Voted(&said, voter.ballot, asked.expiry);
  }
}

void SentMessages::Voted(Said* said, Ballot ballot, runtime::Timestamp until) {
  if (ballot < said->voted) return;
  if (ballot != said->voted) said->voted_until = runtime::Timestamp::Min();
  said->voted = ballot;
  said->voted_until = std::max(said->voted_until, until);
}

void SentMessages::Note(runtime::NodeId node, GroupId group, const paxos::Message& message) {
  Said& said = said_[{group, message.from}];
  if (said.lost) {
    return Fail("PX-DURABLE", group, message.from,
                absl::StrCat("says ", paxos::BodyName(message.body), " though its disk was lost"));
  }
  said.node = node;
  if (const auto* promise = std::get_if<paxos::Promise>(&message.body)) {
    said.promised = std::max(said.promised, promise->ballot);
    if (promise->vote_expiry) Voted(&said, promise->ballot, *promise->vote_expiry);
  } else if (const auto* accept = std::get_if<paxos::Accept>(&message.body)) {
    Proposed(group, *accept);
  } else if (const auto* accepted = std::get_if<paxos::Accepted>(&message.body)) {
    said.promised = std::max(said.promised, accepted->ballot);
    if (accepted->vote_expiry) Voted(&said, accepted->ballot, *accepted->vote_expiry);
    for (uint64_t i = 0; i < accepted->count; ++i) {
      const Slot slot(accepted->first.value() + i);
      if (is_chosen_(group, slot)) continue;
      Ballot& ballot = said.accepted[slot];
      ballot = std::max(ballot, accepted->ballot);
    }
  }
}

void SentMessages::Proposed(GroupId group, const paxos::Accept& accept) {
  Slot slot = accept.first;
  for (const paxos::Entry& entry : accept.entries) {
    const auto [known, is_new] = proposed_[group].try_emplace({slot, accept.ballot}, entry);
    if (!is_new && !(known->second == entry)) {
      Fail("PX-ONE-VALUE", group, accept.ballot.replica,
           absl::StrCat("proposes two values in slot ", slot.value(), " of ballot ",
                        Show(accept.ballot)));
    }
    slot = Next(slot);
  }
}

void SentMessages::CameBack(GroupId group, const paxos::Replica& replica) {
  const auto found = said_.find({group, replica.self()});
  if (found == said_.end()) return;
  const Said& said = found->second;
  const Ballot promised = replica.hard_state().promised;
  if (promised < said.promised) {
    Fail("PX-DURABLE", group, replica.self(),
         absl::StrCat("came back with a promise of ", Show(promised), "; it had promised ",
                      Show(said.promised)));
  }
  const paxos::Vote& vote = replica.hard_state().vote;
  // A vote that was released has no holder and does not count as forgotten.
  const bool forgotten =
      vote.holder != paxos::ReplicaId() &&
      (vote.ballot < said.voted || (vote.ballot == said.voted && vote.expiry < said.voted_until));
  if (forgotten) {
    Fail("PX-DURABLE", group, replica.self(),
         absl::StrCat("came back without its vote for ", Show(said.voted),
                      ", or with one that ends ", (said.voted_until - vote.expiry).count(),
                      " ns too early"));
  }
  const paxos::LogWindow& window = replica.window();
  for (auto next = said.accepted.upper_bound(window.base()); next != said.accepted.end(); ++next) {
    const auto& [slot, ballot] = *next;
    const paxos::AcceptedEntry* const held = window.Find(slot);
    if (held == nullptr || (held->ballot < ballot && !window.IsChosen(slot))) {
      Fail("PX-DURABLE", group, replica.self(),
           absl::StrCat("came back without what it had accepted in slot ", slot.value(),
                        " of ballot ", Show(ballot)));
    } else if (held->ballot == ballot) {
      const auto value = proposed_[group].find({slot, ballot});
      if (value == proposed_[group].end() || value->second == held->entry) continue;
      Fail("PX-CHECKSUM", group, replica.self(),
           absl::StrCat("came back with another value in slot ", slot.value()));
    }
  }
}

std::set<std::pair<GroupId, paxos::ReplicaId>> SentMessages::ReplicasOf(
    runtime::NodeId node) const {
  std::set<std::pair<GroupId, paxos::ReplicaId>> replicas;
  for (const auto& [id, said] : said_) {
    if (said.node == node && !said.lost) replicas.insert(id);
  }
  return replicas;
}

void SentMessages::Lost(GroupId group, paxos::ReplicaId replica, bool may_return) {
  if (may_return) {
    said_.erase({group, replica});
  } else {
    said_[{group, replica}].lost = true;
  }
}

bool SentMessages::IsLost(GroupId group, paxos::ReplicaId replica) const {
  const auto found = said_.find({group, replica});
  return found != said_.end() && found->second.lost;
}

bool SentMessages::HasAccepted(GroupId group, paxos::ReplicaId replica, Slot slot) const {
  const auto found = said_.find({group, replica});
  return found != said_.end() && found->second.accepted.contains(slot);
}

}  // namespace simulation
