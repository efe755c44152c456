// The rerun of sql-serial: runs the committed transactions of a History one at a time, in the order
// of their commit timestamps, with the values that they drew.
//
// It uses a new node in a universe of its own, without faults and with all rules. So nothing is
// retried, replayed or forwarded there.
#ifndef SIMULATION_NODES_SERIAL_RERUN_H_
#define SIMULATION_NODES_SERIAL_RERUN_H_

#include <cstdint>

#include "absl/status/status.h"
#include "simulation/nodes/serial/history.h"

namespace simulation::serial {

// Fails unless each request shows what its client saw, and the tables end as they did. Call it
// between the events of other universes.
absl::Status Rerun(const History& history, uint64_t seed);

}  // namespace simulation::serial

#endif  // SIMULATION_NODES_SERIAL_RERUN_H_
