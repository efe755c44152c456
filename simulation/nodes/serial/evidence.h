// Completes a History with what the cluster has stored. The change stream names the transactions
// that have written, with their commit timestamps, and so resolves all unknown outcomes.
#ifndef SIMULATION_NODES_SERIAL_EVIDENCE_H_
#define SIMULATION_NODES_SERIAL_EVIDENCE_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "simulation/nodes/serial/history.h"
#include "workload/sql/sql_connection.h"

namespace simulation::serial {

// Call this before the first transaction.
runtime::Task<absl::Status> KeepEvidence(workload::SqlConnector* connector);

// Fills in the versions, the missing commit timestamps and the tables, all as of one time. Fails
// with DATA_LOSS if they contradict an outcome that a client was told.
runtime::Task<absl::Status> ReadEvidence(workload::SqlConnector* connector, History* history);

}  // namespace simulation::serial

#endif  // SIMULATION_NODES_SERIAL_EVIDENCE_H_
