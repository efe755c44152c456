// The marks of `isochron paper`, and the errors of its experiments.
#include "cli/paper/finding.h"

#include <gtest/gtest.h>

#include "absl/status/status.h"
#include "cli/paper/step.h"
#include "sql/engine/types/error.h"

namespace cli {
namespace {

using enum Finding::Mark;

Finding Compared(Estimate paper, Estimate here) {
  return {"", "", {{paper, here, "ms", "less", "more"}}};
}

TEST(FindingTest, IsTheSameOnlyWithinASpread) {
  EXPECT_EQ(Compared({10, 1}, {10.9, 0.1}).mark(), kSame);
  EXPECT_EQ(Compared({10, 1}, {9.1, 0.1}).mark(), kSame);
  EXPECT_EQ(Compared({10, 0.1}, {11.5, 1.6}).mark(), kSame);
  EXPECT_EQ(Compared({10, 1}, {11.2, 0.1}).mark(), kDiffers);
  EXPECT_EQ(Compared({10, 1}, {8.8, 0.1}).mark(), kDiffers);
}

TEST(FindingTest, HasAReasonForEachSide) {
  const Estimate paper = Estimate{2.8, 0.3} / Estimate{4.1, 0.05};
  EXPECT_EQ(Compared(paper, {0.2, 0.1}).Reason(), "less");
  EXPECT_EQ(Compared(paper, {1.1, 0.1}).Reason(), "more");
  EXPECT_EQ(Compared(paper, {0.7, 0.1}).Reason(), "");
}

TEST(FindingTest, AWideSpreadConfirmsNothingButCanStillDiffer) {
  EXPECT_EQ(Compared({1, 0.08}, Estimate{0.52, 0.30} / Estimate{0.60, 0.17}).mark(), kTooNoisy);
  EXPECT_EQ(Compared({10, 1}, {10, 2.1}).mark(), kTooNoisy);
  EXPECT_EQ(Compared({10, 1}, {11.5, 1}).mark(), kTooNoisy);  // The ranges only overlap.
  EXPECT_EQ(Compared({10, 1}, {30, 15}).mark(), kDiffers);
  EXPECT_EQ(Compared({10, 1}, Estimate{} / Estimate{}).mark(), kTooNoisy);
}

TEST(FindingTest, AClaimInWordsHasTwoBounds) {
  const Estimate paper = Estimate::Between(1, 2);
  EXPECT_EQ(Compared(paper, {1.05, 0.1}).mark(), kSame);
  EXPECT_EQ(Compared(paper, {0.95, 0.1}).mark(), kTooNoisy);
  EXPECT_EQ(Compared(paper, {0.5, 0.1}).mark(), kDiffers);
  EXPECT_EQ(Compared(paper, {2.5, 0.1}).mark(), kDiffers);
  EXPECT_EQ(Compared(paper, {}).Range(), "We take the range as 1 to 2 ms.");
  EXPECT_EQ(Compared(Estimate::About(10) / Estimate{1, 0}, {}).Range(),
            "We take the range as 9 to 11 ms.");
  EXPECT_EQ(Compared({10, 1}, {}).Range(), "The range is 9 to 11 ms.");
}

TEST(FindingTest, WithoutAComparisonItIsAnIllustration) {
  EXPECT_STREQ(NameOf(Finding{"theirs", "ours"}.mark()), "illustration");
}

TEST(FindingTest, DifferencesAndRatiosKeepBothDeviations) {
  EXPECT_EQ((Estimate{10, 3} - Estimate{4, 4}).WithDecimals(1), "6.0 ± 5.0");
  EXPECT_EQ((Estimate{100, 3} / Estimate{50, 2}).WithDecimals(2), "2.00 ± 0.10");
}

TEST(PaperStepTest, AnErrorNamesItsStepsAndKeepsItsDetailOnce) {
  const absl::Status error =
      sql::SqlError({.sqlstate = "57P03", .message = "out of reach", .detail = "no leader"});
  EXPECT_EQ(InStep("run 2", InStep("warming up", error)).message(),
            "run 2: warming up: out of reach (no leader)");
  EXPECT_EQ(InStep("connecting", absl::UnavailableError("refused")),
            absl::UnavailableError("connecting: refused"));
  EXPECT_TRUE(InStep("connecting", absl::OkStatus()).ok());
}

}  // namespace
}  // namespace cli
