// Joint lease renewal for the idle (quiet) leaders of a node. It has the effect of Renew() and its
// replies, but needs no disk write per group.
#include <algorithm>

#include "paxos/kernel/replica.h"

namespace paxos {

bool Replica::IsQuiet(const Moment& moment) const {
  if (role_ != Role::kLeading || !moment.time_safe || !Drained() || behind_since_) return false;
  const Leadership& leader = *leadership_;
  if (leader.told_chosen < chosen_through() || leader.reconfiguring || !leader.leaving.empty()) {
    return false;
  }
  // If the lease has expired or the last renewal brought no votes, the leader renews on its own.
  const Duration usual = options_.lease - 2 * options_.renew_every;
  const Duration left = leader.votes.FullEnd(configuration()) - moment.now.latest;
  if (left <= std::max(usual, Duration(0)) || !leads(moment)) return false;
  // Keep ticking while another member is preferred, to hand over as soon as it is healthy.
  if (preferred_ != ReplicaId() && preferred_ != self()) return false;
  return std::ranges::all_of(configuration().members(), [&](const Member& member) {
    if (member.replica == self()) return true;
    const Peer* const peer = FindPeer(member.replica);
    return peer != nullptr && peer->durable_through >= chosen_through();
  });
}

std::optional<Renewal> Replica::RenewTogether(const JointRequest& request, const Moment& moment) {
  // PX-WITHIN-LEASE: IsQuiet() ensures that the lease extends past the joint promise.
  if (!IsQuiet(moment)) return std::nullopt;
  // PX-CEILING: after a rest, the saved part of the lease may end before that promise.
  if (request.promise >= saved_end()) return std::nullopt;
  // PX-SLACK: only Renew() can ask a learner for a shorter vote than the others.
  if (request.vote.length > options_.lease &&
      std::ranges::any_of(configuration().members(), &Member::learner)) {
    return std::nullopt;
  }
  const Renewal renewal{leadership_->ballot, chosen_through()};
  if (!Extend(renewal, request, moment)) return std::nullopt;
  leadership_->last_timestamp = std::max(leadership_->last_timestamp, request.promise);
  // Fall back to an ordinary renewal if no joint renewal happens before then.
  leadership_->renew_at = moment.monotonic + 2 * options_.renew_every;
  wake_ = leadership_->renew_at;
  return renewal;
}

bool Replica::Extend(const Renewal& renewal, const JointRequest& request, const Moment& moment) {
  const bool leads_itself = leadership_ && leadership_->ballot == renewal.ballot;
  // PX-DURABLE: the joint record saves only the expiry, so the vote's holder must be on disk
  // already.
  if (!outbox_.idle() || !installed_ || behind_since_ || candidacy_ ||
      chosen_through() != renewal.chosen_through || leads_itself != leadership_.has_value() ||
      !acceptor_.Extend(renewal, request, moment)) {
    return false;
  }
  if (!leadership_) {
    stand_at_.reset();
    wake_ = moment.monotonic + acceptor_.HeldFor(moment);
  }
  return true;
}

void Replica::Extended(ReplicaId voter, Ballot ballot, Timestamp expiry, const HeldSupport& support,
                       const Moment& moment) {
  if (!leadership_ || leadership_->ballot != ballot) return;
  if (configuration().Find(voter) == nullptr) return;
  leadership_->peers[voter].heard_at = moment.monotonic;
  leadership_->votes.CountWith(
      voter, options_.without.lease ? moment.now.latest + options_.lease : expiry, support);
}

void Replica::ExtendedAtRest(ReplicaId voter, Ballot ballot, Timestamp expiry,
                             const HeldSupport& support, const Moment& moment) {
  if (!leadership_ || leadership_->ballot != ballot) return;
  if (configuration().Find(voter) == nullptr) return;
  leadership_->peers[voter].heard_at = moment.monotonic;
  leadership_->rested = true;
  // PX-CEILING: a crash may erase this renewal, so no timestamp may rely on it.
  leadership_->votes.CountUnsaved(voter, expiry, support);
}

bool Replica::Wake() {
  if (!leadership_ || !leadership_->rested || saved_end() >= lease_end()) return false;
  leadership_->rested = false;
  AnnounceChosen();
  return true;
}

bool Replica::NeedsSavedRenewal(const Moment& moment) const {
  const Timestamp saved = saved_end();
  return saved < moment.now.latest + options_.renew_every / 2 && saved < lease_end();
}

bool Replica::SupportWithdrawn(SupportId id, VoteEnd end) {
  if (!acceptor_.Withdraw(id, end)) return false;
  wake_ = MonotonicTime::Min();
  return true;
}

}  // namespace paxos
