// Converts the shard master's records to and from protobuf (cluster/master.proto).
#ifndef SHARDMASTER_MASTER_RECORDS_H_
#define SHARDMASTER_MASTER_RECORDS_H_

#include "cluster/master.pb.h"
#include "cluster/records.pb.h"
#include "cluster/service.pb.h"
#include "runtime/base/time.h"
#include "shardmaster/kernel/node_load.h"
#include "shardmaster/kernel/order.h"
#include "shardmaster/kernel/shard_load.h"

namespace shardmaster {

namespace wire = ::isochron::server;

void Encode(const ShardLoad& load, wire::Load* out);
ShardLoad Decode(const wire::Load& in);
void Encode(const NodeLoad& load, wire::NodeLoad* out);
NodeLoad Decode(const wire::NodeLoad& in);

// Builds the request for the leader of the order's shard (SH-FENCE).
wire::ChangeRequest ToRequest(const Order& order);
// Builds the record that views show for an order started at `began`.
wire::Operation ToOperation(const Order& order, runtime::Timestamp began);
// Builds the record of why a split is made, without its time.
wire::ShardOrigin ToOrigin(const Order& split);

}  // namespace shardmaster

#endif  // SHARDMASTER_MASTER_RECORDS_H_
