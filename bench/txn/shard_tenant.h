// ShardTenant: runs shards and a gateway on a benchmark node. StartShards() builds a cluster of
// them.
#ifndef BENCH_TXN_SHARD_TENANT_H_
#define BENCH_TXN_SHARD_TENANT_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "bench/paxos/cluster.h"
#include "bench/paxos/tenant.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/gateway.h"
#include "txn/leader/shard_server.h"

namespace bench {

class ShardTenant final : public Tenant {
 public:
  // Shards 1 to `shards`, each with a replica on every node.
  ShardTenant(runtime::World* world, truetime::TrueTime* truetime, int shards);

  txn::Gateway& gateway() { return gateway_; }

  paxos::StateMachineFactory Factory() override;
  void HostOpened(paxos::Host* host) override { server_.SetHost(host); }
  runtime::Task<void> BeforeHostCloses() override;
  runtime::Task<void> AfterHostClosed() override { co_await server_.Close(); }

 private:
  txn::StaticShardMap map_;
  txn::ShardServer server_;
  txn::Gateway gateway_;
};

// Returns the key with index `number` in a shard.
txn::Key KeyIn(int shard, uint64_t number);

// Starts three nodes with `shards` shards. Shard s is led by node (s - 1) % 3 + 1.
absl::StatusOr<std::unique_ptr<Cluster>> StartShards(const std::string& directory, int shards);
inline txn::Gateway& GatewayOf(Node* node) {
  return static_cast<ShardTenant*>(node->tenant())->gateway();
}
// Sets the clock uncertainty of all nodes, and waits until it has taken effect.
void SetEpsilon(Cluster* cluster, runtime::Duration epsilon);

}  // namespace bench

#endif  // BENCH_TXN_SHARD_TENANT_H_
