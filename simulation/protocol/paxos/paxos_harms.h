// Faults (nemesis.h) specific to nodes with Paxos groups.
#ifndef SIMULATION_PROTOCOL_PAXOS_PAXOS_HARMS_H_
#define SIMULATION_PROTOCOL_PAXOS_PAXOS_HARMS_H_

#include <vector>

#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/paxos/paxos_truth.h"

namespace simulation {

// Faults that cause planned or unplanned leader changes. `universe` must outlive them.
std::vector<Harm> LeadHarms(simulated::Universe* universe);

// Rapid, repeated hand-overs that interrupt the leaders' work. `universe` must outlive them.
std::vector<Harm> RestlessLeadHarms(simulated::Universe* universe);

// Cuts a group with a pair into halves: mostly the pair from the other voters (PX-RECONFIG). It
// hits only a node that has a replica of such a group. `universe` must outlive it.
Harm HalvedPair(simulated::Universe* universe);

// Faults that corrupt or wipe the disks in PaxosTruth::bad_disks. `truth` must outlive them.
std::vector<Harm> DamageHarms(simulated::Universe* universe, PaxosTruth* truth);

// Faults that push clocks beyond their error bounds.
std::vector<Harm> LyingHarms(simulated::Universe* universe);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_PAXOS_PAXOS_HARMS_H_
