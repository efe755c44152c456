#include "simulation/protocol/story/camera.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "paxos/message_batcher.h"
#include "simulation/protocol/frame/host_program.h"
#include "simulation/protocol/frame/time_node.h"
#include "simulation/protocol/story/captions.h"

namespace simulation {

using absl::StrCat;
using runtime::NodeId;
using simulated::Traffic;

namespace {

// A smaller change of an interval is not recorded, in seconds.
constexpr double kClockGrain = 50e-6;
constexpr double kLastMoment = 0.005;  // In seconds.

// Returns null unless the node has a clock with a reading.
const truetime::TrueTime* RunningClockOf(const simulated::NodeWorld& node) {
  const truetime::TrueTime* clock = nullptr;
  if (HostProgram* const host = FindHostProgram(node)) clock = host->FindTrueTime();
  if (auto* const timer = dynamic_cast<TimeNode*>(node.program())) clock = &timer->truetime();
  return clock != nullptr && clock->state() != truetime::ClockState::kWaiting ? clock : nullptr;
}

// Marks the lost messages. A loss that repeats another since the last sentence becomes routine, and
// so does a retransmission of Paxos that fares like the original.
void MarkLosses(std::vector<StoryEvent>* events) {
  std::set<std::string> losses;
  std::set<std::string> transmissions;
  for (StoryEvent& event : *events) {
    if (event.kind == StoryEvent::Kind::kSentence) losses.clear();
    event.lost = event.travels() && !event.arrives;
    const std::string way = StrCat(event.from, event.to, event.label, event.shard);
    if (event.kind == StoryEvent::Kind::kPaxos)
      event.routine |= !transmissions.insert(StrCat(way, event.detail, event.lost)).second;
    if (event.lost && !event.routine) event.routine = !losses.insert(way).second;
  }
}

}  // namespace

Camera::Camera(simulated::Universe* universe) : universe_(*universe) { Look(); }

double Camera::now() const { return SecondsOf(universe_.true_time()); }

std::string Camera::ClockCaption(NodeId node) const {
  const truetime::TrueTime* const clock = RunningClockOf(universe_.node(node));
  return clock == nullptr ? "" : "clock " + CaptionOf(clock->Now());
}

void Camera::Add(StoryEvent event) {
  event.seconds = now();
  if (event.kind == StoryEvent::Kind::kFault) fault_at_ = event.seconds;
  for (const auto& [node, sight] : nodes_) {
    const bool at_node = event.from == LaneOf(node) || event.to == LaneOf(node);
    if (at_node && event.kind == StoryEvent::Kind::kClient) event.detail = ClockCaption(node);
  }
  film_.events.push_back(std::move(event));
}

Film Camera::Finish() && {
  // A message that left in the film's last moment has no fate to show.
  for (const auto& [link, flights] : flights_) {
    for (const Flight& flight : flights) {
      for (size_t i = flight.first; i < flight.end; ++i)
        film_.events[i].routine |=
            film_.events[i].seconds > film_.events.back().seconds - kLastMoment;
    }
  }
  // A node's decision is seen only after the event in which it has sent the messages about it.
  std::multimap<std::pair<double, bool>, StoryEvent> sorted;
  for (StoryEvent& event : std::exchange(film_.events, {})) {
    const std::pair key(event.seconds, event.travels());
    sorted.emplace(key, std::move(event));
  }
  for (auto& [key, event] : sorted) film_.events.push_back(std::move(event));
  MarkLosses(&film_.events);
  return std::move(film_);
}

// --- Traffic ---

void Camera::Departed(const Traffic& traffic) {
  Flight flight{traffic.kind, traffic.number, "", film_.events.size(), 0};
  std::vector<StoryEvent> events;
  if (traffic.kind == Traffic::Kind::kMessage) {
    // The higher bits name the host (paxos/routing.h).
    if (static_cast<uint16_t>(traffic.number) != paxos::kPaxosMessages.value()) return;
    flight.bytes = std::string(traffic.bytes);
    events = CaptionPaxosBatch(traffic.bytes);
  } else if (traffic.kind == Traffic::Kind::kRequest) {
    calls_[{traffic.from, traffic.number}] = {std::string(traffic.method), flight.first};
    events = {CaptionCall(traffic, traffic.method)};
  } else if (const auto call = calls_.extract({traffic.to, traffic.number})) {
    const StoryEvent& request = film_.events[call.mapped().request];
    StoryEvent& reply = events.emplace_back(CaptionCall(traffic, call.mapped().method));
    reply.label = request.label + (traffic.kind == Traffic::Kind::kReply ? ": reply" : ": error");
    reply.shard = request.shard;
    reply.routine = request.routine;
  }
  for (StoryEvent& event : events) {
    event.from = LaneOf(traffic.from);
    event.to = LaneOf(traffic.to);
    Add(std::move(event));
  }
  flight.end = film_.events.size();
  const simulated::NodeWorld* const receiver = universe_.FindNode(traffic.to);
  const bool in_vain = !universe_.wire().links().Reaches(traffic.from, traffic.to) ||
                       receiver == nullptr || !receiver->running();
  if (!in_vain) flights_[{traffic.from, traffic.to}].push_back(std::move(flight));
}

void Camera::Arrived(const Traffic& traffic) {
  std::vector<Flight>& flights = flights_[{traffic.from, traffic.to}];
  const auto flight = std::ranges::find_if(flights, [&traffic](const Flight& one) {
    return one.kind == traffic.kind && one.number == traffic.number &&
           (one.kind != Traffic::Kind::kMessage || one.bytes == traffic.bytes);
  });
  if (flight == flights.end()) return;
  for (size_t i = flight->first; i < flight->end; ++i) film_.events[i].arrives = now();
  flights.erase(flight);
}

void Camera::Dropped(NodeId from, NodeId to, size_t bytes) {
  std::vector<Flight>& flights = flights_[{from, to}];
  const auto last = std::find_if(flights.rbegin(), flights.rend(),
                                 [bytes](const Flight& one) { return one.bytes.size() == bytes; });
  if (last != flights.rend()) flights.erase(std::prev(last.base()));
}

// --- Nodes ---

void Camera::Look() {
  for (const auto& [id, node] : universe_.nodes()) {
    if (id == NodeId()) continue;
    LookAtNode(*node);
    const HostProgram* const program = FindHostProgram(*node);
    if (program == nullptr || program->host() == nullptr) continue;
    for (const auto& group : program->groups()) {
      const uint64_t shard = group->id().value();
      const auto known = replicas_.try_emplace({id, shard}, KnownReplica{id, shard}).first;
      // A replica leads because a slot is chosen, and proposes because it has won.
      if (group->replica().leading_ballot()) LookAtLog(group->replica(), &known->second);
      LookAtReplica(*group, &known->second);
      LookAtLog(group->replica(), &known->second);
    }
  }
  fault_at_.reset();
}

void Camera::LookAtNode(const simulated::NodeWorld& node) {
  const NodeId id = node.node();
  NodeSight sight{"up", {}};
  if (const truetime::TrueTime* const clock = RunningClockOf(node)) {
    if (clock->state() != truetime::ClockState::kSynchronised)
      sight.condition = StrCat("clock: ", truetime::ClockStateName(clock->state()));
    const truetime::Interval interval = clock->Now();
    const ClockSight ends{SecondsOf(interval.earliest) - now(), SecondsOf(interval.latest) - now()};
    ClockSight& known = clocks_[id];
    if (std::abs(ends.earliest - known.earliest) + std::abs(ends.latest - known.latest) >
        kClockGrain) {
      known = ends;
      film_.clocks.push_back({now(), id.value(), 0, ends});
    }
  }
  if (node.paused()) sight.condition = "paused";
  if (!node.running()) sight.condition = "down";
  for (const auto& [peer, world] : universe_.nodes()) {
    if (peer != id && !universe_.wire().links().Reaches(id, peer))
      sight.cannot_reach.push_back(peer.value());
  }
  if (std::exchange(nodes_[id], sight) == sight) return;
  film_.nodes.push_back({fault_at_.value_or(now()), id.value(), 0, sight});
  if (node.running()) return;
  // A crash ends the node's roles, and the traffic on its way to it.
  std::erase_if(flights_, [id](const auto& link) { return link.first.second == id; });
  for (auto& [key, known] : replicas_) {
    if (known.node != id) continue;
    known.sight.role = paxos::RoleName(paxos::Role::kFollower);
    known.sight.lease_end = 0;
    film_.replicas.push_back({now(), id.value(), known.shard, known.sight});
  }
}

// --- Replicas ---

void Camera::Note(const KnownReplica& replica, std::string label, std::string detail,
                  const char* meaning) {
  Add({.kind = StoryEvent::Kind::kNote,
       .from = LaneOf(replica.node),
       .to = LaneOf(replica.node),
       .label = std::move(label),
       .detail = std::move(detail),
       .meaning = meaning,
       .shard = replica.shard});
}

void Camera::LookAtReplica(const paxos::Group& group, KnownReplica* known) {
  const paxos::Replica& replica = group.replica();
  const paxos::Member* const holder =
      replica.configuration().Find(replica.hard_state().vote.holder);
  const ReplicaSight sight{.role = paxos::RoleName(replica.role()),
                           .promised = CaptionOf(replica.hard_state().promised),
                           .votes_for = holder == nullptr ? 0 : holder->node.value(),
                           .vote_end = SecondsOf(replica.acceptor().vote_end().held_until),
                           .lease_end = SecondsOf(replica.lease_end()),
                           .safe_time = SecondsOf(group.PaxosSafeTime()),
                           .applied = replica.applied().value()};
  if (sight == known->sight) return;
  if (sight.role != known->sight.role) NoteRole(sight, known);
  known->sight = sight;
  film_.replicas.push_back({now(), known->node.value(), known->shard, sight});
}

void Camera::NoteRole(const ReplicaSight& sight, KnownReplica* known) {
  const ReplicaSight& before = known->sight;
  const std::string clock = ClockCaption(known->node);
  if (sight.role == "leading") {
    std::string leases = absl::StrFormat("lease until %.4f", sight.lease_end);
    for (const auto& [key, rival] : replicas_) {
      if (&rival == known || rival.shard != known->shard || rival.sight.lease_end <= now())
        continue;
      absl::StrAppendFormat(&leases, "; %s still counts its own until %.4f", LaneOf(rival.node),
                            rival.sight.lease_end);
    }
    Note(*known, StrCat("leads shard ", known->shard, " in ballot ", sight.promised), leases,
         "Its no-op is chosen, and so is every slot before it. From now on, a write needs only "
         "phase 2: one round trip.");
  } else if (sight.role == "abdicating") {
    Note(*known, "begins to hand over", clock, "It waits until all its timestamps have passed.");
  } else if (before.role == "leading" || before.role == "abdicating") {
    Note(*known, StrCat("stops leading shard ", known->shard),
         absl::StrFormat("lease until %.4f; %s", before.lease_end, clock),
         "A leader stops when its lease may have ended, when it meets a higher ballot, or when it "
         "has handed over.");
  } else if (sight.role == "recovering") {
    Note(*known, StrCat("wins ballot ", sight.promised), "",
         "A majority has promised, the candidate included. It must now propose the values that "
         "they reported, and then a no-op of its own.");
  } else if (sight.role == "canvassing" &&
             std::exchange(known->stood_after, sight.promised) != sight.promised) {
    const std::string vote =
        absl::StrFormat("voted for node %d until %.4f; ", sight.votes_for, sight.vote_end);
    Note(*known, "stands for election", (sight.votes_for == 0 ? "" : vote) + clock,
         "No other replica holds its lease vote. It picks a ballot above all that it has seen: a "
         "round, and its own number to break ties.");
  }
}

void Camera::LookAtLog(const paxos::Replica& replica, KnownReplica* known) {
  const paxos::LogWindow& window = replica.window();
  const bool leads = replica.votes() != nullptr;
  const auto record = [&](const SlotSight& sight) {
    film_.slots.push_back({now(), known->node.value(), known->shard, sight});
  };
  std::erase_if(known->open_slots, [&](const auto& open) {
    const SlotSight& sight = open.second;
    if (window.Find(paxos::Slot(sight.slot)) != nullptr) return false;
    if (!sight.chosen || sight.slot > window.base().value()) {
      record({.slot = sight.slot});  // A crash has lost it, or a snapshot has skipped it.
    } else if (leads && sight.value.starts_with("commit")) {
      Note(*known, StrCat("applies slot ", sight.slot), ClockCaption(known->node),
           "The rows become visible. Commit wait allows that only when the clock's whole interval "
           "is past the commit timestamp.");
    }
    return true;
  });
  for (const paxos::AcceptedEntry& accepted : window.AcceptedAfter(window.base())) {
    const uint64_t slot = accepted.slot.value();
    SlotSight& sight = known->open_slots[slot];
    const double timestamp = SecondsOf(accepted.entry.timestamp);
    if (sight.ballot != CaptionOf(accepted.ballot) || sight.timestamp != timestamp) {
      sight = {slot, CaptionOf(accepted.entry), CaptionOf(accepted.ballot), timestamp, false};
      record(sight);
      if (leads) {
        Note(*known, StrCat("proposes slot ", slot, ": ", sight.value),
             "timestamp " + CaptionOf(accepted.entry.timestamp),
             "The leader accepts the value itself. It is not chosen yet, and may still be lost.");
      }
    }
    if (std::exchange(sight.chosen, window.IsChosen(accepted.slot)) == sight.chosen) continue;
    record(sight);
    if (leads && sight.chosen) {
      Note(*known, StrCat("counts slot ", slot, " as chosen"), "",
           "That takes the acceptances of a majority. Any two majorities share a replica, so every "
           "later leader will hear of such a value.");
    }
  }
}

}  // namespace simulation
