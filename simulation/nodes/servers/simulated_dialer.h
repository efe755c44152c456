// Connections from a simulated node to the SQL port of another, in memory.
//
// In a connection string, the port is the node's number, and the host means nothing. Bytes arrive
// in order after a short delay. A connection ends when either node crashes, and now and then by
// itself, which loses the bytes that are under way.
#ifndef SIMULATION_NODES_SERVERS_SIMULATED_DIALER_H_
#define SIMULATION_NODES_SERVERS_SIMULATED_DIALER_H_

#include "runtime/simulated/universe.h"
#include "runtime/world/dialer.h"

namespace simulation {

// `universe` must outlive the dialer and its connections. A connection breaks by itself with the
// chance `*breaks` for each write, if that pointer is not null.
runtime::Dialer SimulatedDialer(simulated::Universe* universe, const double* breaks = nullptr);

}  // namespace simulation

#endif  // SIMULATION_NODES_SERVERS_SIMULATED_DIALER_H_
