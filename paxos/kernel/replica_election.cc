// Elections: the canvass, phase 1 with lease votes, and the recovery of earlier leaders' open
// slots. candidacy.h has a worked example.
#include <algorithm>
#include <utility>

#include "paxos/kernel/replica.h"
#include "runtime/base/check.h"

namespace paxos {

bool Replica::MayStand(const Moment& moment) const {
  return installed_ && moment.time_safe && role_ == Role::kFollower && !Stalled(moment) &&
         configuration().MayLead(self());
}

void Replica::StandIn(Duration wait, const Moment& moment) {
  stand_at_ = moment.monotonic + wait;
  WakeBy(*stand_at_);
}

void Replica::SetFirstCandidate(ReplicaId first, const Moment& moment) {
  const Duration head_start = options_.election_jitter + 2 * moment.round_trip;
  StandIn(first == self() ? Duration(0) : head_start + Jitter(), moment);
}

void Replica::TickElection(const Moment& moment) {
  wants_to_stand_ = false;
  if (candidacy_) {
    // The Prepares leave only when the ballot is saved, which may queue behind another write.
    const bool saving = !candidacy_->canvassing && !candidacy_->promised.contains(self());
    const MonotonicTime end = candidacy_->since + CandidacyMax(moment) + moment.election_slack +
                              (saving ? options_.stall_max : Duration(0));
    if (moment.monotonic >= end) return GiveUp(Jitter(), moment);
    if (moment.monotonic >= candidacy_->ask_again_at) Ask(moment);
    if (candidacy_) WakeBy(std::min(end, candidacy_->ask_again_at));
    return;
  }
  if (!acceptor_.FreeFor(self(), moment)) {
    stand_at_.reset();
    // Wake when the vote expires. A clock that is not time-safe cannot predict that, so poll.
    return WakeBy(moment.monotonic +
                  (moment.time_safe ? acceptor_.HeldFor(moment) : options_.retransmit_after));
  }
  if (!MayStand(moment)) {
    stand_at_.reset();
    // This replica may have been removed, or its group may have ended. A candidate would learn that
    // from its canvass. A replica that cannot be a candidate has to ask.
    const bool must_ask = !installed_ || !configuration().MayLead(self());
    if (must_ask && moment.monotonic >= ask_member_at_) {
      ask_member_at_ = moment.monotonic + options_.renew_every;
      AskWhetherMember(configuration());
    }
    return WakeBy(moment.monotonic + options_.retransmit_after);
  }
  if (!stand_at_) {
    // Give the preferred leader a head start.
    const bool yields = preferred_ != ReplicaId() && preferred_ != self();
    return StandIn(Jitter() + (yields ? options_.election_jitter : Duration{}), moment);
  }
  if (moment.monotonic < *stand_at_) return WakeBy(*stand_at_);
  if (options_.asks_to_stand) {
    wants_to_stand_ = true;
  } else {
    StartCanvass(moment);
  }
}

void Replica::Stand(const Moment& moment) {
  if (!std::exchange(wants_to_stand_, false)) return;
  wake_ = MonotonicTime::Min();
  if (!candidacy_ && !leadership_ && acceptor_.FreeFor(self(), moment) && MayStand(moment)) {
    StartCanvass(moment);
  }
}

// PX-RECONFIG: the leader answers a former member's Canvass with Removed.
void Replica::AskWhetherMember(const Configuration& members) {
  for (const Member& member : members.members()) {
    if (member.replica == self()) continue;
    outbox_.Send(member.replica, Canvass{{round_high_ + 1, self()}, chosen_through()});
  }
}

void Replica::OnReportedMembers(const Configuration& said) {
  if (role_ != Role::kRemoved) AskWhetherMember(said);
}

void Replica::StartCanvass(const Moment& moment) {
  stand_at_.reset();
  role_ = Role::kCanvassing;
  candidacy_.emplace();
  candidacy_->ballot = {round_high_ + 1, self()};
  candidacy_->since = moment.monotonic;
  candidacy_->canvassed.insert(self());
  if (configuration().HasMajority(candidacy_->canvassed)) return StartPrepare({}, moment);
  Ask(moment);
}

void Replica::On(ReplicaId from, const Canvassed& canvassed, const Moment& moment) {
  if (role_ != Role::kCanvassing || canvassed.ballot != candidacy_->ballot) return;
  candidacy_->canvassed.insert(from);
  if (!configuration().HasMajority(candidacy_->canvassed)) return;
  if (!acceptor_.FreeFor(self(), moment)) return GiveUp(acceptor_.HeldFor(moment), moment);
  StartPrepare({}, moment);
}

void Replica::StartPrepare(std::optional<Released> released, const Moment& moment) {
  leadership_.reset();
  stand_at_.reset();
  role_ = Role::kPreparing;
  candidacy_.emplace();
  candidacy_->ballot = {++round_high_, self()};
  candidacy_->since = moment.monotonic;
  candidacy_->canvassing = false;
  candidacy_->released = released;
  candidacy_->chosen_through = chosen_through();
  Ask(moment);
}

void Replica::Ask(const Moment& moment) {
  Candidacy& candidacy = *candidacy_;
  // Retry faster in a new group: its members may start milliseconds apart, and its keys are
  // unavailable until it has a leader.
  const bool is_new = candidacy.canvassing && hard_state().promised == Ballot();
  candidacy.ask_again_at = moment.monotonic + RetransmitAfter(moment) / (is_new ? 10 : 1);
  WakeBy(candidacy.ask_again_at);
  if (candidacy.canvassing) {
    for (const Member& member : configuration().members()) {
      // A witness may have been promoted since. It never stands, so only its refusal can tell.
      const bool may_vote = member.voter || member.role == MemberRole::kWitness;
      if (!may_vote || candidacy.canvassed.contains(member.replica)) continue;
      outbox_.Send(member.replica, Canvass{candidacy.ballot, chosen_through()});
    }
    return;
  }
  const Prepare prepare{.ballot = candidacy.ballot,
                        .chosen_through = candidacy.chosen_through,
                        .vote = {moment.now.earliest + options_.lease, options_.lease},
                        .released = candidacy.released};
  if (!candidacy.promised.contains(self())) acceptor_.Handle(self(), prepare, moment);
  // The local acceptor may have refused, because another candidate has its vote.
  if (hard_state().promised != candidacy.ballot) return GiveUp(Jitter(), moment);
  for (const Member& member : configuration().members()) {
    if (!member.voter || member.replica == self() || candidacy.promised.contains(member.replica)) {
      continue;
    }
    // Save the ballot before sending it, so that a restart cannot reuse it (Paxos Made Simple,
    // 2.5).
    outbox_.SendWhenSaved(member.replica, prepare);
  }
}

void Replica::On(ReplicaId from, const Promise& promise, const Moment& moment) {
  if (role_ != Role::kPreparing || promise.ballot != candidacy_->ballot) return;
  // PX-SUPPORT: a vote on a support that this node does not hold now cannot count. The promise is
  // dropped, so that Ask() repeats the request.
  const HeldSupport& support = promise.support;
  if (support.id != SupportId() && (!support.expiry || *support.expiry <= moment.now.latest))
    return;
  if (from == self() && !candidacy_->promised.contains(self())) {
    // The timeout starts when disks like the local one have finished a write and saved the promise.
    // Otherwise no election would succeed on slow disks that an established leader can work with.
    const Duration save = std::min(moment.monotonic - candidacy_->since, options_.stall_max);
    candidacy_->since = moment.monotonic + 2 * save;
  }
  candidacy_->Take(from, promise);
  if (options_.without.adopt) candidacy_->reported.clear();  // PX-ADOPT.
  if (promise.vote_expiry) {
    // PX-LEASE: the vote's duration counts from the request, not from the reply.
    candidacy_->votes.CountWith(
        from, options_.without.lease ? moment.now.latest + options_.lease : *promise.vote_expiry,
        promise.support);
  }
  if (configuration().HasMajority(candidacy_->promised) &&
      candidacy_->votes.Valid(configuration(), moment)) {
    WonPromises(moment);
  }
}

void Replica::WonPromises(const Moment& moment) {
  const Candidacy won = std::move(*std::exchange(candidacy_, std::nullopt));
  // PX-MONOTONE: new timestamps must exceed the start of the lease, all recovered entries, and
  // (PX-CEILING) any timestamp that an earlier leader may have assigned or promised.
  Timestamp floor = moment.now.latest;
  if (!options_.without.monotone) {
    floor = std::max(floor, ChosenTimestamp());
    for (const auto& [slot, accepted] : won.reported) {
      floor = std::max(floor, accepted.entry.timestamp);
    }
    if (!options_.without.ceiling) floor = std::max(floor, won.ceiling);
    if (won.released) floor = std::max(floor, won.released->ceiling);
  }
  leadership_.emplace(won.ballot, won.votes, chosen_through(), floor);
  leadership_->released = won.released;
  leadership_->progress_at = moment.monotonic;
  role_ = Role::kRecovering;
  // PX-ONE-VALUE: repropose every value that may already be chosen, and fill the gaps.
  leadership_->unsent = Reproposals(won.reported, chosen_through(), ChosenTimestamp());
  for (const Entry& entry : leadership_->unsent) {
    ++(entry.kind == EntryKind::kNoOp ? counts_.no_ops : counts_.reproposed);
    leadership_->unsent_bytes += entry.bytes();
  }
  leadership_->recover_through = Previous(leadership_->next());
  leadership_->opened =
      !leadership_->unsent.empty() && leadership_->unsent.back().kind == EntryKind::kConfiguration;
  Open();
  wake_ = MonotonicTime::Min();
}

void Replica::BeginToLead(const Moment&) {
  ++counts_.elections_won;
  role_ = Role::kLeading;
  wake_ = MonotonicTime::Min();
}

void Replica::On(ReplicaId from, const Refuse& refuse, const Moment& moment) {
  round_high_ = std::max(round_high_, refuse.promised.round);
  if (leadership_ && refuse.ballot == leadership_->ballot &&
      refuse.reason == RefuseReason::kBallot && refuse.promised > leadership_->ballot) {
    // A leader whose lease has lapsed was probably replaced. A higher ballot would only disturb its
    // successor.
    if (!leadership_->votes.Valid(configuration(), moment)) return LoseLead();
    // The acceptor promised a higher ballot to a failed candidate. This leader still holds the
    // lease votes, so it wins the acceptor back with an even higher ballot.
    return StartPrepare(Released{leadership_->ballot, leadership_->s_max()}, moment);
  }
  HeardOfChosen(refuse.chosen_through, from, moment);
  if (!candidacy_ || refuse.ballot != candidacy_->ballot) return;
  switch (refuse.reason) {
    case RefuseReason::kBallot:
      // Leave the rival time to ask again for the vote that this candidate now releases.
      return GiveUp(2 * moment.round_trip + Jitter(), moment);
    case RefuseReason::kBehind:
      // The missing entries are being fetched. Continue if the other voters can form a majority:
      // the refusing replica may have lost its state, and then cannot supply the entries.
      candidacy_->behind.insert(from);
      if (CanWin()) return;
      return GiveUp(options_.fetch_after + Jitter(), moment);
    case RefuseReason::kHeld:
      // The other voters may suffice. If not, ask this voter again when its vote expires.
      candidacy_->ask_again_at =
          std::min(candidacy_->ask_again_at, moment.monotonic + refuse.held_for);
      return WakeBy(candidacy_->ask_again_at);
    case RefuseReason::kClock:
      return;
  }
}

bool Replica::CanWin() const {
  std::set<ReplicaId> rest;
  for (const Member& member : configuration().members()) {
    if (!candidacy_->behind.contains(member.replica)) rest.insert(member.replica);
  }
  return configuration().HasMajority(rest);
}

void Replica::GiveUp(Duration backoff, const Moment& moment) {
  CHECK(candidacy_.has_value());
  ++counts_.elections_lost;
  if (!candidacy_->canvassing) {
    // Release the collected votes for other candidates. This ballot assigned no timestamps, but the
    // ballot that it was to replace may have, so pass that ceiling on.
    Release release{.released = {candidacy_->ballot, Timestamp::Min()}, .successor = ReplicaId()};
    if (candidacy_->released) release.released.ceiling = candidacy_->released->ceiling;
    acceptor_.Handle(release);
    for (const Member& member : configuration().members()) {
      // The Release must follow the Prepares, which may still be waiting for the disk.
      if (member.voter && member.replica != self()) outbox_.SendWhenSaved(member.replica, release);
    }
  }
  candidacy_.reset();
  role_ = Role::kFollower;
  StandIn(backoff, moment);
  wake_ = MonotonicTime::Min();
}

void Replica::StepDown() {
  candidacy_.reset();
  leadership_.reset();
  stand_at_.reset();
  role_ = Role::kFollower;
  wake_ = MonotonicTime::Min();
}

}  // namespace paxos
