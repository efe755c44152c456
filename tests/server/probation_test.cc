// Tests which calls make a node on probation stand aside (SH-FOUND).
#include "server/probation.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "tests/walk_seeds.h"

namespace server {
namespace {

using namespace std::chrono_literals;
using KeySource = ProbationRecord::Keys;

constexpr runtime::MonotonicTime kBegun = runtime::MonotonicTime(0) + 1h;

Probation Begun(KeySource keys) {
  Probation probation({.keys = keys});
  probation.Begin(kBegun);
  return probation;
}

TEST(ProbationTest, EndsAfterItsTimeUnlessTheNodeIsClaimed) {
  Probation probation = Begun(KeySource::kGiven);
  EXPECT_FALSE(probation.HasListened(kBegun + 1s));
  EXPECT_TRUE(probation.HasListened(kBegun + 2s));
  EXPECT_FALSE(probation.IsOver(kBegun + 9min));
  EXPECT_TRUE(probation.IsOver(kBegun + 10min));
  probation.OnForeignCall("10.0.0.2:40000", runtime::NodeId(2), kBegun + 9min);
  EXPECT_EQ(probation.record().claimed_by, "node 2 of another cluster, at 10.0.0.2");
  EXPECT_FALSE(probation.IsOver(kBegun + 10min));
}

TEST(ProbationTest, IgnoresCallersWithoutTheKeysThatTheOperatorGave) {
  Probation probation = Begun(KeySource::kGiven);
  for (int i = 0; i < 100; ++i) probation.OnForeignCall("10.0.0.2:1", {}, kBegun + i * 500ms);
  EXPECT_FALSE(probation.claimed());
  EXPECT_TRUE(probation.HasListened(kBegun + 2s));
}

TEST(ProbationTest, IgnoresARefusedJoinerThatIsRestartedAgainAndAgain) {
  Probation probation = Begun(KeySource::kGenerated);
  for (int i = 0; i < 100; ++i) {
    probation.OnForeignCall("10.0.0.2:1", {}, kBegun + i * 5s);
    EXPECT_TRUE(probation.HasListened(kBegun + i * 5s + 3s));
  }
  EXPECT_FALSE(probation.claimed());
}

TEST(ProbationWalkTest, AMemberWithALostSecretIsHeardBeforeTheFirstClient) {
  tests::WalkSeeds(100, [](uint64_t seed) -> std::string {
    runtime::Random random(seed);
    Probation probation = Begun(seed % 2 == 0 ? KeySource::kGenerated : KeySource::kNone);
    runtime::MonotonicTime now = kBegun;
    while (!probation.claimed()) {
      now = now + random.Uniform(runtime::Duration(500ms), runtime::Duration(1s));
      if (probation.HasListened(now)) return "SH-FOUND: the node served a second cluster";
      probation.OnForeignCall(absl::StrCat("10.0.0.2:", random.Next() % 1000), {}, now);
    }
    return "";
  });
}

}  // namespace
}  // namespace server
