// Faults (nemesis.h) that are made for a node that has just begun a wait. `universe` must outlive
// them.
#ifndef SIMULATION_PROTOCOL_STEERED_AIMED_HARMS_H_
#define SIMULATION_PROTOCOL_STEERED_AIMED_HARMS_H_

#include <vector>

#include "simulation/protocol/frame/nemesis.h"

namespace simulation {

// Splits, merges, moves and hand-overs of the shards in use. Needs a cluster that reshapes.
std::vector<Harm> ReshapingHarms(simulated::Universe* universe);

// The same, and shards also divide their ranges and merge with distant ones (SH-RANGES). Nodes are
// drained of their leaders, or preferred for all.
std::vector<Harm> PlannedChanges(simulated::Universe* universe);

// Widens the node's clock interval at once. Healing shrinks it at once.
Harm WideInterval(simulated::Universe* universe);
// Gives the node's time daemon a new error bound, from 0.1 to 30 ms.
Harm NewErrorBound(simulated::Universe* universe);
// Suspends the machine for about its clock's uncertainty, so that old and new readings overlap.
Harm ShortSuspension(simulated::Universe* universe);
// Pauses a leader until its lease is about to end, or has just ended.
Harm PauseToEndOfLease(simulated::Universe* universe);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_STEERED_AIMED_HARMS_H_
