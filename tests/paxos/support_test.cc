// Tests how soon a dead leader is replaced, that a slow one is not (PX-SUPPORT, PX-SLACK), and
// timers at a distance (NET-DISTANCE).
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "paxos/host.h"
#include "paxos/slack.h"
#include "tests/paxos/cluster.h"
#include "tests/trials.h"
#include "tests/walk_seeds.h"

namespace paxos {
namespace {

using runtime::NodeId;
using storage::GroupId;
using namespace std::chrono_literals;

// Three nodes, whose groups all have a leader.
class Trio : public Cluster {
 public:
  explicit Trio(uint64_t groups, uint64_t seed = 1, Duration round_trip = 0ms)
      : Cluster(3, seed), groups_(groups) {
    if (round_trip > 0ms) SetRoundTrip(round_trip);
    for (uint64_t id = 1; id <= groups; ++id) CreateGroup(3, GroupId(id));
    for (uint64_t id = 1; id <= groups; ++id) AwaitLeader(GroupId(id));
    RunFor(4s + universe().random().Uniform(0ms, 1s));
  }

  void SetRoundTrip(Duration round_trip) {
    for (const uint32_t from : {1, 2, 3}) {
      for (const uint32_t to : {1, 2, 3}) {
        if (from != to) universe().link(NodeId(from), NodeId(to)).delay_min = round_trip / 2;
      }
    }
  }

  // Runs until all groups have a leader, and then commits in the first. Returns the time taken.
  Duration TimeToCommit() {
    const MonotonicTime begin = universe().now();
    RunFor(1ms);
    for (uint64_t id = 1; id <= groups_; ++id) AwaitLeader(GroupId(id));
    const absl::StatusOr<Proposed> written = Propose(Leader(), "a=1");
    EXPECT_TRUE(written.ok()) << written.status();
    // Commit wait.
    RunUntil([&] { return !written.ok() || universe().true_time() > written->timestamp; });
    return universe().now() - begin;
  }

  double Sum(const char* counter) {
    double sum = 0;
    for (const int node : {1, 2, 3})
      sum += world(node).metrics().GetCounter(counter, "", {}).value();
    return sum;
  }
  double LeadsLost() { return Sum("isochron_paxos_leads_lost_total"); }
  uint64_t Syncs() {
    return world(1).disk().counts().syncs + world(2).disk().counts().syncs +
           world(3).disk().counts().syncs;
  }

  void Stall(const std::vector<int>& nodes, Duration length) {
    for (const int node : nodes) world(node).Pause();
    RunFor(length);
    for (const int node : nodes) world(node).Resume();
  }

 private:
  const uint64_t groups_;
};

// --- Failover ---

TEST(SupportTest, AKilledLeaderCostsASecond) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Trio trio(1, seed);
    if (seed % 2 == 0) trio.Put("a", "0");
    trio.world(trio.Leader()).Crash();
    EXPECT_LT(trio.TimeToCommit(), 1100ms) << "seed " << seed;
  }
}

TEST(SupportTest, AKilledLeaderOfManyGroupsCostsNoMore) {
  Trio trio(300);
  trio.world(trio.Leader()).Crash();
  EXPECT_LT(trio.TimeToCommit(), 1200ms);
}

TEST(SupportTest, ALeaderThatRestartsAtOnceCostsNoMore) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Trio trio(1, seed);
    trio.world(trio.Leader()).Restart();
    EXPECT_LT(trio.TimeToCommit(), 1200ms) << "seed " << seed;
  }
}

TEST(SupportTest, AVoterThatHasJustReturnedDelaysNoElection) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Trio trio(1, seed);
    for (int kills = 0; kills < 3; ++kills) {
      const int leader = trio.Leader();
      trio.world(leader).Crash();
      EXPECT_LT(trio.TimeToCommit(), 1200ms) << "seed " << seed;
      trio.RunFor(2s);
      trio.world(leader).Restart();
      trio.RunFor(trio.universe().random().Uniform(300ms, 1500ms));
    }
  }
}

TEST(SupportTest, ASilentLeaderCostsHalfASecondMoreAndFollowsItsSuccessor) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Trio trio(1, seed);
    const int silent = trio.Leader();
    trio.world(silent).Pause();
    EXPECT_LT(trio.TimeToCommit(), 1700ms) << "seed " << seed;
    const int successor = trio.Leader();
    const std::optional<Ballot> ballot = trio.group(successor)->leading();
    trio.world(silent).Resume();
    trio.RunFor(100ms);
    EXPECT_EQ(trio.group(silent)->leader_node(), trio.world(successor).node()) << "seed " << seed;
    trio.RunFor(5s);
    EXPECT_EQ(trio.group(successor)->leading(), ballot) << "seed " << seed;
  }
}

uint64_t PromisesOnUnknownSupports(Trio* trio) {
  const auto& probes = trio->universe().probes();
  const auto found = probes.find("paxos.promise_on_unknown_support");
  return found == probes.end() ? 0 : found->second;
}

TEST(SupportTest, ASuccessorThatHoldsNoSupportYetWinsItsElection) {
  Trio trio(1);
  const int leader = trio.Leader();
  const int successor = leader % 3 + 1;
  // The successor restarts, and its first requests for support are lost.
  for (const uint32_t to : {1, 2, 3}) {
    const NodeId from = trio.world(successor).node();
    if (NodeId(to) != from) trio.universe().link(from, NodeId(to)).cut = true;
  }
  trio.world(successor).Restart();
  ASSERT_TRUE(trio.RunUntil([&] { return trio.group(successor) != nullptr; }));
  trio.RunFor(220ms);
  trio.universe().Heal();
  const Replica& replica = trio.group(successor)->replica();
  const uint64_t before = PromisesOnUnknownSupports(&trio);
  EXPECT_EQ(trio.Await(leader, trio.group(leader)->Abdicate(replica.self())), absl::OkStatus());
  EXPECT_EQ(trio.AwaitLeader(), successor);
  EXPECT_GT(PromisesOnUnknownSupports(&trio), before);
  EXPECT_EQ(replica.counts().elections_lost, 0);
}

// Every message, disk write and timer is an event of the simulator.
TEST(SupportTest, ManyGroupsNeedNoMoreMessagesOrSyncsThanFew) {
  const auto cost = [](uint64_t groups) {
    Trio trio(groups);
    const uint64_t events = trio.universe().events();
    const uint64_t syncs = trio.Syncs();
    trio.RunFor(10s);
    return std::pair(trio.universe().events() - events, trio.Syncs() - syncs);
  };
  const auto [few_events, few_syncs] = cost(10);
  const auto [many_events, many_syncs] = cost(300);
  EXPECT_LE(many_events, few_events + few_events / 10);
  EXPECT_LE(many_syncs, few_syncs);
  EXPECT_LE(many_syncs, 10 * 9) << "a node syncs once a second for each node that leads";
}

// --- A busy machine ---

TEST(SupportTest, AStalledLeaderRegainsItsLeaseInTheSameBallot) {
  Trio trio(1);
  const int leader = trio.Leader();
  const std::optional<Ballot> ballot = trio.group(leader)->leading();
  trio.Stall({leader}, 1100ms);
  EXPECT_FALSE(trio.group(leader)->leading());
  EXPECT_TRUE(trio.Propose(leader, "a=1").ok());
  EXPECT_EQ(trio.group(leader)->leading(), ballot);
  EXPECT_EQ(trio.LeadsLost(), 0);
}

TEST(SupportTest, RequestsWaitForStalledFollowers) {
  Trio trio(1);
  const int leader = trio.Leader();
  const std::vector<int> followers = {leader % 3 + 1, (leader + 1) % 3 + 1};
  for (const int node : followers) trio.world(node).Pause();
  trio.RunFor(1s);
  ASSERT_FALSE(trio.group(leader)->leading());
  const auto read = std::make_shared<std::optional<absl::StatusOr<std::string>>>();
  trio.program(leader)->scope().Spawn(StoreResult(ReadAt(trio.program(leader), "a"), read));
  trio.RunFor(700ms);
  EXPECT_FALSE(read->has_value());
  for (const int node : followers) trio.world(node).Resume();
  trio.RunFor(20ms);
  EXPECT_EQ(*read, absl::StatusOr<std::string>(""));
  EXPECT_EQ(trio.LeadsLost(), 0);
}

TEST(SupportTest, AStallOfTheWholeMachineStartsNoElection) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    Trio trio(10, seed);
    trio.world(1).Pause();
    trio.Stall({2, 3}, 1600ms);
    trio.RunFor(200ms);
    trio.world(1).Resume();
    trio.RunFor(5s);
    EXPECT_EQ(trio.LeadsLost(), 0) << "seed " << seed;
  }
}

TEST(SupportTest, SlowSyncsDoNotInterruptTheLease) {
  Trio trio(1);
  const int leader = trio.Leader();
  for (int i = 0; i < 10; ++i) {
    for (const int node : {1, 2, 3}) trio.world(node).disk().Stall(700ms);
    EXPECT_FALSE(trio.RunUntil([&] { return trio.Leader() != leader; }, 710ms));
  }
  const Timestamp now = trio.universe().true_time();
  EXPECT_GT(trio.group(leader)->lease_end() - now, 1s) << "a slow commit's guard must fit";
}

TEST(SupportTest, RecentStallsMakeFollowersPatientForAWhile) {
  Trio trio(1);
  const int leader = trio.Leader();
  for (const Duration stall : {500ms, 1700ms, 1700ms}) {
    trio.Stall({leader}, stall);
    trio.RunFor(1500ms);
  }
  EXPECT_EQ(trio.LeadsLost(), 0);
  trio.RunFor(30s);
  trio.world(leader).Crash();
  EXPECT_LT(trio.TimeToCommit(), 1100ms);
}

TEST(SupportTest, TheLeaseLeavesRoomForAGuardAtAnyEpsilonAndDistance) {
  Trio trio(1, /*seed=*/1, /*round_trip=*/200ms);
  for (const int node : {1, 2, 3}) trio.program(node)->truetime().Inject({.epsilon = 300ms});
  trio.RunFor(5s);
  const int leader = trio.Leader();
  const auto is_short = [&] {
    return trio.group(leader)->lease_end() - trio.program(leader)->truetime().Now().latest < 650ms;
  };
  EXPECT_FALSE(trio.RunUntil(is_short, 10s));
}

// --- Slack ---

TEST(SlackTest, EachLossRaisesItAndEachCalmPeriodLowersIt) {
  Slack slack(/*lease=*/3s, /*limit=*/6s);
  MonotonicTime now;
  for (const Duration expected : {1s, 3s, 6s, 6s}) {
    now = now + 10s;
    slack.NoteLoss(now);
    EXPECT_FALSE(slack.NoteLoss(now + 2s)) << "another group, in the same stall";
    EXPECT_EQ(slack.value(), expected);
  }
  now = now + 60s;
  EXPECT_FALSE(slack.NoteDelay(1500ms, now));
  for (const Duration expected : {2500ms, 750ms, 0ms}) {
    EXPECT_FALSE(slack.NoteDelay(10ms, now + 29s));
    now = now + 30s;
    EXPECT_TRUE(slack.NoteDelay(10ms, now));
    EXPECT_EQ(slack.value(), expected);
  }
}

TEST(SlackTest, LeadersThatKeepStallingSoonKeepTheirLeases) {
  Trio trio(1);
  for (int stalls = 0; stalls < 20; ++stalls) {
    trio.Stall({trio.AwaitLeader()}, 3500ms);
    trio.RunFor(3s);
  }
  EXPECT_LE(trio.LeadsLost(), 2 * 3) << "a node needs two losses for a slack of 3 s";
  trio.RunFor(110s);
  trio.world(trio.Leader()).Crash();
  EXPECT_LT(trio.TimeToCommit(), 1100ms);
}

TEST(SlackTest, AHealthyLeaderIsReplacedAsSoonAsEver) {
  Trio trio(1);
  const int slow = trio.Leader();
  trio.Stall({slow}, 3500ms);
  trio.RunFor(28s);
  ASSERT_NE(trio.Leader(), slow);
  ASSERT_TRUE(trio.universe().probes().contains("paxos.slack_grown"));
  trio.world(trio.Leader()).Crash();
  EXPECT_LT(trio.TimeToCommit(), 1200ms);
}

TEST(SlackTest, ALearnersVoteHasNone) {
  Cluster cluster(4);
  cluster.CreateGroup(3);
  const auto held_for = [&cluster](int node) {
    return cluster.group(node)->replica().hard_state().vote.expiry - cluster.universe().true_time();
  };
  // Each stall gives one more node a slack, so one of them soon leads.
  for (int stalls = 0; stalls < 3; ++stalls) {
    const int leader = cluster.AwaitLeader();
    cluster.world(leader).Pause();
    cluster.RunFor(5s);
    cluster.world(leader).Resume();
    cluster.RunFor(2s);
  }
  const int leader = cluster.AwaitLeader();
  ASSERT_TRUE(cluster.Await(leader, cluster.group(leader)->AddLearner(NodeId(4))).has_value());
  ASSERT_TRUE(cluster.AwaitEqual({leader, 4}));
  EXPECT_TRUE(cluster.RunUntil([&] { return held_for(leader % 3 + 1) > 3500ms; }, 3s));
  EXPECT_FALSE(cluster.RunUntil([&] { return held_for(4) > 3100ms; }, 5s));
  EXPECT_GT(held_for(4), 1s);
}

// --- Safety ---

// Fails the run if a leader counts a vote for longer than its giver would hold it.
void WatchCountedVotes(Cluster* cluster) {
  for (const int node : {1, 2, 3}) {
    const std::shared_ptr<Group> leader = cluster->group(node);
    if (leader == nullptr || !leader->replica().leading_ballot()) continue;
    for (const int other : {1, 2, 3}) {
      const std::shared_ptr<Group> group = cluster->group(other);
      if (group == nullptr) continue;
      const Replica& voter = group->replica();
      const Timestamp held =
          std::max(voter.acceptor().vote_end().expiry, voter.hard_state().ceiling);
      if (leader->replica().votes()->EndOf(voter.self()) <= held) continue;
      cluster->universe().Fail("PX-SUPPORT: a vote is counted after its support was withdrawn");
    }
  }
}

std::string WalkSupports(uint64_t seed) {
  Trio trio(1, seed);
  trio.universe().AddWatcher([&trio] { WatchCountedVotes(&trio); });
  runtime::Random& random = trio.universe().random();
  for (int step = 0; step < 6 && trio.universe().violation().ok(); ++step) {
    const auto node = static_cast<int>(random.Uniform(int64_t{1}, int64_t{3}));
    const NodeId from = trio.world(node).node();
    const NodeId to = trio.world(node % 3 + 1).node();
    const Duration length = random.Uniform(1s, 2500ms);
    const int64_t harm = random.Uniform(int64_t{0}, int64_t{3});
    if (harm == 0) trio.world(node).Restart();
    if (harm == 1) trio.Stall({node}, length);
    if (harm == 2) trio.universe().Clog(from, to, length);
    if (harm == 3) trio.universe().link(from, to).cut = true;
    trio.RunFor(length);
    trio.universe().Heal();
    trio.RunFor(random.Uniform(0s, 8s));
  }
  if (!trio.universe().violation().ok()) return std::string(trio.universe().violation().message());
  return trio.RunUntil([&] { return trio.Leader() != 0; }) ? "" : "nobody leads";
}

TEST(SupportWalk, NoVoteIsCountedBeyondItsSupport) {
  tests::WalkSeeds(tests::Trials(30), WalkSupports);
}

// --- Distance ---

TEST(DistanceTest, HealthyAcceptsAreNotSentAgain) {
  Trio trio(1, /*seed=*/1, /*round_trip=*/200ms);
  const Replica& leader = trio.group(trio.Leader())->replica();
  const uint64_t before = leader.counts().retransmitted;
  for (int i = 0; i < 10; ++i) trio.Put("a", "1");
  EXPECT_EQ(leader.counts().retransmitted, before);
}

TEST(DistanceTest, VeryDistantNodesElectALeaderAndReplaceIt) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Trio trio(1, seed, /*round_trip=*/600ms);
    EXPECT_LT(trio.universe().now() - MonotonicTime(), 15s) << "seed " << seed;
    EXPECT_EQ(trio.LeadsLost(), 0) << "seed " << seed;
    trio.world(trio.Leader()).Crash();
    EXPECT_LT(trio.TimeToCommit(), 7s) << "seed " << seed;
  }
}

TEST(DistanceTest, ALeaderHandsOver) {
  Trio trio(1, /*seed=*/1, /*round_trip=*/200ms);
  const int leader = trio.Leader();
  const int successor = leader % 3 + 1;
  const ReplicaId replica = trio.group(successor)->replica().self();
  EXPECT_EQ(trio.Await(leader, trio.group(leader)->Abdicate(replica)), absl::OkStatus());
  EXPECT_EQ(trio.AwaitLeader(), successor);
}

TEST(DistanceTest, IdleFollowersLearnOfSafeTimeMoreOften) {
  Trio trio(1, /*seed=*/1, /*round_trip=*/80ms);
  const std::shared_ptr<Group> follower = trio.group(trio.Leader() % 3 + 1);
  const auto lags = [&] { return trio.universe().true_time() - follower->PaxosSafeTime() > 300ms; };
  EXPECT_FALSE(trio.RunUntil(lags, 5s));
}

}  // namespace
}  // namespace paxos
