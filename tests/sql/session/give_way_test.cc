// Tests the blocks that only read, and go on as snapshots when they lose their locks (TX-GIVE-WAY).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <set>
#include <string>

#include "sql/engine/history/snapshot_name.h"
#include "tests/sql/session/replay_fixture.h"

namespace sql {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::StartsWith;

class GiveWayTest : public ReplayTest {
 protected:
  GiveWayTest() { Bob("CREATE TABLE u (id int PRIMARY KEY, n int); INSERT INTO u VALUES (1, 0)"); }

  // Ada runs `first`, which reads t. Her `second` then reads u, and is the victim of a deadlock
  // with Bob, who increments the first row of both. Returns the outcome of `second`.
  std::string LoseDeadlock(const std::string& first,
                           const std::string& second = "SELECT n FROM u") {
    EXPECT_EQ(Bob("BEGIN; UPDATE u SET n = n + 1 WHERE id = 1"), "UPDATE 1");
    Ada("BEGIN; " + first);
    EXPECT_TRUE(Waits("ada", second));
    EXPECT_EQ(Bob("UPDATE t SET n = n + 1 WHERE id = 1; COMMIT"), "COMMIT");
    return Await("ada");
  }
  // Ada runs `first`, and is idle while Bob increments the first rows of t and u.
  void IdleThrough(const std::string& first = "SELECT * FROM t") {
    Ada("SET isochron.yield_reads_after = '1s'");
    Ada("BEGIN; " + first);
    EXPECT_EQ(Bob("UPDATE t SET n = n + 1 WHERE id = 1; UPDATE u SET n = n + 1"), "UPDATE 1");
  }
  // Ada runs `first`. While her `second` waits for Bob's write of u, he commits it with `change`.
  // Returns the outcome of `second`.
  std::string MeetChange(const std::string& first, const std::string& second,
                         const std::string& change) {
    Ada("BEGIN; " + first);
    Bob("BEGIN; UPDATE u SET n = n + 1");
    EXPECT_TRUE(Waits("ada", second));
    EXPECT_EQ(Bob(change + "; COMMIT"), "COMMIT");
    return Await("ada");
  }
  // Expects that Bob's `write` waits until Ada commits.
  void ExpectLockStays(const std::string& write) {
    EXPECT_TRUE(Waits("bob", write));
    cluster_.cluster().RunFor(5s);
    EXPECT_TRUE(cluster_.client("bob")->running()) << write;
    EXPECT_EQ(Ada("COMMIT"), "COMMIT");
    EXPECT_TRUE(cluster_.Await("bob"));
  }
  runtime::Duration TimeOfBob(const std::string& text) {
    const runtime::Timestamp began = cluster_.cluster().universe().true_time();
    EXPECT_EQ(Bob(text), "UPDATE 1");
    return cluster_.cluster().universe().true_time() - began;
  }
};

// --- Conflicts ---

TEST_F(GiveWayTest, AVictimGoesOnAsASnapshotAndCommitsThere) {
  EXPECT_EQ(LoseDeadlock("SELECT * FROM t"), "0");
  EXPECT_EQ(Ada("SELECT n FROM t WHERE id = 1"), "10");
  EXPECT_EQ(Bob("UPDATE t SET n = 0"), "UPDATE 3");
  EXPECT_EQ(Ada("SELECT sum(n) FROM t"), "60");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  Bob("SET isochron.read_timestamp = '" + Ada("SHOW isochron.commit_timestamp") + "'");
  EXPECT_EQ(Bob("SELECT sum(n) FROM t"), "60");
}

TEST_F(GiveWayTest, AVictimNeedsNoReplay) {
  EXPECT_EQ(LoseDeadlock("SET LOCAL isochron.replay = off; SELECT * FROM t"), "0");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  EXPECT_EQ(LoseDeadlock("SELECT clock_timestamp(), n FROM t"), "1");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, AVictimDoesNotWaitForTheWinner) {
  Bob("BEGIN; UPDATE u SET n = 1");
  Ada("BEGIN; SELECT * FROM t");
  EXPECT_TRUE(Waits("ada", "SELECT n FROM u"));
  EXPECT_EQ(Bob("UPDATE t SET n = 1"), "UPDATE 3");
  EXPECT_EQ(Await("ada"), "0");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, AVictimWhoseResultsStillHoldSeesThePresentAndMayWrite) {
  EXPECT_EQ(LoseDeadlock("SELECT count(*) FROM t WHERE n > 0"), "1");
  EXPECT_EQ(Ada("UPDATE u SET n = n + 1; COMMIT"), "COMMIT");
  EXPECT_EQ(Bob("SELECT n FROM u"), "2");
}

TEST_F(GiveWayTest, AWriteAfterAnOutdatedResultFails) {
  for (const char* const write : {"INSERT INTO u VALUES (2, 0)", "NOTIFY c", "CREATE TABLE w ()",
                                  "DO 'BEGIN DELETE FROM u; END'", "SELECT lo_create(0)"}) {
    LoseDeadlock("SELECT * FROM t");
    EXPECT_THAT(Ada(write), HasSubstr("the result of \"SELECT * FROM t\" has changed")) << write;
    Ada("ROLLBACK; DELETE FROM fuse");  // After a commit, Ada is the younger one again.
  }
}

TEST_F(GiveWayTest, CursorsSavepointsAndSettingsOutliveAReplayThatFails) {
  Bob("CREATE SEQUENCE s");
  EXPECT_EQ(LoseDeadlock("DECLARE c CURSOR FOR SELECT i FROM generate_series(1, 5000) i; FETCH c; "
                         "SAVEPOINT p; SELECT nextval('s'); SELECT * FROM t",
                         "SELECT set_config('a.b', n::text, true) FROM u"),
            "0");
  EXPECT_EQ(Ada("SELECT currval('s'), current_setting('a.b')"), "1|0");
  EXPECT_EQ(Ada("ROLLBACK TO p; MOVE 3998 c; FETCH c"), "4000");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, AFetchCanBeTheVictim) {
  const std::string declare = "DECLARE c CURSOR FOR SELECT n FROM u WHERE n % 2 = 1; ";
  EXPECT_EQ(LoseDeadlock(declare + "SELECT count(*) FROM t WHERE n > 0", "FETCH ALL c"), "1");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  EXPECT_EQ(LoseDeadlock(declare + "SELECT * FROM t", "FETCH ALL c"), "1");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, AReaderOutlivesTheLossOfItsLocks) {
  cluster_.client("far", 1);
  for (const bool reads_on : {true, false}) {
    const std::string before = Ada("BEGIN; SELECT sum(n) FROM t");
    cluster_.cluster().universe().Partition(
        {{runtime::NodeId(1), runtime::NodeId(2), runtime::NodeId(3)}, {runtime::NodeId(kNode)}});
    EXPECT_EQ(Run("far", "UPDATE t SET n = n + 1"), "UPDATE 3");
    cluster_.cluster().universe().Heal();
    if (reads_on) EXPECT_EQ(Ada("SELECT sum(n) FROM t"), before);
    EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  }
}

// --- Definitions and rights ---

TEST_F(GiveWayTest, ASchemaChangeLeavesAReaderWithTheOldDefinition) {
  Ada("BEGIN; SELECT * FROM u");
  EXPECT_EQ(Bob("ALTER TABLE u ADD m int DEFAULT 7"), "ALTER TABLE");
  EXPECT_EQ(Ada("SELECT * FROM u"), "1|0");
  EXPECT_EQ(Ada("COMMIT; BEGIN; SELECT * FROM u"), "1|0|7");
  EXPECT_EQ(Bob("DROP TABLE u"), "DROP TABLE");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, ASchemaChangeAfterTheSnapshotIsNotSeen) {
  IdleThrough();
  EXPECT_EQ(Bob("CREATE INDEX ON u (n); CREATE TABLE w (id int)"), "CREATE TABLE");
  EXPECT_EQ(Ada("SET LOCAL enable_seqscan = off; SELECT id FROM u WHERE n = 0"), "1");
  EXPECT_THAT(Ada("INSERT INTO w VALUES (1)"), StartsWith("40001"));
}

TEST_F(GiveWayTest, AWriteIsNeverPlannedWithTheOldDefinition) {
  Ada("BEGIN; SELECT * FROM u");
  Bob("ALTER TABLE u ADD m int");
  EXPECT_THAT(Ada("UPDATE u SET m = 1"), StartsWith("40001"));
  Ada("ROLLBACK");
  IdleThrough("SELECT count(*) FROM t WHERE n > 0");
  Bob("CREATE TABLE w (id int)");
  Bind("p", "INSERT INTO w VALUES (1) RETURNING id");
  EXPECT_EQ(Execute("p"), "1");
  Ada("ROLLBACK");
  IdleThrough("SELECT count(*) FROM t WHERE n > 0");
  Bob("CREATE TABLE x (id int)");
  EXPECT_EQ(Ada("COPY x FROM STDIN", "1\n"), "COPY 1");
}

TEST_F(GiveWayTest, ABlockCatchesUpBeforeItStreamsRows) {
  Ada("BEGIN; SELECT sum(n) FROM t");
  Bob("ALTER TABLE t ADD m int; UPDATE u SET n = 2");
  EXPECT_THAT(Ada("COPY u (n) TO STDOUT"), StartsWith("2"));
  EXPECT_EQ(Ada("UPDATE t SET n = 0; COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, ABlockThatBeginsWithAnExportOutlivesASchemaChange) {
  Ada("BEGIN; SELECT pg_export_snapshot(); SELECT * FROM u");
  Bob("ALTER TABLE u ADD m int");
  EXPECT_EQ(Ada("SELECT * FROM u"), "1|0");
  EXPECT_THAT(Ada("SAVEPOINT p; SELECT m FROM u"), StartsWith("42703"));
  EXPECT_THAT(ReportOf(cluster_.client("ada")->status()).hint, HasSubstr("new transaction"));
  EXPECT_EQ(Ada("ROLLBACK TO p; COMMIT"), "COMMIT");
}

// A commit timestamp is above the true time of the request. So importers cannot see that commit.
TEST_F(GiveWayTest, AnExportReturnsAfterItsSnapshotHasPassed) {
  Ada("SET isochron.isolation_levels = on");
  for (const std::string level : {"SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"}) {
    Ada("BEGIN ISOLATION LEVEL " + level);
    const auto snapshot = ParseSnapshotName(Ada("SELECT pg_export_snapshot()"));
    EXPECT_LT(snapshot.value(), cluster_.cluster().universe().true_time()) << level;
    EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  }
}

TEST_F(GiveWayTest, AnExporterReadsATableThatWasChangedBeforeItsFirstUse) {
  for (const std::string change : {"ALTER TABLE w ADD m int", "ALTER TABLE w ALTER n TYPE text",
                                   "CREATE INDEX ON w (n)", "TRUNCATE w", "DROP TABLE w"}) {
    Bob("DROP TABLE IF EXISTS w; CREATE TABLE w AS SELECT 7 AS n");
    Ada("BEGIN; SELECT pg_export_snapshot()");
    Bob("UPDATE w SET n = 8");
    Bob(change);
    EXPECT_EQ(Ada("SELECT count(*) FROM t"), "3") << change;
    EXPECT_EQ(Ada("ANALYZE w; SELECT * FROM w WHERE n = 7"), "7") << change;
    EXPECT_EQ(Ada("COMMIT"), "COMMIT") << change;
    Bob("SET isochron.read_timestamp = '" + Ada("SHOW isochron.commit_timestamp") + "'");
    EXPECT_EQ(Bob("TABLE w"), "7") << change;
    Bob("RESET isochron.read_timestamp");
  }
}

TEST_F(GiveWayTest, AnExporterKeepsTheViewsAndFunctionsOfItsSnapshot) {
  const std::string f =
      "CREATE OR REPLACE FUNCTION f() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN ";
  Bob(f + "0; END'; CREATE VIEW v AS SELECT id FROM u");
  Ada("BEGIN; SELECT pg_export_snapshot()");
  Bob(f + "1; END'; UPDATE u SET n = 1");
  EXPECT_EQ(Ada("SELECT f(), n FROM u"), "0|0");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  EXPECT_EQ(
      Run("eve", "SET isochron.read_timestamp = '" + Ada("SHOW isochron.commit_timestamp") + "'"),
      "SET");
  EXPECT_EQ(Run("eve", "SELECT n FROM u"), "0");
  Ada("BEGIN; SELECT pg_export_snapshot()");
  Bob("CREATE OR REPLACE VIEW v AS TABLE u");
  EXPECT_EQ(Ada("TABLE v"), "1");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, AnExporterReadsTheLargeObjectsOfItsSnapshot) {
  Bob("SELECT lo_from_bytea(70000, 'a')");
  Ada("BEGIN; SELECT pg_export_snapshot()");
  Bob("SELECT lo_put(70000, 0, 'b')");
  EXPECT_EQ(Ada("SELECT encode(lo_get(70000), 'escape')"), "a");
  EXPECT_THAT(Ada("UPDATE u SET n = 1; COMMIT"), StartsWith("40001"));
}

TEST_F(GiveWayTest, AnExporterSeesNewObjectsAndMayWriteBesideAChangeOfAnotherTable) {
  Bob("CREATE TABLE gone (id serial)");
  Ada("BEGIN; SELECT pg_export_snapshot()");
  Bob("CREATE VIEW v AS SELECT n FROM u");
  EXPECT_EQ(Ada("TABLE v"), "0");
  Bob("ALTER TABLE t ADD m int; DROP TABLE gone; CREATE TABLE w (id int)");
  EXPECT_EQ(Ada("TABLE v"), "0");
  EXPECT_EQ(Ada("COPY w FROM STDIN", "1\n"), "COPY 1");
  EXPECT_EQ(Ada("UPDATE u SET n = 1; COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, AnExporterThatHasReadAnOldDefinitionCannotWrite) {
  Ada("BEGIN; SELECT pg_export_snapshot()");
  Bob("TRUNCATE t");
  EXPECT_EQ(Ada("SELECT count(*) FROM t"), "3");
  EXPECT_THAT(Ada("UPDATE u SET n = 3; COMMIT"), StartsWith("40001"));
}

TEST_F(GiveWayTest, AnExporterNeverDrawsFromAReplacedCounter) {
  Bob("CREATE SEQUENCE s");
  Ada("BEGIN; SELECT pg_export_snapshot()");
  Bob("TRUNCATE t");
  EXPECT_EQ(Ada("SELECT nextval('s')"), "1");
  Bob("ALTER SEQUENCE s RESTART WITH 1000");
  EXPECT_EQ(Ada("SELECT nextval('s')"), "1000");
  EXPECT_EQ(Ada("SELECT setval('s', 2000); UPDATE u SET n = 1; COMMIT"), "COMMIT");
  EXPECT_EQ(Bob("SELECT nextval('s')"), "2001");
}

TEST_F(GiveWayTest, AnExporterWithOldDefinitionsLosesARightAtOnce) {
  EXPECT_EQ(Run("isochron", "CREATE USER ada; CREATE USER bob SUPERUSER; GRANT SELECT ON u TO ada"),
            "GRANT");
  Ada("BEGIN; SELECT pg_export_snapshot()");
  Bob("TRUNCATE u");
  EXPECT_EQ(Ada("TABLE u"), "1|0");
  Bob("REVOKE SELECT ON u FROM ada");
  EXPECT_THAT(Ada("TABLE u"), StartsWith("42501"));
}

TEST_F(GiveWayTest, ACursorHasTheColumnsWithWhichItOpens) {
  Bob("BEGIN; UPDATE u SET n = 1");
  EXPECT_TRUE(Waits("ada",
                    "DO $$ DECLARE r record; BEGIN FOR r IN UPDATE u SET n = n RETURNING * "
                    "LOOP INSERT INTO fuse VALUES (r.m); COMMIT; END LOOP; END $$"));
  EXPECT_EQ(Bob("ALTER TABLE u ADD m int DEFAULT 5; COMMIT"), "COMMIT");
  EXPECT_EQ(Await("ada"), "DO");
  EXPECT_EQ(Ada("TABLE fuse"), "5");
}

TEST_F(GiveWayTest, ACursorAndItsBlockAgreeOnTheColumnsOfATable) {
  cluster_.client("far", 1);
  cluster_.Begin("far",
                 "DO $$ BEGIN FOR i IN 1..60 LOOP ALTER TABLE u ADD m int DEFAULT 5; COMMIT; "
                 "ALTER TABLE u DROP m; COMMIT; END LOOP; END $$");
  std::set<std::string> rows;
  while (cluster_.client("far")->running()) {
    ASSERT_EQ(Ada("BEGIN; DECLARE c CURSOR FOR TABLE u"), "DECLARE CURSOR");
    const std::string row = Ada("FETCH c");
    rows.insert(row);
    ASSERT_EQ(Ada("TABLE u"), row);
    ASSERT_EQ(Ada("COMMIT"), "COMMIT");
  }
  EXPECT_THAT(rows, testing::ElementsAre("1|0", "1|0|5"));
}

TEST_F(GiveWayTest, ASnapshotKeepsNoRightToALargeObject) {
  Run("isochron",
      "CREATE USER ada; CREATE USER bob SUPERUSER; GRANT SELECT ON t TO ada; "
      "SELECT lo_from_bytea(70000, 'a')");
  for (const char* const first : {"SELECT pg_export_snapshot()", "TABLE t"}) {
    EXPECT_EQ(Bob("GRANT SELECT ON LARGE OBJECT 70000 TO ada"), "GRANT");
    IdleThrough(first);
    EXPECT_EQ(Ada("SELECT length(lo_get(70000))"), "1") << first;
    Bob("REVOKE SELECT ON LARGE OBJECT 70000 FROM ada");
    EXPECT_THAT(Ada("SELECT lo_get(70000)"), StartsWith("42501")) << first;
    Ada("ROLLBACK");
  }
}

TEST_F(GiveWayTest, PreparingAWriteAfterASchemaChangeIsNoWrite) {
  for (const char* const first : {"SELECT pg_export_snapshot(); TABLE t", "TABLE t"}) {
    IdleThrough(first);
    Bob("DROP TABLE IF EXISTS w; CREATE TABLE w (id int); ALTER TABLE t ALTER n SET DEFAULT 1");
    EXPECT_EQ(Ada("PREPARE p AS DELETE FROM w; COMMIT"), "COMMIT") << first;
    EXPECT_EQ(Ada("EXECUTE p"), "DELETE 0");
    Ada("DEALLOCATE p");
  }
}

TEST_F(GiveWayTest, PreparingAWriteIsNoWrite) {
  IdleThrough("SELECT * FROM t; PREPARE before AS DELETE FROM u");
  EXPECT_EQ(Ada("PREPARE after AS DELETE FROM t; COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, ASequenceIsThatOfThePresent) {
  Bob("CREATE SEQUENCE s");
  IdleThrough("SELECT count(*) FROM t WHERE n > 0");
  Bob("ALTER SEQUENCE s RESTART WITH 1000");
  EXPECT_EQ(Ada("SELECT nextval('s')"), "1000");
}

TEST_F(GiveWayTest, ACursorOutlivesAChangeOfItsTable) {
  Bob("INSERT INTO u SELECT generate_series(2, 5000), 0");
  Ada("BEGIN; DECLARE c CURSOR FOR SELECT * FROM u; FETCH c");
  Bob("ALTER TABLE u ADD m int");
  Bob("INSERT INTO t VALUES (4, 0)");
  EXPECT_EQ(Ada("MOVE 4998 c; FETCH c"), "5000|0");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, AQueryThatWaitsForASchemaChangeShowsTheNewDefinition) {
  Bob("BEGIN; UPDATE u SET n = 1");
  EXPECT_TRUE(Waits("ada", "BEGIN; SELECT * FROM u"));
  EXPECT_EQ(Bob("ALTER TABLE u ADD m int; COMMIT"), "COMMIT");
  EXPECT_EQ(Await("ada"), "1|1|NULL");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, AStatementDoesNotReadPastAChangeOfWhatItsBlockHasSeen) {
  EXPECT_EQ(MeetChange("TABLE t", "SELECT n FROM u", "ALTER TABLE t ADD m int"), "0");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  EXPECT_THAT(MeetChange("TABLE t", "COPY u (n) TO STDOUT", "TRUNCATE t"), StartsWith("1"));
  EXPECT_EQ(Ada("SELECT count(*) FROM t"), "3");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  EXPECT_EQ(MeetChange("TABLE t; DECLARE c CURSOR FOR TABLE u", "FETCH c", "DROP TABLE t"), "1|2");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, AStatementThatHasSentRowsBeforeItsFirstReadOutlivesAChange) {
  EXPECT_THAT(
      MeetChange("", "COPY (SELECT generate_series(7, 99999) UNION ALL SELECT n FROM u) TO STDOUT",
                 "ALTER TABLE u ADD m int"),
      StartsWith("7"));
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, AStatementReadsPastAChangeThatLeavesTheResultsAsTheyAre) {
  EXPECT_EQ(MeetChange("SELECT n FROM t", "SELECT n FROM u", "ALTER TABLE t ADD m int"), "1");
  EXPECT_EQ(Ada("UPDATE t SET m = 1; COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, AFunctionFindsTheDefinitionsOfTheRowsThatItHasRead) {
  Bob("CREATE TABLE w AS SELECT 1 AS id; CREATE FUNCTION f() RETURNS text LANGUAGE plpgsql AS $$ "
      "DECLARE seen int := (SELECT n FROM u); "
      "BEGIN RETURN seen || '|' || (SELECT count(*) FROM w); END $$");
  EXPECT_THAT(MeetChange("TABLE t", "COPY (SELECT f()) TO STDOUT", "TRUNCATE w"),
              StartsWith("1|0"));
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, AFunctionCallsTheFunctionsOfItsSnapshot) {
  const std::string g = "CREATE OR REPLACE FUNCTION g() RETURNS text LANGUAGE plpgsql AS ";
  Bob(g +
      "$$ BEGIN RETURN 'old'; END $$; CREATE FUNCTION f() RETURNS text LANGUAGE plpgsql AS $$ "
      "DECLARE seen int := (SELECT n FROM u); BEGIN RETURN seen || g(); END $$");
  EXPECT_THAT(
      MeetChange("TABLE t", "COPY (SELECT f()) TO STDOUT", g + "$$ BEGIN RETURN 'new'; END $$"),
      StartsWith("0old"));
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, AChangeOfAnotherFunctionLeavesABlockItsLocks) {
  const std::string rest = "() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'";
  Bob("CREATE FUNCTION f" + rest + "; CREATE FUNCTION g" + rest);
  EXPECT_EQ(Ada("SET isochron.replay = off; BEGIN; SELECT f(), n FROM u"), "1|0");
  EXPECT_EQ(Bob("DROP FUNCTION g"), "DROP FUNCTION");
  EXPECT_EQ(Ada("TABLE u; UPDATE u SET n = 1; COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, TheFirstSnapshotIsNotOlderThanTheCatalog) {
  Ada("SET isochron.replay = off");
  for (const std::string first : {"SELECT txid_current()", "SET CONSTRAINTS ALL DEFERRED"}) {
    Ada("BEGIN; " + first);
    Bob("TRUNCATE u; INSERT INTO u VALUES (1, 5)");
    EXPECT_EQ(MeetChange("", "SELECT n FROM u", "ALTER TABLE u ALTER n SET DEFAULT 1"), "5")
        << first;
    EXPECT_EQ(Ada("COMMIT"), "COMMIT") << first;
  }
}

TEST_F(GiveWayTest, ACursorThatHasNotReadYetOutlivesAChangeOfItsTable) {
  Ada("BEGIN; DECLARE c CURSOR FOR TABLE u");
  Bob("ALTER TABLE u ADD m int");
  EXPECT_EQ(Ada("FETCH c"), "1|0");
  Ada("COMMIT; BEGIN; DECLARE c CURSOR FOR SELECT n FROM u");
  EXPECT_EQ(Bob("DROP TABLE u"), "DROP TABLE");
  EXPECT_EQ(Ada("FETCH c"), "0");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, ATemporaryTableThatIsEmptiedAtEachCommitMakesNoWriter) {
  Ada("CREATE TEMP TABLE scratch (id int) ON COMMIT DELETE ROWS");
  IdleThrough();
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, ASchemaChangeThatAReaderHasSeenIsInItsSnapshot) {
  Ada("SET isochron.yield_reads_after = '1s'; BEGIN; SELECT * FROM t");
  Bob("CREATE VIEW v AS SELECT 5");
  EXPECT_EQ(Ada("TABLE v"), "5");
  EXPECT_EQ(Bob("UPDATE t SET n = 0"), "UPDATE 3");
  EXPECT_EQ(Ada("TABLE v"), "5");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

TEST_F(GiveWayTest, TheVersionOfARowAndAnExportAreThoseOfTheSnapshot) {
  const std::string version = Ada("SELECT xmin FROM u");
  IdleThrough();
  EXPECT_EQ(Ada("SELECT xmin FROM u"), version);
  const std::string name = Ada("SELECT pg_export_snapshot()");
  Bob("BEGIN ISOLATION LEVEL SERIALIZABLE READ ONLY; SET TRANSACTION SNAPSHOT '" + name + "'");
  EXPECT_EQ(Bob("SELECT n FROM u"), "0");
  EXPECT_EQ(Ada("SELECT n FROM u"), "0");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

// --- Idle readers ---

TEST_F(GiveWayTest, AnIdleReaderKeepsItsLocksUnlessItIsSetTo) {
  Ada("BEGIN; SELECT * FROM t");
  ExpectLockStays("UPDATE t SET n = 1");
}

TEST_F(GiveWayTest, ANegativeIdleTimeIsRefused) {
  EXPECT_THAT(Ada("SET isochron.yield_reads_after = '-1s'"), StartsWith("22023"));
  EXPECT_THAT(ReportOf(cluster_.client("ada")->status()).hint, HasSubstr("negative"));
}

TEST_F(GiveWayTest, AnIdleReaderDelaysAWriterByTheSettingAndNoMore) {
  const std::string write = "UPDATE t SET n = n + 1 WHERE id = 1";
  const runtime::Duration alone = TimeOfBob(write);
  for (const runtime::Duration idle : {0ms, 500ms, 1100ms, 60'000ms}) {
    const std::string before = Ada("BEGIN; SELECT sum(n) FROM t");
    Ada("SET LOCAL isochron.yield_reads_after = '1s'");
    cluster_.cluster().RunFor(idle);
    const runtime::Duration took = TimeOfBob(write);
    EXPECT_GE(took + idle, 990ms);
    EXPECT_LE(took, 1s + alone + 50ms);
    EXPECT_EQ(Ada("SELECT sum(n) FROM t"), before);
    EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  }
}

TEST_F(GiveWayTest, AnIdleReaderInNobodysWayStaysInThePresent) {
  Ada("SET isochron.yield_reads_after = '1s'; BEGIN; SELECT * FROM t");
  cluster_.cluster().RunFor(5s);
  Bob("UPDATE u SET n = 5");
  EXPECT_EQ(Ada("SELECT n FROM u"), "5");
  EXPECT_EQ(Ada("UPDATE t SET n = 0; COMMIT"), "COMMIT");
  EXPECT_EQ(Replays(), "0");
}

TEST_F(GiveWayTest, AReaderAtWorkIsNotIdle) {
  Ada("SET isochron.yield_reads_after = '1s'; BEGIN; SELECT * FROM t");
  EXPECT_TRUE(Waits("ada", "SELECT pg_sleep(5); UPDATE t SET n = 1; COMMIT"));
  EXPECT_EQ(Bob("UPDATE t SET n = n + 1 WHERE id = 1 RETURNING n"), "2");
  EXPECT_EQ(Await("ada"), "COMMIT");
}

TEST_F(GiveWayTest, AnIdleReaderThatWritesAfterAllIsReplayed) {
  IdleThrough("SELECT count(*) FROM t WHERE n > 0");
  EXPECT_EQ(Ada("UPDATE u SET n = n + 1 RETURNING n"), "2");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  IdleThrough();
  EXPECT_THAT(Ada("UPDATE u SET n = 0"), HasSubstr("gave up its read locks for a writer"));
}

// --- Locks that never give way ---

TEST_F(GiveWayTest, ExplicitLocksAndTheReadsOfAWriterStay) {
  Ada("SET isochron.yield_reads_after = '1s'");
  for (const std::string lock :
       {"SELECT * FROM t FOR SHARE", "SELECT * FROM t FOR KEY SHARE", "SELECT * FROM t FOR UPDATE",
        "LOCK t IN SHARE MODE", "UPDATE u SET n = 1; SELECT * FROM t"}) {
    Ada("BEGIN; SELECT * FROM u; " + lock);
    ExpectLockStays("UPDATE t SET n = n + 1");
  }
}

TEST_F(GiveWayTest, AnExplicitLockAfterGivingWayIsReallyTaken) {
  Bob("CREATE VIEW locked AS SELECT n FROM u FOR SHARE");
  int n = 0;
  for (const char* const lock :
       {"SELECT n FROM u FOR SHARE", "TABLE locked", "LOCK u IN SHARE MODE; SELECT n FROM u"}) {
    IdleThrough("SELECT count(*) FROM t WHERE n > 0");
    EXPECT_EQ(Ada(lock), std::to_string(++n));
    ExpectLockStays("UPDATE u SET n = n");
  }
}

TEST_F(GiveWayTest, AnAdvisoryLockStaysAndShowsWhatItsEarlierHoldersWrote) {
  IdleThrough("SELECT count(*) FROM t WHERE n > 0");
  EXPECT_EQ(Ada("SELECT pg_advisory_xact_lock(1); SELECT n FROM u"), "1");
  EXPECT_EQ(Bob("UPDATE u SET n = 2"), "UPDATE 1");
  ExpectLockStays("SELECT pg_advisory_xact_lock(1)");
}

TEST_F(GiveWayTest, ALearnedLockStaysAndAReaderBehindItDoesNotFail) {
  for (int round = 0; round < 2; ++round) EXPECT_FALSE(LoadAndSave(1));
  const std::string n =
      Ada("SET isochron.yield_reads_after = '1s'; BEGIN; SELECT n FROM t WHERE id = 1");
  Run("eve", "BEGIN; SELECT * FROM u");
  EXPECT_TRUE(Waits("eve", "SELECT n FROM t WHERE id = 1"));
  EXPECT_EQ(Bob("UPDATE u SET n = 1"), "UPDATE 1");
  EXPECT_EQ(Await("eve"), n);
  EXPECT_EQ(Run("eve", "COMMIT"), "COMMIT");
  ExpectLockStays("UPDATE t SET n = 0");
}

TEST_F(GiveWayTest, ItNeedsNoShortcut) {
  EXPECT_THAT(Ada("SET isochron.disabled_shortcuts = 'some'"), StartsWith("22023"));
  EXPECT_EQ(Ada("SET isochron.disabled_shortcuts = 'all'"), "SET");
  EXPECT_EQ(LoseDeadlock("SELECT * FROM t"), "0");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
}

}  // namespace
}  // namespace sql
