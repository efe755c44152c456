// The distance between regions: in the simulator's links, and in the switch of real experiments.
#include "server/experiments/network_switch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "runtime/simulated/universe.h"

namespace server {
namespace {

using runtime::Duration;
using runtime::NodeId;
using namespace std::chrono_literals;

constexpr char kSwitchEcho[] = "/test.Switch/Echo";
constexpr runtime::MessageKind kSwitchNote{7};

// Its traffic is on loop 1.
struct SwitchedNode final : simulated::NodeProgram {
  explicit SwitchedNode(runtime::World* world)
      : network(world),
        scope(world->loop(1)),
        serving(network.Serve(kSwitchEcho, &world->loop(1), Echo)),
        receiving(network.Receive(kSwitchNote, &world->loop(1), [this](NodeId, std::string note) {
          notes.push_back(std::move(note));
        })) {}

  static runtime::Task<absl::StatusOr<std::string>> Echo(NodeId, std::string text) {
    co_return text;
  }
  runtime::Task<void> Ask(NodeId peer, Duration timeout) {
    outcome =
        (co_await network.Call(peer, kSwitchEcho, "", timeout, runtime::Lane::kShared)).status();
  }

  NetworkSwitch network;
  runtime::TaskScope scope;
  runtime::Network::Registration serving;
  runtime::Network::Registration receiving;
  std::vector<std::string> notes;
  std::optional<absl::Status> outcome;
};

// The simulator puts nodes 1 to 3 into one region, and node 4 into another.
class DistanceTest : public testing::Test {
 protected:
  DistanceTest() {
    for (uint32_t id = 1; id <= 4; ++id) {
      universe_.AddNode(NodeId(id), {.loops = 2, .program = [](runtime::World& world) {
                                       return std::make_unique<SwitchedNode>(&world);
                                     }});
    }
    universe_.RunFor(1ms);
  }

  SwitchedNode& At(uint32_t id) {
    return *static_cast<SwitchedNode*>(universe_.node(NodeId(id)).program());
  }

  // Calls from node 1, and returns the outcome with the whole milliseconds that it took.
  std::pair<absl::StatusCode, int64_t> Call(uint32_t to, Duration timeout = 1s) {
    const runtime::MonotonicTime begin = universe_.now();
    At(1).outcome.reset();
    At(1).scope.Spawn(At(1).Ask(NodeId(to), timeout));
    universe_.RunUntil([this] { return At(1).outcome.has_value(); }, 2s);
    return {At(1).outcome->code(), (universe_.now() - begin) / 1ms};
  }

  void SendToFirst(uint32_t from, const char* note) {
    universe_.node(NodeId(from)).loop(1).Post([=, this] {
      EXPECT_TRUE(At(from).network.Send(NodeId(1), kSwitchNote, note).ok());
    });
    universe_.RunFor(1ms);
  }

  simulated::Universe universe_{
      1, {.buggify = false, .geography = *runtime::Geography::Of({"us", "us", "us", "asia"})}};
};

TEST_F(DistanceTest, SimulatedRegionsStayApartAfterHealing) {
  EXPECT_THAT(Call(2), testing::Pair(absl::StatusCode::kOk, 0));
  universe_.Heal();
  EXPECT_THAT(Call(4), testing::Pair(absl::StatusCode::kOk, 150));
}

TEST_F(DistanceTest, ACallTakesBothWaysAndKeepsItsTimeout) {
  At(1).network.SetLink(NodeId(2), 40ms, /*in_region=*/false);
  EXPECT_THAT(Call(2), testing::Pair(absl::StatusCode::kOk, 80));
  EXPECT_THAT(Call(3), testing::Pair(absl::StatusCode::kOk, 0));
  EXPECT_THAT(Call(2, 60ms), testing::Pair(absl::StatusCode::kDeadlineExceeded, 60));
}

TEST_F(DistanceTest, MessagesKeepTheirOrderWhenTheDelayShrinks) {
  At(1).network.SetLink(NodeId(2), 40ms, /*in_region=*/false);
  SendToFirst(2, "first");
  At(1).network.SetLink(NodeId(2), 0ms, /*in_region=*/false);
  SendToFirst(2, "second");
  SendToFirst(3, "near");
  universe_.RunFor(36ms);
  EXPECT_THAT(At(1).notes, testing::ElementsAre("near"));
  universe_.RunFor(2ms);
  EXPECT_THAT(At(1).notes, testing::ElementsAre("near", "first", "second"));
}

TEST_F(DistanceTest, AHandlerThatIsGoneGetsNoHeldMessage) {
  At(1).network.SetLink(NodeId(2), 40ms, /*in_region=*/false);
  SendToFirst(2, "late");
  universe_.node(NodeId(1)).loop(1).Post([this] { At(1).receiving = {}; });
  universe_.RunFor(1s);
  EXPECT_THAT(At(1).notes, testing::IsEmpty());
}

TEST_F(DistanceTest, ARegionThatIsCutOffStaysConnectedInside) {
  At(1).network.SetLink(NodeId(2), 0ms, /*in_region=*/true);
  At(1).network.CutFor(10s, /*keeps_region=*/true);
  EXPECT_EQ(Call(2).first, absl::StatusCode::kOk);
  EXPECT_EQ(Call(4).first, absl::StatusCode::kUnavailable);
  At(1).network.CutFor(10s, /*keeps_region=*/false);
  EXPECT_EQ(Call(2).first, absl::StatusCode::kUnavailable);
}

}  // namespace
}  // namespace server
