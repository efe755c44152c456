#include "paxos/kernel/peer.h"

#include <cstddef>
#include <vector>

namespace paxos {
namespace {

// Reply times that differ by at most this much count as a tie.
constexpr Duration kAboutAsFast = std::chrono::microseconds(500);

}  // namespace

void AnswerTime::Answered(Slot last, MonotonicTime now) {
  if (!open_ || last < open_->last) return;
  const Duration taken = now - open_->at;
  open_.reset();
  // Move the estimate in small steps, so that one slow reply changes it little.
  if (!usual_) usual_ = taken;
  const Duration step = *usual_ / 16 + Duration(1);
  *usual_ = taken < *usual_ ? *usual_ - step : *usual_ + step;
}

void ChooseFirstWave(const Configuration& configuration, ReplicaId self, MonotonicTime now,
                     Peers* peers) {
  struct Voter {
    Duration time;
    runtime::NodeId node;
    Peer* peer;
  };
  std::vector<Voter> voters;
  for (const Member& member : configuration.members()) {
    if (!member.voter || member.replica == self) continue;
    const auto peer = peers->find(member.replica);
    if (peer == peers->end()) return;
    const std::optional<Duration> time = peer->second.answers.Expect(now);
    if (!time) return;
    voters.push_back({*time, member.node, &peer->second});
  }
  size_t needed = configuration.majority() - 1;
  if (needed == 0 || needed > voters.size()) return;
  std::ranges::sort(voters, {}, &Voter::time);
  const Duration fast = voters[needed - 1].time;
  const auto slow = std::ranges::find_if(voters, [fast](const Voter& voter) {
    return voter.time > std::min(2 * fast, fast + kAboutAsFast);
  });
  std::sort(voters.begin(), slow, [](const Voter& a, const Voter& b) { return a.node > b.node; });
  for (auto& [replica, peer] : *peers) peer.first_wave = false;
  for (size_t i = 0; i < needed; ++i) voters[i].peer->first_wave = true;
}

Slot TruncatedByAll(const Configuration& configuration, const Peers& peers) {
  std::optional<Slot> lowest;
  for (const Member& member : configuration.members()) {
    if (member.role != MemberRole::kFull) continue;
    const auto peer = peers.find(member.replica);
    const Slot truncated = peer == peers.end() ? Slot() : peer->second.truncated_through;
    if (!lowest || truncated < *lowest) lowest = truncated;
  }
  return lowest.value_or(Slot());
}

}  // namespace paxos
