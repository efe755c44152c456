// Joint lease renewal. A node may lead thousands of groups, most of them idle. Once per
// renew_every, their renewals to another node share one message, one disk record and one reply.
//
// Safety:      each group's own acceptor extends its vote, and only for the ballot that holds it
//              (PX-LEASE). The record stores the latest expiry. After a crash, every vote of the
//              node counts as renewed until then (PX-DURABLE). In any unusual state the acceptor
//              refuses, and the leader falls back to an ordinary renewal.
// Idle:        an idle host's record reaches one renewal further than its votes, so that it also
//              covers those that the peers ask for meanwhile. After a crash the votes are then held
//              that much longer, which is safe.
// Rest:        with HostOptions::rest_after, an idle host saves once that it rests, and then writes
//              nothing (PX-REST). It skips only renewals that their leaders have asked for at rest.
//              These extend the lease, and the leaders promise nothing under them. After a crash
//              the host holds its votes as if it had renewed them at its restart.
#include <algorithm>
#include <utility>
#include <vector>

#include "paxos/features.h"
#include "paxos/host_core.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"

namespace paxos {
namespace {

using runtime::Task;

// The limit on renewals in one message.
constexpr int kRenewalsMax = 16384;
// The limit on records waiting for the disk. Further requests are dropped, and leaders retry.
constexpr size_t kSavingMax = 64;
// From this round trip on, a stale read gains much if a follower can serve it.
constexpr Duration kFarRoundTrip = std::chrono::milliseconds(10);
// Distant followers learn of safe time up to this many times per `renew_every`. The renewals grow
// with the groups, so a node repeats them only while they name this many groups in all.
constexpr size_t kFarRenewals = 4;
constexpr size_t kFarRenewedMax = 4096;
// The interval between searches for peers. A node that gets a message becomes a peer at once.
constexpr Duration kFindPeersEvery = std::chrono::seconds(10);
// A host counts as idle when it has saved no entry for this time.
constexpr Duration kIdleAfter = std::chrono::seconds(5);
// A voter tells of a use in its replies for this time, which covers at least one renewal.
constexpr Duration kUseToldFor = std::chrono::milliseconds(1500);

bool IsWhole(const wire::Renewals& renewals) {
  const int count = renewals.group_size();
  const int64_t length = renewals.vote().length_ns();
  return length >= 0 && Duration(length) <= kLengthMax && renewals.to_size() == count &&
         renewals.from_size() == count && renewals.round_size() == count &&
         renewals.chosen_through_size() == count;
}

}  // namespace

// --- The leaders' side ---

Duration Host::Core::JointRenewalPeriod() const {
  if (round_trip() < kFarRoundTrip) return options_.replica.renew_every;
  const size_t times = std::clamp<size_t>(kFarRenewedMax / (groups_.size() + 1), 1, kFarRenewals);
  return options_.replica.renew_every / static_cast<int64_t>(times);
}

Task<void> Host::Core::RenewQuietGroups() {
  while (true) {
    const int64_t period = JointRenewalPeriod().count();
    // Run shortly before the groups would renew individually (Replica::Renew).
    const int64_t now = executor_.Now().nanoseconds() + period / 8;
    const MonotonicTime next(now - now % period + period - period / 8);
    if (!(co_await runtime::SleepUntil(next)).ok()) co_return;
    RenewTogether();
  }
}

Timestamp Host::Core::JointPromise(const Moment& moment) const {
  Timestamp end = moment.now.latest;
  for (const auto& [id, group] : groups_) {
    const Replica& replica = group->replica();
    if (replica.leads(moment) && replica.NeedsSavedRenewal(moment)) {
      end = std::min(end, replica.saved_end());
    }
  }
  return end - Duration(1);
}

void Host::Core::RenewTogether() {
  const Moment moment = Now();
  std::erase_if(asked_, [&](const auto& one) { return one.second.expiry <= moment.now.latest; });
  // PX-STALL: if the last record is still unsaved, each group renews alone and detects the stall.
  if (!moment.time_safe || counting_own_) return;
  const Duration lease = options_.replica.lease + moment.lease_slack;
  const JointRequest request{{moment.now.earliest + lease, lease}, JointPromise(moment)};
  std::map<runtime::NodeId, wire::MessageBatch> batches;
  const auto send = [&](runtime::NodeId node, wire::MessageBatch* batch) {
    support_.Sign(node, batch);
    batcher_.SendNow(node, *batch).IgnoreError();
    batch->Clear();
  };
  Asked own{request.vote.expiry, {}, Rests()};
  for (const auto& [id, group] : groups_) {
    const std::optional<Renewal> renewal = group->RenewTogether(request, moment);
    if (!renewal) {
      // A lapsed leader cannot make the joint promise, but its votes must not expire meanwhile.
      if (group->replica().lapsed(moment)) group->AnnounceChosen();
      continue;
    }
    const ReplicaId self = renewal->ballot.replica;
    for (const Member& member : group->replica().configuration().members()) {
      if (member.replica == self) {
        own.voters.push_back({group, self, renewal->ballot});
        continue;
      }
      wire::MessageBatch& batch = batches[member.node];
      wire::Renewals& renewals = *batch.mutable_renewals();
      if (renewals.group_size() == 0) {
        // Request numbers are not reused after a crash, so that a stale reply cannot match.
        renewals.set_number(++requests_);
        renewals.mutable_vote()->set_expiry(request.vote.expiry.nanoseconds());
        renewals.mutable_vote()->set_length_ns(request.vote.length.count());
        renewals.set_promise(request.promise.nanoseconds());
        renewals.set_at_rest(own.at_rest);
        asked_[requests_] = {request.vote.expiry, {}, own.at_rest};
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

void Host::Core::Asked::Count(const Voter& voter, const HeldSupport& support,
                              const Moment& moment) const {
  if (at_rest) {
    voter.group->ExtendedAtRest(voter.replica, voter.ballot, expiry, support, moment);
  } else {
    voter.group->Extended(voter.replica, voter.ballot, expiry, support, moment);
  }
}

Task<void> Host::Core::CountOwn(Asked own) {
  const absl::Status saved = co_await SaveGiven(/*tests_disk=*/true, own.at_rest);
  counting_own_ = false;
  if (!saved.ok()) co_return;
  const Moment moment = Now();
  for (const Asked::Voter& voter : own.voters) own.Count(voter, {}, moment);
}

void Host::Core::ReceiveRenewed(runtime::NodeId sender, const wire::Renewed& renewed) {
  const auto found = asked_.find(renewed.number());
  if (found == asked_.end()) return;
  const Asked asked = std::move(found->second);
  asked_.erase(found);
  if (renewed.in_use()) peer_used_at_ = executor_.Now();
  std::vector<bool> refused(asked.voters.size());
  for (const uint32_t place : renewed.refused()) {
    if (place < refused.size()) refused[place] = true;
  }
  const Moment moment = Now();
  const HeldSupport support = support_.Find(sender, SupportId(renewed.support()));
  world_.experiments().Probe("paxos.votes_renewed_together");
  for (size_t i = 0; i < asked.voters.size(); ++i) {
    const Asked::Voter& voter = asked.voters[i];
    if (refused[i]) {
      voter.group->AnnounceChosen();
    } else {
      asked.Count(voter, support, moment);
    }
  }
}

// --- The voters' side ---

void Host::Core::ReceiveRenewals(runtime::NodeId sender, const wire::Renewals& renewals,
                                 SupportId rests_on) {
  if (!IsWhole(renewals)) return instruments_.messages_bad.Add();
  instruments_.messages_received.Add(renewals.group_size());
  if (saving_given_ >= kSavingMax) return instruments_.messages_dropped.Add(renewals.group_size());
  const Moment moment = Now();
  const JointRequest request{
      {Timestamp(renewals.vote().expiry()), Duration(renewals.vote().length_ns()), rests_on},
      Timestamp(renewals.promise())};
  wire::Renewed answer;
  answer.set_number(renewals.number());
  answer.set_support(rests_on.value());
  answer.set_in_use(options_.rest_after == Duration(0) ||
                    moment.monotonic < used_at_ + std::min(options_.rest_after, kUseToldFor));
  for (int i = 0; i < renewals.group_size(); ++i) {
    const std::shared_ptr<Group> group = FindGroup(storage::GroupId(renewals.group(i)));
    const Renewal renewal{{renewals.round(i), ReplicaId(renewals.from(i))},
                          Slot(renewals.chosen_through(i))};
    const bool given = group != nullptr && group->replica().self() == ReplicaId(renewals.to(i)) &&
                       group->Extend(renewal, request, moment);
    if (!given) answer.add_refused(static_cast<uint32_t>(i));
  }
  // Record the expiry only if a vote was extended. An unsafe clock extends none, and its unbounded
  // interval would make the recorded expiry infinite.
  if (answer.refused_size() < renewals.group_size()) NoteGiven(request.vote, moment);
  peer_renewed_at_ = executor_.Now();
  scope_.Spawn(AnswerRenewals(sender, std::move(answer), renewals.at_rest()));
}

Task<void> Host::Core::AnswerRenewals(runtime::NodeId leader, wire::Renewed answer, bool at_rest) {
  if (!(co_await SaveGiven(/*tests_disk=*/false, at_rest)).ok()) co_return;
  wire::MessageBatch batch;
  *batch.mutable_renewed() = std::move(answer);
  batcher_.SendNow(leader, batch).IgnoreError();
}

void Host::Core::NoteGiven(const VoteRequest& vote, const Moment& moment) {
  given_.held_until = std::max(given_.held_until, moment.now.latest + vote.length);
  given_.expiry = std::max(given_.expiry, vote.expiry);
  // A restart assumes votes of the plain length, requested by a clock that is not ahead.
  const Duration lease = options_.replica.lease;
  if (vote.length > lease || vote.expiry > moment.now.latest + lease) {
    must_save_through_ = std::max(must_save_through_, vote.expiry);
  }
}

bool Host::Core::Rests() const {
  // Between distant nodes, waking would cost a far trip, also for a stale read.
  if (options_.rest_after == Duration(0) || round_trip() >= kFarRoundTrip) return false;
  const MonotonicTime busy_at = std::max({entry_saved_at_, used_at_, peer_used_at_});
  // Rest needs level 3: release 0.2.0 would ignore the record's mark, and forget the renewals.
  return executor_.Now() > busy_at + options_.rest_after &&
         world_.level().Allows(runtime::feature::kNodeLiveness);
}

Task<absl::Status> Host::Core::SaveGiven(bool tests_disk, bool at_rest) {
  const bool rests = Rests();
  if (at_rest && rests && resting_ && must_save_through_ <= given_saved_.expiry) {
    world_.experiments().Probe("paxos.votes_renewed_at_rest");
    co_return disk_.log().Check();
  }
  const MonotonicTime begin = executor_.Now();
  const Duration period = options_.replica.renew_every;
  const bool idle = begin > entry_saved_at_ + kIdleAfter && begin < peer_renewed_at_ + 2 * period;
  const bool covered =
      given_.held_until <= given_saved_.held_until && given_.expiry <= given_saved_.expiry;
  // PX-STALL: a node that leads still writes once in each period.
  if (idle && covered && (!tests_disk || begin < given_saved_at_ + period * 7 / 8)) {
    world_.experiments().Probe("paxos.votes_saved_ahead");
    co_return disk_.log().Check();
  }
  const Duration ahead = idle && given_.expiry != Timestamp::Min() ? period * 9 / 8 : Duration(0);
  given_written_.held_until = std::max(given_written_.held_until, given_.held_until + ahead);
  given_written_.expiry = std::max(given_written_.expiry, given_.expiry + ahead);
  given_written_.unsaved_length = rests ? options_.replica.lease : Duration(0);
  given_written_.only_lease = rests;
  const GivenVotes record = given_written_;
  const uint64_t number = ++given_writes_;
  resting_ = false;
  ++saving_given_;
  const absl::Status saved =
      co_await disk_.log().Write({.group = kGivenVotes, .meta = EncodeGivenVotes(record)});
  --saving_given_;
  if (saved.ok()) {
    given_saved_ = record;
    given_saved_at_ = begin;
    resting_ = rests && number == given_writes_;
  }
  support_.NoteWrite(executor_.Now() - begin);
  co_return saved;
}

Task<void> Host::Core::EndRest() {
  if (std::exchange(given_written_.unsaved_length, {}) == Duration(0)) co_return;
  const storage::LogWrite write{.group = kGivenVotes, .meta = EncodeGivenVotes(given_)};
  // If the write fails, the next start treats this stop as a crash.
  (co_await runtime::WithTimeout(options_.replica.stall_max, log().Write(write))).IgnoreError();
}

// --- Support ---

Task<void> Host::Core::FindPeers() {
  do {
    support_.SetPeers(OtherNodes());
  } while ((co_await runtime::SleepFor(kFindPeersEvery)).ok());
}

void Host::Core::SupportWithdrawn(SupportId id, VoteEnd end) {
  for (const auto& [group_id, group] : groups_) group->SupportWithdrawn(id, end);
}

void Host::Core::SupportReplaced(runtime::NodeId node) {
  for (const auto& [id, group] : groups_) {
    const Replica& replica = group->replica();
    if (replica.votes() != nullptr && replica.configuration().FindNode(node) != nullptr) {
      group->AnnounceChosen();
    }
  }
}

}  // namespace paxos
