// The scenarios and plays of complete nodes. A program has only those of the protocol until it adds
// these.
#ifndef SIMULATION_NODES_NODE_SCENARIOS_H_
#define SIMULATION_NODES_NODE_SCENARIOS_H_

namespace simulation {

// Adds them to Scenarios() and Plays(). Call it before any scenario or rule is looked up. A second
// call does nothing.
void AddNodeScenarios();

}  // namespace simulation

#endif  // SIMULATION_NODES_NODE_SCENARIOS_H_
