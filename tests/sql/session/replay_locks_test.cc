// A block keeps its explicit locks through a replay, or fails (TX-REPLAY).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/strong_id.h"
#include "tests/sql/session/replay_fixture.h"

namespace sql {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

class ReplayLocksTest : public ReplayTest {
 protected:
  static constexpr char kLockRow[] = "SELECT id FROM t WHERE id = 1 FOR UPDATE";

  bool BobStillWaits() {
    cluster_.cluster().RunFor(std::chrono::milliseconds(200));
    return cluster_.client("bob")->running();
  }
  // Bob has begun first and holds row 2, so Ada is the victim. Returns her outcome.
  std::string DeadlockOverRows() {
    EXPECT_TRUE(Waits("ada", "UPDATE t SET n = n + 1 WHERE id = 2"));
    EXPECT_EQ(Bob(absl::StrCat(kLockRow, "; COMMIT")), "COMMIT");
    return Await("ada");
  }
};

TEST_F(ReplayLocksTest, AReplayAfterASchemaChangeKeepsThem) {
  Ada("SET isochron.isolation_levels = on");
  int n = 20;
  for (const std::string level : {"SERIALIZABLE", "READ COMMITTED"}) {
    for (const std::string lock :
         {kLockRow, "SELECT id FROM t WHERE id < 2 FOR SHARE", "LOCK TABLE t IN SHARE MODE"}) {
      SCOPED_TRACE(absl::StrCat(level, ": ", lock));
      Begin("BEGIN ISOLATION LEVEL " + level);
      Ada(lock + "; UPDATE t SET n = n + 1 WHERE id = 2; INSERT INTO fuse VALUES (1)");
      const std::string replays = Replays();
      BlowFor(kLockRow);
      EXPECT_EQ(Ada("DELETE FROM fuse; SELECT n FROM t WHERE id = 2"), absl::StrCat(++n));
      EXPECT_NE(Replays(), replays);
      EXPECT_TRUE(BobStillWaits());
      EXPECT_EQ(Ada("COMMIT"), "COMMIT");
      EXPECT_EQ(Await("bob"), "1");
    }
  }
}

TEST_F(ReplayLocksTest, AReplayAfterALearnedLockKeepsThem) {
  LoadAndSave(1);
  LoadAndSave(2);
  Run("eve", "BEGIN; SELECT n FROM t WHERE id = 3");
  Ada(absl::StrCat("BEGIN; ", kLockRow));
  EXPECT_TRUE(Waits("bob", kLockRow));
  EXPECT_TRUE(Waits("ada", "SELECT n FROM t WHERE id = 3"));
  EXPECT_EQ(Await("ada"), "30");
  EXPECT_TRUE(BobStillWaits());
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  EXPECT_EQ(Await("bob"), "1");
}

TEST_F(ReplayLocksTest, TheVictimOfADeadlockFailsAlthoughItsResultsAreTheSame) {
  Bob("BEGIN; UPDATE t SET n = 0 WHERE id = 2");
  Ada(absl::StrCat("BEGIN; ", kLockRow, "; SAVEPOINT s"));
  EXPECT_THAT(DeadlockOverRows(), AllOf(StartsWith("40001"), HasSubstr("lost an explicit lock")));
  EXPECT_THAT(Ada("ROLLBACK TO s; COMMIT"), StartsWith("40001"));
}

TEST_F(ReplayLocksTest, RollingTheLockBackEndsThePromise) {
  Bob("BEGIN; UPDATE t SET n = 0 WHERE id = 2");
  Ada(absl::StrCat("BEGIN; SAVEPOINT s; ", kLockRow, "; ROLLBACK TO s"));
  EXPECT_EQ(DeadlockOverRows(), "UPDATE 1");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(ReplayLocksTest, ALockThatHasExpiredIsNotTakenAgain) {
  using runtime::NodeId;
  cluster_.client("cy", 1);
  for (const std::string lock : {"BEGIN; SELECT id FROM t WHERE id = 1 FOR UPDATE",
                                 "BEGIN READ ONLY; LOCK TABLE t IN SHARE MODE"}) {
    SCOPED_TRACE(lock);
    Ada(lock);
    cluster_.cluster().universe().Partition({{NodeId(1), NodeId(2), NodeId(3)}, {NodeId(kNode)}});
    EXPECT_EQ(Run("cy", absl::StrCat("BEGIN; ", kLockRow, "; COMMIT")), "COMMIT");
    cluster_.cluster().universe().Partition({});
    cluster_.cluster().RunFor(std::chrono::seconds(3));
    EXPECT_THAT(Ada("COMMIT"), StartsWith("40001"));
  }
}

}  // namespace
}  // namespace sql
