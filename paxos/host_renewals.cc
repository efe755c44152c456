// Leases that are renewed for many groups at once. A node leads thousands of groups of which most are quiet; what their
// leaders would ask of another node, once in renew_every each, travels as one message, stands on its disk as one record,
// and has one answer.
//
// Safe: each vote is given by the group's own acceptor, for the ballot that has it (PX-LEASE). The record says until when
// votes were given at the latest; after a crash every vote that the node's groups had given counts as renewed until then
// (PX-DURABLE). What is unusual in any way, the acceptor refuses, and the leader asks by itself.
#include <algorithm>
#include <utility>
#include <vector>

#include "paxos/host_core.h"
#include "runtime/experiments.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/world.h"

namespace paxos {
namespace {

using runtime::Task;

// In one message.
constexpr int kRenewalsMax = 16384;
// Records on their way to a disk that does not answer; who asks meanwhile asks again.
constexpr size_t kSavingMax = 64;

bool IsWhole(const wire::Renewals& renewals) {
  const int count = renewals.group_size();
  const int64_t length = renewals.vote().length_ns();
  return length >= 0 && Duration(length) <= kLengthMax && renewals.to_size() == count &&
         renewals.from_size() == count && renewals.round_size() == count &&
         renewals.chosen_through_size() == count;
}

}  // namespace

// --- Who leads ---

Task<void> Host::Core::RenewQuietGroups() {
  const int64_t period = options_.replica.renew_every.count();
  while (true) {
    // A little before the moment at which each renews by itself (Replica::Renew).
    const int64_t now = executor_.Now().nanoseconds() + period / 8;
    const MonotonicTime next(now - now % period + period - period / 8);
    if (!(co_await runtime::SleepUntil(next)).ok()) co_return;
    RenewTogether();
  }
}

void Host::Core::RenewTogether() {
  const Moment moment = Now();
  asked_.clear();
  // PX-STALL: with a disk that does not answer each group is on its own, and sees it.
  if (!moment.time_safe || counting_own_) return;
  const JointRequest request{{moment.now.earliest + options_.replica.lease, options_.replica.lease},
                             moment.now.latest - Duration(1)};
  std::map<runtime::NodeId, wire::MessageBatch> batches;
  const auto send = [&](runtime::NodeId node, wire::MessageBatch* batch) {
    (void)world_.network().Send(node, kPaxosMessages, batch->SerializeAsString());
    batch->Clear();
  };
  Asked own{request.vote.expiry, {}};
  for (const auto& [id, group] : groups_) {
    const std::optional<Renewal> renewal = group->RenewTogether(request, moment);
    if (!renewal) continue;
    const ReplicaId self = renewal->ballot.replica;
    for (const Member& member : group->replica().configuration().members()) {
      if (member.replica == self) {
        own.voters.push_back({group, self, renewal->ballot});
        continue;
      }
      wire::MessageBatch& batch = batches[member.node];
      wire::Renewals& renewals = *batch.mutable_renewals();
      if (renewals.group_size() == 0) {
        // Never one that was used before a crash: an answer to that must not count for this.
        renewals.set_number(++requests_);
        renewals.mutable_vote()->set_expiry(request.vote.expiry.nanoseconds());
        renewals.mutable_vote()->set_length_ns(request.vote.length.count());
        renewals.set_promise(request.promise.nanoseconds());
        asked_[requests_].expiry = request.vote.expiry;
      }
      renewals.add_group(id.value());
      renewals.add_to(member.replica.value());
      renewals.add_from(self.value());
      renewals.add_round(renewal->ballot.round);
      renewals.add_chosen_through(renewal->chosen_through.value());
      asked_[renewals.number()].voters.push_back({group, member.replica, renewal->ballot});
      if (renewals.group_size() == kRenewalsMax) send(member.node, &batch);
    }
  }
  for (auto& [node, batch] : batches) {
    if (batch.has_renewals()) send(node, &batch);
  }
  if (own.voters.empty()) return;
  NoteGiven(request.vote, moment);
  counting_own_ = true;
  scope_.Spawn(CountOwn(std::move(own)));
}

Task<void> Host::Core::CountOwn(Asked own) {
  const absl::Status saved = co_await SaveGiven();
  counting_own_ = false;
  if (!saved.ok()) co_return;
  const Moment moment = Now();
  for (const Asked::Voter& voter : own.voters) {
    voter.group->Extended(voter.replica, voter.ballot, own.expiry, moment);
  }
}

void Host::Core::ReceiveRenewed(const wire::Renewed& renewed) {
  const auto found = asked_.find(renewed.number());
  if (found == asked_.end()) return;
  const Asked asked = std::move(found->second);
  asked_.erase(found);
  std::vector<bool> refused(asked.voters.size());
  for (const uint32_t place : renewed.refused()) {
    if (place < refused.size()) refused[place] = true;
  }
  const Moment moment = Now();
  world_.experiments().Probe("paxos.votes_renewed_together");
  for (size_t i = 0; i < asked.voters.size(); ++i) {
    const Asked::Voter& voter = asked.voters[i];
    if (refused[i]) {
      voter.group->AnnounceChosen();
    } else {
      voter.group->Extended(voter.replica, voter.ballot, asked.expiry, moment);
    }
  }
}

// --- Who votes ---

void Host::Core::ReceiveRenewals(runtime::NodeId sender, const wire::Renewals& renewals) {
  if (!IsWhole(renewals)) return instruments_.messages_bad.Add();
  instruments_.messages_received.Add(renewals.group_size());
  if (saving_given_ >= kSavingMax) return instruments_.messages_dropped.Add(renewals.group_size());
  const Moment moment = Now();
  const JointRequest request{
      {Timestamp(renewals.vote().expiry()), Duration(renewals.vote().length_ns())},
      Timestamp(renewals.promise())};
  wire::Renewed answer;
  answer.set_number(renewals.number());
  for (int i = 0; i < renewals.group_size(); ++i) {
    const std::shared_ptr<Group> group = FindGroup(storage::GroupId(renewals.group(i)));
    const Renewal renewal{{renewals.round(i), ReplicaId(renewals.from(i))},
                          Slot(renewals.chosen_through(i))};
    const bool given = group != nullptr && group->replica().self() == ReplicaId(renewals.to(i)) &&
                       group->Extend(renewal, request, moment);
    if (!given) answer.add_refused(static_cast<uint32_t>(i));
  }
  // Without one it is said of no vote. A clock in doubt gives none, and would make this one last for ever.
  if (answer.refused_size() < renewals.group_size()) NoteGiven(request.vote, moment);
  scope_.Spawn(AnswerRenewals(sender, std::move(answer)));
}

Task<void> Host::Core::AnswerRenewals(runtime::NodeId leader, wire::Renewed answer) {
  if (!(co_await SaveGiven()).ok()) co_return;
  wire::MessageBatch batch;
  *batch.mutable_renewed() = std::move(answer);
  (void)world_.network().Send(leader, kPaxosMessages, batch.SerializeAsString());
}

void Host::Core::NoteGiven(const VoteRequest& vote, const Moment& moment) {
  given_.held_until = std::max(given_.held_until, moment.now.latest + vote.length);
  given_.expiry = std::max(given_.expiry, vote.expiry);
}

Task<absl::Status> Host::Core::SaveGiven() {
  ++saving_given_;
  const absl::Status saved =
      co_await log_->Write({.group = kGivenVotes, .meta = EncodeGivenVotes(given_)});
  --saving_given_;
  co_return saved;
}

}  // namespace paxos
