// Builds and inspects a cluster of TimeNodes for the truetime scenarios.
#ifndef SIMULATION_PROTOCOL_FRAME_TIME_CLUSTER_H_
#define SIMULATION_PROTOCOL_FRAME_TIME_CLUSTER_H_

#include "runtime/simulated/universe.h"
#include "simulation/protocol/frame/time_node.h"

namespace simulation {

// Adds nodes 1 to `count`, each a TimeNode with all others as peers. `watchers` outlives the
// universe's events.
void AddTimeNodes(simulated::Universe* universe, TimeWatchers* watchers, int count);

// These return the node's program or clock, or null while it is down. The node must run a TimeNode;
// this is not checked.
TimeNode* FindTimeNode(const simulated::NodeWorld& node);
truetime::TrueTime* FindTrueTime(const simulated::NodeWorld& node);

bool AllSynchronised(const simulated::Universe& universe);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_TIME_CLUSTER_H_
