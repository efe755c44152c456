// Tests witnesses and read-only replicas (PX-WITNESS, PX-WITNESS-LOG, PX-READ-ONLY).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "paxos/codec.h"
#include "paxos/paxos.pb.h"
#include "runtime/levels/cluster_level.h"
#include "tests/paxos/cluster.h"

namespace paxos {
namespace {

using runtime::NodeId;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
using namespace std::chrono_literals;

NodeId NodeOf(int node) { return NodeId(static_cast<uint32_t>(node)); }

// Replica i is on node i, and has the i-th role.
Configuration WithRoles(const std::vector<MemberRole>& roles) {
  std::vector<Member> members;
  for (const MemberRole role : roles) {
    const auto id = static_cast<uint32_t>(members.size()) + 1;
    members.push_back({ReplicaId(id), NodeId(id), role != MemberRole::kReadOnly, role});
  }
  return {members, ReplicaId(static_cast<uint32_t>(roles.size()) + 1)};
}

TEST(RolesTest, AConfigurationKeepsRolesApart) {
  using enum MemberRole;
  Configuration members = WithRoles({kFull, kWitness, kWitness, kReadOnly});
  EXPECT_EQ(members.voters(), 3U);
  EXPECT_FALSE(members.HasMajority({ReplicaId(1), ReplicaId(4)}));
  EXPECT_THAT(members.Promote(ReplicaId(4)).ToString(), HasSubstr("never votes"));
  EXPECT_THAT(members.Remove(ReplicaId(1)).ToString(), HasSubstr("only voter with rows"));
  EXPECT_THAT(members.CheckStepTo(WithRoles({kFull, kFull, kWitness, kReadOnly})).ToString(),
              HasSubstr("keeps its role"));
  EXPECT_FALSE(WithRoles({kWitness, kReadOnly}).Validate().ok());
  const Configuration before = members;
  ASSERT_TRUE(members.AddLearner(NodeId(5), kWitness).ok());
  EXPECT_EQ(members.WithoutLearners().members(), before.members());
}

TEST(RolesTest, RolesAreEncodedAndUnknownOnesRefused) {
  using enum MemberRole;
  const Configuration members = WithRoles({kFull, kWitness, kReadOnly});
  wire::Configuration encoded;
  EncodeConfiguration(members, &encoded);
  EXPECT_EQ(DecodeConfiguration(encoded).value_or(Configuration()), members);
  encoded.mutable_members(2)->set_voter(true);
  EXPECT_FALSE(DecodeConfiguration(encoded).ok());
  EXPECT_FALSE(DecodeRole(3).ok());
}

// A cluster whose logs are truncated early, and a group with the given roles.
class RoleCluster : public Cluster {
 public:
  RoleCluster(int nodes, const std::vector<MemberRole>& roles, size_t witness_bytes = 1 << 20)
      : Cluster(nodes, 1, Options(witness_bytes)) {
    const Configuration members = WithRoles(roles);
    for (int node = 1; node <= std::ssize(roles); ++node) {
      EXPECT_TRUE(Await(node, program(node)->host()->CreateGroup(kGroup, members))->ok());
    }
  }

  // Writes 50 registers four times, which is several times the retained log.
  void Fill(char letter) {
    for (int i = 0; i < 200; ++i) Put(absl::StrCat("k", i % 50), std::string(100, letter));
    RunFor(1500ms);
  }

  absl::Status Add(int node, MemberRole role) {
    const int leader = AwaitLeader();
    const auto added = *Await(leader, group(leader)->AddLearner(NodeOf(node), std::nullopt, role));
    if (!added.ok() || role == MemberRole::kReadOnly) return added.status();
    return *Await(leader, group(leader)->Promote(*added));
  }

  double Snapshots(int node) {
    return world(node)
        .metrics()
        .GetCounter("isochron_paxos_snapshots_installed_total", "", {})
        .value();
  }

 private:
  static HostOptions Options(size_t witness_bytes) {
    HostOptions options;
    options.log_retained_bytes = 4 << 10;
    options.log_witness_bytes_max = witness_bytes;
    options.cut_period = 100ms;
    options.snapshot_chunk_bytes_max = 1 << 10;
    return options;
  }
};

// --- Witnesses ---

const std::vector<MemberRole>& TwoAndAWitness() {
  static const std::vector roles = {MemberRole::kFull, MemberRole::kFull, MemberRole::kWitness};
  return roles;
}

TEST(RolesTest, AWitnessVotesWithoutRowsAndNeverLeads) {
  RoleCluster cluster(3, TwoAndAWitness());
  cluster.world(2).Crash();
  cluster.Fill('a');
  EXPECT_THAT(cluster.program(1)->Registers(), SizeIs(50));
  EXPECT_THAT(cluster.program(3)->Registers(), IsEmpty());
  EXPECT_EQ(cluster.group(3)->applied(), cluster.group(1)->applied());
  EXPECT_THAT(cluster.Await(1, cluster.group(1)->Abdicate(ReplicaId(3)))->ToString(),
              HasSubstr("is a witness"));
}

TEST(RolesTest, ALaggardCatchesUpFromTheWitnessAlone) {
  RoleCluster cluster(3, TwoAndAWitness());
  cluster.Fill('a');
  cluster.world(2).Crash();
  cluster.Fill('b');
  cluster.world(3).Crash();
  cluster.world(3).Restart();
  cluster.Fill('c');
  EXPECT_THAT(cluster.group(1)->outrun(), IsEmpty());
  const auto written = cluster.program(1)->Registers();
  cluster.world(1).Crash();
  cluster.world(2).Restart();
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.Leader() == 2; })) << cluster.Describe();
  EXPECT_EQ(cluster.program(2)->Registers(), written);
}

TEST(RolesTest, ALaggardPrefersTheWitnessesLogToASnapshot) {
  RoleCluster cluster(3, TwoAndAWitness());
  cluster.Fill('a');
  cluster.world(2).Crash();
  cluster.Fill('b');
  cluster.world(2).Restart();
  EXPECT_TRUE(cluster.AwaitEqual({1, 2}));
  EXPECT_EQ(cluster.Snapshots(2), 0);
  // The witness discards those entries once both have truncated them.
  const Slot needed = cluster.group(2)->applied();
  cluster.Fill('c');
  cluster.Fill('d');
  EXPECT_GT(cluster.group(3)->truncated_before(), needed);
}

TEST(RolesTest, ALaggardBeyondTheBoundIsReportedAndGetsNoRowsFromTheWitness) {
  RoleCluster cluster(3, TwoAndAWitness(), /*witness_bytes=*/8 << 10);
  cluster.Fill('a');
  const int leader = cluster.AwaitLeader();
  const int laggard = 3 - leader;
  cluster.world(laggard).Crash();
  cluster.Fill('b');
  cluster.Fill('c');
  cluster.RunFor(2s);
  EXPECT_THAT(cluster.group(leader)->outrun(), ElementsAre(NodeOf(laggard)));
  cluster.world(leader).Crash();
  cluster.world(laggard).Restart();
  cluster.RunFor(10s);
  EXPECT_EQ(cluster.Leader(), 0);
  EXPECT_EQ(cluster.Snapshots(laggard), 0);
  cluster.world(leader).Restart();
  EXPECT_TRUE(cluster.AwaitEqual({1, 2}));
  EXPECT_EQ(cluster.program(laggard)->Registers()["k0"], std::string(100, 'c'));
}

TEST(RolesTest, AVoterThatCrashedCatchesUpFromANewWitness) {
  RoleCluster cluster(3, {MemberRole::kFull, MemberRole::kFull});
  const int leader = cluster.AwaitLeader();
  const int follower = 3 - leader;
  cluster.Put("k0", "before the witness");
  ASSERT_EQ(cluster.Add(3, MemberRole::kWitness), absl::OkStatus());
  ASSERT_FALSE(cluster.group(follower)->replica().configuration().IsVoter(ReplicaId(3)))
      << "the follower has yet to hear of the promotion";
  ASSERT_EQ(cluster.Snapshots(3), 1);
  cluster.world(follower).Crash();
  cluster.Put("k1", "after the crash");
  cluster.world(leader).Crash();
  cluster.world(follower).Restart();
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.Leader() == follower; })) << cluster.Describe();
  cluster.Put("k2", "at the new leader");
  EXPECT_THAT(cluster.program(follower)->Registers(), SizeIs(3));
}

TEST(RolesTest, ANodeChangesItsRoleByLeavingAndJoining) {
  using enum MemberRole;
  RoleCluster cluster(3, {kFull, kFull});
  cluster.Fill('a');
  for (const MemberRole role : {kWitness, kFull, kWitness, kReadOnly}) {
    ASSERT_EQ(cluster.Add(3, role), absl::OkStatus());
    cluster.world(3).Crash();
    cluster.world(3).Restart();
    cluster.Put("k0", MemberRoleName(role));
    cluster.RunFor(5s);
    ASSERT_TRUE(cluster.group(3) != nullptr && cluster.group(3)->installed());
    EXPECT_THAT(cluster.program(3)->Registers(), SizeIs(role == kWitness ? 0 : 50));
    const int leader = cluster.AwaitLeader();
    const ReplicaId replica = cluster.group(3)->replica().self();
    ASSERT_EQ(cluster.Await(leader, cluster.group(leader)->Remove(replica)), absl::OkStatus());
    ASSERT_TRUE(cluster.RunUntil([&] { return cluster.group(3) == nullptr; }));
  }
}

TEST(RolesTest, RolesNeedLevel2) {
  RoleCluster cluster(2, {MemberRole::kFull});
  cluster.world(1).level().Set(runtime::Level::k1);
  EXPECT_THAT(cluster.Add(2, MemberRole::kWitness).ToString(), HasSubstr("needs level 2"));
  EXPECT_THAT(cluster.Add(2, MemberRole::kReadOnly).ToString(), HasSubstr("needs level 2"));
}

// --- Read-only replicas ---

TEST(RolesTest, AReadOnlyReplicaHasRowsAndSafeTimeButNoVote) {
  using enum MemberRole;
  RoleCluster cluster(3, {kFull, kFull, kReadOnly});
  cluster.Fill('a');
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  cluster.RunFor(20s);  // The group is quiet.
  EXPECT_GT(cluster.group(3)->PaxosSafeTime(), cluster.universe().true_time() - 1500ms);
  const int leader = cluster.AwaitLeader();
  cluster.world(3 - leader).Crash();
  EXPECT_FALSE(cluster.Await(leader, Within(10s, ProposeAt(cluster.program(leader), "k=v")))->ok());
  EXPECT_EQ(cluster.Leader(), 0);
}

TEST(RolesTest, AReadOnlyReplicaThatLostItsDiskReturnsByItself) {
  RoleCluster cluster(2, {MemberRole::kFull, MemberRole::kReadOnly});
  cluster.Fill('a');
  cluster.RunFor(5s);
  cluster.world(2).Crash();
  cluster.RunFor(1ms);
  cluster.world(2).disk().Wipe();
  cluster.world(2).Restart();
  EXPECT_TRUE(cluster.AwaitEqual({1, 2}));
  EXPECT_THAT(cluster.program(2)->Registers(), SizeIs(50));
}

TEST(RolesTest, TheOnlyVoterRepairsItsStoreFromAReadOnlyReplicaThatLags) {
  RoleCluster cluster(2, {MemberRole::kFull, MemberRole::kReadOnly});
  cluster.Fill('a');
  cluster.world(2).Crash();
  cluster.Put("k0", "newest");
  cluster.world(1).Crash();
  cluster.RunFor(1ms);
  simulated::SimulatedDisk& disk = cluster.world(1).disk();
  for (const std::string& path : disk.Paths()) {
    if (absl::StrContains(path, "/MANIFEST-0")) ASSERT_TRUE(disk.FlipBit(path, 300));
  }
  cluster.world(1).Restart();
  cluster.world(2).Restart();
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.Leader() == 1; })) << cluster.Describe();
  EXPECT_EQ(cluster.Snapshots(1), 1);
  EXPECT_EQ(cluster.program(1)->Registers()["k0"], "newest");
}

}  // namespace
}  // namespace paxos
