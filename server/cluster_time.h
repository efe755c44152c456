// Decides whether a node takes part in its cluster's own time, from its flag and its data.
//
// The data counts more than the flag. A node that has the file `time` follows the cluster until all
// nodes have agreed on a change (TT-CHANGE). No node changes alone, not even one that knows of no
// other: its list of nodes is only a cache.
#ifndef SERVER_CLUSTER_TIME_H_
#define SERVER_CLUSTER_TIME_H_

#include <memory>

#include "absl/status/status.h"
#include "cluster/data_directory.h"
#include "runtime/relay/relay_network.h"
#include "runtime/tasks/task.h"
#include "truetime/source.h"
#include "truetime/truetime.h"

namespace server {

// In these, `source` is that of the machine, and `wanted` stands for --time cluster.

// Fails if the node must not run with this source.
absl::Status CheckClusterTime(const cluster::DataDirectory& data,
                              const truetime::TimeSource& source, bool wanted);

// Fails if the node wants the cluster's own time, but needs chronyd until then and finds none.
runtime::Task<absl::Status> CheckChronydForChange(const cluster::DataDirectory* data,
                                                  truetime::TimeSource* source, bool wanted);

// Returns `source`, or a cluster::ClusterSource around it. The pointers must outlive the result.
std::unique_ptr<truetime::TimeSource> WithClusterTime(runtime::RelayNetwork* network,
                                                      cluster::DataDirectory* data,
                                                      std::unique_ptr<truetime::TimeSource> source,
                                                      bool wanted);

// Fails if `node` is a time master, and the other masters that answer are no majority. It runs on
// the first loop.
runtime::Task<absl::Status> CheckTimeOutlives(truetime::TrueTime* truetime, runtime::NodeId node);

}  // namespace server

#endif  // SERVER_CLUSTER_TIME_H_
