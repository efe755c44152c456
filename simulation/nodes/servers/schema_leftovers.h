// Checks that finished and abandoned schema changes leave nothing in the store (SC-CLAIM).
#ifndef SIMULATION_NODES_SERVERS_SCHEMA_LEFTOVERS_H_
#define SIMULATION_NODES_SERVERS_SCHEMA_LEFTOVERS_H_

#include "runtime/simulated/universe.h"

namespace simulation {

// Runs a healed ServerCluster until no table has a claim, no removal is pending, and each key of a
// table belongs to one of its indexes. Fails the run if that takes too long.
void DemandNoLeftovers(simulated::Universe* universe, runtime::NodeId asked = runtime::NodeId(1));

}  // namespace simulation

#endif  // SIMULATION_NODES_SERVERS_SCHEMA_LEFTOVERS_H_
