// Tests that a repeated attempt is an execution that could have happened (TX-REPLAY): its ids and
// clock readings, its lasting calls, and what it has learned besides rows.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/lock_marks.h"
#include "tests/sql/session/replay_fixture.h"

namespace sql {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class ReplayInputsTest : public ReplayTest {
 protected:
  ReplayInputsTest() {
    Bob("CREATE TABLE entry (id serial PRIMARY KEY, n int, r int8 DEFAULT isochron_row_id(),"
        "c timestamptz DEFAULT clock_timestamp(), s timestamptz DEFAULT statement_timestamp())");
  }

  // Runs `first` in a DO block of Ada's, which then loses a deadlock. Bob commits `meanwhile`.
  std::string RetriedAfter(const std::string& first, const std::string& meanwhile = "SELECT") {
    Bob("BEGIN; UPDATE t SET n = n WHERE id = 1");
    EXPECT_TRUE(Waits("ada", "DO $$ BEGIN " + first +
                                 "; UPDATE t SET n = n WHERE id = 2;"
                                 "UPDATE t SET n = n WHERE id = 1; END $$"));
    EXPECT_EQ(Bob("UPDATE t SET n = n WHERE id = 2;" + meanwhile + "; COMMIT"), "COMMIT");
    return Await("ada");
  }
};

// --- Ids and clock readings ---

TEST_F(ReplayInputsTest, ARetriedStatementLosesNoDeposit) {
  const auto deposit = [](int amount) {
    return absl::StrCat("INSERT INTO entry (n) SELECT n + ", amount,
                        " FROM entry ORDER BY id DESC LIMIT 1");
  };
  Bob("INSERT INTO entry (n) VALUES (100)");
  Ada("BEGIN; SELECT n FROM entry ORDER BY id DESC LIMIT 1");
  EXPECT_TRUE(Waits("bob", deposit(10)));
  EXPECT_EQ(Ada(deposit(1) + "; COMMIT"), "COMMIT");
  EXPECT_EQ(Await("bob"), "INSERT 0 1");
  for (const std::string order : {"id", "r", "c"})
    EXPECT_EQ(Bob("SELECT n FROM entry ORDER BY " + order), "100 101 111") << order;
}

TEST_F(ReplayInputsTest, ValuesThatTheClientHasNotSeenAreDrawnAnew) {
  Ada("SET isochron.isolation_levels = on");
  const std::string add = "UPDATE t SET n = n + 1 WHERE id = 1";
  const std::string note = "INSERT INTO entry (n) SELECT n FROM t WHERE id = 1";
  const std::string both = add + ";" + note;
  for (const std::string level : {"SERIALIZABLE", "READ COMMITTED"}) {
    Bob("DELETE FROM entry; UPDATE t SET n = 10 WHERE id = 1");
    Begin("BEGIN ISOLATION LEVEL " + level);
    Ada("INSERT INTO fuse VALUES (1); DELETE FROM fuse");  // Blow() needs a write at this level.
    Ada(add);
    Ada(note);
    Ada("UPDATE t SET n = currval('entry_id_seq') + lastval() WHERE id = 3");
    EXPECT_EQ(Ada("SELECT id FROM t WHERE id = 2"), "2");
    BlowFor(both);
    EXPECT_EQ(Ada("COMMIT"), "COMMIT");
    EXPECT_EQ(Await("bob"), "INSERT 0 1");
    for (const std::string order : {"id", "r", "c", "s"})
      EXPECT_EQ(Bob("SELECT n FROM entry ORDER BY " + order), "11 12") << order;
    EXPECT_EQ(Bob("SELECT n = 2 * (SELECT max(id) FROM entry) FROM t WHERE id = 3"), "t");
  }
}

TEST_F(ReplayInputsTest, ASeenValueEndsTheBlockIfItFollowsALockThatAnotherHasHeld) {
  const std::string touch = "UPDATE t SET n = n WHERE id = 1";
  for (const std::string column : {"id", "r", "c", "s"}) {
    Begin();
    Ada(touch);
    Ada("INSERT INTO entry DEFAULT VALUES RETURNING " + column);
    BlowFor(touch);
    ExpectFailure("the result of \"INSERT INTO entry");
  }
  for (const std::string lock :
       {"UPDATE t SET n = n + 1 WHERE id = 1", "SELECT FROM t WHERE id = 1 FOR UPDATE",
        "LOCK TABLE t",
        "WITH g AS (SELECT id FROM t WHERE id = 1 FOR UPDATE) DELETE FROM entry USING g "
        "WHERE entry.id = -g.id"}) {
    SCOPED_TRACE(lock);
    Begin();
    ChangeSchema();
    Ada(lock);
    Ada("INSERT INTO entry DEFAULT VALUES RETURNING id");
    BlowFor(lock + "; INSERT INTO entry DEFAULT VALUES");
    ExpectFailure(lock.starts_with("UPDATE") ? "the result of \"INSERT INTO entry"
                                             : "it has lost an explicit lock, which another has");
  }
}

// Bob's entry would have the higher id, and the older value.
TEST_F(ReplayInputsTest, ASeenValueEndsTheBlockIfAnotherHasOnlyLockedItsRow) {
  Bob("SET isochron.isolation_levels = on");
  for (const char* const level : {"SERIALIZABLE", "READ COMMITTED"}) {
    for (const char* const lock :
         {"SELECT FROM t WHERE id = 1 FOR UPDATE", "SELECT FROM t WHERE n > 0 FOR SHARE",
          "LOCK TABLE t IN SHARE MODE"}) {
      SCOPED_TRACE(absl::StrCat(level, ": ", lock));
      Begin();
      Ada("UPDATE t SET n = n + 1 WHERE id = 1");
      Ada("INSERT INTO entry (n) VALUES (11) RETURNING id");
      BlowFor(absl::StrCat("BEGIN ISOLATION LEVEL ", level, ";", lock,
                           "; INSERT INTO entry (n) VALUES (10); COMMIT"));
      ExpectFailure("the result of \"INSERT INTO entry");
    }
  }
}

runtime::Task<absl::StatusOr<bool>> HasRecentLockMark(LoopShared* database, TableId table) {
  const auto since = database->catalogs().truetime().Now().earliest - std::chrono::seconds(5);
  std::vector<txn::Key> any_row = {IndexPrefix(table, IndexId(1))};
  co_return co_await HasLockMarks(database, std::move(any_row), since);
}

// A mark would make each order that locks a price wait like a change of that price.
TEST_F(ReplayInputsTest, ATableWithLocalReadsGetsNoMarkAndCountsAsMarked) {
  ASSERT_EQ(Bob("ALTER TABLE t SET (local_reads = on)"), "ALTER TABLE");
  Bob("CREATE TABLE plain AS TABLE t");
  Begin();
  Ada("UPDATE t SET n = n + 1 WHERE id = 1");
  Ada("INSERT INTO entry (n) VALUES (11) RETURNING id");
  BlowFor("BEGIN; SELECT FROM t, plain FOR SHARE; INSERT INTO entry (n) VALUES (10); COMMIT");
  ExpectFailure("the result of \"INSERT INTO entry");
  for (const std::string name : {"t", "plain"}) {
    const std::string oid = Bob(absl::StrCat("SELECT '", name, "'::regclass::oid"));
    const TableId table(static_cast<uint32_t>(std::stoul(oid)));
    const absl::StatusOr<bool> marked =
        Call(HasRecentLockMark(&cluster_.database(kNode)->core(), table));
    ASSERT_EQ(marked.status(), absl::OkStatus());
    EXPECT_EQ(*marked, name == "plain") << name;
  }
}

TEST_F(ReplayInputsTest, TheMarkOfALockedRowConcernsNoOtherRow) {
  Begin();
  Ada("UPDATE t SET n = n + 1 WHERE id = 1");
  Ada("INSERT INTO entry DEFAULT VALUES RETURNING id");
  EXPECT_EQ(Bob("BEGIN; SELECT FROM t WHERE id = 2 FOR UPDATE; INSERT INTO entry DEFAULT VALUES;"
                "COMMIT"),
            "COMMIT");
  CommitAfterReplay();
}

TEST_F(ReplayInputsTest, ReadCommittedDoesNotTakeTheMarkOfALockForADeletion) {
  Ada("SET isochron.isolation_levels = on; BEGIN ISOLATION LEVEL READ COMMITTED");
  Bob("BEGIN; SELECT FROM t WHERE id = 1 FOR UPDATE; INSERT INTO entry DEFAULT VALUES;"
      "UPDATE t SET n = n + 1 WHERE id = 2");
  EXPECT_TRUE(Waits("ada", "UPDATE t SET n = n + 1"));
  EXPECT_EQ(Bob("COMMIT"), "COMMIT");
  EXPECT_EQ(Await("ada"), "UPDATE 3");
}

TEST_F(ReplayInputsTest, ASeenValueIsKeptIfTheOtherHolderHasDrawnNothingUnderTheLock) {
  for (const char* const other :
       {"INSERT INTO entry DEFAULT VALUES; SELECT FROM t WHERE id = 1 FOR UPDATE",
        "SELECT FROM t WHERE id = 2 FOR UPDATE; UPDATE t SET n = 0 WHERE id = 2;"
        "INSERT INTO entry DEFAULT VALUES; SELECT n FROM t WHERE id = 1"}) {
    SCOPED_TRACE(other);
    Begin();
    Ada("UPDATE t SET n = n + 1 WHERE id = 1");
    Ada("INSERT INTO entry DEFAULT VALUES RETURNING id");
    BlowFor(absl::StrCat("BEGIN;", other, "; COMMIT"));
    EXPECT_EQ(Ada("COMMIT"), "COMMIT");
    EXPECT_EQ(Await("bob"), "COMMIT");
  }
}

TEST_F(ReplayInputsTest, ASeenValueEndsTheBlockIfItsStatementReadsOtherRows) {
  Begin();
  Ada("INSERT INTO entry (n) SELECT n FROM t WHERE id = 1 RETURNING id");
  BlowFor("UPDATE t SET n = 11 WHERE id = 1");
  ExpectFailure("the result of \"INSERT INTO entry");
}

TEST_F(ReplayInputsTest, ASeenValueIsKeptIfOnlyLaterRowsHaveChanged) {
  Begin();
  Ada("SELECT n FROM t WHERE id = 2; UPDATE t SET n = 0 WHERE id = 3");
  const std::string seen = Ada("INSERT INTO entry (n) VALUES (1) RETURNING *");
  Ada("UPDATE t SET n = n + 1 WHERE id = 1");
  const std::string now = Ada("SELECT now()");
  BlowFor("UPDATE t SET n = 100 WHERE id = 1; INSERT INTO entry (n) VALUES (2)");
  EXPECT_EQ(Ada("UPDATE t SET n = n + 1 WHERE id = 1; SELECT now()"), now);
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  EXPECT_EQ(Await("bob"), "INSERT 0 1");
  EXPECT_EQ(Bob("SELECT * FROM entry WHERE n = 1"), seen);
  EXPECT_EQ(Bob("SELECT n FROM t WHERE id = 1"), "102");
}

TEST_F(ReplayInputsTest, ASeenValueIsKeptAfterANewTableOrACascade) {
  Bob("CREATE TABLE child (id int PRIMARY KEY REFERENCES t ON DELETE CASCADE);"
      "CREATE TABLE grandchild (id int REFERENCES child ON DELETE SET NULL);"
      "INSERT INTO child VALUES (1); INSERT INTO grandchild VALUES (1)");
  for (const std::string first :
       {"CREATE TABLE fresh (id int PRIMARY KEY); INSERT INTO fresh VALUES (1); TABLE fresh",
        "DELETE FROM t WHERE id = 1"}) {
    SCOPED_TRACE(first);
    Begin();
    Ada(first);
    const std::string seen = Ada("INSERT INTO entry DEFAULT VALUES RETURNING id");
    CommitAfterReplay();
    EXPECT_EQ(Bob("SELECT max(id) FROM entry"), seen);
  }
}

TEST_F(ReplayInputsTest, CurrvalShowsNoValueOfAnAbortedAttempt) {
  EXPECT_EQ(Ada("SELECT nextval('entry_id_seq')"), "1");
  EXPECT_EQ(RetriedAfter("UPDATE t SET n = currval('entry_id_seq') WHERE id = 3;"
                         "PERFORM nextval('entry_id_seq')"),
            "DO");
  EXPECT_EQ(Bob("SELECT n FROM t WHERE id = 3"), "1");
}

TEST_F(ReplayInputsTest, NoValueIsDrawnAnewBeforeASetvalThatHasHappened) {
  Begin();
  Ada("UPDATE t SET n = n + 1 WHERE id = 1; INSERT INTO entry DEFAULT VALUES");
  Ada("SELECT setval('entry_id_seq', 1000)");
  BlowFor("UPDATE t SET n = 100 WHERE id = 1");
  ExpectFailure("the result of \"INSERT INTO entry");
}

// --- Lasting calls ---

TEST_F(ReplayInputsTest, AStatementIsNotRetriedAfterACallThatCannotBeUndone) {
  Bob("INSERT INTO entry (n) VALUES (100)");
  Bob("BEGIN; UPDATE t SET n = n WHERE id = 1");
  EXPECT_TRUE(Waits("ada",
                    "DO $$ BEGIN PERFORM isochron.bulk_dml('UPDATE entry SET n = n + 10');"
                    "UPDATE t SET n = n WHERE id = 2; UPDATE t SET n = n WHERE id = 1; END $$"));
  cluster_.cluster().RunFor(std::chrono::seconds(5));
  EXPECT_EQ(Bob("UPDATE t SET n = n WHERE id = 2; COMMIT"), "COMMIT");
  EXPECT_THAT(Await("ada"), HasSubstr("it called isochron.bulk_dml()"));
  EXPECT_EQ(Bob("SELECT n FROM entry"), "110");
}

TEST_F(ReplayInputsTest, NorIsTheRunningStatementOfABlock) {
  Ada("BEGIN");
  EXPECT_THAT(RetriedAfter("BEGIN PERFORM isochron.release_hold('none');"
                           "EXCEPTION WHEN OTHERS THEN NULL; END"),
              HasSubstr("it called isochron.release_hold()"));
}

TEST_F(ReplayInputsTest, ARetriedStatementSetsASequenceOnce) {
  EXPECT_EQ(RetriedAfter("PERFORM setval('entry_id_seq', 50)", "INSERT INTO entry DEFAULT VALUES"),
            "DO");
  EXPECT_EQ(Bob("INSERT INTO entry DEFAULT VALUES RETURNING id"), "52");
}

TEST_F(ReplayInputsTest, ARetryFailsIfItWouldMakeOtherLastingCalls) {
  for (const std::string call :
       {"PERFORM setval('entry_id_seq', n) FROM t WHERE id = 2",
        "PERFORM setval('entry_id_seq', 20) FROM t WHERE id = 2 AND n = 20"}) {
    Ada("UPDATE t SET n = 20 WHERE id = 2");  // It also uses up the age of her last failure.
    EXPECT_THAT(RetriedAfter(call, "UPDATE t SET n = 21 WHERE id = 2"),
                HasSubstr("it made a call with a lasting effect"));
    EXPECT_EQ(Bob("SELECT nextval('entry_id_seq')"), "21");
  }
}

// --- What a block has learned ---

TEST_F(ReplayInputsTest, TheSettingsThatARoutineLeavesAreCompared) {
  for (const std::string set : {"SET LOCAL app.n = %s", "SET app.n = %s", "SET work_mem = 10%s"}) {
    Begin();
    EXPECT_EQ(Ada("DO $$ BEGIN EXECUTE format('" + set + "', (SELECT n FROM t LIMIT 1)); END $$"),
              "DO");
    BlowFor("UPDATE t SET n = n + 1 WHERE id = 1");
    ExpectFailure("the result of \"DO");
  }
  Begin();
  Ada("DO $$ BEGIN SET LOCAL app.n = 1; END $$");
  CommitAfterReplay();
}

TEST_F(ReplayInputsTest, AllThatARaisedErrorTellsIsCompared) {
  for (const std::string raise : {"IF n = 10 THEN RAISE 'ten' USING ERRCODE = '53400'; END IF",
                                  "IF n = 10 THEN RAISE 'ten' USING ERRCODE = '40001'; END IF",
                                  "RAISE 'no' USING HINT = n", "RAISE 'no' USING COLUMN = n"}) {
    Bob("UPDATE t SET n = 10 WHERE id = 1");
    Begin();
    Ada("SAVEPOINT a; DO $$ DECLARE n int := (SELECT n FROM t WHERE id = 1); BEGIN " + raise +
        "; END $$");
    EXPECT_THAT(Ada("ROLLBACK TO a"), StartsWith("ROLLBACK"));
    BlowFor("UPDATE t SET n = 11 WHERE id = 1");
    ExpectFailure("");
  }
}

}  // namespace
}  // namespace sql
