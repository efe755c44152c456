// RelayNetwork on four simulated nodes (NET-RELAY).
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/relay/relay_network.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/sleep.h"

namespace runtime {
namespace {

using namespace std::chrono_literals;
using Reply = absl::StatusOr<std::string>;

constexpr char kEcho[] = "/test.Relay/Echo";
constexpr MessageKind kNote{7};

struct EchoNode final : simulated::NodeProgram {
  explicit EchoNode(World* world) : network(world), scope(world->loop(0)) {
    network.SetNodes({NodeId(1), NodeId(2), NodeId(3), NodeId(4)});
    serving = network.Serve(kEcho, &world->loop(0), [this](NodeId caller, std::string request) {
      return Echo(caller, std::move(request));
    });
    receiving =
        network.Receive(kNote, &world->loop(0), [this](NodeId from, const std::string& note) {
          notes.push_back(absl::StrCat(note, " from ", from.value()));
        });
  }

  Task<Reply> Echo(NodeId caller, std::string request) {
    ++handled;
    if (request == "fail") co_return absl::AbortedError("as requested");
    if (request == "slow") CO_RETURN_IF_ERROR(co_await SleepFor(3s));
    co_return absl::StrCat(request, " from ", caller.value());
  }

  RelayNetwork network;
  TaskScope scope;
  Network::Registration serving;
  Network::Registration receiving;
  int handled = 0;
  std::vector<std::string> notes;
};

Task<void> KeepReply(Task<Reply> call, std::optional<Reply>* reply) {
  *reply = co_await std::move(call);
}

class RelayTest : public testing::Test {
 protected:
  RelayTest() : universe_(1, {.buggify = false}) {
    for (uint32_t id = 1; id <= 4; ++id) {
      universe_.AddNode(
          NodeId(id), {.program = [](World& world) { return std::make_unique<EchoNode>(&world); }});
    }
    universe_.RunFor(1s);
  }

  EchoNode& Node(uint32_t id) {
    return *static_cast<EchoNode*>(universe_.node(NodeId(id)).program());
  }
  void Cut(uint32_t from, uint32_t to) { universe_.link(NodeId(from), NodeId(to)).cut = true; }
  // Calls node 2 from node 1, the direction of all traffic in these tests.
  Reply Call(std::string request, const char* method = kEcho) {
    std::optional<Reply> reply;
    Node(1).scope.Spawn(KeepReply(
        Node(1).network.Call(NodeId(2), method, std::move(request), 10s, Lane::kShared), &reply));
    universe_.RunUntil([&] { return reply.has_value(); }, 20s);
    return reply.value_or(absl::InternalError("the call hangs"));
  }
  uint32_t Hop() { return Node(1).network.NextHop(NodeId(2)).value(); }
  // The first call on a broken link fails long before its deadline, and a relay is chosen.
  void DetectTheCut() {
    const MonotonicTime begin = universe_.now();
    EXPECT_TRUE(absl::IsUnavailable(Call("first").status()));
    EXPECT_TRUE(universe_.RunUntil([this] { return Hop() != 2; }, 1s));
    EXPECT_LT(universe_.now() - begin, 600ms);
  }

  simulated::Universe universe_;
};

TEST_F(RelayTest, CallsErrorsAndMessagesPassWithTheirOrigin) {
  Cut(1, 2);
  Cut(2, 1);
  DetectTheCut();
  EXPECT_EQ(Call("two\nlines").value_or(""), "two\nlines from 1");
  EXPECT_EQ(Call("slow").value_or(""), "slow from 1");
  EXPECT_EQ(Call("fail").status(), absl::AbortedError("as requested"));
  EXPECT_TRUE(Node(1).network.Send(NodeId(2), kNote, "note").ok());
  universe_.RunFor(10ms);
  EXPECT_EQ(Node(2).notes, std::vector<std::string>{"note from 1"});
}

TEST_F(RelayTest, AFencedNodeIsNotHeardDirectlyOrThroughARelay) {
  const auto expect_refusal = [this] {
    EXPECT_EQ(Call("hello").status().message(), "node 1 was removed from the cluster");
    EXPECT_TRUE(Node(1).network.Send(NodeId(2), kNote, "note").ok());
    universe_.RunFor(10ms);
  };
  Cut(1, 2);
  DetectTheCut();
  Node(2).network.FenceNodes({NodeId(1)});
  ASSERT_NE(Hop(), 2);
  expect_refusal();
  universe_.Heal();
  ASSERT_TRUE(universe_.RunUntil([this] { return Hop() == 2; }, 10s));
  expect_refusal();
  EXPECT_EQ(Node(2).handled, 0);
  EXPECT_TRUE(Node(2).notes.empty());
}

TEST_F(RelayTest, AFencedNodeGetsNoCallAndNoMessage) {
  Node(1).network.FenceNodes({NodeId(2)});
  Node(1).network.FenceNodes({NodeId(4)});
  EXPECT_EQ(Call("hello").status().message(), "node 2 was removed from the cluster");
  for (const uint32_t to : {2U, 3U})
    EXPECT_TRUE(Node(1).network.Send(NodeId(to), kNote, "note").ok());
  universe_.RunFor(10ms);
  EXPECT_EQ(Node(2).handled, 0);
  EXPECT_TRUE(Node(2).notes.empty());
  EXPECT_EQ(Node(3).notes, std::vector<std::string>{"note from 1"});
}

TEST_F(RelayTest, ACallWhoseReplyIsLostIsNotRepeated) {
  Cut(2, 1);
  DetectTheCut();
  universe_.RunFor(5s);
  EXPECT_EQ(Node(2).handled, 1);
}

TEST_F(RelayTest, ARelayThatLosesThePeerIsReplacedAndAHealedLinkIsUsedAgain) {
  Cut(1, 2);
  DetectTheCut();
  const uint32_t first = Hop();
  EXPECT_FALSE(universe_.RunUntil([&] { return Hop() != first; }, 10s));
  Cut(first, 2);
  universe_.RunFor(1s);
  EXPECT_EQ(Hop(), first == 3 ? 4 : 3);
  EXPECT_TRUE(Call("hello").ok());
  universe_.Heal();
  universe_.RunFor(1s);
  EXPECT_EQ(Hop(), 2);
}

TEST_F(RelayTest, ADistantPeerIsMeasuredAndNotProbed) {
  universe_.link(NodeId(1), NodeId(2)).delay_min = 300ms;
  universe_.link(NodeId(2), NodeId(1)).delay_min = 300ms;
  const auto forwarded = [this] {
    double sum = 0;
    for (const uint32_t id : {3u, 4u}) {
      Metrics& metrics = universe_.node(NodeId(id)).metrics();
      sum += metrics.GetCounter("isochron_forwarded_total", "", {}).value();
    }
    return sum;
  };
  for (const uint32_t relay : {3u, 4u}) universe_.link(NodeId(relay), NodeId(2)).delay_min = 600ms;
  EXPECT_TRUE(Call("first").ok());
  universe_.RunFor(5s);
  const double before = forwarded();
  for (int i = 0; i < 5; ++i) EXPECT_TRUE(Call("hello").ok());
  EXPECT_EQ(forwarded(), before);
  EXPECT_TRUE(Call("slow").ok());
  EXPECT_GE(Node(1).network.round_trip(), 600ms);
  EXPECT_LT(Node(1).network.round_trip(), 610ms);
}

TEST_F(RelayTest, ASlowOrPausedPeerKeepsItsRouteAndItsCalls) {
  EXPECT_TRUE(Call("slow").ok());
  for (Duration pause = 100ms; pause < 4s; pause += 100ms) {
    for (const uint32_t to : {1u, 3u, 4u}) universe_.Clog(NodeId(2), NodeId(to), pause);
    EXPECT_TRUE(Call("slow").ok()) << pause.count();
    EXPECT_EQ(Hop(), 2);
  }
}

TEST_F(RelayTest, APeerThatStartsDuringAProbeKeepsItsRouteAndItsCalls) {
  for (Duration down = 10ms; down < 400ms; down += 20ms) {
    universe_.node(NodeId(2)).Crash();
    universe_.RunFor(3s);
    EXPECT_FALSE(Call("hello").ok());
    universe_.RunFor(down);
    universe_.node(NodeId(2)).Restart();
    universe_.RunFor(5ms);
    EXPECT_EQ(Call("slow").status(), absl::OkStatus()) << down.count();
  }
}

Task<bool> AnswersUnlessDirectAndOwn(NodeId peer, NodeId hop, Lane lane, Duration) {
  co_return hop != peer || lane != Lane::kOwn;
}

Task<void> WaitOnBothLanes(World* world, std::vector<bool>* cancelled) {
  Routes routes(world, AnswersUnlessDirectAndOwn);
  routes.SetNodes({NodeId(2), NodeId(3)});
  Routes::PendingCall shared(&routes, NodeId(2), Lane::kShared, nullptr);
  Routes::PendingCall own(&routes, NodeId(2), Lane::kOwn, nullptr);
  (co_await SleepFor(2s)).IgnoreError();
  *cancelled = {shared.scope().cancelled(), own.scope().cancelled()};
  co_await routes.Close();
}

TEST_F(RelayTest, ARelayEndsOnlyTheCallsOfTheSilentLane) {
  std::vector<bool> cancelled;
  Node(1).scope.Spawn(WaitOnBothLanes(&universe_.node(NodeId(1)), &cancelled));
  universe_.RunFor(3s);
  EXPECT_EQ(cancelled, (std::vector{false, true}));
}

TEST_F(RelayTest, ADeadPeerIsProbedOnlyWhileItIsCalled) {
  const Counter& forwarded =
      universe_.node(NodeId(3)).metrics().GetCounter("isochron_forwarded_total", "", {});
  EXPECT_TRUE(Call("slow").ok());
  EXPECT_EQ(forwarded.value(), 0);
  universe_.node(NodeId(2)).Crash();
  universe_.RunFor(1s);
  EXPECT_FALSE(Call("hello").ok());
  universe_.RunFor(3s);
  const double probes = forwarded.value();
  EXPECT_GT(probes, 0);
  universe_.RunFor(10s);
  EXPECT_EQ(forwarded.value(), probes);
  EXPECT_EQ(Hop(), 2);
}

TEST_F(RelayTest, BadEnvelopesAreRefused) {
  constexpr char kForward[] = "/isochron.runtime.Relay/Forward";
  EXPECT_EQ(Call("1 3 0 1000000000 1 /test.Relay/Echo\nx", kForward).value_or(""), "x from 1");
  for (const char* bytes :
       {"", "1 3\n", "1 3 0 0 1 /test.Relay/Echo\n",
        "1 3 0 9223372036854775807 1 /test.Relay/Echo\n", "4 3 0 1000000000 1 /test.Relay/Echo\n",
        "1 9 0 1000000000 1 /test.Relay/Echo\n",
        "1 3 0 1000000000 1 /isochron.runtime.Relay/Forward\n"}) {
    EXPECT_FALSE(Call(bytes, kForward).ok()) << bytes;
  }
  EXPECT_EQ(Node(3).handled, 1);
}

}  // namespace
}  // namespace runtime
