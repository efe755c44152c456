#include "simulation/protocol/transactions/transaction_node.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cluster/directory/group_record.h"
#include "paxos/group.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/clocks.h"
#include "simulation/protocol/frame/pending_work.h"

namespace simulation {

using storage::GroupId;

namespace {

// How often the local replicas' state is published to the directory, besides on range changes.
constexpr runtime::Duration kTellEvery = std::chrono::milliseconds(300);

}  // namespace

TransactionNode::TransactionNode(simulated::Universe* universe, simulated::NodeWorld* world,
                                 TransactionTruth* truth, TransactionNodeOptions options)
    : HostNode(universe, world, world, &truth->beginning, options.of_host),
      truth_(*truth),
      timing_(options.client.timing),
      map_(truth->shards),
      directory_(options.reshaping ? std::optional<cluster::ShardDirectory>(
                                         std::in_place, world, "simulated",
                                         cluster::NodeRecord{.node = world->node(),
                                                             .started = world->clocks().Realtime()},
                                         Founding(), cluster::ShardDirectoryOptions{})
                                   : std::nullopt),
      shards_(world, &truetime(), map(), WithNews(options.shards)),
      gateway_(world, &truetime(), map(), &shards_, options.gateway) {
  if (!options.local_reads.empty()) {
    gateway_.SetLocalReads(
        [range = options.local_reads](const txn::Key& key) { return range.Contains(key); });
    if (options.promises_ahead) shards_.SetLocalReads({options.local_reads});
  }
  if (options.distant) {
    std::set<runtime::NodeId> others(options.of_host.nodes.begin(), options.of_host.nodes.end());
    others.erase(world->node());
    gateway_.SetDistant(std::move(others));
  }
  if (options.finalized_at > universe->true_time()) {
    world->level().Set(runtime::Level{2});
    world->level().SetPromised(runtime::kNewestLevel);
    Spawn(LearnOfFinalize(options.finalized_at - universe->true_time()));
  }
  Begin();
  if (options.reshaping) {
    directory_->Start();
    Spawn(TellAll());
    operator_.emplace(universe, truth, this, *options.reshaping);
    Spawn(operator_->Run());
  }
  for (int i = 0; i < options.clients; ++i) {
    clients_.push_back(std::make_unique<TransactionClient>(&truth_, NewClient(), options.client));
    Spawn(clients_.back()->Run());
  }
}

runtime::Task<void> TransactionNode::LearnOfFinalize(runtime::Duration after) {
  if (!(co_await runtime::SleepFor(after + world().random().Exponential(kTellEvery))).ok())
    co_return;
  world().level().Set(runtime::kNewestLevel);
  world().experiments().Probe("simulation.level_raised");
}

// --- Shards that change ---

txn::ShardMap* TransactionNode::map() {
  if (directory_) return &*directory_;
  return &map_;
}

txn::ShardServerOptions TransactionNode::WithNews(txn::ShardServerOptions options) {
  if (directory_) options.range_changed = [this](GroupId group) { Tell(group); };
  options.committed = [truth = &truth_](const txn::TransactionId& id, runtime::Timestamp at) {
    truth->journal.answers().Committed(id, at);
  };
  return options;
}

cluster::Directory TransactionNode::Founding() const {
  cluster::Directory founding;
  for (const auto& [group, members] : truth_.beginning.groups) {
    const txn::ShardDescriptor shard{.keys = truth_.keys.at(group.value() - 1), .generation = 1};
    founding.Merge(
        cluster::ShardRecord{.group = group, .descriptor = shard, .configuration = members});
    for (const paxos::Member& member : members.members()) {
      founding.Merge(cluster::NodeRecord{.node = member.node});
    }
  }
  return founding;
}

void TransactionNode::Tell(GroupId id) {
  const auto group = host() == nullptr ? nullptr : host()->FindGroup(id);
  const auto record = group == nullptr ? std::nullopt : cluster::RecordOf(group.get());
  if (record) directory_->Learn(*record);
}

runtime::Task<void> TransactionNode::TellAll() {
  while ((co_await runtime::SleepFor(kTellEvery)).ok()) {
    if (host() == nullptr) continue;
    for (const std::shared_ptr<paxos::Group>& group : host()->groups()) Tell(group->id());
  }
}

// --- Clients ---

workload::WorkloadClient TransactionNode::NewClient() {
  return {.gateway = &gateway_,
          .random = &world().random(),
          .journal = &truth_.journal,
          .process = truth_.journal.NewProcess(),
          .timing = timing_};
}

runtime::Task<void> TransactionNode::WriteFrom(storage::Key key) {
  if (truth_.quiet) co_return;
  workload::WorkloadClient client = NewClient();
  ++extra_clients_;
  co_await truth_.workload->WriteFrom(&client, std::move(key));
  --extra_clients_;
}

size_t TransactionNode::busy() const {
  return extra_clients_ +
         static_cast<size_t>(std::count_if(clients_.begin(), clients_.end(),
                                           [](const auto& client) { return client->busy(); }));
}

paxos::StateMachineFactory TransactionNode::Factory() {
  return shards_.Factory([truth = &truth_](GroupId group) {
    // A shard created by a split gets its state from its parent, so it has no founding range.
    if (group.value() > truth->shards.size()) return txn::ShardDescriptor();
    return txn::ShardDescriptor{.keys = truth->keys.at(group.value() - 1), .generation = 1};
  });
}

void TransactionNode::LostLog(const absl::Status& why) {
  universe().Fail(absl::StrCat(
      "PX-CHECKSUM: node ", world().node().value(),
      " says that its log is damaged, and nobody damaged it: ", std::string(why.message())));
}

const txn::ShardMachine* TransactionNode::FindMachine(GroupId group) const {
  const auto here = host() == nullptr ? nullptr : host()->FindGroup(group);
  return here == nullptr ? nullptr : dynamic_cast<txn::ShardMachine*>(&here->state_machine());
}

std::string TransactionNode::PendingWork() {
  std::string text;
  if (directory_) {
    if (host() == nullptr) return " not open;";
    for (const std::shared_ptr<paxos::Group>& group : host()->groups()) {
      text += PendingWorkOf(group->id(), FindMachine(group->id()), shards_.FindShard(group->id()));
    }
    return text;
  }
  for (const auto& [group, founding] : truth_.beginning.groups) {
    if (founding.FindNode(world().node()) == nullptr) continue;
    text += PendingWorkOf(group, FindMachine(group), shards_.FindShard(group));
  }
  return text;
}

TransactionNode* FindTransactionNode(const simulated::NodeWorld& node) {
  return dynamic_cast<TransactionNode*>(node.program());
}

}  // namespace simulation
