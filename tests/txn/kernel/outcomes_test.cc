// Tests which outcomes are cached, which need a store lookup, and when they are forgotten.
#include "txn/kernel/outcomes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace txn {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

TransactionId Begun(int64_t begun) { return {Timestamp(begun), NodeId(1), 0}; }
Outcome CommittedAt(int64_t timestamp) { return Outcome::Committed(Timestamp(timestamp)); }

TEST(Outcomes, TheNewestAreKnownWithoutTheStore) {
  Outcomes outcomes(2);
  for (const int64_t begun : {10, 20, 30}) outcomes.Add(Begun(begun), CommittedAt(begun + 1), {});
  // Unwritten outcomes stay in memory, even beyond the limit.
  ASSERT_NE(outcomes.Find(Begun(10)).outcome, nullptr);
  outcomes.Written();
  EXPECT_FALSE(outcomes.Find(Begun(10)).certain);
  EXPECT_EQ(*outcomes.Find(Begun(20)).outcome, CommittedAt(21));
  EXPECT_EQ(*outcomes.Find(Begun(30)).outcome, CommittedAt(31));
  // Ids between and above the cached ones are known to have no outcome.
  for (const int64_t begun : {25, 99}) {
    EXPECT_TRUE(outcomes.Find(Begun(begun)).certain);
    EXPECT_EQ(outcomes.Find(Begun(begun)).outcome, nullptr);
  }
  EXPECT_FALSE(outcomes.Find(Begun(5)).certain);
}

TEST(Outcomes, AfterARestartOnlyIdsAboveTheNewestAreCertain) {
  Outcomes outcomes(10);
  outcomes.Restore({.newest = Begun(30)}, {});
  EXPECT_FALSE(outcomes.Find(Begun(30)).certain);
  EXPECT_FALSE(outcomes.Find(Begun(10)).certain);
  EXPECT_TRUE(outcomes.Find(Begun(31)).certain);
}

TEST(Outcomes, AnAwaitedOutcomeIsNotSwept) {
  Outcomes outcomes(10);
  outcomes.Add(Begun(10), CommittedAt(11), {GroupId(2)});
  outcomes.Add(Begun(20), CommittedAt(21), {});
  outcomes.Add(Begun(30), CommittedAt(31), {});
  outcomes.Written();
  outcomes.ForgetBefore(Timestamp(30));
  EXPECT_TRUE(outcomes.TooOld(Begun(20)));
  EXPECT_FALSE(outcomes.TooOld(Begun(30)));
  EXPECT_THAT(outcomes.Sweep({Begun(10), Begun(20)}, 100), ElementsAre(Begun(20)));
  EXPECT_TRUE(outcomes.swept());
  EXPECT_NE(outcomes.Find(Begun(10)).outcome, nullptr);
  EXPECT_EQ(outcomes.Find(Begun(20)).outcome, nullptr);
  // The outcome is removed once all participants have it.
  outcomes.Forget(Begun(10));
  EXPECT_THAT(outcomes.waiting(), IsEmpty());
  EXPECT_EQ(outcomes.Find(Begun(10)).outcome, nullptr);
}

TEST(Outcomes, OnlyOutcomesStillAwaitedAreStoredAsWaiting) {
  Outcomes outcomes(10);
  outcomes.Add(Begun(10), CommittedAt(11), {GroupId(2)});
  outcomes.Add(Begun(20), CommittedAt(21), {GroupId(2)});
  outcomes.Forget(Begun(10));
  EXPECT_THAT(outcomes.unwritten_waiting(), ElementsAre(Pair(Begun(20), true)));
  outcomes.Written();
  EXPECT_THAT(outcomes.unwritten_waiting(), IsEmpty());
  outcomes.Forget(Begun(20));
  EXPECT_THAT(outcomes.unwritten_waiting(), ElementsAre(Pair(Begun(20), false)));
}

TEST(Outcomes, TheMarkDoesNotGoBack) {
  Outcomes outcomes(10);
  outcomes.ForgetBefore(Timestamp(30));
  outcomes.ForgetBefore(Timestamp(20));
  EXPECT_TRUE(outcomes.TooOld(Begun(29)));
}

// Sweeps three outcomes, of which zero to three have already reached the store.
TEST(Outcomes, SweepsTheSameWhereverTheBatchBegan) {
  for (int written = 0; written <= 3; ++written) {
    Outcomes outcomes(0);
    std::vector<TransactionId> stored;
    for (int i = 0; i < 3; ++i) {
      const TransactionId id = Begun(10 * (i + 1));
      outcomes.Add(id, CommittedAt(1000), {});
      if (i < written) stored.push_back(id);
      if (i + 1 == written) outcomes.Written();
    }
    outcomes.ForgetBefore(Timestamp(100));
    EXPECT_THAT(outcomes.Sweep(stored, 2), ElementsAre(Begun(10), Begun(20)));
    EXPECT_EQ(outcomes.marks().swept_before, Begun(30));
    EXPECT_FALSE(outcomes.swept());
    EXPECT_TRUE(outcomes.Find(Begun(10)).certain) << "it is still in the store";
    EXPECT_EQ(outcomes.Find(Begun(10)).outcome, nullptr);
    outcomes.Written();
    EXPECT_THAT(outcomes.Sweep({Begun(30)}, 2), ElementsAre(Begun(30)));
    EXPECT_THAT(outcomes.Sweep({}, 2), IsEmpty());
  }
}

}  // namespace
}  // namespace txn
