// Tests what a block can do after an abort (TX-REPLAY), and what the node tells and learns.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/frame/shared/learned_locks.h"
#include "sql/engine/frame/shared/learned_locks_keeper.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/replay_fixture.h"

namespace sql {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

runtime::Task<size_t> BytesOfStoredKinds(txn::Gateway* gateway) {
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway->BeginReadOnly({});
  std::vector<txn::Key> key = {SystemPrefix(SystemRows::kLearnedLocks)};
  const absl::StatusOr<txn::Values> rows = co_await snapshot->Get(std::move(key));
  co_return rows.ok() ? rows->front().value_or("").size() : 0;
}

class RecoveryTest : public ReplayTest {
 protected:
  // Bob begins first, so Ada is the victim of their deadlocks. He holds row 1.
  void BeginBoth(const std::string& level) {
    Ada("SET isochron.isolation_levels = on; DELETE FROM fuse");  // Ada drops her old age.
    EXPECT_EQ(Bob("BEGIN; UPDATE t SET n = n + 100 WHERE id = 1"), "UPDATE 1");
    Ada("BEGIN ISOLATION LEVEL " + level);
  }
  // Ada asks for Bob's row, and `write` needs one of hers. Returns her outcome.
  std::string Deadlock(const std::string& write = "UPDATE t SET n = n + 100 WHERE id = 2") {
    EXPECT_TRUE(Waits("ada", "UPDATE t SET n = n + 1 WHERE id = 1"));
    EXPECT_EQ(Bob(write + "; COMMIT"), "COMMIT");
    return Await("ada");
  }
  std::string Hint() { return ReportOf(cluster_.client("ada")->status()).hint; }

  LearnedLocks& LocksOf(int node) {
    return cluster_.database(node)->core().shared().learned_locks();
  }
  void AwaitSharing() {
    cluster_.cluster().RunFor(LearnedLocksKeeper::kReadEvery + std::chrono::seconds(3));
  }
  // Returns what a node learns at its start.
  std::set<StatementKind> LearnedAtStart() {
    LearnedLocks locks;
    Call(KeepForAMoment(&cluster_.database(kNode)->core(), &locks));
    return locks.Learned();
  }

 private:
  static runtime::Task<bool> KeepForAMoment(LoopShared* node, LearnedLocks* locks) {
    LearnedLocksKeeper keeper(&node->world(), &node->gateway(), locks);
    const absl::Status slept = co_await runtime::SleepFor(std::chrono::milliseconds(500));
    co_await keeper.Close();
    co_return slept.ok();
  }
};

// --- ROLLBACK TO ---

TEST_F(RecoveryTest, RollbackToGetsOverADeadlock) {
  Bob("CREATE TABLE log (id serial PRIMARY KEY)");
  BeginBoth("READ COMMITTED");
  EXPECT_EQ(Ada("SAVEPOINT s; INSERT INTO log DEFAULT VALUES RETURNING id"), "1");
  EXPECT_EQ(Ada("UPDATE t SET n = n + 1 WHERE id = 2 RETURNING n"), "21");
  EXPECT_THAT(Deadlock(), StartsWith("40P01"));
  EXPECT_THAT(Hint(), AllOf(HasSubstr("in the same order"), Not(HasSubstr("ALTER DATABASE"))));
  // The steps that were rolled back take no lock again.
  Bob("BEGIN; UPDATE t SET n = n WHERE id = 2");
  EXPECT_EQ(Ada("ROLLBACK TO s; SELECT lastval(), count(*) FROM log"), "1|0");
  Bob("COMMIT");
  EXPECT_EQ(Ada("UPDATE t SET n = n + 1 WHERE id = 2 RETURNING n"), "121");
  EXPECT_EQ(Ada("COMMIT; SELECT n FROM t ORDER BY id"), "110 121 30");
}

TEST_F(RecoveryTest, RollbackToKeepsTheWritesBeforeTheSavepoint) {
  BeginBoth("READ COMMITTED");
  Ada("INSERT INTO fuse VALUES (1); UPDATE t SET n = n + 1 WHERE id = 3; SAVEPOINT s");
  EXPECT_EQ(Ada("SELECT n FROM t WHERE id = 2 FOR UPDATE"), "20");
  EXPECT_EQ(Ada("UPDATE t SET n = n + 1 WHERE id = 2 RETURNING n"), "21");
  EXPECT_THAT(Deadlock(), StartsWith("40P01"));
  EXPECT_EQ(Ada("ROLLBACK TO s; UPDATE t SET n = n + 1 WHERE id = 2 RETURNING n"), "121");
  CommitAfterReplay();
  EXPECT_EQ(Bob("SELECT n FROM t ORDER BY id"), "110 121 31");
}

TEST_F(RecoveryTest, RollbackToKeepsTheSnapshotOfRepeatableRead) {
  BeginBoth("REPEATABLE READ");
  EXPECT_EQ(Ada("SAVEPOINT s; UPDATE t SET n = n + 1 WHERE id = 2 RETURNING n"), "21");
  EXPECT_THAT(Deadlock(), StartsWith("40P01"));
  EXPECT_EQ(Ada("ROLLBACK TO s; SELECT n FROM t ORDER BY id"), "10 20 30");
  EXPECT_EQ(Ada("UPDATE t SET n = n + 1 WHERE id = 3; COMMIT"), "COMMIT");
}

// Row 3 serves as the lock of row 2, so Ada may rely on what she has seen there.
TEST_F(RecoveryTest, RollbackToDoesNotHideThatAnEarlierLockWasLost) {
  for (const std::string lock :
       {"UPDATE t SET n = n WHERE id = 3", "SELECT id FROM t WHERE id = 3 FOR UPDATE"}) {
    BeginBoth("READ COMMITTED");
    Ada(lock + "; SAVEPOINT s; SELECT n FROM t WHERE id = 2");
    EXPECT_THAT(Deadlock(lock + "; UPDATE t SET n = n + 100 WHERE id = 2"), StartsWith("40P01"));
    EXPECT_THAT(Ada("ROLLBACK TO s; COMMIT"), StartsWith("40P01"));
  }
}

TEST_F(RecoveryTest, RollbackToDoesNotHideAHolderThatHasLeftNoRow) {
  const std::pair<std::string, std::string> cases[] = {
      {"UPDATE t SET n = n WHERE id = 3", "SELECT FROM t WHERE id = 3 FOR UPDATE"},
      {"INSERT INTO t VALUES (9, 0)", "INSERT INTO t VALUES (9, 0); DELETE FROM t WHERE id = 9"}};
  for (const auto& [first, second] : cases) {
    SCOPED_TRACE(second);
    BeginBoth("READ COMMITTED");
    Ada(first + "; SAVEPOINT s; SELECT n FROM t WHERE id = 2");
    EXPECT_THAT(Deadlock(second + "; UPDATE t SET n = n + 100 WHERE id = 2"), StartsWith("40P01"));
    EXPECT_THAT(Ada("ROLLBACK TO s; COMMIT"), StartsWith("40P01"));
  }
}

// The check of a foreign key keeps its parent in existence, and lets others update it.
TEST_F(RecoveryTest, RollbackToDoesNotHideThatTheLockOfACheckWasLost) {
  const std::pair<std::string, std::string> cases[] = {
      {"UPDATE parent SET n = 1", "COMMIT"},
      {"DELETE FROM parent; INSERT INTO parent VALUES (1)", "40P01"}};
  Bob("CREATE TABLE parent (id int PRIMARY KEY, n int); INSERT INTO parent VALUES (1);"
      "CREATE TABLE child (parent int REFERENCES parent)");
  for (const auto& [other, outcome] : cases) {
    SCOPED_TRACE(other);
    Bob("DELETE FROM child");
    BeginBoth("READ COMMITTED");
    Ada("INSERT INTO child VALUES (1); SAVEPOINT s; UPDATE t SET n = n + 1 WHERE id = 2 RETURNING "
        "n");
    EXPECT_THAT(Deadlock("UPDATE t SET n = n + 100 WHERE id = 2; " + other), StartsWith("40P01"));
    EXPECT_THAT(Ada("ROLLBACK TO s; COMMIT"), StartsWith(outcome));
  }
}

TEST_F(RecoveryTest, ASerializableBlockReliesOnWhatItHasRolledBack) {
  BeginBoth("SERIALIZABLE");
  Ada("SAVEPOINT s; UPDATE t SET n = n + 1 WHERE id = 2 RETURNING n");
  EXPECT_THAT(Deadlock(), StartsWith("40001"));
  EXPECT_THAT(Ada("ROLLBACK TO s; COMMIT"), StartsWith("40001"));
}

// --- New objects and prepared statements ---

TEST_F(RecoveryTest, NewObjectsKeepTheirOids) {
  Begin();
  Ada("CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TYPE pair AS (a int, m mood);"
      "CREATE DOMAIN moods AS mood[]; CREATE SCHEMA s;"
      "CREATE TABLE made (id serial PRIMARY KEY, m mood);"
      "CREATE FUNCTION one() RETURNS int RETURN 1");
  EXPECT_EQ(Ada("SELECT 'glad'::mood, (1, 'sad')::pair, '{sad}'::moods"), "glad|(1,sad)|{sad}");
  EXPECT_EQ(Ada("INSERT INTO made (m) VALUES ('sad') RETURNING made"), "(1,sad)");
  Bind("", "INSERT INTO made (m) SELECT $1::text::mood", {Datum(std::string("glad"))});
  Execute("");
  const std::string query =
      "SELECT 'mood'::regtype::oid, 'made'::regclass::oid, 'made_pkey'::regclass::oid,"
      "'one'::regproc::oid, 's'::regnamespace::oid, 'made_id_seq'::regclass::oid";
  const std::string oids = Ada(query);
  Bob("CREATE TABLE between_attempts ()");
  CommitAfterReplay();
  EXPECT_EQ(Bob(query), oids);
  EXPECT_EQ(Bob("SELECT * FROM made ORDER BY id"), "1|sad 2|glad");
  EXPECT_EQ(Bob("CREATE TABLE later (); SELECT count(*) FROM made"), "2");
}

TEST_F(RecoveryTest, ARoutineFindsThePreparedStatementsOfItsTime) {
  Ada("PREPARE old AS UPDATE t SET n = n + 1 WHERE id = 1; PREPARE gone AS SELECT 1");
  Begin();
  EXPECT_EQ(Ada("DO $$ BEGIN EXECUTE 'EXECUTE old'; EXECUTE 'DEALLOCATE gone';"
                "EXECUTE 'PREPARE made AS UPDATE t SET n = n + 1 WHERE id = 2';"
                "EXECUTE 'EXECUTE made'; END $$"),
            "DO");
  Ada("DEALLOCATE old; PREPARE old AS DELETE FROM t");
  Ada("CREATE FUNCTION f() RETURNS void LANGUAGE plpgsql AS "
      "$$ BEGIN DEALLOCATE ALL; PREPARE last AS SELECT 2; END $$");
  EXPECT_EQ(Ada("SELECT f()"), "");
  Ada("PREPARE gone AS SELECT 3");
  CommitAfterReplay();
  EXPECT_EQ(Ada("SELECT name FROM pg_prepared_statements ORDER BY name"), "gone last");
  EXPECT_EQ(Bob("SELECT n FROM t ORDER BY id"), "11 21 30");
}

TEST_F(RecoveryTest, ARetriedStatementPreparesAndDeallocatesOnce) {
  for (const std::string begin : {"", "BEGIN; INSERT INTO fuse VALUES (1)"}) {
    Ada("DEALLOCATE ALL; PREPARE gone AS SELECT 1");
    Bob("BEGIN; UPDATE t SET n = n WHERE id = 1");
    Ada(begin);
    EXPECT_TRUE(Waits("ada",
                      "DO $$ BEGIN EXECUTE 'DEALLOCATE gone'; EXECUTE 'PREPARE made AS SELECT 2';"
                      "UPDATE t SET n = n + 1 WHERE id = 2; UPDATE t SET n = n WHERE id = 1;"
                      "END $$"));
    EXPECT_EQ(Bob("UPDATE t SET n = n WHERE id = 2; COMMIT"), "COMMIT");
    EXPECT_EQ(Await("ada"), "DO");
    EXPECT_EQ(Ada("COMMIT; SELECT name FROM pg_prepared_statements"), "made");
  }
  EXPECT_EQ(Bob("SELECT n FROM t WHERE id = 2"), "22");
}

TEST_F(RecoveryTest, AnotherPreparedTextEndsTheBlock) {
  Begin();
  Ada("DO $$ BEGIN EXECUTE format('PREPARE p AS SELECT %s', (SELECT n FROM t WHERE id = 1)); "
      "END $$");
  BlowFor("UPDATE t SET n = 11 WHERE id = 1");
  ExpectFailure("the result of");
}

// --- Names that a schema change has skipped ---

TEST_F(RecoveryTest, ASkippedNameIsARead) {
  struct Case {
    std::string skip;
    std::string other;
    std::string rest;
  };
  const std::string index = "CREATE INDEX i ON t (n)";
  const std::string write = "INSERT INTO fuse VALUES (1)";
  const std::string trigger = "CREATE TRIGGER g AFTER INSERT ON t EXECUTE FUNCTION idle()";
  Bob("CREATE FUNCTION idle() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'");
  const Case cases[] = {
      {"DROP INDEX IF EXISTS i", index, index},
      {"DROP TABLE IF EXISTS public.\"U\"", "CREATE TABLE \"U\" ()", write},
      {"CREATE TABLE IF NOT EXISTS \"U\" ()", "DROP TABLE \"U\"", "TABLE \"U\""},
      {"DROP SCHEMA IF EXISTS s", "CREATE SCHEMA s", "CREATE SCHEMA s"},
      {"DROP ROLE IF EXISTS r", "CREATE ROLE r", "CREATE ROLE r"},
      {"DROP FUNCTION IF EXISTS f()", "CREATE FUNCTION f() RETURNS int RETURN 1", write},
      {"DROP TRIGGER IF EXISTS g ON t", trigger, trigger}};
  for (const Case& each : cases) {
    SCOPED_TRACE(each.skip);
    Ada("BEGIN; " + each.skip);
    EXPECT_THAT(Bob(each.other), testing::AnyOf(StartsWith("CREATE"), StartsWith("DROP")));
    EXPECT_THAT(Ada(each.rest + "; COMMIT"), AllOf(StartsWith("40001"), HasSubstr(each.skip)));
    Ada("ROLLBACK");
  }
}

TEST_F(RecoveryTest, ASkippedNameIsCheckedAtTheCommit) {
  Ada("BEGIN; DROP TABLE IF EXISTS u; INSERT INTO fuse VALUES (1)");
  Bob("CREATE TABLE u ()");
  ExpectFailure("the result of \"DROP TABLE IF EXISTS u\"");
}

TEST_F(RecoveryTest, ASkippedNameConflictsWithNoOtherObject) {
  Ada("SET isochron.replay = off; SET isochron.online_build_rows = 0");
  Ada("BEGIN; DROP TABLE IF EXISTS u; CREATE TABLE IF NOT EXISTS t (); CREATE INDEX ON t (n)");
  Bob("CREATE SCHEMA s; CREATE TABLE s.u (); CREATE TEMP TABLE u (); CREATE TABLE v ()");
  EXPECT_EQ(Ada("CREATE TABLE u (); COMMIT"), "COMMIT");
}

// --- Hints ---

TEST_F(RecoveryTest, AConflictNamesItsRemedy) {
  const auto alter = HasSubstr(" SET default_transaction_isolation = 'read committed'.");
  Ada("SET isochron.learn_locks = off");
  BeginBoth("SERIALIZABLE");
  Ada("SELECT n FROM t WHERE id = 2");
  EXPECT_THAT(Deadlock(), StartsWith("40001"));
  EXPECT_THAT(Hint(), AllOf(HasSubstr("if retried"), HasSubstr("FOR UPDATE"), alter));
  Ada("ROLLBACK");

  BeginBoth("SERIALIZABLE");
  Ada("SELECT n FROM t WHERE id = 2; LISTEN c");  // LISTEN keeps it from giving way.
  EXPECT_TRUE(Waits("ada", "SELECT n FROM t WHERE id = 1"));
  EXPECT_EQ(Bob("UPDATE t SET n = n + 1 WHERE id = 2; COMMIT"), "COMMIT");
  EXPECT_THAT(Await("ada"), StartsWith("40001"));
  EXPECT_THAT(Hint(), AllOf(HasSubstr("BEGIN READ ONLY"), Not(HasSubstr("FOR UPDATE")), alter));
  Ada("ROLLBACK");

  BeginBoth("SERIALIZABLE");
  Ada("SELECT n FROM t WHERE id = 2 FOR UPDATE");
  EXPECT_THAT(Deadlock(), StartsWith("40001"));
  EXPECT_THAT(Hint(), AllOf(HasSubstr("in the same order"), Not(alter)));
  Ada("ROLLBACK");

  Begin();
  Ada("SELECT * FROM fuse");
  Blow();
  ExpectFailure("the result of");
  EXPECT_EQ(Hint(), "The transaction might succeed if retried.");
}

// --- Shared learned locks ---

TEST_F(RecoveryTest, ALearnedLockReachesOtherNodesAndTheNextStart) {
  EXPECT_FALSE(LoadAndSave(1));
  EXPECT_FALSE(LoadAndSave(2));
  AwaitSharing();
  EXPECT_EQ(LearnedAtStart().size(), 1U);

  cluster_.client("one", 1);
  cluster_.client("two", 2);
  Run("one", "BEGIN; SELECT n FROM t WHERE id = 3");
  EXPECT_TRUE(Waits("two", "BEGIN; SELECT n FROM t WHERE id = 3"));
  EXPECT_EQ(Run("one", "UPDATE t SET n = 31 WHERE id = 3; COMMIT"), "COMMIT");
  EXPECT_EQ(Await("two"), "31");
  Run("two", "COMMIT");

  // A node that has no use for the kind forgets it for good. The others keep it.
  for (int i = 0; i < 32; ++i) Run("two", "BEGIN; SELECT n FROM t WHERE id = 1; COMMIT");
  AwaitSharing();
  EXPECT_TRUE(LocksOf(2).Learned().empty());
  EXPECT_TRUE(LearnedAtStart().empty());
  EXPECT_TRUE(LoadAndSave(3));
}

TEST_F(RecoveryTest, TheStoredKindsAreBounded) {
  for (int node = 1; node <= kNode; ++node) {
    for (size_t i = 0; i < LearnedLocks::kSlots; ++i) {
      const StatementKind kind = KindOfStatement(absl::StrCat("SELECT c", i, "_", node), "");
      LocksOf(node).Blame(kind);
      LocksOf(node).Blame(kind);
    }
  }
  AwaitSharing();
  const size_t bytes = Call(BytesOfStoredKinds(&cluster_.database(kNode)->core().gateway()));
  EXPECT_GT(bytes, 0U);
  EXPECT_LE(bytes, 8 * LearnedLocks::kSlots);
}

}  // namespace
}  // namespace sql
