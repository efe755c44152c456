// ReplicaGraph: the states of single replicas with their disks, and the transitions between them.
//
// A replica's answer depends only on its state and its input. So the kernel runs once for each such
// pair, however many states of the group contain it. A kernel cannot be copied: the graph rebuilds
// one by replaying the inputs that first led to its state.
#ifndef SIMULATION_EXPLORER_REPLICA_GRAPH_H_
#define SIMULATION_EXPLORER_REPLICA_GRAPH_H_

#include <array>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "paxos/kernel/message.h"
#include "simulation/explorer/numbering.h"
#include "simulation/explorer/paxos_facts.h"
#include "simulation/explorer/paxos_plan.h"

namespace simulation::explorer {

class ReplicaGraph {
 public:
  struct Transition {
    Number to = 0;
    std::vector<Number> messages = {};
    NumberSet facts = {};
    bool saves = false;
    std::string violation = {};  // Set if the replica alone has broken a rule.
  };

  // Replica r begins in state r - 1. `plan` outlives the graph.
  ReplicaGraph(const Plan* plan, const paxos::Without& without);

  // The reference stays valid.
  const Transition& Follow(Number state, const Input& input);
  bool Leads(Number state, int clocks) const { return (states_[state].leads >> clocks & 1) != 0; }

  const paxos::Configuration& members() const { return members_; }
  const paxos::Message& message(Number number) const { return messages_[number]; }
  const Fact& fact(Number number) const { return facts_[number]; }

 private:
  class Driver;
  struct State {
    std::vector<Input> history;
    uint32_t leads = 0;  // A bit for each of the plan's clocks.
  };

  const Plan& plan_;
  const paxos::Without without_;
  paxos::Configuration members_;
  Numbering<State> states_;
  Numbering<paxos::Message> messages_;
  Numbering<Fact> facts_;
  absl::node_hash_map<std::tuple<Number, int, Input::Kind, uint8_t, bool>, Transition> transitions_;
};

}  // namespace simulation::explorer

#endif  // SIMULATION_EXPLORER_REPLICA_GRAPH_H_
