#include "simulation/transactions/lock_sights.h"

#include <memory>

#include "absl/strings/str_cat.h"
#include "simulation/servers/server_node.h"
#include "simulation/transactions/transaction_node.h"
#include "sql/frame/shared/loop_shared.h"
#include "txn/leader/shard.h"

namespace simulation {

namespace {

template <typename Leaders>
void AddIfLeader(const HostSight& node, txn::Shard* shard, Leaders* leaders) {
  if (shard == nullptr || !shard->participant().ballot()) return;
  const std::shared_ptr<paxos::Group> group = node.host->FindGroup(shard->participant().group());
  if (group != nullptr) leaders->push_back({group.get(), &shard->participant()});
}

}  // namespace

NodeHosts LookAtNode(const simulated::NodeWorld& node) {
  if (TransactionNode* const program = FindTransactionNode(node)) {
    NodeHosts sight{.gateways = {&program->gateway().core()}};
    if (program->host() != nullptr) sight.hosts.push_back({program->host(), &program->shards()});
    return sight;
  }
  const ServerNode* const program = FindServerNode(node);
  if (program == nullptr || program->founding().is_second) return {};
  server::Node* const server = program->node() != nullptr ? program->node() : program->stopping();
  if (server == nullptr) return {};
  NodeHosts sight{.gateways = {&server->gateway().core()}};
  for (cluster::ShardLoop* const loop : server->loops().all()) {
    if (loop->host() != nullptr) sight.hosts.push_back({loop->host(), &loop->shards()});
  }
  if (program->node() == nullptr) return sight;  // Its sessions' gateways are being closed.
  for (sql::Database* const database : server->front().session_databases()) {
    const txn::GatewayCore* const gateway = &database->core().gateway().core();
    if (gateway != sight.gateways.front()) sight.gateways.push_back(gateway);
  }
  return sight;
}

storage::KeySet LeaderSight::keys() const {
  const storage::KeySet& all = machine().descriptor().keys;
  const std::optional<storage::KeySet>& closed = participant->closed();
  return closed ? all.Without(*closed) : all;
}

bool LeaderSight::MayServe(runtime::Timestamp now) const {
  return group->replica().leading_ballot() == participant->ballot() && now < group->lease_end() &&
         group->current() && !machine().prepared().offers_keys();
}

std::string LeaderSight::Name() const {
  return absl::StrCat("replica ", group->replica().self().value(), " of group ",
                      group->id().value());
}

std::vector<LeaderSight> AllLeaders(const simulated::Universe& universe) {
  std::vector<LeaderSight> leaders;
  for (const auto& [id, world] : universe.nodes()) {
    const NodeHosts node = LookAtNode(*world);
    for (const HostSight& host : node.hosts) {
      for (const auto& [group, shard] : host.shards->all())
        AddIfLeader(host, shard.get(), &leaders);
    }
  }
  return leaders;
}

absl::InlinedVector<LeaderSight, 2> LeadersOf(const simulated::Universe& universe,
                                              storage::GroupId group) {
  absl::InlinedVector<LeaderSight, 2> leaders;
  for (const auto& [id, world] : universe.nodes()) {
    const NodeHosts node = LookAtNode(*world);
    for (const HostSight& host : node.hosts)
      AddIfLeader(host, host.shards->FindShard(group), &leaders);
  }
  return leaders;
}

const txn::ReadWrite* FindAtGateway(simulated::Universe* universe, const txn::TransactionId& id) {
  const simulated::NodeWorld* const world = universe->FindNode(id.gateway);
  if (world == nullptr) return nullptr;
  const NodeHosts node = LookAtNode(*world);
  for (const txn::GatewayCore* const gateway : node.gateways) {
    const auto found = gateway->transactions().find(id);
    if (found != gateway->transactions().end()) return found->second;
  }
  return nullptr;
}

}  // namespace simulation
