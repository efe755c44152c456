// Tests the counting of majorities and a new leader's proposals, without a replica around them.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "paxos/kernel/candidacy.h"
#include "paxos/kernel/leadership.h"
#include "tests/paxos/kernel/acceptor_fixture.h"
#include "tests/paxos/kernel/paper.h"

namespace paxos {
namespace {

Configuration FourVotersAndALearner() {
  std::vector<Member> members;
  for (uint32_t id = 1; id <= 5; ++id)
    members.push_back({ReplicaId(id), runtime::NodeId(id), /*voter=*/id < 5});
  return {members, ReplicaId(6)};
}

TEST(Majorities, ASlotNeedsMoreThanHalfOfTheVotersEachCountedOnce) {
  const Configuration members = FourVotersAndALearner();
  Leadership leader(Of(1, 1), {}, Slot(10), Timestamp::Min());
  for (const size_t member : {0, 1, 1, 4}) leader.Count(member, Slot(12));
  EXPECT_FALSE(leader.HasMajority(members, Slot(12)));
  leader.Count(3, Slot(12));
  EXPECT_TRUE(leader.HasMajority(members, Slot(12)));
  EXPECT_FALSE(leader.HasMajority(members, Slot(11)));
  EXPECT_FALSE(leader.HasMajority(members, Slot(13)));
}

TEST(Majorities, AJointConfigurationSurvivesTheLossOfItsPair) {
  Configuration members =
      Configuration::Initial({runtime::NodeId(1), runtime::NodeId(2), runtime::NodeId(3)});
  ASSERT_TRUE(members.AddLearner(runtime::NodeId(4)).ok());
  ASSERT_TRUE(members.Promote(ReplicaId(4), /*replaced=*/ReplicaId(1)).ok());
  LeaseCount votes;
  for (const uint32_t id : {1, 2, 3, 4})
    votes.Count(ReplicaId(id), Timestamp(id == 1 || id == 4 ? 10 : 10 * id));
  EXPECT_EQ(votes.End(members), Timestamp(20));
  EXPECT_TRUE(members.HasMajority({ReplicaId(2), ReplicaId(3)}));
  EXPECT_FALSE(members.HasMajority({ReplicaId(1), ReplicaId(2)}));
  EXPECT_FALSE(members.HasMajority({ReplicaId(1), ReplicaId(4)}));
  EXPECT_FALSE(members.Remove(ReplicaId(2)).ok());
  EXPECT_TRUE(members.Remove(ReplicaId(1)).ok());
  EXPECT_FALSE(members.joint());
}

// Returns all valid configurations of the replicas 1 to 6, each of which is a voter or a learner.
std::vector<Configuration> AllConfigurations() {
  std::vector<Configuration> all;
  for (uint32_t code = 0; code < 3 * 3 * 3 * 3 * 3 * 3; ++code) {
    std::vector<Member> members;
    for (uint32_t id = 1, rest = code; id <= 6; ++id, rest /= 3) {
      members.push_back({.replica = ReplicaId(id),
                         .node = runtime::NodeId(id),
                         .voter = rest % 3 > 0,
                         .paired = rest % 3 == 2});
    }
    if (Configuration one(members, ReplicaId(7)); one.Validate().ok()) all.push_back(one);
  }
  return all;
}

TEST(Configurations, MajoritiesIntersectWithinAndAcrossEveryAllowedStep) {
  const std::vector<Configuration> all = AllConfigurations();
  const auto has_majority = [](const Configuration& members, uint32_t set) {
    return members.HasMajorityOf(
        [set](const Member& one) { return set >> (one.replica.value() - 1) & 1; });
  };
  for (const Configuration& before : all) {
    std::vector<Configuration> after;
    std::ranges::copy_if(all, std::back_inserter(after),
                         [&](const Configuration& next) { return before.CheckStepTo(next).ok(); });
    for (const Member& member : before.members()) {
      // The voters are removed whether or not Remove() allows it.
      std::vector<Member> rest = before.members();
      std::erase(rest, member);
      for (Member& each : rest) each.paired = false;
      if (Configuration next(rest, ReplicaId(7)); before.CheckStepTo(next).ok())
        after.push_back(next);
    }
    for (const Configuration& next : after) {
      for (uint32_t set = 0; set < 64; ++set) {
        if (has_majority(before, set) && has_majority(next, ~set))
          FAIL() << "PX-RECONFIG: disjoint majorities in " << before << " and " << next;
      }
    }
  }
}

TEST(Majorities, ALeaseIgnoresLearnersAndOvertakenVotes) {
  const Configuration members = FourVotersAndALearner();
  LeaseCount votes;
  for (const uint32_t id : {1, 2, 5}) votes.Count(ReplicaId(id), Timestamp(100 * id));
  EXPECT_EQ(votes.End(members), Timestamp::Min());
  votes.Count(ReplicaId(3), Timestamp(300));
  votes.Count(ReplicaId(3), Timestamp(50));
  EXPECT_EQ(votes.End(members), Timestamp(100));
}

// Returns the proposals after slot 10, whose timestamp is 200.
std::string ProposalsFor(const std::vector<AcceptedEntry>& reports) {
  std::map<Slot, AcceptedEntry> reported;
  for (const AcceptedEntry& report : reports) reported[report.slot] = report;
  std::string text;
  for (const Entry& entry : Reproposals(reported, Slot(10), Timestamp(200))) {
    absl::StrAppend(&text, entry.command ? *entry.command : "-", "@", entry.timestamp.nanoseconds(),
                    " ");
  }
  return text;
}

TEST(Recovery, AGapIsFilledJustBelowTheNextTimestamp) {
  EXPECT_EQ(ProposalsFor({{Slot(10), Of(1, 1), Command("chosen", 200)},
                          {Slot(13), Of(1, 1), Command("z", 230)}}),
            "-@228 -@229 z@230 ");
}

TEST(Recovery, OfTwoValuesOutOfOrderTheLowerBallotIsDropped) {
  EXPECT_EQ(ProposalsFor({{Slot(11), Of(1, 1), Command("high", 900)},
                          {Slot(12), Of(2, 2), Command("z", 230)},
                          {Slot(13), Of(1, 1), Command("low", 210)}}),
            "-@229 z@230 ");
}

}  // namespace
}  // namespace paxos
