// When a leader sends entries, and news of chosen slots, to each member. The first wave gets a
// proposal at once. The second wave follows soon, or once in each period if its members may lag
// (PX-LAG). All of this only delays messages, so no safety rule depends on it.
#include <algorithm>
#include <utility>

#include "paxos/kernel/replica.h"

namespace paxos {

void Replica::HoldLast(MonotonicTime now) {
  if (leadership_->held++ == 0) leadership_->held_until = now + options_.tell_after;
}

bool Replica::SendHeld() { return leadership_ && std::exchange(leadership_->held, 0) > 0; }

bool Replica::KeepHolding(const Moment& moment) {
  Leadership& leader = *leadership_;
  if (leader.held == 0) return false;
  const bool holds = leader.held == leader.unsent.size() && role_ == Role::kLeading &&
                     moment.monotonic < leader.held_until;
  if (holds) {
    WakeBy(leader.held_until);
  } else {
    leader.held = 0;
  }
  return holds;
}

void Replica::SendProposals(ReplicaId to, const Accept& accept, Peer* peer, const Moment& moment) {
  peer->answers.Asked(Slot(accept.first.value() + accept.entries.size() - 1), moment.monotonic);
  // A silent peer gets only heartbeats, and nothing is queued for it. It fetches the missed entries
  // when it returns.
  if (moment.monotonic - peer->heard_at <= options_.renew_every * 2) outbox_.Send(to, accept);
}

void Replica::SendInWaves(const Accept& accept, size_t bytes, const Moment& moment) {
  Leadership& leader = *leadership_;
  bool all = true;
  for (const Member& member : configuration().members()) {
    if (member.replica == self()) continue;
    Peer& peer =
        leader.peers.try_emplace(member.replica, Peer{.heard_at = moment.monotonic}).first->second;
    if (peer.first_wave) SendProposals(member.replica, accept, &peer, moment);
    all = all && peer.first_wave;
  }
  if (all) return;
  SecondWave& wave = leader.second_wave;
  if (wave.entries.empty()) wave.first = accept.first;
  wave.entries.insert(wave.entries.end(), accept.entries.begin(), accept.entries.end());
  wave.bytes += bytes;
  if (wave.bytes >= options_.message_bytes_max) TellChosen(moment);
}

void Replica::TellChosen(const Moment& moment) {
  Leadership& leader = *leadership_;
  const Accept news = NewAccept();
  Accept proposals = news;
  SecondWave wave = std::exchange(leader.second_wave, {});
  proposals.first = wave.first;
  proposals.entries = std::move(wave.entries);
  for (const Member& member : configuration().members()) {
    if (member.replica == self()) continue;
    const auto peer = leader.peers.find(member.replica);
    const bool second = peer != leader.peers.end() && !peer->second.first_wave;
    if (second && !proposals.entries.empty()) {
      SendProposals(member.replica, proposals, &peer->second, moment);
    } else if (leader.told_chosen < chosen_through() || (second && wave.lags_until)) {
      outbox_.Send(member.replica, news);
    }
  }
  leader.MarkAnnounced(chosen_through());
  ChooseFirstWave(configuration(), self(), moment.monotonic, &leader.peers);
}

void Replica::TellChosenInTime(const Moment& moment) {
  Leadership& leader = *leadership_;
  SecondWave& wave = leader.second_wave;
  if (leader.told_chosen >= chosen_through() && wave.entries.empty() && !wave.lags_until) return;
  const MonotonicTime now = moment.monotonic;
  if (!leader.tell_by) leader.tell_by = EndOfPeriod(now + options_.tell_after, options_.tell_after);
  const bool lags = SecondWaveMayLag();
  if (lags && !wave.lags_until) wave.lags_until = EndOfPeriod(now, options_.lag_period);
  const MonotonicTime due = lags ? std::min(*wave.lags_until, FirstWaveLateAt()) : *leader.tell_by;
  if (now >= due) return TellChosen(moment);
  WakeBy(due);
  if (lags) TellFirstWaveInTime(moment);
}

void Replica::TellFirstWaveInTime(const Moment& moment) {
  Leadership& leader = *leadership_;
  const auto waits = [this](const Peers::value_type& one) {
    return one.first != self() && !one.second.may_lag;
  };
  if (leader.told_chosen >= chosen_through() || std::ranges::none_of(leader.peers, waits)) return;
  if (moment.monotonic < *leader.tell_by) return WakeBy(*leader.tell_by);
  const Accept news = NewAccept();
  for (const auto& [replica, peer] : leader.peers) {
    if (replica != self() && peer.first_wave) outbox_.Send(replica, news);
  }
  leader.told_chosen = chosen_through();
  leader.tell_by.reset();
}

bool Replica::SecondWaveMayLag() const {
  const Leadership& leader = *leadership_;
  // The wave must fit into a member's window, beside what that has yet to apply.
  if (role_ != Role::kLeading || leader.second_wave.entries.size() > options_.open_slots_max / 2 ||
      leader.second_wave.bytes > options_.open_bytes_max / 2) {
    return false;
  }
  bool any = false;
  for (const auto& [replica, peer] : leader.peers) {
    if (replica != self() && !peer.first_wave && !peer.may_lag) return false;
    any = any || peer.may_lag;
  }
  return any;
}

MonotonicTime Replica::FirstWaveLateAt() const {
  const Leadership& leader = *leadership_;
  const bool in_flight = leader.unsent_from > Next(chosen_through());
  if (leader.second_wave.entries.empty() || !in_flight) return MonotonicTime::Max();
  Duration usual{};
  for (const auto& [replica, peer] : leader.peers) {
    if (peer.first_wave) usual = std::max(usual, peer.answers.usual());
  }
  // Rounding lets many proposals share one timer.
  return EndOfPeriod(leader.progress_at + usual + std::max(usual, options_.tell_after),
                     options_.tell_after);
}

void Replica::EndLag(Ballot ballot) {
  outbox_.Send(ballot.replica, Accepted{.ballot = ballot,
                                        .first = Slot(),
                                        .vote_expiry = std::nullopt,
                                        .durable_through = Slot()});
}

}  // namespace paxos
