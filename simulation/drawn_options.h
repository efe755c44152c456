// Settings that are drawn for a run: extreme ones as well, so that what is rare in production is not
// rare here.
#ifndef SIMULATION_DRAWN_OPTIONS_H_
#define SIMULATION_DRAWN_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "paxos/host_options.h"
#include "runtime/random.h"
#include "txn/gateway/gateway.h"
#include "txn/leader/shard_options.h"

namespace simulation {

// One of the values, drawn.
template <typename T>
T OneOf(runtime::Random* random, const std::vector<T>& values) {
  return values[static_cast<size_t>(random->Uniform(0, static_cast<int64_t>(values.size()) - 1))];
}

// Leases of seconds, so that a run sees many of them.
paxos::HostOptions DrawHostOptions(runtime::Random* random);

// Those of transactions. Locks of who has gone are freed while a run lasts.
void DrawGatewayOptions(runtime::Random* random, txn::GatewayOptions* gateway);
void DrawShardOptions(runtime::Random* random, txn::ShardServerOptions* shards,
                      txn::GatewayOptions* gateway);

// How long a snapshot of a scenario's shard may take where a message takes `distance`: each chunk comes with one there and
// one back.
runtime::Duration SnapshotMax(const paxos::HostOptions& host, runtime::Duration distance);

}  // namespace simulation

#endif  // SIMULATION_DRAWN_OPTIONS_H_
