// The search over the states of a whole group.
//
// The network is the set of all messages ever sent, and a delivery does not remove one. That covers
// loss, duplication and reordering. A larger set only allows more, which gives two reductions that
// lose no violation:
// - A delivery that leaves its receiver unchanged, such as a Canvass, happens at once.
// - A state is skipped if a known one differs only by having more messages.
#include <algorithm>
#include <deque>
#include <map>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "simulation/explorer/paxos_plan.h"
#include "simulation/explorer/replica_graph.h"

namespace simulation::explorer {
namespace {

// A group's state without its network.
struct GroupState {
  std::array<Number, kMembers> replicas = {0, 1, 2};
  Number facts = 0;    // The number of a set of facts.
  uint8_t inputs = 0;  // How many of the plan's inputs have happened.
  uint8_t crashes = 0;
  uint8_t clocks = 0;

  friend bool operator==(const GroupState&, const GroupState&) = default;
  template <typename H>
  friend H AbslHashValue(H hash, const GroupState& state) {
    return H::combine(std::move(hash), state.replicas, state.facts, state.inputs, state.crashes);
  }
};

struct Visit {
  GroupState group;
  NumberSet network;
  Number parent = 0;
  Input input = {};  // The step from the parent.
  bool subsumed = false;
};

class PaxosSearch {
 public:
  PaxosSearch(const Plan& plan, const paxos::Without& without)
      : plan_(plan), graph_(&plan, without) {}

  Findings Run() {
    SetUp();
    for (Number next = 0; next < visits_.size() && findings_.violation.empty(); ++next) {
      if (!visits_[next].subsumed) Expand(next);
    }
    if (!findings_.violation.empty()) TellWay();
    findings_.reached = Text("chosen slots: ", most_.slots, ", winning ballots: ", most_.ballots);
    return std::move(findings_);
  }

 private:
  Input Delivery(Number message, const GroupState& group) const {
    return {Input::Kind::kReceive, static_cast<uint8_t>(graph_.message(message).to.value()),
            static_cast<int>(message), group.clocks};
  }
  const ReplicaGraph::Transition& Follow(const GroupState& group, const Input& input) {
    return graph_.Follow(group.replicas[input.replica - 1], input);
  }

  void SetUp() {
    Visit first{{.facts = fact_sets_.Of({})}, {}};
    for (const Input& input : plan_.setup) {
      for (std::deque<Input> due = {input}; !due.empty() && findings_.violation.empty();
           due.pop_front()) {
        const ReplicaGraph::Transition& transition = Follow(first.group, due.front());
        Apply(due.front(), transition, &first.group);
        for (const Number message : transition.messages)
          due.push_back(Delivery(message, first.group));
      }
    }
    visits_.push_back(first);
  }

  bool IsIdle(const GroupState& group, const Input& input,
              const ReplicaGraph::Transition& transition) const {
    return transition.to == group.replicas[input.replica - 1] && transition.violation.empty() &&
           std::ranges::includes(fact_sets_[group.facts], transition.facts);
  }

  // Makes all deliveries that change no replica, and returns the others.
  std::vector<Input> Saturate(Visit* visit) {
    std::vector<Input> others;
    std::vector<Number> due = visit->network;
    for (size_t i = 0; i < due.size(); ++i) {
      const Input input = Delivery(due[i], visit->group);
      const ReplicaGraph::Transition& transition = Follow(visit->group, input);
      if (!IsIdle(visit->group, input, transition)) {
        others.push_back(input);
        continue;
      }
      for (const Number reply : transition.messages) {
        if (Insert(reply, &visit->network)) due.push_back(reply);
      }
    }
    return others;
  }

  void Expand(Number from) {
    ++findings_.states;
    GroupState group = visits_[from].group;
    for (const Input& delivery : Saturate(&visits_[from])) Step(from, group, delivery);
    for (uint8_t replica = 1; replica <= kMembers && group.crashes < plan_.crashes; ++replica)
      Step(from, group, {Input::Kind::kRestart, replica, 0, group.clocks});
    if (group.inputs == plan_.inputs.size()) return;
    const Input& input = plan_.inputs[group.inputs++];
    if (input.kind == Input::Kind::kClocks) {
      group.clocks = static_cast<uint8_t>(input.argument);
      if (findings_.violation.empty()) Reach({group, visits_[from].network, from, input});
      return;
    }
    for (uint8_t replica = 1; replica <= kMembers; ++replica) {
      if (input.replica == 0 || input.replica == replica)
        Step(from, group, {input.kind, replica, input.argument, group.clocks});
    }
  }

  void Step(Number from, const GroupState& group, Input input) {
    if (!findings_.violation.empty()) return;
    const ReplicaGraph::Transition& transition = Follow(group, input);
    Visit next{group, visits_[from].network, from, input};
    Apply(input, transition, &next.group);
    for (const Number message : transition.messages) Insert(message, &next.network);
    if (input.torn || input.kind == Input::Kind::kRestart) ++next.group.crashes;
    Reach(std::move(next));
    if (transition.saves && group.crashes < plan_.crashes && !std::exchange(input.torn, true))
      Step(from, group, input);
  }

  void Apply(const Input& input, const ReplicaGraph::Transition& transition, GroupState* group) {
    group->replicas[input.replica - 1] = transition.to;
    findings_.violation = transition.violation;
    if (!transition.violation.empty() ||
        std::ranges::includes(fact_sets_[group->facts], transition.facts))
      return;
    NumberSet numbers = fact_sets_[group->facts];
    for (const Number fact : transition.facts) Insert(fact, &numbers);
    const Number judged = fact_sets_.size();
    group->facts = fact_sets_.Of(numbers);
    if (group->facts < judged) return;
    std::vector<Fact> facts;
    facts.reserve(numbers.size());
    for (const Number fact : numbers) facts.push_back(graph_.fact(fact));
    const Judgement judgement = Judge(facts, graph_.members());
    findings_.violation = judgement.violation;
    most_ = {"", std::max(most_.slots, judgement.slots),
             std::max(most_.ballots, judgement.ballots)};
  }

  // A state with a violation always becomes the last visit.
  void Reach(Visit visit) {
    ++findings_.transitions;
    std::vector<Number>& alike = networks_[visit.group];
    const auto covers = [&](Number other) {
      return std::ranges::includes(visits_[other].network, visit.network);
    };
    if (findings_.violation.empty() && std::ranges::any_of(alike, covers)) return;
    std::erase_if(alike, [&](Number other) {
      return visits_[other].subsumed = std::ranges::includes(visit.network, visits_[other].network);
    });
    const auto leads = [&](Number replica) { return graph_.Leads(replica, visit.group.clocks); };
    if (std::ranges::count_if(visit.group.replicas, leads) > 1 && plan_.honest())
      findings_.violation = "PX-DISJOINT: two replicas lead at the same time";
    alike.push_back(static_cast<Number>(visits_.size()));
    visits_.push_back(std::move(visit));
  }

  void TellWay() {
    for (size_t at = visits_.size() - 1; at != 0; at = visits_[at].parent) {
      const Input& input = visits_[at].input;
      findings_.events.push_back(input.kind == Input::Kind::kReceive
                                     ? Text(graph_.message(input.argument))
                                     : plan_.Describe(input));
      if (input.torn)
        findings_.events.back() +=
            Text("; replica ", int{input.replica}, " crashes before its save");
    }
    std::ranges::reverse(findings_.events);
  }

  const Plan& plan_;
  ReplicaGraph graph_;
  Numbering<NumberSet> fact_sets_;
  std::deque<Visit> visits_;  // Also the queue of the search.
  // For each state of the group, the visits whose networks no other one contains.
  absl::flat_hash_map<GroupState, std::vector<Number>> networks_;
  Judgement most_;
  Findings findings_;
};

}  // namespace

Findings SearchPaxos(const Plan& plan, const paxos::Without& without) {
  return PaxosSearch(plan, without).Run();
}

}  // namespace simulation::explorer
