// The leader's part of Replica: timestamps, proposals, lease renewal, retransmission, membership
// changes and hand-over.
#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "paxos/kernel/replica.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"

namespace paxos {
namespace {

// A new leader proposes recovered entries in steps of this size. Writing a long log at once could
// outlast the lease, and each later election would start from the same slot.
constexpr runtime::Threshold kRecoveryStepBytes{1 << 20, 100};

// The size of the leader's proposals between the chosen prefix and `end`.
size_t BytesInFlight(const LogWindow& window, Slot end) {
  size_t bytes = 0;
  for (Slot slot = Next(window.chosen_through()); slot < end; slot = Next(slot)) {
    bytes += window.Find(slot)->entry.bytes();
  }
  return bytes;
}

}  // namespace

bool Replica::leads(const Moment& moment) const {
  return (role_ == Role::kLeading || role_ == Role::kAbdicating) && moment.time_safe &&
         leadership_->votes.Valid(configuration(), moment);
}

bool Replica::lapsed(const Moment& moment) const {
  return leading_ballot() && moment.time_safe && !leads(moment) &&
         moment.now.latest < leadership_->votes.FullEnd(configuration());
}

// --- Time ---

void Replica::TickLeader(const Moment& moment) {
  // PX-STALL: a leader whose disk does not answer lets its lease run out.
  if (moment.monotonic >= leadership_->renew_at && !Stalled(moment)) {
    Renew(moment);
  } else {
    TellChosenInTime(moment);
  }
  // Each step may end the leadership, if the local acceptor refuses.
  if (leadership_ && role_ == Role::kRecovering) Open();
  // The renewal of a support may make room for the opening no-op, and causes no tick.
  if (leadership_ && !leadership_->opened) WakeBy(moment.monotonic + options_.retransmit_after);
  if (leadership_) Retransmit(moment);
  if (leadership_ && role_ == Role::kLeading) PreferOther(moment);
  if (leadership_ && role_ == Role::kAbdicating) FinishAbdication(moment);
  if (leadership_) WakeBy(leadership_->renew_at);
}

void Replica::Renew(const Moment& moment) {
  Leadership& leader = *leadership_;
  // Renew at multiples of the period, so that all groups of a node share one batch.
  const int64_t period = options_.renew_every.count();
  const int64_t now = moment.monotonic.nanoseconds();
  leader.renew_at = MonotonicTime(now - now % period + period);
  if (role_ == Role::kLeading) {
    // Advance MinNextTS to now. This delays no commit, since commits use a later TT.Now().latest.
    const Timestamp limit = std::min(moment.now.latest, saved_end()) - Duration(1);
    leader.last_timestamp = std::max(leader.last_timestamp, limit);
  }
  if (!leader.second_wave.entries.empty()) TellChosen(moment);
  Accept accept = NewAccept();
  const auto ask_for = [&](Duration length) {
    accept.vote = {moment.now.earliest + length, length};
  };
  leader.MarkAnnounced(chosen_through());
  for (const Member& member : configuration().members()) {
    // PX-SLACK: a learner may lose its disk and join again under its id. It then assumes that its
    // forgotten vote had no slack.
    ask_for(options_.lease + (member.learner() ? Duration(0) : moment.lease_slack));
    if (member.replica != self()) outbox_.Send(member.replica, accept);
  }
  ask_for(options_.lease + moment.lease_slack);
  if (!AcceptOwn(accept, moment)) LoseLead();
}

void Replica::AnnounceChosen() {
  if (!leadership_) return;
  leadership_->renew_at = MonotonicTime::Min();
  wake_ = MonotonicTime::Min();
}

bool Replica::AcceptOwn(const Accept& accept, const Moment& moment) {
  if (!acceptor_.Take(self(), accept, moment)) return false;
  acceptor_.Answer(self(), accept, installed_, moment);
  return true;
}

void Replica::LoseLead() {
  ++counts_.leads_lost;
  StepDown();
}

void Replica::Retransmit(const Moment& moment) {
  Leadership& leader = *leadership_;
  const Slot first = Next(chosen_through());
  if (leader.backlog && first >= leader.backlog->end) leader.backlog.reset();
  if (first >= leader.unsent_from) return;
  // The next message of a backlog goes as soon as the previous one is chosen.
  const bool goes_on = leader.backlog && first >= leader.backlog->first;
  const MonotonicTime due = leader.progress_at + RetransmitAfter(moment);
  if (!goes_on && moment.monotonic < due) return WakeBy(due);
  const Slot end = goes_on ? leader.backlog->end : leader.unsent_from;
  leader.progress_at = moment.monotonic;
  WakeBy(moment.monotonic + RetransmitAfter(moment));
  Accept accept = NewAccept();
  accept.first = first;
  leader.backlog.reset();
  size_t bytes = 0;
  for (Slot slot = first; slot < end; slot = Next(slot)) {
    const Entry& entry = window_.Find(slot)->entry;
    bytes += entry.bytes();
    if (bytes > options_.message_bytes_max && !accept.entries.empty()) {
      leader.backlog = {.first = slot, .end = end};
      break;
    }
    accept.entries.push_back(entry);
  }
  counts_.retransmitted += accept.entries.size();
  for (const Member& member : configuration().members()) {
    if (member.voter && member.replica != self()) outbox_.Send(member.replica, accept);
  }
}

void Replica::Open() {
  Leadership& leader = *leadership_;
  if (leader.opened) return;
  // Once this no-op is chosen, no later leader can revive an older minority entry whose timestamp
  // is below this leader's promises (docs/internals/paxos.md, Recovery).
  const Timestamp timestamp = leader.last_timestamp + Duration(1);
  // The no-op's timestamp must lie inside the lease (PX-WITHIN-LEASE).
  if (timestamp >= saved_end() && !options_.without.within_lease) return;
  leader.opened = true;
  leader.last_timestamp = timestamp;
  leader.unsent.push_back({.kind = EntryKind::kNoOp,
                           .timestamp = timestamp,
                           .command = nullptr,
                           .configuration = nullptr});
  leader.unsent_bytes += leader.unsent.back().bytes();
  leader.recover_through = Previous(leader.next());
}

void Replica::PreferOther(const Moment& moment) {
  if (preferred_ == ReplicaId() || preferred_ == self() || !configuration().MayLead(preferred_)) {
    return;
  }
  const Peer* const peer = FindPeer(preferred_);
  if (peer == nullptr || moment.monotonic - peer->heard_at > options_.renew_every * 2) return;
  // The preferred member is healthy if it replied recently and has nearly all chosen entries.
  if (peer->durable_through == Slot()) return;
  if (peer->durable_through.value() + options_.open_slots_max / 4 < chosen_through().value()) {
    return;
  }
  // This fails during a membership change; a later tick retries.
  (void)Abdicate(preferred_, moment);
}

// --- Messages ---

Accept Replica::NewAccept() const {
  Accept accept{.ballot = leadership_->ballot,
                .first = leadership_->next(),
                .entries = {},
                .chosen_through = chosen_through(),
                .vote = std::nullopt,
                .safe_time = std::nullopt};
  // Renewals would not suffice: a group that is quiet between its writes sends none of its own.
  if (configuration().HasWitness()) {
    accept.truncated_by_all = TruncatedByAll(configuration(), leadership_->peers);
  }
  // A recovering leader may not promise a safe time yet.
  if (role_ != Role::kRecovering) {
    accept.safe_time = SafeTimePromise{Previous(accept.first), leadership_->last_timestamp};
  }
  return accept;
}

void Replica::SendToOthers(const Accept& accept) {
  for (const Member& member : configuration().members()) {
    if (member.replica != self()) outbox_.Send(member.replica, accept);
  }
}

void Replica::SendUnsent(const Moment& moment) {
  while (leadership_ && !leadership_->unsent.empty()) {
    Leadership& leader = *leadership_;
    // Recovered entries may exceed the acceptors' window. Send the rest once some are applied.
    const uint64_t room = window_.base().value() + options_.open_slots_max;
    if (leader.unsent_from.value() > room || window_.IsFull(2 * options_.open_bytes_max)) return;
    if (role_ == Role::kRecovering &&
        BytesInFlight(window_, leader.unsent_from) >= kRecoveryStepBytes) {
      return;
    }
    if (leader.unsent_from == Next(chosen_through())) leader.progress_at = moment.monotonic;
    Accept accept = NewAccept();
    accept.first = leader.unsent_from;
    size_t bytes = 0;
    auto end = leader.unsent.begin();
    const auto limit = end + static_cast<ptrdiff_t>(std::min(
                                 leader.unsent.size(), room + 1 - leader.unsent_from.value()));
    while (end != limit &&
           (end == leader.unsent.begin() || bytes + end->bytes() <= options_.message_bytes_max)) {
      bytes += end->bytes();
      ++end;
    }
    accept.entries.assign(std::make_move_iterator(leader.unsent.begin()),
                          std::make_move_iterator(end));
    leader.unsent.erase(leader.unsent.begin(), end);
    leader.unsent_bytes -= bytes;
    leader.unsent_from = Slot(leader.unsent_from.value() + accept.entries.size());
    leader.MarkAnnounced(chosen_through());
    wake_ = MonotonicTime::Min();
    SendInWaves(accept, bytes, moment);
    if (!AcceptOwn(accept, moment)) return LoseLead();
  }
}

void Replica::On(ReplicaId from, const Accepted& accepted, const Moment& moment) {
  if (!leadership_ || accepted.ballot != leadership_->ballot) return;
  const std::vector<Member>& members = configuration().members();
  const Member* const member = configuration().Find(from);
  if (member == nullptr) return;
  Leadership& leader = *leadership_;
  Peer& peer = leader.peers[from];
  peer.heard_at = moment.monotonic;
  peer.may_lag = accepted.may_lag;
  if (accepted.first == Slot()) return TellChosen(moment);
  peer.durable_through = std::max(peer.durable_through, accepted.durable_through);
  peer.truncated_through = accepted.truncated_through;
  peer.has_state = accepted.durable_through != Slot();
  if (accepted.count > 0) {
    peer.answers.Answered(Slot(accepted.first.value() + accepted.count - 1), moment.monotonic);
  }
  if (accepted.vote_expiry) {
    leader.votes.CountWith(
        from, options_.without.lease ? moment.now.latest + options_.lease : *accepted.vote_expiry,
        accepted.support);
  } else if (accepted.count == 0 && leader.released && from != self()) {
    // The member refused a renewal, so it may still hold its vote for the predecessor.
    outbox_.Send(from, Release{.released = *leader.released, .successor = ReplicaId()});
  }
  const uint64_t end =
      std::min(accepted.first.value() + accepted.count, leader.unsent_from.value());
  for (Slot slot = accepted.first; slot.value() < end; slot = Next(slot)) {
    leader.Count(static_cast<size_t>(member - members.data()), slot);
    // PX-QUORUM: a majority chooses. PX-PIPELINE: slots may be chosen out of order.
    if (window_.IsChosen(slot)) continue;
    if (leader.HasMajority(configuration(), slot) || options_.without.quorum) {
      window_.MarkChosen(slot);
    }
  }
  ChosenAdvanced(moment);
  if (leadership_) Dismiss();
  if (leadership_ && role_ == Role::kAbdicating) FinishAbdication(moment);
}

// --- Proposals ---

absl::Status Replica::CheckMayAssign(Timestamp timestamp, const Moment& moment) const {
  if (!leads(moment)) {
    if (lapsed(moment)) return absl::UnavailableError("the lease is being renewed");
    return absl::FailedPreconditionError(absl::StrCat(
        "replica ", self().value(), " does not lead: ",
        leading_ballot() ? "its lease is over" : absl::StrCat("it is ", RoleName(role_))));
  }
  if (role_ == Role::kAbdicating) {
    return absl::UnavailableError("the lead is being handed over");
  }
  // A leader assigns only timestamps inside its lease (PX-WITHIN-LEASE).
  if (timestamp >= saved_end() && !options_.without.within_lease) {
    return absl::UnavailableError(absl::StrCat("timestamp ", timestamp.nanoseconds(),
                                               " is not inside the lease, which ends ",
                                               (timestamp - saved_end()).count(), " ns before"));
  }
  return absl::OkStatus();
}

absl::StatusOr<Proposed> Replica::Append(Entry entry, Timestamp at_least, const Moment& moment) {
  Leadership& leader = *leadership_;
  entry.timestamp = std::max(at_least, leader.last_timestamp + Duration(1));
  RETURN_IF_ERROR(CheckMayAssign(entry.timestamp, moment));
  const uint64_t open_slots = leader.next().value() - 1 - window_.base().value();
  if (open_slots >= options_.open_slots_max ||
      window_.open_bytes() + leader.unsent_bytes + entry.bytes() > options_.open_bytes_max) {
    ++counts_.overloaded;
    return absl::ResourceExhaustedError(absl::StrCat("overloaded: ", open_slots, " slots with ",
                                                     window_.open_bytes() + leader.unsent_bytes,
                                                     " bytes are open"));
  }
  const Proposed proposed{leader.ballot, leader.next(), entry.timestamp};
  leader.last_timestamp = entry.timestamp;
  leader.unsent_bytes += entry.bytes();
  leader.unsent.push_back(std::move(entry));
  return proposed;
}

absl::StatusOr<Proposed> Replica::Propose(std::string command, Timestamp at_least,
                                          const Moment& moment) {
  RETURN_IF_ERROR(CheckMayAssign(at_least, moment));
  if (leadership_->reconfiguring) {
    return absl::UnavailableError("the members of the group are being changed");
  }
  // A leader that has promised nothing for a whole lease has rested. The entry needs a recent time.
  if (leadership_->last_timestamp + options_.lease + moment.lease_slack < moment.now.earliest) {
    at_least = std::max(at_least, moment.now.earliest);
  }
  return Append({.kind = EntryKind::kCommand,
                 .timestamp = {},
                 .command = std::make_shared<const std::string>(std::move(command)),
                 .configuration = nullptr},
                at_least, moment);
}

absl::Status Replica::Pin(Timestamp timestamp, const Moment& moment) {
  RETURN_IF_ERROR(CheckMayAssign(timestamp, moment));
  leadership_->last_timestamp = std::max(leadership_->last_timestamp, timestamp);
  return absl::OkStatus();
}

absl::Status Replica::PromiseToAll(Timestamp timestamp, const Moment& moment) {
  RETURN_IF_ERROR(Pin(timestamp, moment));
  if (!leadership_->second_wave.entries.empty()) TellChosen(moment);
  leadership_->MarkAnnounced(chosen_through());
  SendToOthers(NewAccept());
  return absl::OkStatus();
}

Timestamp Replica::LeaderSafeTime(Slot applied) const {
  if (role_ != Role::kLeading) return Timestamp::Min();
  const Leadership& leader = *leadership_;
  const Slot next(applied.value() + 1);
  if (next >= leader.next()) return leader.last_timestamp;
  if (next >= leader.unsent_from) {
    return leader.unsent[next.value() - leader.unsent_from.value()].timestamp - Duration(1);
  }
  const AcceptedEntry* const entry = window_.Find(next);
  return entry == nullptr ? Timestamp::Min() : entry->entry.timestamp - Duration(1);
}

absl::Status Replica::Guard(Timestamp timestamp, const Moment& moment) {
  // Within the lease no other leader assigns anything (PX-DISJOINT, PX-CEILING), unless this one
  // hands over: see FinishAbdication().
  RETURN_IF_ERROR(CheckMayAssign(timestamp, moment));
  leadership_->guarded = std::max(leadership_->guarded, timestamp);
  return absl::OkStatus();
}

void Replica::ShortenGuard(Timestamp needed, const Moment& moment) {
  // An expired guard still binds a successor whose clock is wrong (PX-CEILING).
  const Timestamp end = std::max(needed, moment.now.earliest);
  if (!leadership_ || end >= leadership_->guarded) return;
  leadership_->guarded = end;
  wake_ = MonotonicTime::Min();
}

// --- Membership ---

bool Replica::MayDismiss() const {
  if (!leadership_) return false;
  std::set<ReplicaId> know;
  for (const auto& [replica, peer] : leadership_->peers) {
    if (peer.durable_through >= hard_state().configuration_slot) know.insert(replica);
  }
  return configuration().HasMajority(know);
}

void Replica::Dismiss() {
  if (leadership_->leaving.empty() || !MayDismiss()) return;
  for (const ReplicaId replica : std::exchange(leadership_->leaving, {})) {
    outbox_.Send(replica, Removed{hard_state().configuration_slot});
  }
}

bool Replica::HasLogDurably(const Configuration& next, const Moment& moment) const {
  std::set<ReplicaId> have;
  for (const Member& member : next.members()) {
    const Peer* const peer = FindPeer(member.replica);
    const bool has = peer != nullptr && peer->durable_through >= chosen_through() &&
                     moment.monotonic - peer->heard_at <= options_.renew_every * 2;
    if (has) have.insert(member.replica);
    // A learner becomes a voter when it has caught up.
    if (!has && member.voter && !configuration().IsVoter(member.replica)) return false;
  }
  return next.HasMajority(have);
}

absl::StatusOr<Proposed> Replica::Reconfigure(Configuration next, const Moment& moment) {
  RETURN_IF_ERROR(CheckMayAssign(Timestamp::Min(), moment));
  RETURN_IF_ERROR(configuration().CheckStepTo(next));
  if (!next.IsVoter(self())) {
    return absl::InvalidArgumentError("a leader does not remove itself: hand over first");
  }
  // PX-RECONFIG, alpha = 1: earlier slots are chosen by the old members, later slots by the new. A
  // new majority must have the whole log on disk, because old members may delete theirs.
  // PX-CEILING: the votes of a new majority must expire above every promised timestamp, so that the
  // next leader learns the ceiling even without the old members.
  const bool ready = !leadership_->reconfiguring && Drained() && HasLogDurably(next, moment) &&
                     leadership_->votes.SavedEnd(next) > leadership_->s_max();
  if (!ready) {
    // Renew now: the replies bring the members' progress and fresh votes.
    leadership_->renew_at = MonotonicTime::Min();
    wake_ = MonotonicTime::Min();
    return absl::AbortedError("slots are open, or the new members do not have the log yet");
  }
  const auto members = std::make_shared<const Configuration>(std::move(next));
  ASSIGN_OR_RETURN(const Proposed proposed, Append({.kind = EntryKind::kConfiguration,
                                                    .timestamp = {},
                                                    .command = nullptr,
                                                    .configuration = members},
                                                   moment.now.latest, moment));
  leadership_->reconfiguring = {proposed.slot, members};
  return proposed;
}

// --- Handing over ---

absl::Status Replica::Abdicate(ReplicaId successor, const Moment& moment) {
  RETURN_IF_ERROR(CheckMayAssign(Timestamp::Min(), moment));
  if (successor == self() || !configuration().IsVoter(successor)) {
    return absl::InvalidArgumentError(
        absl::StrCat("replica ", successor.value(), " is not another voter of the group"));
  }
  if (!configuration().MayLead(successor)) {
    return absl::InvalidArgumentError(
        absl::StrCat("replica ", successor.value(), " is a witness, which never leads"));
  }
  if (leadership_->reconfiguring) {
    return absl::AbortedError("the members of the group are being changed");
  }
  role_ = Role::kAbdicating;
  leadership_->successor = successor;
  leadership_->abdicate_by = moment.monotonic + CandidacyMax(moment);
  // Renew now, to announce the chosen slots to the successor.
  leadership_->renew_at = MonotonicTime::Min();
  wake_ = MonotonicTime::Min();
  return absl::OkStatus();
}

void Replica::FinishAbdication(const Moment& moment) {
  Leadership& leader = *leadership_;
  WakeBy(leader.abdicate_by);
  const Peer* const peer = FindPeer(*leader.successor);
  if (!Drained() || peer == nullptr || peer->durable_through < chosen_through()) {
    // A renewal announces the chosen slots, and the successor's reply reports its progress.
    if (leader.told_chosen < chosen_through() && !Stalled(moment)) Renew(moment);
    if (!leadership_ || moment.monotonic < leader.abdicate_by) return;
    // The successor is too slow. Cancel the hand-over, since it blocks requests.
    role_ = Role::kLeading;
    leader.successor.reset();
    return;
  }
  // PX-ABDICATE: s_max must have certainly passed before another leader assigns timestamps.
  const Timestamp s_max = leader.s_max();
  if (moment.now.earliest <= s_max && !options_.without.abdicate) {
    return WakeBy(moment.monotonic + (s_max - moment.now.earliest) + Duration(1));
  }
  const Release release{.released = {leader.ballot, s_max},
                        .successor = *leader.successor,
                        .last_slot = chosen_through()};
  // Learners hold votes too. One that stayed would become the ceiling of a later election.
  for (const Member& member : configuration().members()) {
    if (member.replica != self()) outbox_.Send(member.replica, release);
  }
  acceptor_.Handle(release);
  StepDown();
  StandIn(CandidacyMax(moment) + Jitter(), moment);
}

}  // namespace paxos
