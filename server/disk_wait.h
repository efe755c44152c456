// TellOfWaitForDisk: says on standard error why a node does not open.
//
// A node waits for a failed or full disk without a limit, and its log file may be on that disk.
#ifndef SERVER_DISK_WAIT_H_
#define SERVER_DISK_WAIT_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "server/node.h"

namespace server {

// Runs beside Node::Open() until it is cancelled, and writes at most one line. It writes none
// unless `logs_to_file`, because the node's own log is on standard error then.
runtime::Task<absl::Status> TellOfWaitForDisk(Node* node, runtime::NodeId id, bool logs_to_file);

}  // namespace server

#endif  // SERVER_DISK_WAIT_H_
