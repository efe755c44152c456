// Tests the shard master's driver on simulated nodes that have no SQL. The test states the wishes.
#include "shardmaster/master.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cluster/founding/founder.h"
#include "cluster/founding/founding.h"
#include "cluster/levels/level_keeper.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/relay/relay_network.h"
#include "runtime/simulated/universe.h"
#include "runtime/world/blocking.h"
#include "shardmaster/agent.h"
#include "storage/key_space.h"
#include "tests/txn/wide_source.h"
#include "truetime/truetime.h"

namespace shardmaster {
namespace {

using runtime::NodeId;
using runtime::Task;
using testing::ElementsAre;
using namespace std::chrono_literals;

using WishesOrError = absl::StatusOr<RangeWishes>;

Task<WishesOrError> CopyWishes(const WishesOrError* wishes) { co_return *wishes; }

// The parts of a node that lie below SQL.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the order is that of construction.
struct BareNode {
  BareNode(simulated::Universe* universe, simulated::NodeWorld* own_world,
           std::unique_ptr<cluster::DataDirectory> own_data)
      : relay(own_world),
        world(&relay.world()),
        data(std::move(own_data)),
        clock(world, std::make_unique<txn::WideSource>(universe, own_world, 1ms), {}),
        directory(world, data->identity().cluster, Record(), data->known(), {}),
        loops(BaseOfLoops(), &directory),
        gateway(world, &clock, &directory, &loops.first().shards(), {}) {}

  cluster::NodeRecord Record() const {
    return {.node = world->node(),
            .zone = absl::StrCat("zone ", world->node().value()),
            .started = world->clocks().Realtime(),
            .release = data->release()};
  }

  cluster::ShardLoopBase BaseOfLoops() {
    return {.world = world,
            .truetime = &clock,
            .data = data->path(),
            .event_loops = 1,
            .host = {},
            .shards = {},
            .founding = [this](storage::GroupId group) { return founder.FoundingOf(group); }};
  }

  Task<absl::Status> Open(const WishesOrError* wishes) {
    clock.Start();
    directory.Start();
    CO_RETURN_IF_ERROR(co_await clock.WaitUntilSafe());
    CO_RETURN_IF_ERROR(co_await loops.Open());
    CO_RETURN_IF_ERROR(co_await founder.Make(loops.first().host(), {}));
    level_keeper.Start();
    agent.Start();
    const auto source = [wishes](const auto*, const Rules&) { return CopyWishes(wishes); };
    master.Start(&loops, source, /*clients=*/{});
    co_return absl::OkStatus();
  }

  runtime::RelayNetwork relay;
  runtime::World* const world;
  const std::unique_ptr<cluster::DataDirectory> data;
  truetime::TrueTime clock;
  cluster::ShardDirectory directory;
  cluster::ShardLoops loops;
  txn::Gateway gateway;
  cluster::LevelKeeper level_keeper{world, data.get(), &directory, &gateway};
  cluster::Founder founder{world, data.get()};
  ShardAgent agent{world, &clock, &loops};
  ShardMaster master{world, &directory, &gateway, {}};
};

class BareProgram final : public simulated::NodeProgram {
 public:
  BareProgram(simulated::Universe* universe, simulated::NodeWorld* world,
              const cluster::Founding* founding, const WishesOrError* wishes)
      : scope_(world->loop(0)) {
    scope_.Spawn(Main(universe, world, founding, wishes));
  }

  // Returns the shards in the order of their keys, or none while the node starts.
  std::vector<cluster::ShardRecord> Shards() const {
    std::vector<cluster::ShardRecord> shards;
    if (node_ == nullptr) return shards;
    for (const auto& [group, shard] : node_->directory.known().shards()) {
      if (!shard.descriptor.keys.empty()) shards.push_back(shard);
    }
    std::ranges::sort(shards, {}, [](const auto& one) { return one.descriptor.keys.span().start; });
    return shards;
  }

 private:
  Task<void> Main(simulated::Universe* universe, simulated::NodeWorld* world,
                  const cluster::Founding* founding, const WishesOrError* wishes) {
    std::unique_ptr<cluster::DataDirectory> data =
        co_await runtime::RunBlocking(&world->blocking(), [world, founding] {
          CHECK(cluster::MakeFoundingNode(&world->files(), "data", world->node(), *founding).ok());
          return cluster::DataDirectory::Open(&world->files(), "data").value();
        });
    node_ = std::make_unique<BareNode>(universe, world, std::move(data));
    const absl::Status opened = co_await node_->Open(wishes);
    EXPECT_TRUE(opened.ok()) << opened;
  }

  std::unique_ptr<BareNode> node_;
  runtime::TaskScope scope_;
};

class BareClusterTest : public testing::Test {
 protected:
  BareClusterTest() {
    founding_ = cluster::PlanFounding(&universe_.random(), /*nodes=*/3, /*shards=*/1, 3);
    for (const NodeId node : founding_.nodes) {
      universe_.AddNode(node, {.program = [this](runtime::World& world) {
                          return std::make_unique<BareProgram>(
                              &universe_, static_cast<simulated::NodeWorld*>(&world), &founding_,
                              &wishes_);
                        }});
    }
  }

  std::vector<cluster::ShardRecord> Shards() {
    return static_cast<BareProgram*>(universe_.node(NodeId(2)).program())->Shards();
  }

  // Lets the master work for a minute, and returns the first key of each shard.
  std::vector<storage::Key> StartsAfterAMinute() {
    universe_.RunFor(60s);
    EXPECT_TRUE(universe_.violation().ok()) << universe_.violation();
    std::vector<storage::Key> starts;
    for (const auto& shard : Shards()) starts.push_back(shard.descriptor.keys.span().start);
    return starts;
  }

  const storage::KeyRange keys_ = storage::IdRange(storage::kFirstIdInPart);
  const storage::Key middle_ = keys_.start + "m";
  WishesOrError wishes_ = RangeWishes{.used = {keys_}};
  cluster::Founding founding_;
  simulated::Universe universe_{1};
};

TEST_F(BareClusterTest, ABoundaryLastsAsLongAsItsWish) {
  wishes_->cuts = wishes_->due_cuts = {middle_};
  EXPECT_THAT(StartsAfterAMinute(), ElementsAre("", middle_));
  wishes_ = absl::UnavailableError("the wishes cannot be read");
  EXPECT_THAT(StartsAfterAMinute(), ElementsAre("", middle_));
  wishes_ = RangeWishes{.used = {keys_}};
  EXPECT_THAT(StartsAfterAMinute(), ElementsAre(""));
}

TEST_F(BareClusterTest, APlaceGetsItsOwnShardAndReplicas) {
  wishes_->places = {{{middle_, keys_.end}, {.replicas = 1, .zones = {"zone 2"}}}};
  ASSERT_THAT(StartsAfterAMinute(), ElementsAre("", middle_, keys_.end));
  const std::vector<cluster::ShardRecord> shards = Shards();
  EXPECT_EQ(shards[0].configuration.voters(), 3);
  ASSERT_EQ(shards[1].configuration.members().size(), 1);
  EXPECT_EQ(shards[1].configuration.members().front().node, NodeId(2));
  EXPECT_EQ(shards[2].configuration.voters(), 3);
}

}  // namespace
}  // namespace shardmaster
