#include "bench/scale/large_cluster.h"

#include <malloc.h>

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cluster/calls.h"
#include "cluster/founding/founding.h"
#include "paxos/group.h"
#include "runtime/base/status_macros.h"
#include "runtime/simulated/universe.h"
#include "runtime/world/blocking.h"
#include "server/node.h"
#include "simulation/protocol/frame/simulated_source.h"
#include "sql/engine/catalog/key_space.h"

namespace bench {
namespace {

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using namespace std::chrono_literals;

constexpr uint32_t kZones = 3;
constexpr Duration kSettleFor = 10s;
constexpr int kIdleSeconds = 10;

// Each shard has a replica in every zone, on a random node. Within a zone all have equally many.
cluster::Founding PlanLargeCluster(runtime::Random* random, ClusterSize size) {
  cluster::Founding plan = cluster::PlanFounding(random, static_cast<int>(size.nodes), 1, kZones);
  const storage::Key prefix =
      sql::TableRange(sql::TableId(uint64_t{sql::kOwnShardsPart} * sql::kIdsPerPart + 1)).start;
  std::array<std::vector<NodeId>, kZones> unused;
  for (uint32_t shard = 2; shard <= size.nodes * size.shards_per_node; ++shard) {
    std::vector<NodeId> members;
    for (uint32_t i = 0; i < kZones; ++i) {
      const uint32_t zone = (shard + i) % kZones;
      std::vector<NodeId>& left = unused[zone];
      if (left.empty()) {
        for (uint32_t node = zone + 1; node <= size.nodes; node += kZones) left.emplace_back(node);
      }
      std::swap(left.back(), left[static_cast<size_t>(random->Uniform(0, std::ssize(left) - 1))]);
      members.push_back(left.back());
      left.pop_back();
    }
    // The shards are empty. The gaps between them keep the master from merging them.
    const storage::Key start = absl::StrFormat("%s%07d", prefix, 2 * shard);
    const storage::Key end = absl::StrFormat("%s%07d", prefix, 2 * shard + 1);
    plan.shards.push_back({.group = storage::GroupId(shard),
                           .descriptor = {.keys = {start, end}, .generation = 1},
                           .configuration = paxos::Configuration::Initial(members)});
  }
  return plan;
}

class CountedNode final : public simulated::NodeProgram {
 public:
  CountedNode(simulated::Universe* universe, runtime::World* world, const cluster::Founding* plan)
      : universe_(*universe), world_(world, &sent), scope_(world->loop(0)) {
    scope_.Spawn(Main(plan));
  }

  // Null until the node is open.
  server::Node* node() { return open_ ? node_.get() : nullptr; }
  void Remove(NodeId lost) { scope_.Spawn(RemoveNode(lost)); }

  TrafficByMethod sent;

 private:
  Task<void> Main(const cluster::Founding* plan) {
    const absl::Status opened = co_await Open(plan);
    open_ = opened.ok();
    if (!open_) universe_.Fail(opened.message());
  }
  Task<absl::Status> Open(const cluster::Founding* plan) {
    const auto found = [this, plan]() -> absl::StatusOr<std::unique_ptr<cluster::DataDirectory>> {
      RETURN_IF_ERROR(cluster::MakeFoundingNode(&world_.files(), "data", world_.node(), *plan));
      return cluster::DataDirectory::Open(&world_.files(), "data");
    };
    CO_ASSIGN_OR_RETURN(std::unique_ptr<cluster::DataDirectory> data,
                        co_await runtime::RunBlocking(&world_.blocking(), found));
    server::NodeOptions options;
    options.self.address = absl::StrCat("node ", world_.node().value());
    options.self.zone = absl::StrCat("zone ", world_.node().value() % kZones);
    options.front.clients.secret = std::string(32, 's');
    options.front.monitor = {.read_machine = [] { return server::MachineUse(); },
                             .directory = "data"};
    node_ = std::make_unique<server::Node>(
        &world_, std::make_unique<simulation::SimulatedSource>(&universe_.node(world_.node())),
        std::move(data), options);
    co_return co_await node_->Open();
  }
  Task<void> RemoveNode(NodeId lost) {
    const absl::Status removed = co_await node_->master().RemoveNode(lost);
    if (!removed.ok()) universe_.Fail(removed.message());
  }

  simulated::Universe& universe_;
  CountedWorld world_;
  std::unique_ptr<server::Node> node_;
  bool open_ = false;
  runtime::TaskScope scope_;
};

double HeapBytes() {
  const struct mallinfo2 heap = mallinfo2();
  return static_cast<double>(heap.uordblks + heap.hblkhd);
}

void AddTraffic(const Traffic& some, double weight, Traffic* sum) {
  sum->messages += weight * some.messages;
  sum->bytes += weight * some.bytes;
}

class LargeCluster {
 public:
  explicit LargeCluster(ClusterSize size) : size_(size) {
    plan_ = PlanLargeCluster(&universe_.random(), size);
    heap_before_ = HeapBytes();
    const auto program = [this](runtime::World& world) {
      return std::make_unique<CountedNode>(&universe_, &world, &plan_);
    };
    for (const NodeId node : plan_.nodes) universe_.AddNode(node, {.program = program});
  }

  absl::Status Start() {
    RETURN_IF_ERROR(Await("not all shards have a leader", 120s, [this] { return AllLead(); }));
    universe_.RunFor(kSettleFor);
    return universe_.violation();
  }

  void MeasureIdle(ScaleFigures* figures) {
    for (const NodeId node : plan_.nodes) At(node).sent.clear();
    universe_.RunFor(kIdleSeconds * 1s);
    const double share = 1.0 / (size_.nodes - kZones);
    double disks = 0;
    for (const NodeId node : plan_.nodes) {
      disks += static_cast<double>(universe_.node(node).disk().used_bytes());
      const bool plain = node.value() > kZones;
      Traffic other;
      for (const auto& [method, sent] : At(node).sent) {
        const bool of_paxos = method.empty() || method.starts_with("/isochron.paxos.");
        if (!of_paxos) AddTraffic(sent, 1.0 / kIdleSeconds, &other);
        if (!plain) continue;
        AddTraffic(sent, share / kIdleSeconds, of_paxos ? &figures->paxos : &figures->other);
        AddTraffic(sent, share / kIdleSeconds, &figures->by_method[method]);
      }
      if (other.messages > figures->busiest_other.messages) figures->busiest_other = other;
      if (plain) figures->partners += share * static_cast<double>(PartnersOf(node));
    }
    figures->heap_bytes = (HeapBytes() - heap_before_ - disks) / size_.nodes;
  }

  absl::Status MeasureRepair(ScaleFigures* figures) {
    // The second zone has a third of the nodes, rounded down, at all sizes that are compared.
    const NodeId lost(kZones + 2);
    CountedNode& observer = At(NodeId(1));
    figures->repaired_replicas = static_cast<double>(At(lost).node()->host()->groups().size());
    universe_.node(lost).Crash();
    std::erase(plan_.nodes, lost);
    RETURN_IF_ERROR(Await("the lost leaders are not replaced", 60s, [this] { return AllLead(); }));
    for (const NodeId node : plan_.nodes) At(node).sent.clear();
    const runtime::MonotonicTime began = universe_.now();
    observer.Remove(lost);
    RETURN_IF_ERROR(Await("the lost replicas are not rebuilt", 3600s, [&] {
      return std::ranges::all_of(plan_.nodes, [&](NodeId node) { return IsRid(node, lost); });
    }));
    figures->repair_seconds = std::chrono::duration<double>(universe_.now() - began).count();
    universe_.RunFor(kSettleFor);  // The news is still spreading.
    for (const NodeId node : plan_.nodes) {
      figures->gossip_bytes_per_replica += At(node).sent[cluster::kCompare.path].bytes /
                                           (size_.nodes - 1) / figures->repaired_replicas;
    }
    return absl::OkStatus();
  }

 private:
  CountedNode& At(NodeId node) {
    return *static_cast<CountedNode*>(universe_.node(node).program());
  }

  absl::Status Await(const char* complaint, Duration limit, const std::function<bool()>& done) {
    const runtime::MonotonicTime end = universe_.now() + limit;
    while (universe_.now() < end) {
      universe_.RunFor(100ms);
      RETURN_IF_ERROR(universe_.violation());
      if (done()) return absl::OkStatus();
    }
    return absl::DeadlineExceededError(complaint);
  }

  bool AllLead() {
    int64_t leading = 0;
    for (const NodeId node : plan_.nodes) {
      if (At(node).node() == nullptr) return false;
      leading += std::ranges::count_if(At(node).node()->host()->groups(), [](const auto& group) {
        return group->leading().has_value();
      });
    }
    return leading >= std::ssize(plan_.shards);
  }

  // Whether all groups that `node` leads have three voters, and none on `lost`.
  bool IsRid(NodeId node, NodeId lost) {
    return std::ranges::all_of(At(node).node()->host()->groups(), [lost](const auto& group) {
      const paxos::Configuration& members = group->replica().configuration();
      return !group->leading() || (members.voters() >= kZones && members.FindNode(lost) == nullptr);
    });
  }

  size_t PartnersOf(NodeId node) {
    std::set<NodeId> nodes;
    for (const auto& group : At(node).node()->host()->groups()) {
      for (const paxos::Member& member : group->replica().configuration().members()) {
        if (member.node != node) nodes.insert(member.node);
      }
    }
    return nodes.size();
  }

  const ClusterSize size_;
  cluster::Founding plan_;
  double heap_before_ = 0;
  simulated::Universe universe_{1, {.buggify = false}};
};

}  // namespace

absl::StatusOr<ScaleFigures> MeasureCluster(ClusterSize size, bool only_idle) {
  LargeCluster cluster(size);
  RETURN_IF_ERROR(cluster.Start());
  ScaleFigures figures;
  cluster.MeasureIdle(&figures);
  if (!only_idle) RETURN_IF_ERROR(cluster.MeasureRepair(&figures));
  return figures;
}

}  // namespace bench
