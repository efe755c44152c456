// Chooses the timestamp of a snapshot with bounded staleness that spans several shards (TX-STALE).
#ifndef TXN_GATEWAY_SNAPSHOTS_NEWEST_NEARBY_H_
#define TXN_GATEWAY_SNAPSHOTS_NEWEST_NEARBY_H_

#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/gateway_core.h"

namespace txn {

// Implements Gateway::NewestNearby(). It asks one near replica of each shard for its safe time. If
// there are too many shards for that, it assumes the lag that the followers of an idle shard have.
runtime::Task<absl::StatusOr<runtime::Timestamp>> FindNewestNearby(GatewayCore* core,
                                                                   std::vector<KeyRange> ranges,
                                                                   runtime::Duration staleness,
                                                                   std::vector<NodeId> neighbours);

}  // namespace txn

#endif  // TXN_GATEWAY_SNAPSHOTS_NEWEST_NEARBY_H_
