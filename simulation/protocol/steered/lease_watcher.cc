#include "simulation/protocol/steered/lease_watcher.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "simulation/protocol/steered/node_parts.h"

namespace simulation {

LeaseWatcher::LeaseWatcher(simulated::Universe* universe) : universe_(*universe) {
  universe_.AddWatcher([this] { Watch(); });
}

void LeaseWatcher::Watch() {
  simulated::NodeWorld* const node = universe_.FindNode(universe_.scheduler().active_node());
  const truetime::TrueTime* const truetime = node == nullptr ? nullptr : TrueTimeOf(*node);
  if (truetime == nullptr) return;
  const runtime::Duration epsilon = truetime->Now().epsilon();
  for (const std::shared_ptr<paxos::Group>& group : GroupsOf(*node)) {
    Seen& seen = seen_[{group->id(), group->replica().self()}];
    WatchVote(*group, epsilon, &seen);
    WatchLead(*group, &seen);
  }
}

void LeaseWatcher::WatchVote(const paxos::Group& group, runtime::Duration epsilon, Seen* seen) {
  const paxos::Vote& vote = group.replica().hard_state().vote;
  if (vote.held_until < vote.expiry) {
    Fail("PX-LEASE", group, "will free its vote while the leader still relies on it");
  }
  if (std::exchange(seen->vote, vote) != vote || epsilon > seen->epsilon) seen->epsilon = epsilon;
  if (epsilon >= seen->epsilon / 2 || vote.expiry < universe_.true_time()) return;
  seen->epsilon = epsilon;
  universe_.experiments().Probe("simulation.uncertainty_shrinks_under_vote");
}

void LeaseWatcher::WatchLead(const paxos::Group& group, Seen* seen) {
  constexpr runtime::Duration kEndOfLease = std::chrono::milliseconds(2);
  const bool leads = group.leading().has_value();
  const bool led = std::exchange(seen->led, leads);
  const paxos::LogWindow& window = group.replica().window();
  const bool proposed = std::exchange(seen->last, window.last()) < window.last();
  if (!leads) return;
  if (group.lease_end() <= universe_.true_time()) Fail("PX-LEASE", group, "leads past its lease");
  if (!led) {
    for (const auto& [id, node] : universe_.nodes()) {
      for (const std::shared_ptr<paxos::Group>& other : GroupsOf(*node)) {
        if (other->id() != group.id() || other.get() == &group || !other->leading()) continue;
        Fail("PX-DISJOINT", group, absl::StrCat("leads while node ", id.value(), " does"));
      }
    }
  }
  const paxos::AcceptedEntry* const newest = proposed ? window.Find(window.last()) : nullptr;
  if (newest == nullptr || newest->entry.kind != paxos::EntryKind::kCommand) return;
  const runtime::Duration left = group.lease_end() - newest->entry.timestamp;
  if (left.count() <= 0) Fail("PX-WITHIN-LEASE", group, "assigns a timestamp past its lease");
  if (left < kEndOfLease) universe_.experiments().Probe("simulation.commit_at_end_of_lease");
}

void LeaseWatcher::Fail(absl::string_view rule, const paxos::Group& group, absl::string_view what) {
  universe_.Fail(absl::StrCat(rule, ": replica ", group.replica().self().value(), " of group ",
                              group.id().value(), " ", what));
}

}  // namespace simulation
