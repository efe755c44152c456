// The checks of sql-serial that a rerun cannot make: what explicit locks and drawn values promise
// beyond serializability (TX-REPLAY). Each fails with DATA_LOSS.
#ifndef SIMULATION_NODES_SERIAL_PROMISES_H_
#define SIMULATION_NODES_SERIAL_PROMISES_H_

#include "absl/status/status.h"
#include "runtime/world/experiments.h"
#include "simulation/nodes/serial/history.h"

namespace simulation::serial {

// A client holds an explicit lock from the answer to its request until it sends COMMIT. If two
// clients have held conflicting locks at the same time, at most one of them may commit.
absl::Status CheckExplicitLocks(const History& history, runtime::Experiments* experiments);

// Suppose that B reads a row of A, or takes an explicit lock after A, and then draws a value. That
// value must not be lower than A's. This order is transitive. It holds for clock readings, and for
// sequence values if `one_node` has drawn them all.
absl::Status CheckDrawnValues(const History& history, bool one_node,
                              runtime::Experiments* experiments);

}  // namespace simulation::serial

#endif  // SIMULATION_NODES_SERIAL_PROMISES_H_
