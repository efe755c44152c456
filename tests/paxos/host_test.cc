// Tests the guarantees of Host and Group on simulated nodes.
#include "paxos/host.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "paxos/errors.h"
#include "tests/paxos/cluster.h"

namespace paxos {
namespace {

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using namespace std::chrono_literals;
using testing::IsEmpty;
using testing::SizeIs;

const Duration kLease = ReplicaOptions{}.lease;

int Other(int leader) { return leader == 1 ? 2 : 1; }
// Returns the node among 1 to 3 that is neither `a` nor `b`.
int Third(int a, int b) { return 6 - a - b; }

// --- One group ---

TEST(HostTest, ThreeNodesElectALeaderAndCommit) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  cluster.Put("a", "1");
  cluster.Put("b", "2");
  EXPECT_EQ(*cluster.Read(cluster.AwaitLeader(), "a"), "1");
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  EXPECT_THAT(cluster.program(3)->Registers(), SizeIs(2));
}

TEST(HostTest, AFollowerNamesTheLeader) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  const int leader = cluster.AwaitLeader();
  cluster.Put("a", "1");
  const absl::Status refused = cluster.Propose(Other(leader), "a=2").status();
  EXPECT_EQ(RetryOf(refused), Retry::kElsewhere) << refused;
  EXPECT_EQ(LeaderOf(refused), NodeId(static_cast<uint32_t>(leader))) << refused;
  EXPECT_EQ(RetryOf(cluster.Read(Other(leader), "a").status()), Retry::kElsewhere);
}

TEST(HostTest, AcknowledgedWritesSurviveACrashOfAllNodes) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  for (int i = 0; i < 20; ++i) cluster.Put(absl::StrCat("k", i), absl::StrCat(i));
  for (const int node : {1, 2, 3}) cluster.world(node).Crash();
  cluster.RunFor(100ms);
  for (const int node : {1, 2, 3}) cluster.world(node).Restart();
  EXPECT_EQ(*cluster.Read(cluster.AwaitLeader(), "k19"), "19");
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  EXPECT_THAT(cluster.program(1)->Registers(), SizeIs(20));
}

TEST(HostTest, ACrashedLeaderIsReplacedWithinALeaseAndAHalfSecond) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    Cluster cluster(3, seed);
    cluster.CreateGroup(3);
    cluster.Put("a", "1");
    const int leader = cluster.AwaitLeader();
    const runtime::MonotonicTime crashed = cluster.universe().now();
    cluster.world(leader).Crash();
    cluster.RunFor(1ms);
    EXPECT_EQ(*cluster.Read(cluster.AwaitLeader(), "a"), "1");
    EXPECT_LE(cluster.universe().now() - crashed, kLease + 500ms) << "seed " << seed;
  }
}

TEST(HostTest, AProposalAtAPartitionedLeaderHasAnUnknownOutcome) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  const int leader = cluster.AwaitLeader();
  const int other = Other(leader);
  const auto id = [](int node) { return NodeId(static_cast<uint32_t>(node)); };
  cluster.universe().Partition({{id(leader)}, {id(other), id(Third(leader, other))}});
  const absl::Status cut_off = cluster.Propose(leader, "a=lost").status();
  EXPECT_EQ(RetryOf(cut_off), Retry::kUnknown) << cut_off;
  cluster.Put("a", "kept");
  cluster.universe().Heal();
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  EXPECT_EQ(*cluster.Read(cluster.AwaitLeader(), "a"), "kept");
}

Task<void> ProposeOnce(std::shared_ptr<Group> group, std::vector<absl::Status>* results) {
  results->push_back((co_await group->Propose("a=1", Timestamp::Min())).status());
}

Task<void> ProposeUntilChosen(std::shared_ptr<Group> group, std::string command) {
  (co_await group->Propose(std::move(command), Timestamp::Min(), Until::kChosen)).IgnoreError();
}

// A gap's no-op gets a timestamp just below the next entry's, which may equal the timestamp of the
// lost proposal.
TEST(HostTest, ANoOpInTheSlotOfAProposalIsNotTheProposal) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  cluster.Put("a", "kept");
  const int leader = cluster.AwaitLeader();
  const int other = Other(leader);
  const auto id = [](int node) { return NodeId(static_cast<uint32_t>(node)); };
  const std::vector<std::vector<NodeId>> apart = {{id(leader)},
                                                  {id(other), id(Third(leader, other))}};
  std::vector<absl::Status> results;
  cluster.universe().Partition(apart);
  cluster.program(leader)->scope().Spawn(ProposeOnce(cluster.group(leader), &results));
  cluster.RunFor(1ms);
  cluster.universe().Heal();
  cluster.program(leader)->scope().Spawn(ProposeUntilChosen(cluster.group(leader), "b=1"));
  cluster.RunFor(1ms);
  // Partition before the first proposal is retransmitted.
  cluster.universe().Partition(apart);
  ASSERT_TRUE(
      cluster.RunUntil([&] { return cluster.Leader() != leader && cluster.Leader() != 0; }));
  cluster.universe().Heal();
  ASSERT_TRUE(cluster.RunUntil([&] { return !results.empty(); }));
  EXPECT_EQ(RetryOf(results[0]), Retry::kElsewhere) << results[0];
  EXPECT_EQ(*cluster.Read(cluster.AwaitLeader(), "a"), "kept");
  EXPECT_EQ(*cluster.Read(cluster.AwaitLeader(), "b"), "1");
}

// No caller waits for these commands to be applied, so they are batched.
TEST(HostTest, ACommandThatIsNotDueDoesNotDelayEarlierOnes) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  const int leader = cluster.AwaitLeader();
  cluster.Put("a", "0");
  auto& machine = static_cast<RegisterMachine&>(cluster.group(leader)->state_machine());
  machine.batches.clear();
  for (const char* const command : {"a=1", "b=1", "c=late", "d=1", "e=late"}) {
    cluster.program(leader)->scope().Spawn(ProposeUntilChosen(cluster.group(leader), command));
  }
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  // A command that is not due is applied alone, so that it delays no other command.
  EXPECT_THAT(machine.batches, testing::ElementsAre(2, 1, 1, 1));
}

Task<void> ProposeBytes(std::shared_ptr<Group> group, size_t bytes,
                        std::optional<absl::StatusOr<Proposed>>* result) {
  *result = co_await group->Propose("a=" + std::string(bytes, '1'), Timestamp::Min());
}

TEST(HostTest, ProposalsWaitForRoomInTheirOrderUpToABound) {
  HostOptions options;
  options.replica.open_bytes_max = 10'000;
  Cluster cluster(3, 1, options);
  cluster.CreateGroup(3);
  const int leader = cluster.AwaitLeader();
  std::vector<std::optional<absl::StatusOr<Proposed>>> results(60);
  for (size_t i = 0; i < results.size(); ++i) {
    // The first never fits. A small one would fit beside the large one before it.
    const size_t bytes = i == 0 ? 10'000 : i < 20 && i % 2 == 0 ? 10 : 6000;
    cluster.program(leader)->scope().Spawn(ProposeBytes(cluster.group(leader), bytes, &results[i]));
    cluster.RunFor(1us);
  }
  cluster.RunFor(2s);
  Slot last;
  for (size_t i = 0; i < results.size(); ++i) {
    const absl::StatusOr<Proposed>& result = results[i].value();
    // One large command is in the window, and 26 are in the queue.
    ASSERT_EQ(result.ok(), i > 0 && i < 37) << i << ": " << result.status();
    if (result.ok()) {
      EXPECT_GT(result->slot, last);
      last = result->slot;
    } else {
      EXPECT_TRUE(absl::IsResourceExhausted(result.status())) << result.status();
      EXPECT_EQ(RetryOf(result.status()), Retry::kHere);
    }
  }
}

// --- Handing over ---

struct WriterReport {
  int done = 0;
  Duration longest{};
  std::vector<absl::Status> errors;
};

// Writes continuously, following redirects to the leader.
Task<void> WriteOn(Cluster* cluster, int node, const bool* stop, WriterReport* report) {
  while (!*stop) {
    const runtime::MonotonicTime begin = runtime::Executor::Current().Now();
    const absl::StatusOr<Proposed> written =
        *co_await cluster->Ask(node, ProposeAt(cluster->program(node), "a=1"));
    report->longest = std::max(report->longest, runtime::Executor::Current().Now() - begin);
    if (written.ok()) {
      ++report->done;
    } else if (const auto leader = LeaderOf(written.status())) {
      node = static_cast<int>(leader->value());
    } else {
      report->errors.push_back(written.status());
      co_return;
    }
  }
}

// A client writes all the time while the lead is handed over.
class HandOverTest : public ::testing::Test {
 protected:
  HandOverTest() {
    cluster.CreateGroup(3);
    leader = cluster.AwaitLeader();
    successor = Other(leader);
    cluster.universe().Spawn(WriteOn(&cluster, leader, &stop, &report));
    cluster.RunFor(100ms);
  }

  absl::Status HandOver() {
    return *cluster.Await(
        leader, cluster.group(leader)->Abdicate(ReplicaId(static_cast<uint32_t>(successor))));
  }
  void ExpectThatNobodyWaited() {
    stop = true;
    cluster.RunFor(1s);
    EXPECT_THAT(report.errors, IsEmpty());
    EXPECT_LT(report.longest, 50ms);
  }

  Cluster cluster{3};
  int leader = 0;
  int successor = 0;
  bool stop = false;
  WriterReport report;
};

TEST_F(HandOverTest, APlannedOneIsQuickAndNoClientSeesAnError) {
  const absl::Status handed_over = HandOver();
  EXPECT_TRUE(handed_over.ok()) << handed_over;
  cluster.RunFor(100ms);
  EXPECT_EQ(cluster.Leader(), successor);
  ExpectThatNobodyWaited();
  EXPECT_GT(report.done, 100);
}

// The shard master may hand over to a node that is still starting and cannot lead yet.
TEST_F(HandOverTest, AnUnavailableSuccessorDelaysNoClient) {
  cluster.world(successor).Crash();
  cluster.RunFor(10ms);
  EXPECT_FALSE(HandOver().ok());
  ExpectThatNobodyWaited();
}

TEST(HostTest, ThePreferredLeaderGetsTheLeadWhenItIsHealthy) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  const int leader = cluster.AwaitLeader();
  const int preferred = Other(leader);
  for (const int node : {1, 2, 3}) {
    cluster.group(node)->SetPreferredLeader(ReplicaId(static_cast<uint32_t>(preferred)));
  }
  EXPECT_TRUE(cluster.RunUntil([&] { return cluster.Leader() == preferred; }, 5s));
}

// --- Reads at other replicas ---

TEST(HostTest, SafeTimeAdvancesOnAnIdleFollower) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  cluster.Put("a", "1");
  const int follower = Other(cluster.AwaitLeader());
  const Timestamp now = cluster.universe().true_time();
  EXPECT_TRUE(cluster.RunUntil([&] { return cluster.group(follower)->PaxosSafeTime() > now; }, 2s));
}

// --- Many groups ---

TEST(HostTest, ManyGroupsShareMessagesAndSaves) {
  Cluster cluster(3);
  constexpr uint64_t kGroups = 100;
  for (uint64_t id = 1; id <= kGroups; ++id) cluster.CreateGroup(3, storage::GroupId(id));
  for (uint64_t id = 1; id <= kGroups; ++id) cluster.AwaitLeader(storage::GroupId(id));
  for (uint64_t id = 1; id <= kGroups; ++id) cluster.Put("a", "1", storage::GroupId(id));
  for (uint64_t id = 1; id <= kGroups; ++id) {
    EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}, storage::GroupId(id)));
  }
  EXPECT_TRUE(cluster.universe().violation().ok()) << cluster.universe().violation();
}

}  // namespace
}  // namespace paxos
