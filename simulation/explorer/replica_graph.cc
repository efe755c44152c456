#include "simulation/explorer/replica_graph.h"

#include <map>
#include <optional>
#include <utility>

#include "paxos/kernel/replica.h"

namespace simulation::explorer {

using paxos::Duration;
using paxos::Timestamp;

// Does for one kernel what paxos::Group does, with a disk in memory.
class ReplicaGraph::Driver {
 public:
  Driver(ReplicaGraph* graph, uint32_t replica) : graph_(*graph), self_(replica) {
    saved_.self = self_;
    saved_.configuration = graph_.members_;
    Restart();
  }

  // `out` is null during a replay.
  void Take(const Input& input, Transition* out) {
    out_ = out;
    now_ = MomentAt(input.clocks);
    Call(input);
    while (true) {
      const paxos::Ready ready = replica_->TakeReady(now_);
      if (out_ != nullptr) Observe(ready);
      if (input.torn) return Restart();
      if (!ready.apply.empty()) replica_->Applied(ready.apply.back().slot);
      if (ready.save) Save(*ready.save);
      if (!ready.save && ready.apply.empty()) return;
    }
  }

  Number Register(std::vector<Input> history) {
    // Constants, counters, a hint for the timer, a generator without jitter, and fetches.
    static constexpr std::string_view kIgnored[] = {
        "options_",          "counts_",        "last_taken_",   "wake_",    "random_",
        "chosen_elsewhere_", "chosen_source_", "behind_since_", "fetching_"};
    State state{std::move(history)};
    for (size_t i = 0; i < graph_.plan_.clocks.size(); ++i)
      state.leads |= uint32_t{replica_->leads(MomentAt(i))} << i;
    return graph_.states_.Of(state, Fingerprinter(kIgnored).Of(*replica_, saved_, log_));
  }

 private:
  paxos::Moment MomentAt(size_t index) const {
    const Clocks& clocks = graph_.plan_.clocks[index];
    const auto [low, high] = clocks.errors[self_.value() - 1];
    return {.now = {Timestamp(clocks.now + low), Timestamp(clocks.now + high)},
            .monotonic = paxos::MonotonicTime(clocks.now)};
  }

  void Restart() {
    const paxos::ReplicaOptions options{.self = self_,
                                        .lease = Duration(kLease),
                                        .renew_every = Duration(kLease / 2),
                                        .retransmit_after = Duration(kLease / 10),
                                        .tell_after = {},
                                        .candidacy_max = Duration(kLease / 3),
                                        .election_jitter = {},
                                        .asks_to_stand = true,
                                        .without = graph_.without_};
    paxos::Recovered recovered;
    recovered.hard_state = saved_;
    for (const auto& [slot, accepted] : log_) recovered.accepted.push_back(accepted);
    replica_.emplace(options, std::move(recovered), /*seed=*/0);
  }

  void Call(const Input& input) {
    const Timestamp ahead = now_.now.latest + Duration(input.argument);
    switch (input.kind) {
      case Input::Kind::kStand:
        if (replica_->leads(now_)) return;
        // The ticks end an earlier role, plan an election, and find it due.
        for (int tick = 0; tick < 3; ++tick) replica_->Tick(now_);
        return replica_->Stand(now_);
      case Input::Kind::kTick:
        return replica_->Tick(now_);
      case Input::Kind::kPropose:
        if (const auto proposed =
                replica_->Propose(std::string(1, "abc"[self_.value() - 1]), ahead, now_);
            proposed.ok()) {
          Note({.kind = Fact::Kind::kAssigned,
                .ballot = proposed->ballot,
                .timestamp = proposed->timestamp});
          NoteReserved(proposed->timestamp);
        }
        return;
      case Input::Kind::kGuard:
        if (replica_->Guard(ahead, now_).ok()) NoteReserved(ahead);
        return;
      case Input::Kind::kAbdicate:
        return replica_->Abdicate(paxos::ReplicaId(input.argument), now_).IgnoreError();
      case Input::Kind::kReceive:
        return replica_->Step(graph_.messages_[input.argument], now_);
      case Input::Kind::kRestart:
        return Restart();
      case Input::Kind::kClocks:
        return;
    }
  }

  void Save(const paxos::Save& save) {
    if (save.hard_state) saved_ = *save.hard_state;
    for (const paxos::AcceptedEntry& accepted : save.entries) {
      log_[accepted.slot] = accepted;
      Note({Fact::Kind::kAccepted, self_, accepted.slot, accepted.ballot, accepted.entry});
    }
    replica_->Saved(save.id, now_);
  }

  void Note(const Fact& fact) {
    if (out_ != nullptr) Insert(graph_.facts_.Of(fact), &out_->facts);
  }

  void NoteReserved(Timestamp timestamp) {
    Note({.kind = Fact::Kind::kReserved,
          .ballot = *replica_->leading_ballot(),
          .timestamp = timestamp});
    if (out_ == nullptr || timestamp < replica_->lease_end()) return;
    out_->violation = Text("PX-WITHIN-LEASE: replica ", self_, " uses ", timestamp.nanoseconds(),
                           ", but its lease ends at ", replica_->lease_end().nanoseconds());
  }

  void Observe(const paxos::Ready& ready) {
    out_->saves = out_->saves || ready.save.has_value();
    for (const paxos::Chosen& chosen : ready.apply)
      Note({.kind = Fact::Kind::kApplied, .slot = chosen.slot, .entry = chosen.entry});
    if (const Timestamp safe = replica_->LeaderSafeTime(replica_->applied());
        safe != Timestamp::Min())
      Note({.kind = Fact::Kind::kSafe, .slot = replica_->applied(), .timestamp = safe});
    for (const paxos::Message& message : ready.messages) {
      out_->messages.push_back(graph_.messages_.Of(message));
      if (!IsSaved(message.body))
        out_->violation = Text("PX-DURABLE: this is sent before it is saved: ", message);
      const auto* const accept = std::get_if<paxos::Accept>(&message.body);
      if (accept != nullptr && accept->safe_time)
        Note({.kind = Fact::Kind::kSafe,
              .slot = accept->safe_time->slot,
              .timestamp = accept->safe_time->timestamp});
      const auto* const release = std::get_if<paxos::Release>(&message.body);
      if (release != nullptr && release->successor != paxos::ReplicaId() && graph_.plan_.honest() &&
          release->released.ceiling.nanoseconds() >= now_.monotonic.nanoseconds())
        out_->violation =
            Text("PX-ABDICATE: this is sent before its ceiling has passed: ", message);
    }
  }

  bool IsSaved(const paxos::Body& body) const {
    if (const auto* const prepare = std::get_if<paxos::Prepare>(&body))
      return saved_.promised >= prepare->ballot;
    if (const auto* const promise = std::get_if<paxos::Promise>(&body))
      return saved_.promised >= promise->ballot;
    const auto* const accepted = std::get_if<paxos::Accepted>(&body);
    for (uint64_t i = 0; accepted != nullptr && i < accepted->count; ++i) {
      const paxos::Slot slot(accepted->first.value() + i);
      if (!log_.contains(slot)) return false;
      if (slot > replica_->chosen_through() && log_.at(slot).ballot < accepted->ballot)
        return false;
    }
    return true;
  }

  ReplicaGraph& graph_;
  const paxos::ReplicaId self_;
  paxos::HardState saved_;
  std::map<paxos::Slot, paxos::AcceptedEntry> log_;
  std::optional<paxos::Replica> replica_;
  paxos::Moment now_;
  Transition* out_ = nullptr;
};

ReplicaGraph::ReplicaGraph(const Plan* plan, const paxos::Without& without)
    : plan_(*plan), without_(without) {
  std::vector<paxos::Member> members;
  for (uint32_t id = 1; id <= kMembers; ++id)
    members.push_back({paxos::ReplicaId(id), runtime::NodeId(id), !plan_.learner || id < kMembers});
  members_ = paxos::Configuration(members, paxos::ReplicaId(kMembers + 1));
  for (uint32_t id = 1; id <= kMembers; ++id) Driver(this, id).Register({});
}

const ReplicaGraph::Transition& ReplicaGraph::Follow(Number state, const Input& input) {
  const auto [place, added] =
      transitions_.try_emplace({state, input.argument, input.kind, input.clocks, input.torn});
  Transition& transition = place->second;
  if (!added) return transition;
  Driver driver(this, input.replica);
  std::vector<Input> history = states_[state].history;
  for (const Input& earlier : history) driver.Take(earlier, nullptr);
  driver.Take(history.emplace_back(input), &transition);
  transition.to = driver.Register(std::move(history));
  return transition;
}

}  // namespace simulation::explorer
