// Records of the shard master to and from their wire forms (cluster/master.proto).
#ifndef SHARDMASTER_MASTER_RECORDS_H_
#define SHARDMASTER_MASTER_RECORDS_H_

#include "cluster/master.pb.h"
#include "cluster/service.pb.h"
#include "runtime/time.h"
#include "shardmaster/kernel/order.h"
#include "shardmaster/kernel/shard_load.h"

namespace shardmaster {

namespace wire = ::isochron::server;

void Encode(const ShardLoad& load, wire::Load* out);
ShardLoad Decode(const wire::Load& in);

// What the leader of the order's shard is told (SH-FENCE).
wire::ChangeRequest ToRequest(const Order& order);
// As it is shown, begun at that time.
wire::Operation ToOperation(const Order& order, runtime::Timestamp began);

}  // namespace shardmaster

#endif  // SHARDMASTER_MASTER_RECORDS_H_
