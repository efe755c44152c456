#include "paxos/kernel/lease_count.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

namespace paxos {

runtime::Timestamp LeaseCount::Counted::End() const {
  return support == nullptr ? firm : std::max(firm, std::min(resting, *support));
}

LeaseCount::Counted& LeaseCount::VoteOf(ReplicaId voter) {
  const auto place = std::ranges::lower_bound(votes_, voter, {}, &Counted::voter);
  if (place != votes_.end() && place->voter == voter) return *place;
  return *votes_.insert(place, Counted{.voter = voter});
}

void LeaseCount::Count(ReplicaId voter, runtime::Timestamp expiry) {
  Counted& vote = VoteOf(voter);
  vote.firm = std::max(vote.firm, expiry);
}

void LeaseCount::CountWith(ReplicaId voter, runtime::Timestamp expiry, const HeldSupport& support) {
  if (support.id != SupportId() && support.expiry == nullptr) return;
  Counted& vote = VoteOf(voter);
  vote.saved = std::max(vote.saved, expiry);
  if (support.id == SupportId()) return Count(voter, expiry);
  if (support.expiry != vote.support) {
    vote = {.voter = voter, .firm = vote.End(), .support = support.expiry, .saved = vote.saved};
  }
  vote.resting = std::max(vote.resting, expiry);
}

void LeaseCount::CountUnsaved(ReplicaId voter, runtime::Timestamp expiry,
                              const HeldSupport& support) {
  Counted& vote = VoteOf(voter);
  const runtime::Timestamp saved = std::min(vote.saved, std::max(vote.firm, vote.resting));
  CountWith(voter, expiry, support);
  vote.saved = saved;
}

template <typename Expiry>
runtime::Timestamp LeaseCount::EndBy(const Configuration& configuration, Expiry expiry) const {
  // Returns when fewer than `needed` votes remain, with or without those of a pair.
  const auto end_of = [&](size_t needed, bool with_pair) {
    std::array<int64_t, Configuration::kMembersMax> ends;  // The latest comes first.
    size_t count = 0;
    for (const Member& member : configuration.members()) {
      if (!member.voter || (member.paired && !with_pair)) continue;
      const auto vote = std::ranges::find(votes_, member.replica, &Counted::voter);
      if (vote == votes_.end()) continue;
      const int64_t end = expiry(*vote).nanoseconds();
      size_t place = count++;
      for (; place > 0 && ends[place - 1] < end; --place) ends[place] = ends[place - 1];
      ends[place] = end;
    }
    return count < needed ? runtime::Timestamp::Min() : runtime::Timestamp(ends[needed - 1]);
  };
  const runtime::Timestamp end = end_of(configuration.majority(), /*with_pair=*/true);
  if (!configuration.joint()) return end;
  return std::max(end, end_of(configuration.majority() - 1, /*with_pair=*/false));
}

runtime::Timestamp LeaseCount::End(const Configuration& configuration) const {
  return EndBy(configuration, [](const Counted& vote) { return vote.End(); });
}

runtime::Timestamp LeaseCount::SavedEnd(const Configuration& configuration) const {
  return EndBy(configuration, [](const Counted& vote) { return std::min(vote.saved, vote.End()); });
}

runtime::Timestamp LeaseCount::FullEnd(const Configuration& configuration) const {
  return EndBy(configuration,
               [](const Counted& vote) { return std::max(vote.firm, vote.resting); });
}

runtime::Timestamp LeaseCount::EndOf(ReplicaId voter) const {
  const auto vote = std::ranges::find(votes_, voter, &Counted::voter);
  return vote == votes_.end() ? runtime::Timestamp::Min() : vote->End();
}

}  // namespace paxos
