// Tests the levels that releases read, and the check before a new format is used.
#include "runtime/levels/release.h"

#include <gtest/gtest.h>

#include "runtime/levels/cluster_level.h"
#include "sql/engine/jobs/features.h"
#include "sql/services/check/features.h"

namespace runtime {
namespace {

TEST(ReleaseTest, ALevelAllowsItselfAndTheEarlierOnes) {
  ClusterLevel level;
  EXPECT_TRUE(level.Allows({kNewestLevel, "the newest"}));
  level.Set(Level::k1);
  EXPECT_TRUE(level.Allows({Level::k1, "the first"}));
  EXPECT_FALSE(level.Allows(feature::kJobs));
  level.Set(Level::k2);
  EXPECT_TRUE(level.Allows({Level::k1, "the first"}));
  EXPECT_TRUE(level.Allows(feature::kJobs));
  EXPECT_FALSE(level.Allows(feature::kCheckJob));
}

TEST(ReleaseTest, AReleaseRefusesLevelsOutsideItsRange) {
  const Release release{"0.3.0", Level::k2, LevelOf(3)};
  EXPECT_TRUE(release.CheckReads(Level::k2, "it").ok());
  EXPECT_TRUE(release.CheckReads(LevelOf(3), "it").ok());
  EXPECT_EQ(release.CheckReads(LevelOf(99), "it").message(),
            "it is at level 99, which release 0.3.0 cannot read: install a later release");
  EXPECT_EQ(release.CheckReads(LevelOf(0), "it").message(),
            "it is at level 1 (release 0.1.0), which release 0.3.0 cannot read: first run isochron "
            "finalize with an earlier release");
}

}  // namespace
}  // namespace runtime
