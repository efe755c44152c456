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
