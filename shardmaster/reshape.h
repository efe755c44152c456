// Orders of service.proto that change which keys a shard has, for the leader of the shard (txn/leader/reshaping.h).
#ifndef SHARDMASTER_RESHAPE_H_
#define SHARDMASTER_RESHAPE_H_

#include "absl/status/status.h"
#include "cluster/service.pb.h"
#include "runtime/task.h"
#include "txn/leader/shard_server.h"

namespace shardmaster {

// Whether it is a split or a merge.
bool ChangesKeys(const isochron::server::ChangeRequest& request);
// Carries it out. `shards` outlives the task.
runtime::Task<absl::Status> Reshape(txn::ShardServer* shards,
                                    isochron::server::ChangeRequest request);

}  // namespace shardmaster

#endif  // SHARDMASTER_RESHAPE_H_
