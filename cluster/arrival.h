// Arrival: a process finds out which node it is, before it is one.
//
// Its data directory says so; a new one becomes a node of the cluster that it joins, or founds a cluster.
// What cannot be is refused with one sentence: a directory of another cluster than the one to be joined, or
// a copy of one whose node is running.
#ifndef CLUSTER_ARRIVAL_H_
#define CLUSTER_ARRIVAL_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cluster/data_directory.h"
#include "runtime/task.h"
#include "runtime/time.h"

namespace runtime {
class World;
}

namespace cluster {

struct ArrivalOptions {
  std::string data;
  // What others will be told of it.
  std::string address;
  // Nodes of the cluster to join. Empty: it founds one.
  std::vector<std::string> join;
  // They may be about to start as well.
  runtime::Duration join_max = std::chrono::seconds(30);
  // Of a cluster that is founded.
  int shards = 6;
  int replicas = 3;
};

// `world` is nobody's: its node is 0, and it does not listen.
runtime::Task<absl::StatusOr<Identity>> Arrive(runtime::World* world, ArrivalOptions options);

}  // namespace cluster

#endif  // CLUSTER_ARRIVAL_H_
