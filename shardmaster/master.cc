#include "shardmaster/master.h"

#include <algorithm>
#include <set>
#include <utility>

#include "cluster/calls.h"
#include "cluster/directory/records.h"
#include "cluster/features.h"
#include "cluster/founding/shard_numbers.h"
#include "paxos/features.h"
#include "paxos/group.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/blocking.h"
#include "runtime/world/clocks.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"
#include "shardmaster/kernel/decide.h"
#include "shardmaster/kernel/splits/load_splits.h"
#include "shardmaster/led_shards.h"
#include "shardmaster/master_records.h"
#include "shardmaster/wants.h"
#include "storage/key_space.h"
#include "txn/features.h"

namespace shardmaster {

using runtime::MonotonicTime;
using runtime::NodeId;
using runtime::Task;
using storage::GroupId;

namespace {

// The leader of this shard is the active shard master.
constexpr GroupId kFirstShard(1);
// The suspicion threshold. A live node reaches it once in a hundred million heartbeats.
constexpr double kSilentPhi = 8;

using runtime::Now;

bool HasCome(const Picture& picture, const Picture::Move& move) {
  const auto shard = std::ranges::find(picture.shards, move.group, &Picture::Shard::group);
  return shard != picture.shards.end() && shard->configuration.FindNode(move.from) == nullptr;
}

// Whether a node that joined later answers at the address of `silent`, as after a disk replacement.
bool IsSuperseded(NodeId silent, const Picture& picture, const cluster::Directory& known) {
  const auto old = known.nodes().find(silent);
  if (old == known.nodes().end() || old->second.address.empty()) return false;
  return std::ranges::any_of(picture.nodes, [&](const Picture::Node& node) {
    const auto record = known.nodes().find(node.node);
    return node.node > silent && node.standing == Picture::Standing::kAlive &&
           record != known.nodes().end() && record->second.address == old->second.address;
  });
}

// A node of release 0.1.0 reports only the requests of its leaders. Two hot shards count as all of
// its CPU.
NodeLoad EstimateLoad(const Picture& picture, NodeId node) {
  double requests = 0;
  for (const Picture::Shard& shard : picture.shards) {
    if (shard.leader == node) requests += shard.load.requests;
  }
  const double cpu = std::min(requests / (2 * picture.requests_max), 1.0);
  return {.cpu = cpu,
          .spare = 1 - cpu,
          .strain = cpu >= kCpuBusy ? NodeLoad::Strain::kBusy : NodeLoad::Strain::kRoom};
}

struct Plan {
  std::vector<Order> orders = {};
  std::map<GroupId, NodeId> leaders = {};  // Only the shards that have an order are listed.
  KnownLoads loads;
  SplitTrials trials;
  CommonTables common_judge;
  std::vector<uint64_t> common = {};
  bool awaits_copy = false;  // A read-only replica is filling, and no order will report its end.
};

// `plan` comes with the memory of the earlier rounds.
Plan MakePlan(Picture picture, Plan plan, MonotonicTime now) {
  plan.loads.Complete(&picture);
  plan.trials.Review(now, &picture);
  plan.orders = plan.common_judge.Review(now, &picture);
  for (Order& order : Decide(picture)) plan.orders.push_back(std::move(order));
  plan.common = CommonTables::After(picture, plan.orders);
  plan.trials.Begin(now, picture, plan.orders);
  for (const Order& order : plan.orders) plan.leaders.try_emplace(order.group);
  for (const Picture::Shard& shard : picture.shards) {
    if (plan.leaders.contains(shard.group)) plan.leaders[shard.group] = shard.leader;
    plan.awaits_copy |= !shard.filling.empty();
  }
  return plan;
}

}  // namespace

template <typename Job>
auto ShardMaster::OffLoop(Job job) {
  // The jobs are short. As background work they would starve on a busy node, which needs them most.
  return runtime::RunBlocking(&world_.blocking(), std::move(job), runtime::Blocks::kOften);
}

ShardMaster::ShardMaster(runtime::World* world, cluster::ShardDirectory* directory,
                         txn::Gateway* gateway, ShardMasterOptions options)
    : world_(*world),
      directory_(*directory),
      gateway_(*gateway),
      options_(std::move(options)),
      rows_(gateway),
      replace_after_(options_.replace_after),
      scope_(runtime::Executor::Current()) {}

void ShardMaster::Start(const cluster::ShardLoops* loops, WishSource wishes,
                        std::vector<ClientGateway> clients) {
  loops_ = loops;
  wish_source_ = std::move(wishes);
  answering_ = runtime::Serve<wire::HealthRequest, wire::HealthReply>(
      &world_.network(), cluster::kHealth, &runtime::Executor::Current(),
      [this](NodeId, const wire::HealthRequest& request) {
        if (request.has_common() && !AtWork())
          common_.assign(request.common().ids().begin(), request.common().ids().end());
        return Answer(request.with_load());
      });
  scope_.Spawn(GaugeNode(&meter_, std::move(clients), options_.processor_time));
  scope_.Spawn(Work());
  scope_.Spawn(Beat());
}

Task<void> ShardMaster::Close() {
  answering_ = {};
  co_await scope_.Close();
}

// --- The active master ---

bool ShardMaster::AtWork() const {
  const std::shared_ptr<paxos::Group> first = loops_->first().FindGroup(kFirstShard);
  return first != nullptr && first->leading();
}

Task<void> ShardMaster::Work() {
  runtime::Duration pause = options_.look_again;
  runtime::Duration looked(0);
  bool active = false;
  int terms = 0;
  while ((co_await Rest(pause, looked)).ok()) {
    pause = options_.look_again;
    const MonotonicTime began = Now();
    const bool was_active = std::exchange(active, AtWork());
    if (active && !was_active && ++terms > 1)
      world_.experiments().Probe("shardmaster.role_regained");
    if (!active) {
      under_way_.clear();
      loads_ = {};
      trials_ = {};
      common_judge_ = {};
    } else if (!co_await LookAfterAll()) {
      pause = options_.look_every;
    }
    looked = Now() - began;
  }
}

Task<absl::Status> ShardMaster::Rest(runtime::Duration pause, runtime::Duration looked) {
  // A minimum pause batches steps that finish close together, and limits the polling of nodes with
  // many shards.
  constexpr int kTimesAsLong = 4;
  const runtime::Duration least =
      std::min(pause, std::max(options_.look_soon, kTimesAsLong * looked));
  const auto awaited = [](runtime::Event* event) -> Task<absl::Status> {
    co_return co_await event->Wait();
  };
  (co_await runtime::WithTimeout(pause - least, awaited(&news_))).IgnoreError();
  const absl::Status rested = co_await runtime::SleepFor(least);
  news_.Reset();
  co_return rested;
}

Task<bool> ShardMaster::LookAfterAll() {
  world_.experiments().Probe("shardmaster.wait.picture");
  absl::StatusOr<Picture> picture = co_await TakeWholePicture();
  if (!picture.ok()) co_return true;
  JudgeNodes(&*picture);
  std::vector<Picture::Move> done;
  for (const Picture::Move& move : picture->moves) {
    if (HasCome(*picture, move)) done.push_back(move);
  }
  if (!done.empty()) co_await EndMoves(std::move(done));
  // After an error, the next round finds the same work again.
  (co_await ForgetCuts(picture->obsolete_cuts)).IgnoreError();
  (co_await BridgeGap(&*picture)).IgnoreError();
  Plan plan{.loads = std::move(loads_),
            .trials = std::move(trials_),
            .common_judge = std::move(common_judge_)};
  plan =
      co_await OffLoop([seen = *std::move(picture), plan = std::move(plan), now = Now()]() mutable {
        return MakePlan(std::move(seen), std::move(plan), now);
      });
  common_judge_ = std::move(plan.common_judge);
  common_ = std::move(plan.common);
  loads_ = std::move(plan.loads);
  trials_ = std::move(plan.trials);
  const bool something = !plan.orders.empty() || plan.awaits_copy;
  BeginOrders(std::move(plan.orders), plan.leaders);
  co_return something;
}

void ShardMaster::BeginOrders(std::vector<Order> orders, const std::map<GroupId, NodeId>& leaders) {
  if (scope_.closed()) return;  // Close() was called during this round.
  std::set<OrderKey> wanted;
  for (const Order& order : orders) wanted.emplace(order.group, order.kind);
  std::erase_if(under_way_, [&wanted](const auto& one) {
    return !one.second.waits && !wanted.contains(one.first);
  });
  for (Order& order : orders) {
    const auto [found, added] = under_way_.try_emplace({order.group, order.kind});
    UnderWay& one = found->second;
    if (!added && (one.waits || Now() < one.again_at)) continue;
    const std::string said = one.operation.state();
    one.waits = true;
    one.operation = ToOperation(order, world_.clocks().Realtime());
    one.operation.set_state(said);
    const NodeId leader = leaders.at(order.group);
    scope_.Spawn(CarryOut(std::move(order), leader));
  }
}

Task<void> ShardMaster::CarryOut(Order order, NodeId leader) {
  const OrderKey key(order.group, order.kind);
  world_.experiments().Probe("shardmaster.wait.order");
  const absl::Status done = co_await Give(order, leader);
  const auto found = under_way_.find(key);
  if (found == under_way_.end()) co_return;
  if (done.ok()) {
    under_way_.erase(found);
    if (order.kind == Order::Kind::kAddLearner || order.kind == Order::Kind::kPromote) {
      news_.Set();
    }
    co_return;
  }
  UnderWay& one = found->second;
  one.waits = false;
  // Two orders are retried immediately: a promotion, whose call already waits for the learner, and
  // the removal of a leader, which hands over before it refuses.
  const bool at_once = order.kind == Order::Kind::kPromote ||
                       (order.kind == Order::Kind::kRemove && order.node == leader);
  one.again_at = Now() + (at_once ? runtime::Duration(0) : options_.refused_pause);
  // Log a repeated refusal only once.
  if (one.operation.state() == done.message()) co_return;
  one.operation.set_state(std::string(done.message()));
  if (at_once && order.kind == Order::Kind::kRemove) news_.Set();
  world_.log().Write(runtime::Severity::kInfo, "server.order_refused",
                     {{"order", one.operation.order()},
                      {"reason", one.operation.reason()},
                      {"why", done.message()}});
}

Task<void> ShardMaster::EndMoves(std::vector<Picture::Move> done) {
  const auto is_done = [&done](const wire::ShardWishes::Move& move) {
    return std::ranges::any_of(done, [&move](const Picture::Move& one) {
      return one.group.value() == move.group() && one.from.value() == move.from();
    });
  };
  const runtime::Timestamp now = world_.clocks().Realtime();
  const absl::Status changed = co_await rows_.ChangeWishes([&](wire::ShardWishes* wishes) {
    for (const Picture::Move& move : done) AddHold(move.group, now, wishes);
    auto* const moves = wishes->mutable_moves();
    moves->erase(std::remove_if(moves->begin(), moves->end(), is_done), moves->end());
    return absl::OkStatus();
  });
  changed.IgnoreError();  // The next round retries.
}

// --- Dropped tables ---

Task<absl::Status> ShardMaster::ForgetCuts(std::vector<storage::Key> cuts) {
  if (cuts.empty()) co_return absl::OkStatus();
  std::ranges::sort(cuts);
  co_return co_await rows_.ChangeWishes([&cuts](wire::ShardWishes* wishes) {
    const auto goes = [&cuts](const auto& cut) { return std::ranges::binary_search(cuts, cut); };
    auto* const all = wishes->mutable_cuts();
    all->erase(std::remove_if(all->begin(), all->end(), goes), all->end());
    return absl::OkStatus();
  });
}

Task<absl::Status> ShardMaster::BridgeGap(const Picture* picture) {
  const storage::KeyRange gap{storage::IdPrefix(storage::kOwnShardsId),
                              storage::IdPrefix(storage::kOwnShardsId + storage::kFirstIdInPart)};
  const auto any = [picture](auto holds) { return std::ranges::any_of(picture->shards, holds); };
  const auto ends_before = [&gap](const Picture::Shard& shard) {
    return shard.keys.span().end == gap.start;
  };
  const auto is_bridge = [&gap](const Picture::Shard& shard) {
    return shard.keys.Contains(gap.start);
  };
  const auto waits_behind = [&gap](const Picture::Shard& shard) {
    return shard.keys.span().start == gap.end && shard.unused && shard.load.settled;
  };
  if (!any(waits_behind) || !any(ends_before) || any(is_bridge)) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const wire::ShardWishes before, co_await rows_.ReadWishes());
  const std::vector<NodeId> nodes = PlaceNew(*picture, 1).front();
  if (!before.bridge().empty() || nodes.empty()) co_return absl::OkStatus();
  wire::ShardOrigin origin;
  origin.set_cause(MasterRows::kFounding);
  origin.set_reason("it closes the gap before the shard of a dropped table");
  CO_ASSIGN_OR_RETURN(const GroupId group, co_await TakeNumber(gap.start, std::move(origin)));
  wire::Shard bridge;
  cluster::Encode(cluster::ShardRecord{.group = group,
                                       .descriptor = {.keys = gap, .generation = 1},
                                       .configuration = paxos::Configuration::Initial(nodes)},
                  &bridge);
  // SH-COVER: if two masters race, the first record wins. TakeWholePicture() publishes it.
  co_return co_await rows_.ChangeWishes([&bridge](wire::ShardWishes* wishes) {
    if (wishes->bridge().empty()) wishes->set_bridge(bridge.SerializeAsString());
    return absl::OkStatus();
  });
}

// --- Orders ---

Task<absl::StatusOr<GroupId>> ShardMaster::TakeNumber(storage::Key start,
                                                      wire::ShardOrigin origin) {
  std::vector<cluster::ShardRecord> shards(1);
  shards[0].descriptor.keys = {std::move(start), ""};
  const GroupId used = directory_.known().shards().rbegin()->first;
  origin.set_ordered(world_.clocks().Realtime().nanoseconds());
  std::optional<wire::ShardOrigin> stored;
  if (world_.level().Allows(runtime::feature::kShardOrigins)) stored = std::move(origin);
  const txn::Gateway::Body body = [used, &shards, &stored](txn::Transaction* transaction) {
    return cluster::TakeShardNumbers(transaction, used, &shards, stored);
  };
  CO_RETURN_IF_ERROR((co_await gateway_.Run(body)).status());
  co_return shards[0].group;
}

Task<absl::Status> ShardMaster::Give(Order order, NodeId leader) {
  wire::Operation operation = ToOperation(order, world_.clocks().Realtime());
  if (order.kind == Order::Kind::kSplit) {
    CO_ASSIGN_OR_RETURN(order.other, co_await TakeNumber(order.at, ToOrigin(order)));
  }
  if (order.tables.empty()) {
    CO_RETURN_IF_ERROR((co_await runtime::Call(&world_.network(), cluster::kChange, leader,
                                               ToRequest(order), options_.change_timeout))
                           .status());
  }
  world_.log().Write(runtime::Severity::kInfo, "server.order_done",
                     {{"order", operation.order()}, {"reason", operation.reason()}});
  operation.set_ended(world_.clocks().Realtime().nanoseconds());
  operation.set_state("done");
  // The order has succeeded even if recording it fails.
  (co_await rows_.Record(std::move(operation))).IgnoreError();
  co_return absl::OkStatus();
}

Task<absl::Status> ShardMaster::Hold(GroupId group) {
  co_return co_await rows_.ChangeWishes([this, group](wire::ShardWishes* wishes) {
    AddHold(group, world_.clocks().Realtime(), wishes);
    return absl::OkStatus();
  });
}

bool ShardMaster::Knows(GroupId group) const {
  const auto& shards = directory_.known().shards();
  const auto found = shards.find(group);
  return found != shards.end() && !found->second.descriptor.keys.empty();
}

Task<absl::Status> ShardMaster::RemoveNode(NodeId node) {
  // Store the removal first, because this node could fail before gossip has spread it.
  CO_RETURN_IF_ERROR(co_await rows_.ChangeWishes([node](wire::ShardWishes* wishes) {
    auto* const drained = wishes->mutable_drained();
    drained->erase(std::remove(drained->begin(), drained->end(), node.value()), drained->end());
    wishes->add_removed(node.value());
    return absl::OkStatus();
  }));
  directory_.Remove(node);
  world_.log().Write(runtime::Severity::kInfo, "server.node_removed", {{"node", node.value()}});
  co_return absl::OkStatus();
}

// --- Pictures ---

Task<absl::StatusOr<wire::LeadsReply>> ShardMaster::AskLeads(NodeId node,
                                                             std::vector<GroupId> sampled) {
  constexpr size_t kBytesOnLoopMax = 16 << 10;
  wire::LeadsRequest request;
  for (const GroupId group : sampled) request.add_sampled(group.value());
  CO_ASSIGN_OR_RETURN(std::string bytes, co_await world_.network().Call(node, cluster::kLeads.path,
                                                                        request.SerializeAsString(),
                                                                        options_.call_timeout));
  if (bytes.size() <= kBytesOnLoopMax) co_return runtime::ParseReply(cluster::kLeads, node, bytes);
  co_return co_await OffLoop([node, bytes = std::move(bytes)] {
    return runtime::ParseReply(cluster::kLeads, node, bytes);
  });
}

Task<Picture> ShardMaster::TakePicture() {
  std::vector<NodeId> nodes;
  std::vector<Task<absl::StatusOr<wire::LeadsReply>>> asking;
  for (const auto& [node, record] : directory_.known().nodes()) {
    nodes.push_back(node);
    asking.push_back(AskLeads(node));
  }
  std::vector<absl::StatusOr<wire::LeadsReply>> replies =
      co_await runtime::WhenAll(std::move(asking));
  Picture picture{.rules = options_.rules, .requests_max = options_.requests_max};
  std::vector<std::pair<NodeId, wire::LeadsReply>> leaders;
  for (size_t i = 0; i < nodes.size(); ++i) {
    const auto record = directory_.known().nodes().find(nodes[i]);
    if (record == directory_.known().nodes().end()) continue;  // The node was just removed.
    const bool answers = replies[i].ok();
    picture.nodes.push_back(
        {.node = nodes[i],
         .zone = record->second.zone,
         .standing = answers ? Picture::Standing::kAlive : Picture::Standing::kSilent,
         .can_lead = answers && !replies[i]->time_unsafe(),
         .region = record->second.region});
    if (!answers) continue;
    picture.nodes.back().loops =
        std::clamp(static_cast<int>(replies[i]->loops()), 1, runtime::kHostsMax);
    leaders.emplace_back(nodes[i], *std::move(replies[i]));
  }
  LedShards led = co_await OffLoop(
      [leaders = std::move(leaders), known = directory_.known().table()]() mutable {
        return ReadLedShards(std::move(leaders), known);
      });
  for (const cluster::ShardRecord& shard : led.news) directory_.Learn(shard);
  picture.shards = std::move(led.shards);
  co_return picture;
}

Task<absl::StatusOr<wire::HealthReply>> ShardMaster::AskLoad(NodeId node) {
  wire::HealthRequest request;
  request.set_with_load(true);
  co_return co_await runtime::Call(&world_.network(), cluster::kHealth, node, std::move(request),
                                   options_.call_timeout);
}

Task<void> ShardMaster::AddNodeLoads(Picture* picture) {
  std::vector<Picture::Node*> nodes;
  std::vector<Task<absl::StatusOr<wire::HealthReply>>> asking;
  for (Picture::Node& node : picture->nodes) {
    if (node.standing != Picture::Standing::kAlive) continue;
    nodes.push_back(&node);
    asking.push_back(AskLoad(node.node));
  }
  const std::vector<absl::StatusOr<wire::HealthReply>> replies =
      co_await runtime::WhenAll(std::move(asking));
  for (size_t i = 0; i < nodes.size(); ++i) {
    const absl::StatusOr<wire::HealthReply>& reply = replies[i];
    // A node that shuts down stops answering this call before it hands over its leaders.
    if (!reply.ok() || reply->disk_failing()) nodes[i]->can_lead = false;
    if (!reply.ok()) continue;
    nodes[i]->load =
        reply->has_load() ? Decode(reply->load()) : EstimateLoad(*picture, nodes[i]->node);
  }
}

Task<void> ShardMaster::AddSamples(Picture* picture) {
  std::vector<Task<absl::StatusOr<wire::LeadsReply>>> asking;
  for (auto& [node, groups] : ChooseSampled(*picture))
    asking.push_back(AskLeads(node, std::move(groups)));
  if (asking.empty()) co_return;
  std::vector<absl::StatusOr<wire::LeadsReply>> replies =
      co_await runtime::WhenAll(std::move(asking));
  picture->shards = co_await OffLoop(
      [shards = std::move(picture->shards), replies = std::move(replies)]() mutable {
        for (const absl::StatusOr<wire::LeadsReply>& reply : replies) {
          if (reply.ok()) ReadSamples(*reply, &shards);
        }
        return std::move(shards);
      });
}

Task<absl::StatusOr<Picture>> ShardMaster::TakeWholePicture() {
  CO_ASSIGN_OR_RETURN(const wire::ShardWishes wishes, co_await rows_.ReadWishes());
  // These are read second, so a cut among keys that they do not use belongs to dropped data.
  CO_ASSIGN_OR_RETURN(RangeWishes ranges,
                      co_await wish_source_(&wishes, DefaultRules(wishes, options_.rules)));
  if (wire::Shard bridge; !wishes.bridge().empty() && bridge.ParseFromString(wishes.bridge())) {
    CO_ASSIGN_OR_RETURN(const cluster::ShardRecord record, cluster::Decode(bridge));
    // Publishing the bridge shard makes its nodes create their replicas. Skip that once any shard
    // covers its keys.
    const auto covers = [&record](const auto& shard) {
      return shard.second.descriptor.keys.Contains(record.descriptor.keys.span().start);
    };
    if (std::ranges::none_of(directory_.known().shards(), covers)) directory_.Learn(record);
  }
  replace_after_ = wishes.replace_after() == 0 ? options_.replace_after
                                               : runtime::Duration(wishes.replace_after());
  for (const uint32_t node : wishes.removed()) directory_.Remove(NodeId(node));
  Picture picture = co_await TakePicture();
  picture.roles = world_.level().Allows(runtime::feature::kMemberRoles);
  picture.range_sets = world_.level().Allows(runtime::feature::kRangeSets);
  picture.splits_into_sets = world_.level().Allows(runtime::feature::kSplitsIntoSets);
  picture.common = common_;
  co_await AddNodeLoads(&picture);
  co_await AddSamples(&picture);
  AddWants(wishes, std::move(ranges), world_.clocks().Realtime(), &picture);
  co_return picture;
}

// --- Health ---

Task<void> ShardMaster::Beat() {
  while ((co_await runtime::SleepFor(options_.beat_every)).ok()) {
    if (!AtWork()) {
      health_.clear();
      continue;
    }
    if (meter_.rising()) news_.Set();
    for (const auto& [node, record] : directory_.known().nodes()) {
      if (node == world_.node()) continue;
      Health& health =
          health_.try_emplace(node, Health{.detector = FailureDetector(options_.beat_every, Now())})
              .first->second;
      if (!std::exchange(health.asking, true)) scope_.Spawn(AskHealth(node));
    }
  }
}

Task<void> ShardMaster::AskHealth(NodeId node) {
  wire::HealthRequest request;
  request.mutable_common()->mutable_ids()->Assign(common_.begin(), common_.end());
  // The long timeout lets the detector learn a slow node's response times.
  const absl::StatusOr<wire::HealthReply> reply =
      co_await runtime::Call(&world_.network(), cluster::kHealth, node, std::move(request),
                             10 * options_.beat_every, runtime::Lane::kShared);
  const auto health = health_.find(node);
  if (health == health_.end()) co_return;
  health->second.asking = false;
  if (!reply.ok()) co_return;
  if (reply->rising()) news_.Set();
  health->second.detector.Heard(Now());
  health->second.heard = true;
}

void ShardMaster::JudgeNodes(Picture* picture) const {
  for (Picture::Node& node : picture->nodes) {
    const auto found = health_.find(node.node);
    if (node.standing == Picture::Standing::kAlive || found == health_.end()) continue;
    const Health& health = found->second;
    if (health.detector.silence(Now()) >= replace_after_ ||
        IsSuperseded(node.node, *picture, directory_.known())) {
      world_.experiments().Probe("shardmaster.node_given_up");
      node.standing = Picture::Standing::kGone;
    } else if (health.heard && health.detector.Phi(Now()) < kSilentPhi) {
      node.standing = Picture::Standing::kAlive;
    }
  }
}

Task<absl::StatusOr<wire::HealthReply>> ShardMaster::Answer(bool with_load) {
  wire::HealthReply reply;
  reply.set_rising(meter_.rising());
  if (with_load) {
    Encode(meter_.Load(), reply.mutable_load());
    reply.set_disk_failing(loops_->IsDiskFailing());
  }
  for (const auto& [node, health] : health_) {
    wire::HealthReply::Suspicion* const suspicion = reply.add_suspicions();
    suspicion->set_node(node.value());
    suspicion->set_phi(health.detector.Phi(Now()));
  }
  for (const auto& [key, one] : under_way_) *reply.add_operations() = one.operation;
  co_return reply;
}

}  // namespace shardmaster
