// Random settings for a simulation run. They include extreme values, so that paths that are rare in
// production run often.
#ifndef SIMULATION_PROTOCOL_FRAME_DRAWN_OPTIONS_H_
#define SIMULATION_PROTOCOL_FRAME_DRAWN_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "paxos/host_options.h"
#include "paxos/kernel/configuration.h"
#include "runtime/base/random.h"
#include "txn/gateway/gateway.h"
#include "txn/leader/shard_options.h"

namespace simulation {

// Picks one of the values at random.
template <typename T>
T OneOf(runtime::Random* random, const std::vector<T>& values) {
  return values[static_cast<size_t>(random->Uniform(0, static_cast<int64_t>(values.size()) - 1))];
}

// Leases last only seconds, so that a run spans many of them.
paxos::HostOptions DrawHostOptions(runtime::Random* random);

// Two full voters, a witness and a read-only replica, on the nodes 1 to 4.
paxos::Configuration TwoDataCentres();

// Transaction settings, with timeouts short enough to free a dead gateway's locks within a run.
void DrawGatewayOptions(runtime::Random* random, txn::GatewayOptions* gateway);
void DrawShardOptions(runtime::Random* random, txn::ShardServerOptions* shards,
                      txn::GatewayOptions* gateway);

// Draws the limits of size that the three functions above leave as they are in production.
// Without `may_refuse`, it leaves those beyond which a transaction is refused.
void DrawSmallLimits(runtime::Random* random, paxos::HostOptions* host,
                     txn::ShardServerOptions* shards, txn::GatewayOptions* gateway,
                     bool may_refuse = true);
// Whether DrawSmallLimits() has lowered a limit beyond which a transaction is refused.
bool HasRefusingLimits(const txn::ShardServerOptions& shards, const txn::GatewayOptions& gateway);

// Returns a time limit for copying a shard when the one-way message delay is `distance`. Each chunk
// takes a round trip.
runtime::Duration SnapshotMax(const paxos::HostOptions& host, runtime::Duration distance);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_DRAWN_OPTIONS_H_
