// Splits the shards of SQL tables into sets of ranges, at drawn rows and without waiting for load.
//
// The orders are those that the shard master gives (SH-CUT), but a table or an index may get
// several boundaries, and no wish of a user protects it. Families stay whole.
#ifndef SIMULATION_NODES_SERVERS_SET_SPLITTER_H_
#define SIMULATION_NODES_SERVERS_SET_SPLITTER_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "server/node.h"

namespace simulation {

// Splits one shard, so that the new one has several ranges that do not touch. Returns NOT_FOUND if
// no shard has rows for that. It runs on the node's first loop, and the node must stay open.
runtime::Task<absl::Status> SplitIntoSets(server::Node* node);

}  // namespace simulation

#endif  // SIMULATION_NODES_SERVERS_SET_SPLITTER_H_
