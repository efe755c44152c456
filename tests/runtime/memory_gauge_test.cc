// Tests the marks of a MemoryGauge, which claims it grants, and when a thread reads it.
#include "runtime/admission/memory_gauge.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <deque>

#include "runtime/admission/memory_watch.h"
#include "tests/runtime/scripted_gauge.h"

namespace runtime {
namespace {

class MemoryGaugeTest : public testing::Test {
 protected:
  static constexpr size_t kMb = ScriptedGauge::kMb;

  // Returns how many of 50 such claims are granted.
  int Claim(MemoryPurpose purpose, size_t mb) {
    int granted = 0;
    for (int i = 0; i < 50; ++i)
      granted += claims_.emplace_back().Try(&gauge_, purpose, mb * kMb) ? 1 : 0;
    return granted;
  }

  ScriptedGauge gauge_;
  std::deque<MemoryClaim> claims_;
};

TEST_F(MemoryGaugeTest, TheMarksAscendWhateverTheCachesTake) {
  for (const size_t limit : {64 * kMb, 512 * kMb, 1'000'000 * kMb}) {
    for (const size_t own : {size_t{0}, limit / 2, 2 * limit}) {
      const MemoryMarks marks = MemoryMarks::For(limit, own);
      EXPECT_GT(marks.tight, own > limit ? limit / 2 : own);
      EXPECT_LT(marks.tight, marks.full);
      EXPECT_LT(marks.full, marks.exhausted);
      EXPECT_LT(marks.exhausted, marks.critical);
      EXPECT_LT(marks.critical, limit);
    }
  }
}

TEST_F(MemoryGaugeTest, ClaimsFillTheRoomUntilTheySettle) {
  gauge_.Use(100);
  EXPECT_EQ(Claim(MemoryPurpose::kStatement, 10), 10);
  for (MemoryClaim& claim : claims_) claim.Settle();
  gauge_.Use(150);
  EXPECT_EQ(Claim(MemoryPurpose::kStatement, 10), 5);
  claims_.clear();
  gauge_.Use(0);
  EXPECT_EQ(Claim(MemoryPurpose::kStatement, 10), 20);
}

TEST_F(MemoryGaugeTest, AFewOfEachPurposePassWhileMemoryIsFull) {
  gauge_.Use(ScriptedGauge::kFull);
  EXPECT_EQ(Claim(MemoryPurpose::kMessage, 40), 2);
  EXPECT_EQ(Claim(MemoryPurpose::kStatement, 10), MemoryGauge::kFewClaims);
  EXPECT_EQ(Claim(MemoryPurpose::kValue, 10), 10);
  EXPECT_EQ(Claim(MemoryPurpose::kCommit, 10), MemoryGauge::kFewClaims);
}

TEST_F(MemoryGaugeTest, OnlyOneCommitPassesWhileMemoryIsExhausted) {
  gauge_.Use(ScriptedGauge::kExhausted);
  EXPECT_EQ(Claim(MemoryPurpose::kStatement, 1), 0);
  EXPECT_EQ(Claim(MemoryPurpose::kCommit, 10), 1);
}

TEST_F(MemoryGaugeTest, AThreadReadsOnlyAfterItHasAllocated) {
  uint64_t allocated = 0;
  MemoryWatch watch(&allocated);
  for (int i = 0; i < 1000; ++i, allocated += 100) watch.Check();
  EXPECT_EQ(gauge_.readings(), 0);
  allocated += kMb;
  watch.Check();
  watch.EndItem();
  EXPECT_EQ(gauge_.readings(), 1);
}

TEST_F(MemoryGaugeTest, AValueHoldsItsRoomUntilTheItemEnds) {
  EXPECT_TRUE(MemoryWatch::MakeRoomForValue(1000 * kMb)) << "the thread has no watch";
  const uint64_t allocated = 0;
  MemoryWatch watch(&allocated);
  EXPECT_FALSE(MemoryWatch::MakeRoomForValue(151 * kMb));
  EXPECT_TRUE(MemoryWatch::MakeRoomForValue(150 * kMb));
  EXPECT_EQ(Claim(MemoryPurpose::kValue, 100), 0);
  watch.EndItem();
  EXPECT_EQ(Claim(MemoryPurpose::kValue, 100), 3);
}

}  // namespace
}  // namespace runtime
