// Scenario gossip: dozens of nodes that have only a directory (SH-GOSSIP).
//
// Phase 1: shards split and move while nodes crash and the network fails. Journals and pages are
// short. Afterwards every copy must equal the truth.
//
// Phase 2: a shard splits. A node with a stale map must find both halves by asking the shard's own
// nodes alone, although another node is paused.
//
// Phase 3: two of a shard's three nodes stop. The others must notice that, and their return.
#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cluster/directory/shard_directory.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/scenarios/scenario_list.h"

namespace simulation {
namespace {

using cluster::Directory;
using cluster::ShardRecord;
using runtime::NodeId;
using storage::GroupId;
using namespace std::chrono_literals;

constexpr runtime::Duration kGossipMax = 60s;

class GossipNode final : public simulated::NodeProgram {
 public:
  // After each start, it learns the shards of which it has a replica from `truth`.
  GossipNode(runtime::World* world, const Directory& founding, const Directory& truth)
      : directory_(world, "simulated",
                   {.node = world->node(),
                    .started = runtime::Timestamp(static_cast<int64_t>(
                        static_cast<simulated::NodeWorld*>(world)->incarnation()))},
                   founding, {.changes_max = 16}),
        scope_(world->loop(0)) {
    for (const auto& [group, shard] : truth.shards()) {
      if (shard.configuration.FindNode(world->node()) != nullptr) directory_.Learn(shard);
    }
    directory_.Start();
  }

  cluster::ShardDirectory& directory() { return directory_; }
  void Spawn(runtime::Task<void> task) { scope_.Spawn(std::move(task)); }

 private:
  cluster::ShardDirectory directory_;
  runtime::TaskScope scope_;
};

runtime::Task<void> RefreshMap(cluster::ShardDirectory* directory, ShardRecord shard,
                               std::optional<absl::Status>* result) {
  *result = co_await directory->Refresh(shard.group, shard.descriptor.generation);
}

class GossipRun {
 public:
  explicit GossipRun(simulated::Universe* universe) : universe_(*universe) {
    nodes_ = static_cast<uint32_t>(random_.Uniform(10, 30));
    for (uint32_t node = 1; node <= nodes_; ++node) {
      truth_->Merge(cluster::NodeRecord{.node = NodeId(node)});
    }
    truth_->Merge(ShardRecord{.group = GroupId(1),
                              .descriptor = {.keys = {}, .generation = 1},
                              .configuration = DrawMembers()});
    const auto program = [founding = *truth_, truth = truth_](runtime::World& world) {
      return std::make_unique<GossipNode>(&world, founding, *truth);
    };
    for (uint32_t node = 1; node <= nodes_; ++node) {
      universe_.AddNode(NodeId(node), {.program = program});
    }
  }

  void ChangeUnderFaults() {
    universe_.Spawn(nemesis_.Reign(20s));
    for (int step = 0; step < 200; ++step) {
      universe_.RunFor(100ms);
      ShardRecord shard = DrawShard();
      if (random_.Chance(0.3)) {
        Split(shard);
        continue;
      }
      shard.configuration = DrawMembers();
      shard.configured_at = paxos::Slot(shard.configured_at.value() + 1);
      Publish(shard);
    }
    universe_.RunFor(10s);
    DemandOfAll("lacks a change", [this](const cluster::ShardDirectory& copy) {
      return copy.known().table() == truth_->table();
    });
  }

  void RefreshAfterSplit() {
    ShardRecord shard = DrawShard();
    const std::vector<NodeId> others = Outside(shard);
    universe_.node(others.back()).Pause();
    const ShardRecord child = Split(shard);
    const auto lookups = [this] {
      const auto probe = universe_.probes().find("cluster.shard_looked_up");
      return probe == universe_.probes().end() ? 0 : probe->second;
    };
    const uint64_t before = lookups();
    GossipNode* const asker = Find(others.front());
    asker->Spawn(RefreshMap(&asker->directory(), truth_->shards().at(shard.group), &refreshed_));
    universe_.RunUntil([this] { return refreshed_.has_value(); }, 500ms);
    if (refreshed_ != absl::OkStatus() || !asker->directory().FindGroup(child.group)) {
      universe_.Fail("SH-GOSSIP: a stale map does not find the new shard in time");
    } else if (lookups() - before > 4 * shard.configuration.members().size()) {
      universe_.Fail(absl::StrCat("SH-GOSSIP: a stale map makes ", lookups() - before, " calls"));
    }
    universe_.node(others.back()).Resume();
  }

  void LoseMajority() {
    const std::vector<paxos::Member> members = DrawShard().configuration.members();
    for (size_t i = 0; i < 2; ++i) universe_.node(members[i].node).Crash();
    DemandOfAll("misses a lost majority",
                [](const cluster::ShardDirectory& copy) { return !copy.CheckMajorities().ok(); });
    for (size_t i = 0; i < 2; ++i) universe_.node(members[i].node).Restart();
    DemandOfAll("misses the return of a majority",
                [](const cluster::ShardDirectory& copy) { return copy.CheckMajorities().ok(); });
  }

 private:
  GossipNode* Find(NodeId node) { return static_cast<GossipNode*>(universe_.node(node).program()); }

  paxos::Configuration DrawMembers() {
    const auto first = static_cast<uint32_t>(random_.Uniform(1, nodes_));
    return paxos::Configuration::Initial(
        {NodeId(first), NodeId(first % nodes_ + 1), NodeId((first + 4) % nodes_ + 1)});
  }
  ShardRecord DrawShard() {
    const int64_t place = random_.Uniform(0, std::ssize(truth_->shards()) - 1);
    return std::next(truth_->shards().begin(), place)->second;
  }
  std::vector<NodeId> Outside(const ShardRecord& shard) const {
    std::vector<NodeId> nodes;
    for (const auto& [node, record] : truth_->nodes()) {
      if (shard.configuration.FindNode(node) == nullptr) nodes.push_back(node);
    }
    return nodes;
  }

  // Only the shard's own nodes see a change.
  void Publish(const ShardRecord& shard) {
    truth_->Merge(shard);
    for (const paxos::Member& member : shard.configuration.members()) {
      GossipNode* const node = Find(member.node);
      if (node != nullptr) node->Spawn(Learn(&node->directory(), shard));
    }
  }
  static runtime::Task<void> Learn(cluster::ShardDirectory* directory, ShardRecord shard) {
    directory->Learn(shard);
    co_return;
  }
  // Returns the child. The numbers are far apart, so that they fall into many blocks.
  ShardRecord Split(ShardRecord parent) {
    const storage::KeyRange range = parent.descriptor.keys.span();
    const uint64_t number = truth_->shards().rbegin()->first.value() + 30;
    const storage::Key key = absl::StrFormat("%s%06d", range.start, 999'999 - number);
    ShardRecord child = parent;
    child.group = GroupId(number);
    child.descriptor = {.keys = {key, range.end}, .generation = 1};
    parent.descriptor.keys = {range.start, key};
    ++parent.descriptor.generation;
    Publish(child);
    Publish(parent);
    return child;
  }

  // Demands that `holds` is soon true of all running nodes.
  void DemandOfAll(const char* complaint,
                   const std::function<bool(const cluster::ShardDirectory&)>& holds) {
    const runtime::MonotonicTime end = universe_.now() + kGossipMax;
    while (universe_.violation().ok()) {
      universe_.RunFor(1s);
      const auto wrong = std::ranges::find_if(universe_.nodes(), [&](const auto& node) {
        return Find(node.first) != nullptr && !holds(Find(node.first)->directory());
      });
      if (wrong == universe_.nodes().end()) return;
      if (universe_.now() < end) continue;
      universe_.Fail(absl::StrCat("SH-GOSSIP: node ", wrong->first.value(), " ", complaint));
    }
  }

  simulated::Universe& universe_;
  runtime::Random& random_ = universe_.random();
  uint32_t nodes_ = 0;
  const std::shared_ptr<Directory> truth_ = std::make_shared<Directory>();
  std::optional<absl::Status> refreshed_;
  Nemesis nemesis_{&universe_,
                   {.harms = AllOf({ProcessHarms(&universe_), NetworkHarms(&universe_)})}};
};

}  // namespace

void RunGossipScenario(simulated::Universe* universe) {
  GossipRun run(universe);
  run.ChangeUnderFaults();
  if (universe->violation().ok()) run.RefreshAfterSplit();
  if (universe->violation().ok()) run.LoseMajority();
}

}  // namespace simulation
