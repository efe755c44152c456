// A block keeps its explicit locks through a replay, or takes them again if no other holder has
// committed meanwhile (TX-REPLAY).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/strong_id.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/levels/release.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/transaction/lock_marks.h"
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
  // Cuts Ada's node off until her locks have expired. Meanwhile `other` runs on another node.
  void ExpireLocks(const std::string& other) {
    using runtime::NodeId;
    cluster_.client("cy", 1);
    cluster_.cluster().universe().Partition({{NodeId(1), NodeId(2), NodeId(3)}, {NodeId(kNode)}});
    EXPECT_THAT(Run("cy", other), testing::AnyOf("COMMIT", "ROLLBACK"));
    cluster_.cluster().universe().Partition({});
    cluster_.cluster().RunFor(std::chrono::seconds(3));
  }
  // Ada takes a lock, and is the victim of a deadlock over another table. Bob, who has won it, then
  // runs `other` and ends with `end`. Returns the outcome of Ada's COMMIT.
  std::string LoseTo(const std::string& lock, const std::string& other,
                     const std::string& end = "COMMIT") {
    Ada("UPDATE pair SET n = 0");  // This uses up the age of a block that she has lost.
    const std::string replays = Replays();
    Bob("BEGIN; UPDATE pair SET n = 1 WHERE id = 1");
    Ada(absl::StrCat("BEGIN; UPDATE pair SET n = 2 WHERE id = 2; ", lock));
    EXPECT_TRUE(Waits("ada", "UPDATE pair SET n = 2 WHERE id = 1; COMMIT"));
    EXPECT_EQ(Bob(absl::StrCat("UPDATE pair SET n = 1 WHERE id = 2; ", other, "; ", end)), end);
    std::string outcome = Await("ada");
    Ada("ROLLBACK");
    EXPECT_EQ(Replays() != replays, outcome == "COMMIT");
    return outcome;
  }
  runtime::ClusterLevel& LevelOf(int node) { return cluster_.cluster().world(node).level(); }
  void CreatePair() {
    Bob("CREATE TABLE pair (id int PRIMARY KEY, n int); INSERT INTO pair VALUES (1), (2)");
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

TEST_F(ReplayLocksTest, ALockThatWasRolledBackDoesNotCount) {
  Bob("BEGIN; UPDATE t SET n = 0 WHERE id = 2");
  Ada(absl::StrCat("BEGIN; SAVEPOINT s; ", kLockRow, "; ROLLBACK TO s"));
  EXPECT_EQ(DeadlockOverRows(), "UPDATE 1");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(ReplayLocksTest, ALostLockIsRegainedUnlessAConflictingHolderHasCommitted) {
  struct Case {
    std::string own;
    std::string other;
    bool conflicts;
  };
  const std::string share = "SELECT id FROM t WHERE id = 1 FOR SHARE";
  const std::string range = "SELECT id FROM t WHERE id <= 2 FOR UPDATE";
  const std::string write = "UPDATE t SET n = n + 1 WHERE id = 1";
  const std::vector<Case> cases = {
      {kLockRow, "SELECT n FROM t WHERE id = 1", false},
      {kLockRow, "SELECT FROM t WHERE id = 2 FOR UPDATE", false},
      {kLockRow, "SELECT FROM t WHERE id > 1 FOR SHARE", false},
      {kLockRow, "LOCK t IN ROW EXCLUSIVE MODE", false},
      {kLockRow, kLockRow, true},
      {kLockRow, absl::StrCat(kLockRow, " SKIP LOCKED"), true},
      {kLockRow, absl::StrCat(kLockRow, "; ", write), true},
      {kLockRow, write, true},
      {kLockRow, share, true},
      {kLockRow, range, true},
      {kLockRow, "LOCK t IN SHARE MODE", true},
      {kLockRow, "SELECT FROM t WHERE id = 2 FOR SHARE", false},
      {"SELECT FROM t WHERE id <= 1 FOR UPDATE", share, true},
      {"SELECT FROM t WHERE id >= 1 FOR UPDATE", share, true},
      {"SELECT FROM t WHERE id > 1 FOR UPDATE", share, false},
      {share, share, false},
      {share, "LOCK t IN SHARE MODE", false},
      {share, kLockRow, true},
      {range, "UPDATE t SET n = 0 WHERE id = 3", false},
      {range, "SELECT FROM t WHERE id = 2 FOR UPDATE", true},
      {"SELECT FROM t WHERE id = 9 FOR UPDATE", "SELECT FROM t WHERE id = 9 FOR UPDATE", true},
      {"LOCK t", "SELECT 1", false},
      {"LOCK t", "LOCK t IN ROW SHARE MODE", true},
      {"LOCK t IN SHARE MODE", "LOCK t IN SHARE MODE", false},
      {"LOCK t IN SHARE MODE", "LOCK t IN ROW EXCLUSIVE MODE", true},
      {"LOCK t IN SHARE MODE", write, true},
      {"LOCK t IN ROW EXCLUSIVE MODE", "LOCK t IN ROW EXCLUSIVE MODE", false},
      {"LOCK t IN ROW EXCLUSIVE MODE", "LOCK t IN SHARE MODE", true},
      {"LOCK t IN SHARE UPDATE EXCLUSIVE MODE", "LOCK t IN SHARE UPDATE EXCLUSIVE MODE", true},
      {"LOCK t IN ACCESS SHARE MODE", "LOCK t", true},
      {"LOCK t", "LOCK t IN ACCESS SHARE MODE", true},
      {"LOCK t IN EXCLUSIVE MODE", "LOCK t IN ACCESS SHARE MODE", false},
      {"LOCK t IN ACCESS SHARE MODE", "LOCK t IN ACCESS SHARE MODE", false},
      {"LOCK t", "TRUNCATE t", true}};
  CreatePair();
  for (const Case& each : cases) {
    SCOPED_TRACE(absl::StrCat(each.own, " / ", each.other));
    // A holder within the clock's uncertainty before Ada's lock would count too.
    cluster_.cluster().RunFor(std::chrono::milliseconds(50));
    const std::string outcome = LoseTo(each.own, each.other);
    if (each.conflicts) {
      EXPECT_THAT(outcome, AllOf(StartsWith("40001"), HasSubstr("which another has held")));
    } else {
      EXPECT_EQ(outcome, "COMMIT");
    }
  }
}

TEST_F(ReplayLocksTest, AHolderThatRollsBackDoesNotCount) {
  CreatePair();
  EXPECT_EQ(LoseTo(kLockRow, kLockRow, "ROLLBACK"), "COMMIT");
}

TEST_F(ReplayLocksTest, ManyLocksLeaveOneMark) {
  CreatePair();
  EXPECT_THAT(LoseTo(kLockRow,
                     "SELECT FROM t WHERE id = ANY (ARRAY(SELECT generate_series(1, 1100))) "
                     "FOR UPDATE"),
              HasSubstr("which another has held"));
}

TEST_F(ReplayLocksTest, MoreLocksThanTheListHoldsAreKeptButNotRegained) {
  const auto lock_keys = [](size_t count) {
    return absl::StrCat("SELECT FROM t WHERE id = ANY (ARRAY(SELECT generate_series(1, ", count,
                        "))) FOR UPDATE");
  };
  const std::string too_many = lock_keys(NotedLocks::kMax + 1);
  CreatePair();
  EXPECT_THAT(LoseTo(too_many, "SELECT 1"), HasSubstr("which another may have held"));
  // The last key is beyond the list, and its holder still leaves a trace.
  EXPECT_THAT(LoseTo(absl::StrCat("SELECT FROM t WHERE id = ", NotedLocks::kMax + 1, " FOR UPDATE"),
                     too_many),
              HasSubstr("which another has held"));
  Begin();
  Ada(too_many);
  BlowFor(kLockRow);
  EXPECT_EQ(Ada("DELETE FROM fuse"), "DELETE 0");
  EXPECT_TRUE(BobStillWaits());
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  EXPECT_EQ(Await("bob"), "1");
}

TEST_F(ReplayLocksTest, ABlockThatRewritesItsTableRegainsOnlyTheLocksOnOldKeys) {
  CreatePair();
  const std::string rewrite =
      "ALTER TABLE t ALTER n TYPE text; ALTER TABLE t ALTER n TYPE int USING n::int";
  const std::string before = absl::StrCat(kLockRow, "; ", rewrite);
  EXPECT_EQ(LoseTo(before, "SELECT 1"), "COMMIT");
  EXPECT_THAT(LoseTo(before, kLockRow), HasSubstr("which another has held"));
  for (const std::string& change : {rewrite, std::string("TRUNCATE t; INSERT INTO t VALUES (1)")}) {
    SCOPED_TRACE(change);
    EXPECT_THAT(LoseTo(absl::StrCat(change, "; ", kLockRow), kLockRow),
                HasSubstr("which another may have held"));
  }
}

TEST_F(ReplayLocksTest, BelowLevel3ALockIsKeptButNotRegained) {
  CreatePair();
  for (int node = 1; node <= kNode; ++node) LevelOf(node).Set(runtime::Level::k2);
  EXPECT_THAT(LoseTo(kLockRow, kLockRow), HasSubstr("which another may have held"));
  EXPECT_THAT(LoseTo("LOCK t", "SELECT 1"), HasSubstr("which another may have held"));
  Begin();
  Ada(kLockRow);
  BlowFor(kLockRow);
  EXPECT_EQ(Ada("DELETE FROM fuse"), "DELETE 0");
  EXPECT_TRUE(BobStillWaits());
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  EXPECT_EQ(Await("bob"), "1");
}

runtime::Task<absl::StatusOr<runtime::Level>> FindLevel(runtime::Level level) { co_return level; }

// Node 1 has promised level 3, and has not heard how the finalize has ended. Ada's node has.
TEST_F(ReplayLocksTest, ANodeThatAwaitsAFinalizeLeavesAMarkOnceThatHasCommitted) {
  const std::string begin = absl::StrCat("BEGIN; ", kLockRow);
  LevelOf(1).Set(runtime::Level::k2);
  LevelOf(1).SetPromised(runtime::Level::k3);
  // A finalize that has failed allows no mark, so this holder stays unseen.
  for (const runtime::Level level : {runtime::Level::k2, runtime::Level::k3}) {
    LevelOf(1).SetFinder([level] { return FindLevel(level); });
    Ada(begin);
    ExpireLocks(begin + "; COMMIT");
    EXPECT_THAT(Ada("COMMIT"), StartsWith(level == runtime::Level::k3 ? "40001" : "COMMIT"));
  }
}

TEST_F(ReplayLocksTest, ATableWithLocalReadsShowsNoHolders) {
  CreatePair();
  ASSERT_EQ(Bob("ALTER TABLE t SET (local_reads = on)"), "ALTER TABLE");
  EXPECT_THAT(LoseTo(kLockRow, "SELECT 1"), HasSubstr("which another may have held"));
}

TEST_F(ReplayLocksTest, AnIdThatWasDrawnUnderThemIsKept) {
  Bob("CREATE TABLE entry (id serial PRIMARY KEY)");
  for (const bool releases : {false, true}) {
    Begin();
    if (releases) ChangeSchema();
    Ada(kLockRow);
    const std::string seen = Ada("INSERT INTO entry DEFAULT VALUES RETURNING id");
    CommitAfterReplay();
    EXPECT_EQ(Bob("SELECT max(id) FROM entry"), seen);
  }
}

TEST_F(ReplayLocksTest, AReadOnlyHolderLeavesAMarkToo) {
  Begin();
  ChangeSchema();
  Ada(kLockRow);
  BlowFor("BEGIN READ ONLY; LOCK TABLE t IN SHARE MODE; COMMIT");
  ExpectFailure("it has lost an explicit lock, which another has held");
}

// Ada's replay passes over row 1, which Bob has, and gets the same result from row 2.
TEST_F(ReplayLocksTest, TheLockIsThatOfTheFirstAttempt) {
  Begin();
  ChangeSchema();
  Ada("SELECT FROM t ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED");
  BlowFor(absl::StrCat("BEGIN; ", kLockRow));
  cluster_.Begin("ada", "COMMIT");
  EXPECT_EQ(Await("bob"), "1");
  const std::string both = Bob("COMMIT");
  EXPECT_NE(both == "COMMIT", Await("ada") == "COMMIT");
}

TEST_F(ReplayLocksTest, ALockThatHasExpiredIsRegainedOnlyIfNoOtherHolderHasCommitted) {
  const std::string begin = absl::StrCat("BEGIN; ", kLockRow);
  Ada(begin);
  ExpireLocks(begin + "; ROLLBACK");
  EXPECT_EQ(Ada("UPDATE t SET n = 0 WHERE id = 1; COMMIT"), "COMMIT");
  for (const std::string& lock : {begin, std::string("BEGIN READ ONLY; LOCK t IN SHARE MODE")}) {
    SCOPED_TRACE(lock);
    Ada(lock);
    ExpireLocks(begin + "; COMMIT");
    EXPECT_THAT(Ada("COMMIT"), StartsWith("40001"));
  }
}

TEST_F(ReplayLocksTest, AStatementThatLosesItsLockDrawsAnew) {
  Bob("CREATE TABLE drawn (who text PRIMARY KEY, at timestamptz)");
  const std::string draw = "INSERT INTO drawn VALUES (current_user, clock_timestamp());";
  const std::string sleep = "PERFORM pg_sleep(3);";
  const std::string keep = "at := clock_timestamp();" + sleep;
  const std::string store = "INSERT INTO drawn VALUES ('ada', at);";
  // The loss is noticed by the commit, by a read after a write, or before any write.
  const std::vector<std::string> works = {
      draw + sleep,
      absl::StrCat(draw, sleep, "PERFORM FROM t;"),
      absl::StrCat(keep, "PERFORM FROM t;", store),
      absl::StrCat(keep, "LOCK t IN SHARE MODE;", store),
      absl::StrCat(keep, "PERFORM pg_export_snapshot();", store),
      absl::StrCat("SELECT clock_timestamp(), pg_sleep(3), pg_export_snapshot() INTO at;", store)};
  Ada("SET isochron.forward = off; SET isochron.isolation_levels = on");
  for (const char* const level : {"serializable", "read committed"}) {
    EXPECT_EQ(Ada(absl::StrCat("SET default_transaction_isolation = '", level, "'")), "SET");
    for (const std::string& work : works) {
      Bob("DELETE FROM drawn");
      EXPECT_TRUE(Waits("ada", absl::StrCat("DO $$ DECLARE at timestamptz; BEGIN PERFORM FROM (",
                                            kLockRow, ") gate;", work, " END $$")));
      cluster_.cluster().RunFor(std::chrono::seconds(1));
      ExpireLocks(absl::StrCat("BEGIN; ", kLockRow, "; ", draw, " COMMIT"));
      EXPECT_EQ(Await("ada"), "DO");
      EXPECT_EQ(Bob("SELECT who FROM drawn ORDER BY at"), "cy ada") << level << ": " << work;
    }
  }
}

}  // namespace
}  // namespace sql
