// Executes split and merge orders (cluster/service.proto) at the shard's leader. See
// txn/leader/reshaping.h.
#ifndef SHARDMASTER_RESHAPE_H_
#define SHARDMASTER_RESHAPE_H_

#include "absl/status/status.h"
#include "cluster/service.pb.h"
#include "runtime/tasks/task.h"
#include "txn/leader/shard_server.h"

namespace shardmaster {

// Whether the request is a split or a merge.
bool ChangesKeys(const isochron::server::ChangeRequest& request);
// Executes the split or merge. `shards` must outlive the task.
runtime::Task<absl::Status> Reshape(txn::ShardServer* shards,
                                    isochron::server::ChangeRequest request);

}  // namespace shardmaster

#endif  // SHARDMASTER_RESHAPE_H_
