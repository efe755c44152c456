// Tests replicas that lag, join, leave or lose their data.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "paxos/calls.h"
#include "paxos/errors.h"
#include "paxos/paxos.pb.h"
#include "runtime/tasks/when.h"
#include "storage/store/database.h"
#include "tests/paxos/cluster.h"

namespace paxos {
namespace {

using runtime::Duration;
using runtime::NodeId;
using testing::SizeIs;
using namespace std::chrono_literals;

// Options that truncate logs early.
HostOptions ShortLogs() {
  HostOptions options;
  options.log_retained_bytes = 4 << 10;
  options.cut_period = 100ms;
  options.snapshot_chunk_bytes_max = 1 << 10;
  return options;
}

double Counted(Cluster& cluster, int node, const std::string& name) {
  return cluster.world(node).metrics().GetCounter(name, "", {}).value();
}

void PutMany(Cluster& cluster, int count) {
  for (int i = 0; i < count; ++i) {
    cluster.Put(absl::StrCat("k", i % 50), std::string(100, static_cast<char>('a' + i % 26)));
  }
}

NodeId Node(int node) { return NodeId(static_cast<uint32_t>(node)); }
ReplicaId Self(Cluster& cluster, int node) { return cluster.group(node)->replica().self(); }

// --- Large and slow saves ---

TEST(RepairTest, ASaveMayExceedTheLimitOfALogWrite) {
  HostOptions options;
  options.replica.open_bytes_max = 2 * storage::LogStore::kWriteBytesMax;
  Cluster cluster(1, 1, options);
  cluster.CreateGroup(1);
  const std::shared_ptr<Group> group = cluster.group(cluster.AwaitLeader());
  const std::string command = "k=" + std::string(1 << 20, 'v');
  std::vector<runtime::Task<absl::StatusOr<Proposed>>> proposals;
  while (proposals.size() * command.size() <= storage::LogStore::kWriteBytesMax) {
    proposals.push_back(group->Propose(command, runtime::Timestamp::Min()));
  }
  const auto results = cluster.Await(1, runtime::WhenAll(std::move(proposals)));
  ASSERT_TRUE(results.has_value());
  for (const auto& result : *results) EXPECT_EQ(result.status(), absl::OkStatus());
}

TEST(RepairTest, ALeaderIsElectedOnDisksThatAreSlowButNotStalled) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Cluster cluster(3, seed);
    cluster.CreateGroup(3);
    cluster.world(cluster.AwaitLeader()).Crash();
    // Each sync ends with its round.
    for (int round = 0; round < 20 || (round < 100 && cluster.Leader() == 0); ++round) {
      for (const int node : {1, 2, 3}) cluster.world(node).disk().Stall(300ms);
      cluster.RunFor(300ms);
    }
    EXPECT_NE(cluster.Leader(), 0) << "seed " << seed << ": " << cluster.Describe();
  }
}

// --- Followers that lag ---

TEST(RepairTest, AFollowerThatWasAwayCatchesUpFromALog) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  const int away = cluster.AwaitLeader() % 3 + 1;
  cluster.world(away).Crash();
  PutMany(cluster, 100);
  cluster.world(away).Restart();
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  EXPECT_GE(Counted(cluster, away, "isochron_paxos_fetched_total"), 90);
  EXPECT_EQ(Counted(cluster, away, "isochron_paxos_snapshots_installed_total"), 0);
}

TEST(RepairTest, AFollowerThatWasAwayTooLongInstallsASnapshot) {
  Cluster cluster(3, 1, ShortLogs());
  cluster.CreateGroup(3);
  const int away = cluster.AwaitLeader() % 3 + 1;
  cluster.world(away).Crash();
  PutMany(cluster, 300);
  cluster.RunFor(1s);
  cluster.world(away).Restart();
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  EXPECT_EQ(Counted(cluster, away, "isochron_paxos_snapshots_installed_total"), 1);
  // The returned replica counts towards a majority again.
  const int leader = cluster.AwaitLeader();
  const int other = 6 - away - leader;
  if (other != away && other != leader) cluster.world(other).Crash();
  cluster.Put("after", "1");
}

// Returns how many snapshots a long-absent replica needs, while writes exceed both its window and
// the retained log.
double SnapshotsTakenUnderWrites(size_t log_given_bytes_max) {
  HostOptions options = ShortLogs();
  options.snapshot_chunk_bytes_max = 1;
  options.log_given_bytes_max = log_given_bytes_max;
  options.replica.open_slots_max = 16;
  Cluster cluster(3, 1, options);
  cluster.CreateGroup(3);
  const int away = cluster.AwaitLeader() % 3 + 1;
  cluster.world(away).Crash();
  PutMany(cluster, 600);
  cluster.RunFor(1s);
  cluster.world(away).Restart();
  const auto taken = [&] {
    return Counted(cluster, away, "isochron_paxos_snapshots_installed_total");
  };
  for (int i = 0; i < 10'000 && taken() == 0; ++i) cluster.Put("written meanwhile", "1");
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  return taken();
}

TEST(RepairTest, ASnapshotIsEnoughHoweverMuchIsWrittenMeanwhile) {
  EXPECT_GT(SnapshotsTakenUnderWrites(0), 1);
  EXPECT_EQ(SnapshotsTakenUnderWrites(HostOptions().log_given_bytes_max), 1);
}

TEST(RepairTest, ASnapshotThatACrashInterruptedIsFinished) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Cluster cluster(3, seed, ShortLogs());
    cluster.CreateGroup(3);
    const int away = cluster.AwaitLeader() % 3 + 1;
    cluster.world(away).Crash();
    PutMany(cluster, 200);
    cluster.RunFor(1s);
    cluster.world(away).Restart();
    for (int crash = 0; crash < 5; ++crash) {
      cluster.RunUntil([&] { return cluster.group(away) && !cluster.group(away)->installed(); },
                       1s);
      cluster.RunFor(Duration(100'000 * static_cast<int64_t>(seed)));
      cluster.world(away).Crash();
      cluster.RunFor(1ms);
      cluster.world(away).Restart();
    }
    EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3})) << "seed " << seed;
    EXPECT_TRUE(cluster.universe().violation().ok()) << cluster.universe().violation();
  }
}

// PX-DURABLE: a replica must keep its accepted entries until its snapshot is complete.
TEST(RepairTest, InstallingASnapshotKeepsAcceptedEntries) {
  HostOptions options = ShortLogs();
  options.snapshot_chunk_bytes_max = 1;
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    Cluster cluster(3, seed, options);
    cluster.CreateGroup(3);
    const int leader = cluster.AwaitLeader();
    const int away = leader % 3 + 1;
    const int other = 6 - leader - away;
    cluster.world(away).Crash();
    PutMany(cluster, 300);
    cluster.RunFor(1s);
    // Only the leader and the returning replica accept this proposal.
    cluster.world(other).Crash();
    cluster.world(away).Restart();
    ASSERT_TRUE(cluster.Propose(leader, "last=1").ok()) << "seed " << seed;
    ASSERT_TRUE(cluster.RunUntil(
        [&] { return cluster.group(away) && cluster.group(away)->begun_snapshot() != 0; }));
    cluster.RunFor(10ms);
    ASSERT_FALSE(cluster.group(away)->installed());
    // The only complete copy of the state is lost permanently.
    cluster.world(leader).Crash();
    cluster.world(away).Crash();
    cluster.world(away).Restart();
    cluster.world(other).Restart();
    ASSERT_TRUE(cluster.RunUntil([&] { return cluster.Leader() != 0; })) << "seed " << seed;
    EXPECT_EQ(*cluster.Read(cluster.AwaitLeader(), "last"), "1") << "seed " << seed;
    EXPECT_TRUE(cluster.AwaitEqual({away, other}));
  }
}

// Starts a snapshot at node `giver` and abandons it.
absl::Status BeginSnapshot(Cluster& cluster, int asker, int giver) {
  isochron::paxos::FetchSnapshotRequest request;
  request.set_group(kGroup.value());
  const auto reply =
      cluster.Await(asker, runtime::Call(&cluster.world(asker).network(), kFetchSnapshot,
                                         Node(giver), std::move(request), 1s));
  return reply ? reply->status() : absl::UnavailableError("it went down");
}

TEST(RepairTest, ANewSnapshotRequestReplacesTheNodesPreviousOne) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  cluster.Put("k", "v");
  const int giver = cluster.AwaitLeader();
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(BeginSnapshot(cluster, giver % 3 + 1, giver).ok());
}

TEST(RepairTest, AnAbandonedSnapshotMakesRoomForAnother) {
  HostOptions options;
  options.snapshots_out_max = 1;
  Cluster cluster(3, 1, options);
  cluster.CreateGroup(3);
  cluster.Put("k", "v");
  const int giver = cluster.AwaitLeader();
  const int first = giver % 3 + 1;
  const int second = first % 3 + 1;
  EXPECT_TRUE(BeginSnapshot(cluster, first, giver).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(BeginSnapshot(cluster, second, giver)));
  // Stay below the idle timeout, so that only the new request can evict the snapshot.
  cluster.RunFor(options.snapshot_idle_max / 2);
  EXPECT_TRUE(BeginSnapshot(cluster, second, giver).ok());
}

// --- Members ---

TEST(RepairTest, ALearnerJoinsCatchesUpAndBecomesAVoter) {
  Cluster cluster(4, 1, ShortLogs());
  cluster.CreateGroup(3);
  PutMany(cluster, 200);
  const int leader = cluster.AwaitLeader();
  const auto added = cluster.Await(leader, cluster.group(leader)->AddLearner(Node(4)));
  ASSERT_TRUE(added && added->ok()) << added->status();
  EXPECT_EQ(**added, ReplicaId(4));
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3, 4}));
  const auto promoted = cluster.Await(leader, cluster.group(leader)->Promote(**added));
  ASSERT_TRUE(promoted && promoted->ok()) << *promoted;
  EXPECT_EQ(cluster.group(leader)->replica().configuration().voters(), 4u);
}

// The end of an unreleased vote would be the learner's ceiling, and delay commits by up to a lease.
TEST(RepairTest, AHandOverFreesTheVoteOfALearner) {
  for (const bool misses_release : {false, true}) {
    Cluster cluster(4);
    cluster.CreateGroup(3);
    const int leader = cluster.AwaitLeader();
    ASSERT_TRUE(cluster.Await(leader, cluster.group(leader)->AddLearner(Node(4)))->ok());
    ASSERT_TRUE(cluster.AwaitEqual({1, 2, 3, 4}));
    const ReplicaId former = Self(cluster, leader);
    const ReplicaId successor = Self(cluster, leader % 3 + 1);
    if (misses_release) cluster.world(4).Crash();
    ASSERT_TRUE(cluster.Await(leader, cluster.group(leader)->Abdicate(successor))->ok());
    if (misses_release) cluster.world(4).Restart();
    cluster.RunFor(misses_release ? 2200ms : 10ms);
    const HardState& state = cluster.group(4)->replica().hard_state();
    EXPECT_NE(state.vote.holder, former) << misses_release;
    EXPECT_LT(state.ceiling, cluster.universe().true_time()) << misses_release;
  }
}

// All members that the replica knows have left, and it does not know the new leader.
TEST(RepairTest, AReplicaThatWasAwayWhileAllOthersWereReplacedCatchesUp) {
  Cluster cluster(5, 1, ShortLogs());
  cluster.CreateGroup(3);
  int leader = cluster.AwaitLeader();
  const int away = leader % 3 + 1;
  cluster.world(away).Crash();
  for (const int old : {6 - leader - away, leader}) {
    const int node = old == leader ? 5 : 4;
    const auto added = cluster.Await(leader, cluster.group(leader)->AddLearner(Node(node)));
    ASSERT_TRUE(added && added->ok()) << added->status();
    const auto promoted = cluster.Await(leader, cluster.group(leader)->Promote(**added));
    ASSERT_TRUE(promoted && promoted->ok()) << *promoted;
    const ReplicaId leaving = Self(cluster, old);
    if (old == leader) {
      (void)cluster.Await(leader, cluster.group(leader)->Abdicate(**added));
      leader = node;
      ASSERT_TRUE(cluster.RunUntil([&] { return cluster.group(node)->leading().has_value(); }));
    }
    const auto removed = cluster.Await(leader, cluster.group(leader)->Remove(leaving));
    ASSERT_TRUE(removed && removed->ok()) << *removed;
  }
  PutMany(cluster, 300);
  cluster.world(away).Restart();
  EXPECT_TRUE(cluster.AwaitEqual({away, 4, 5}));
}

TEST(RepairTest, AReplicaThatIsRemovedErasesItself) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  PutMany(cluster, 20);
  const int leader = cluster.AwaitLeader();
  const int leaving = leader % 3 + 1;
  const auto removed = cluster.Await(leader, cluster.group(leader)->Remove(Self(cluster, leaving)));
  ASSERT_TRUE(removed && removed->ok()) << *removed;
  EXPECT_TRUE(cluster.RunUntil([&] { return cluster.group(leaving) == nullptr; }, 5s));
  EXPECT_TRUE(cluster.RunUntil([&] { return cluster.program(leaving)->Registers().empty(); }));
  cluster.Put("after", "1");
  // A restart does not bring the removed replica back.
  cluster.world(leaving).Restart();
  cluster.RunFor(2s);
  EXPECT_EQ(cluster.group(leaving), nullptr);
}

// A full disk makes the store reopen, which undoes the unsynced deletion of the rows.
TEST(RepairTest, TheRowsOfARemovedReplicaStayRemovedWhenTheStoreReopens) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  PutMany(cluster, 20);
  const int leader = cluster.AwaitLeader();
  const int leaving = leader % 3 + 1;
  ASSERT_TRUE(cluster.Await(leader, cluster.group(leader)->Remove(Self(cluster, leaving)))->ok());
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.group(leaving) == nullptr; }));
  cluster.RunFor(1s);
  storage::Store* const store = cluster.program(leaving)->host()->store();
  const auto epoch = store->epoch();
  auto& disk = cluster.world(leaving).disk();
  disk.SetCapacity(disk.used_bytes());
  // A refused write shows the host that its disk is full.
  const Configuration alone = Configuration::Initial({Node(leaving)});
  (void)cluster.Await(leaving,
                      cluster.program(leaving)->host()->CreateGroup(storage::GroupId(9), alone));
  cluster.RunFor(3s);
  disk.SetCapacity(simulated::DiskOptions().capacity_bytes);
  cluster.RunFor(10s);
  ASSERT_NE(store->epoch(), epoch);
  const auto stored = cluster.Await(leaving, store->Groups());
  ASSERT_TRUE(stored && stored->ok());
  for (const storage::StoredGroup& one : **stored) EXPECT_NE(one.group, kGroup);
}

TEST(RepairTest, AReplicaRemovedWhileDownLearnsOfItsRemoval) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  const int leader = cluster.AwaitLeader();
  const int leaving = leader % 3 + 1;
  const ReplicaId replica = Self(cluster, leaving);
  cluster.world(leaving).Crash();
  const auto removed = cluster.Await(leader, cluster.group(leader)->Remove(replica));
  ASSERT_TRUE(removed && removed->ok()) << *removed;
  cluster.world(leaving).Restart();
  cluster.RunFor(10ms);
  EXPECT_TRUE(cluster.RunUntil(
      [&] { return cluster.program(leaving)->host() && cluster.group(leaving) == nullptr; }, 10s));
}

// The removed replica knows no current member, and no current member knows it.
TEST(RepairTest, AReplicaThatKnowsNoCurrentMemberLearnsOfItsRemoval) {
  Cluster cluster(4);
  cluster.CreateGroup(2);
  const int leader = cluster.AwaitLeader();
  const int away = 3 - leader;
  const ReplicaId first = Self(cluster, leader);
  const ReplicaId lost = Self(cluster, away);
  const auto added = cluster.Await(leader, cluster.group(leader)->AddLearner(Node(3)));
  ASSERT_TRUE(added && added->ok()) << added->status();
  ASSERT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  ASSERT_TRUE(cluster.Await(leader, cluster.group(leader)->Promote(**added))->ok());
  cluster.world(away).Crash();
  ASSERT_TRUE(cluster.Await(leader, cluster.group(leader)->Remove(lost))->ok());
  (void)cluster.Await(leader, cluster.group(leader)->Abdicate(**added));
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.group(3)->leading().has_value(); }));
  ASSERT_TRUE(cluster.Await(3, cluster.group(3)->Remove(first))->ok());
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.group(leader) == nullptr; }));

  cluster.world(away).Restart();
  cluster.RunFor(10s);
  ASSERT_NE(cluster.group(away), nullptr);
  const HardState& now = cluster.group(3)->replica().hard_state();
  cluster.group(away)->OnReportedMembers(now.configuration, now.configuration_slot);
  EXPECT_TRUE(cluster.RunUntil([&] { return cluster.group(away) == nullptr; }, 1s));
}

TEST(RepairTest, AnAddedNodeThatIsDownJoinsWhenItIsBack) {
  Cluster cluster(4);
  cluster.CreateGroup(3);
  cluster.world(4).Crash();
  const int leader = cluster.AwaitLeader();
  const auto added = cluster.Await(leader, cluster.group(leader)->AddLearner(Node(4)));
  ASSERT_TRUE(added && added->ok()) << added->status();
  cluster.Put("a", "1");
  cluster.world(4).Restart();
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3, 4}));
}

// --- Disks ---

TEST(RepairTest, ANodeThatLostItsDiskNeverVotesAsItselfAndReturnsAsANewMember) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  PutMany(cluster, 20);
  const int leader = cluster.AwaitLeader();
  const int lost = leader % 3 + 1;
  const ReplicaId before = Self(cluster, lost);
  cluster.world(lost).Crash();
  cluster.RunFor(1ms);
  cluster.world(lost).disk().Wipe();
  cluster.world(lost).Restart();
  cluster.RunFor(5s);
  EXPECT_EQ(cluster.group(lost), nullptr);

  const int now = cluster.AwaitLeader();
  ASSERT_TRUE(cluster.Await(now, cluster.group(now)->Remove(before))->ok());
  const auto added = cluster.Await(now, cluster.group(now)->AddLearner(Node(lost)));
  ASSERT_TRUE(added && added->ok()) << added->status();
  EXPECT_NE(**added, before);
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  const auto promoted = cluster.Await(now, cluster.group(now)->Promote(**added));
  EXPECT_TRUE(promoted && promoted->ok()) << *promoted;
}

// Flips a bit in the store's MANIFEST files.
void DamageStore(simulated::SimulatedDisk& disk) {
  int flipped = 0;
  for (const std::string& path : disk.Paths()) {
    if (absl::StrContains(path, "/MANIFEST-0")) flipped += disk.FlipBit(path, 300);
  }
  ASSERT_GT(flipped, 0);
}

TEST(RepairTest, ADamagedStoreIsReplacedByASnapshot) {
  Cluster cluster(3, 1, ShortLogs());
  cluster.CreateGroup(3);
  PutMany(cluster, 200);
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  cluster.RunFor(1s);
  const int damaged = cluster.AwaitLeader() % 3 + 1;
  cluster.world(damaged).Crash();
  cluster.RunFor(1s);
  DamageStore(cluster.world(damaged).disk());
  cluster.world(damaged).Restart();
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  EXPECT_EQ(Counted(cluster, damaged, "isochron_paxos_snapshots_installed_total"), 1);
}

TEST(RepairTest, ADamagedStoreIsReplayedFromACompleteLog) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  PutMany(cluster, 200);
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  const int damaged = cluster.AwaitLeader() % 3 + 1;
  cluster.world(damaged).Crash();
  cluster.RunFor(1s);
  DamageStore(cluster.world(damaged).disk());
  cluster.world(damaged).Restart();
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  EXPECT_EQ(Counted(cluster, damaged, "isochron_paxos_snapshots_installed_total"), 0);
}

TEST(RepairTest, AStoreDamagedAtRunTimeIsReplacedWhileVotingContinues) {
  Cluster cluster(3, 1, ShortLogs());
  cluster.CreateGroup(3);
  PutMany(cluster, 200);
  cluster.RunFor(1s);
  const int damaged = cluster.AwaitLeader() % 3 + 1;
  const int other = 6 - damaged - cluster.AwaitLeader();
  // Report damage as a read of a corrupt block would.
  DamageStore(cluster.world(damaged).disk());
  storage::Store* const store = cluster.program(damaged)->host()->store();
  EXPECT_FALSE((*store->database())->Judge(absl::DataLossError("a bad block")).ok());
  cluster.world(other).Crash();
  cluster.Put("with its vote", "1");
  cluster.world(other).Restart();
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  EXPECT_TRUE(cluster.world(damaged).disk().Exists("store/000002"));
}

TEST(RepairTest, ANodeWhoseLogLostVotesStopsAndItsReplicaIsReplaced) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  PutMany(cluster, 50);
  const int damaged = cluster.AwaitLeader() % 3 + 1;
  const ReplicaId before = Self(cluster, damaged);
  cluster.world(damaged).Crash();
  cluster.RunFor(1s);
  simulated::SimulatedDisk& disk = cluster.world(damaged).disk();
  for (const std::string& path : disk.Paths()) {
    if (!absl::EndsWith(path, ".segment")) continue;
    // Corrupt each of the first pages, which destroys both copies of their data.
    for (uint64_t byte = 100; byte < 40'000; byte += 512) disk.FlipBit(path, byte * 8);
  }
  // The test node wipes its data when Host::Open() reports damage.
  cluster.world(damaged).Restart();
  ASSERT_TRUE(cluster.RunUntil([&] {
    return cluster.program(damaged) != nullptr && cluster.program(damaged)->host() != nullptr;
  }));
  cluster.RunFor(2s);
  EXPECT_EQ(cluster.group(damaged), nullptr);
  const int leader = cluster.AwaitLeader();
  ASSERT_TRUE(cluster.Await(leader, cluster.group(leader)->Remove(before))->ok());
  const auto added = cluster.Await(leader, cluster.group(leader)->AddLearner(Node(damaged)));
  ASSERT_TRUE(added && added->ok()) << added->status();
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
}

TEST(RepairTest, AFullDiskRefusesWritesUntilThereIsRoom) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  PutMany(cluster, 20);
  for (const int node : {1, 2, 3}) {
    cluster.world(node).disk().SetCapacity(cluster.world(node).disk().used_bytes() + 100);
  }
  std::vector<std::string> acknowledged;
  absl::Status refused;
  for (int i = 0; i < 20 && refused.ok(); ++i) {
    const int leader = cluster.Leader();
    if (leader == 0) break;
    refused =
        cluster.Propose(leader, absl::StrCat("full", i, "=", std::string(2000, 'x'))).status();
    if (refused.ok()) acknowledged.push_back(absl::StrCat("full", i));
  }
  EXPECT_FALSE(refused.ok());
  for (const int node : {1, 2, 3}) cluster.world(node).disk().SetCapacity(uint64_t{1} << 40);
  cluster.Put("room", "1");
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  for (const std::string& key : acknowledged) {
    EXPECT_THAT(*cluster.Read(cluster.AwaitLeader(), key), SizeIs(2000)) << key;
  }
}

}  // namespace
}  // namespace paxos
