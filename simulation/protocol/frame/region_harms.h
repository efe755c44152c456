// Faults that strike all nodes of a region at once.
#ifndef SIMULATION_PROTOCOL_FRAME_REGION_HARMS_H_
#define SIMULATION_PROTOCOL_FRAME_REGION_HARMS_H_

#include <vector>

#include "runtime/simulated/universe.h"
#include "simulation/protocol/frame/nemesis.h"

namespace simulation {

// Adds "crash-region" if `harms` has "crash", and "cut-off-region" if it has "partition". They
// strike the region of their victim. A universe without regions gets neither.
std::vector<Harm> WithRegionHarms(simulated::Universe* universe, std::vector<Harm> harms);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_REGION_HARMS_H_
