// Tests the pages in which a shard stores its outcomes (TX-ONCE).
#include "txn/shard/outcome_records.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "tests/txn/shard_replica.h"

namespace txn {
namespace {

// Two replicas with the same log. Only one of them writes pages, and neither caches outcomes.
class OutcomePages : public testing::Test {
 protected:
  static constexpr int64_t kCount = 2500;
  static constexpr int64_t kApart = 200'000;

  OutcomePages() {
    single_.SetPaging(false);
    for (int64_t i = 1; i <= kCount; ++i) {
      if (i % 100 == 0) {
        Choose(Abort{.id = Id(i), .why = "given up"});
      } else {
        Choose(Commit{.id = Id(i)});
      }
    }
    ApplyAll();
  }

  static TransactionId Id(int64_t number) {
    return IdOf(number * kApart, static_cast<uint64_t>(number));
  }
  void Choose(const ShardCommand& command) {
    now_ += kApart;
    paged_.Choose(command, Timestamp(now_));
    single_.Choose(command, Timestamp(now_));
  }
  void ApplyAll() { EXPECT_EQ(paged_.ApplyNext(SIZE_MAX), single_.ApplyNext(SIZE_MAX)); }
  static size_t Records(ShardReplica* replica) {
    return replica->NewView().ScanState({}, SIZE_MAX)->size() - 1;  // One is the shard's own.
  }
  void ExpectSameOutcomes() {
    for (int64_t i = 0; i <= kCount + 1; i += 25) {
      ASSERT_EQ(paged_.OutcomeOf(Id(i)), single_.OutcomeOf(Id(i))) << i;
    }
    EXPECT_TRUE(paged_.Contents() == single_.Contents());
  }

  const ShardDescriptor shard_{.keys = {}, .generation = 1};
  ShardReplica paged_{1, shard_, 0};
  ShardReplica single_{2, shard_, 0};
  int64_t now_ = 10 * kApart;
};

TEST_F(OutcomePages, OneRecordHoldsOverTwoHundredCommits) {
  EXPECT_EQ(Records(&single_), kCount);
  EXPECT_LT(Records(&paged_), kCount / 200);
  EXPECT_LT(paged_.batch_bytes(), single_.batch_bytes() / 3);
  ExpectSameOutcomes();
}

TEST_F(OutcomePages, ALateOutcomeHidesNoneOfThePageAroundIt) {
  const TransactionId late = IdOf(Id(50).begun.nanoseconds() + 1);
  Choose(Commit{.id = late});
  ApplyAll();
  paged_.Restore();
  for (const TransactionId& id : {Id(50), late, Id(51)}) {
    const CommandResult again = paged_.Do(Abort{.id = id, .why = "asked for"}, ++now_);
    EXPECT_TRUE(again.already && again.kind == CommandResult::Kind::kCommitted) << again;
  }
}

TEST_F(OutcomePages, ASweepStopsWithinAPageAndDeletesItAtItsEnd) {
  const Trim trim{Id(kCount + 1).begun};
  for (const int64_t swept : {1000, 2000}) {
    Choose(trim);
    ApplyAll();
    EXPECT_LT(paged_.batch_bytes(), 500u) << "it deletes a key for each page only";
    paged_.Restore();
    EXPECT_FALSE(paged_.OutcomeOf(Id(swept)));
    EXPECT_TRUE(paged_.OutcomeOf(Id(swept + 1)));
    ExpectSameOutcomes();
  }
  Choose(trim);
  ApplyAll();
  EXPECT_EQ(Records(&paged_), 0u);
}

TEST(OutcomePageFormat, MalformedBytesAreRefused) {
  using namespace std::string_literals;
  const std::string commit = "\x05\x01\x07\x01\x02"s;
  EXPECT_EQ(*DecodeOutcomePage(commit + "\x01\x01\x07\x00\x02no"s),
            (OutcomePage{{IdOf(5, 7), Outcome::Committed(Timestamp(7))},
                         {IdOf(6, 7), Outcome::Aborted("no")}}));
  // Nothing, a cut outcome, an unknown kind of outcome, and the same id twice.
  for (const std::string& bad :
       {""s, commit.substr(0, 4), "\x05\x01\x07\x02\x00"s, commit + "\x00\x01\x07\x01\x02"s}) {
    EXPECT_TRUE(absl::IsDataLoss(DecodeOutcomePage(bad).status()));
  }
}

}  // namespace
}  // namespace txn
