#include "paxos/kernel/lease_count.h"

#include <algorithm>
#include <array>
#include <functional>

namespace paxos {

runtime::Timestamp LeaseCount::Counted::End() const {
  return support == nullptr ? firm : std::max(firm, std::min(resting, *support));
}

void LeaseCount::Count(ReplicaId voter, runtime::Timestamp expiry) {
  Counted& vote = votes_[voter];
  vote.firm = std::max(vote.firm, expiry);
}

void LeaseCount::CountWith(ReplicaId voter, runtime::Timestamp expiry, const HeldSupport& support) {
  if (support.id != SupportId() && support.expiry == nullptr) return;
  Counted& vote = votes_[voter];
  vote.saved = std::max(vote.saved, expiry);
  if (support.id == SupportId()) return Count(voter, expiry);
  if (support.expiry != vote.support) {
    vote = {.firm = vote.End(), .support = support.expiry, .saved = vote.saved};
  }
  vote.resting = std::max(vote.resting, expiry);
}

void LeaseCount::CountUnsaved(ReplicaId voter, runtime::Timestamp expiry,
                              const HeldSupport& support) {
  Counted& vote = votes_[voter];
  const runtime::Timestamp saved = std::min(vote.saved, std::max(vote.firm, vote.resting));
  CountWith(voter, expiry, support);
  vote.saved = saved;
}

runtime::Timestamp LeaseCount::End(const Configuration& configuration) const {
  // Returns when fewer than `needed` votes remain, with or without those of a pair.
  const auto end_of = [&](size_t needed, bool with_pair) {
    std::array<runtime::Timestamp, Configuration::kMembersMax> ends;
    size_t count = 0;
    for (const auto& [voter, vote] : votes_) {
      const Member* const member = configuration.Find(voter);
      if (member == nullptr || !member->voter || (member->paired && !with_pair)) continue;
      ends[count++] = vote.End();
    }
    if (count < needed) return runtime::Timestamp::Min();
    std::sort(ends.begin(), ends.begin() + count, std::greater<>());
    return ends[needed - 1];
  };
  const runtime::Timestamp end = end_of(configuration.majority(), /*with_pair=*/true);
  if (!configuration.joint()) return end;
  return std::max(end, end_of(configuration.majority() - 1, /*with_pair=*/false));
}

runtime::Timestamp LeaseCount::SavedEnd(const Configuration& configuration) const {
  const auto is_saved = [](const auto& one) { return one.second.saved >= one.second.End(); };
  if (std::ranges::all_of(votes_, is_saved)) return End(configuration);
  LeaseCount saved;
  for (const auto& [voter, vote] : votes_) saved.Count(voter, std::min(vote.saved, vote.End()));
  return saved.End(configuration);
}

runtime::Timestamp LeaseCount::FullEnd(const Configuration& configuration) const {
  LeaseCount full;
  for (const auto& [voter, vote] : votes_) full.Count(voter, std::max(vote.firm, vote.resting));
  return full.End(configuration);
}

runtime::Timestamp LeaseCount::EndOf(ReplicaId voter) const {
  const auto vote = votes_.find(voter);
  return vote == votes_.end() ? runtime::Timestamp::Min() : vote->second.End();
}

}  // namespace paxos
