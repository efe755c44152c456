#include "runtime/relay/routes.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/experiments.h"

namespace runtime {
namespace {

// The times are those for near peers. A route with a pending call and no reply for this long is
// probed.
constexpr Duration kSuspectAfter = std::chrono::milliseconds(250);
// The lead of the direct link over a relay. The current relay leads the others by twice as much.
constexpr Duration kHeadStart = std::chrono::milliseconds(150);
// A relay that has answered waits this long for the direct ping. When the peer or this node resumes
// after a pause, all answers arrive together and their order means nothing.
constexpr Duration kDirectGrace = std::chrono::milliseconds(100);
// All pings of a probe end together, so that none outlasts the direct one.
constexpr Duration kProbeMax = std::chrono::milliseconds(1500);
constexpr Duration kProbePause = std::chrono::milliseconds(250);
// Nodes that one probe considers as relays. The next probe continues with the following ones.
constexpr size_t kCandidatesPerProbe = 4;
// How often the farthest peer is searched for.
constexpr Duration kSumUpEvery = std::chrono::milliseconds(250);

}  // namespace

Routes::PendingCall::PendingCall(Routes* routes, NodeId peer, Lane lane, CancelScope* parent)
    : routes_(*routes),
      route_(routes->routes_.at(peer)),
      hop_(route_.hop),
      lane_(lane),
      begin_(Now()),
      scope_(parent) {
  route_.calls.push_back(*this);
  Executor::Current().StartTimer(*this, begin_ + kSuspectAfter + 2 * route_.round_trip.value());
}

void Routes::PendingCall::Fire() {
  routes_.Suspect(&route_);
  Executor::Current().StartTimer(*this, Now() + kProbePause / 2);
}

void Routes::PendingCall::Ended(const absl::Status& status) {
  if (status.ok()) {
    routes_.Measure(&route_, Now() - begin_);
    route_.trusted_until = Now() + kSuspectAfter + route_.round_trip.value();
  } else if (!absl::IsCancelled(status)) {
    routes_.Suspect(&route_);
  }
}

Routes::Routes(World* world, Ping ping)
    : world_(*world),
      ping_(std::move(ping)),
      relayed_peers_(world->metrics().GetGauge(
          "isochron_peers_relayed", "Peers that this node reaches only through another node", {})),
      monitors_(Executor::Current()) {}

void Routes::SetNodes(std::vector<NodeId> nodes) {
  std::erase(nodes, world_.node());
  std::ranges::sort(nodes);
  peers_ = std::move(nodes);
  for (const NodeId peer : peers_) routes_.try_emplace(peer, Route{.peer = peer, .hop = peer});
}

bool Routes::Covers(NodeId peer) const { return std::ranges::binary_search(peers_, peer); }

NodeId Routes::NextHop(NodeId peer) const {
  const auto found = routes_.find(peer);
  return found == routes_.end() ? peer : found->second.hop;
}

void Routes::Measure(Route* route, Duration taken) {
  const MonotonicTime now = Now();
  route->round_trip.Add(taken, now);
  if (now - summed_up_at_ < kSumUpEvery) return;
  summed_up_at_ = now;
  Duration farthest{};
  for (const NodeId peer : peers_)
    farthest = std::max(farthest, routes_.at(peer).round_trip.value());
  round_trip_ = farthest;
}

void Routes::Suspect(Route* route) {
  if (route->monitored || Now() < route->trusted_until || monitors_.closed()) return;
  if (world_.experiments().Without("NET-RELAY")) return;
  route->monitored = true;
  monitors_.Spawn(Monitor(route));
}

Task<void> Routes::Monitor(Route* route) {
  do {
    co_await Probe(route);
  } while ((co_await SleepFor(kProbePause)).ok() && route->hop != route->peer);
  // The node may be closing while the route is still relayed.
  Switch(route, std::nullopt);
  route->monitored = false;
}

struct Routes::Race {
  NodeId peer;
  TaskScope* pings;
  MonotonicTime end;
  std::set<std::pair<NodeId, Lane>> answered = {};  // By hop.
  std::optional<NodeId> winner = {};
};

Task<void> Routes::Probe(Route* route) {
  if (!Covers(route->peer)) co_return Switch(route, std::nullopt);
  TaskScope pings(Executor::Current(), co_await CurrentCancelScope());
  // A relayed ping crosses two links.
  Race race{.peer = route->peer, .pings = &pings, .end = Now() + kProbeMax + 2 * round_trip()};
  pings.Spawn(TryHop(&race, route->peer, Duration(0)));
  Duration delay = kHeadStart;
  if (route->hop != route->peer) {
    pings.Spawn(TryHop(&race, route->hop, delay));
    delay += 2 * kHeadStart;
  }
  for (size_t i = 0; i < std::min(kCandidatesPerProbe, peers_.size()); ++i) {
    const NodeId relay = peers_[route->next_candidate++ % peers_.size()];
    if (relay != route->peer && relay != route->hop) pings.Spawn(TryHop(&race, relay, delay));
  }
  co_await pings.Join();
  Switch(route, race.winner);
  if (route->hop != route->peer) EndStrandedCalls(route, race);
}

Task<void> Routes::TryHop(Race* race, NodeId hop, Duration delay) {
  if (!(co_await SleepFor(delay)).ok()) co_return;
  // Each lane has its own connection, and they do not recover at the same moment.
  std::vector<Task<bool>> lanes;
  for (const Lane lane : {Lane::kShared, Lane::kOwn}) lanes.push_back(TryLane(race, hop, lane));
  const std::vector<bool> answers = co_await WhenAll(std::move(lanes));
  if (std::ranges::count(answers, false) > 0 || race->winner) co_return;
  if (hop != race->peer) {
    // The peer may have started after the first direct ping.
    race->pings->Spawn(TryHop(race, race->peer, Duration(0)));
    if (!(co_await SleepFor(kDirectGrace)).ok()) co_return;
  }
  if (!race->winner) race->winner = hop;
  race->pings->Cancel();
}

Task<bool> Routes::TryLane(Race* race, NodeId hop, Lane lane) {
  const Duration left = race->end - Now();
  if (left <= Duration(0)) co_return false;
  if (!co_await ping_(race->peer, hop, lane, left)) co_return false;
  race->answered.emplace(hop, lane);
  co_return true;
}

void Routes::Switch(Route* route, std::optional<NodeId> winner) {
  const NodeId peer = route->peer;
  const NodeId hop = winner.value_or(peer);
  const NodeId before = std::exchange(route->hop, hop);
  if (hop == before) return;
  if (hop == peer) {
    relayed_peers_.Set(--relayed_);
    world_.log().Write(Severity::kInfo, "network.relay_ended",
                       {{"peer", peer.value()}, {"reachable", winner.has_value()}});
    return;
  }
  if (before == peer) relayed_peers_.Set(++relayed_);
  world_.log().Write(Severity::kWarning, "network.relayed",
                     {{"peer", peer.value()}, {"relay", hop.value()}});
}

// These calls may have arrived, so only their callers can decide to repeat them.
void Routes::EndStrandedCalls(Route* route, const Race& race) {
  const absl::Status broken =
      absl::UnavailableError(absl::StrCat("the link to node ", race.peer.value(), " is down"));
  for (PendingCall& call : route->calls) {
    if (!race.answered.contains({call.hop(), call.lane()})) call.scope().Cancel(broken);
  }
}

}  // namespace runtime
