// Tests the replay of aborted blocks (TX-REPLAY), and the locks that a node learns.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "sql/engine/frame/shared/learned_locks.h"
#include "sql/engine/frame/transaction/block_log.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/replay_fixture.h"

namespace sql {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::StartsWith;

TEST_F(ReplayTest, AnIncrementIsRepeatedOnTheNewValue) {
  Begin();
  EXPECT_EQ(Ada("UPDATE t SET n = n + 1 WHERE id = 1"), "UPDATE 1");
  BlowFor("UPDATE t SET n = 100 WHERE id = 1");
  EXPECT_EQ(Ada("SELECT n FROM t WHERE id = 1"), "101");
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  EXPECT_EQ(Await("bob"), "UPDATE 1");
  EXPECT_EQ(Replays(), "1");
}

TEST_F(ReplayTest, RepeatsInnerStatementsOnceAsPartOfTheirCaller) {
  Begin();
  EXPECT_EQ(Ada("SELECT run_sql('UPDATE t SET n = n + 1 WHERE id = 3 RETURNING n::text'), "
                "(SELECT max(n) FROM t u WHERE u.id >= t.id) FROM t ORDER BY id"),
            "31|30 32|30 33|30");
  CommitAfterReplay();
  EXPECT_EQ(Bob("SELECT n FROM t WHERE id = 3"), "33");
}

TEST_F(ReplayTest, AChangedRowOrCountEndsTheBlock) {
  for (const std::string statement :
       {"SELECT n FROM t WHERE id = 1", "SELECT n FROM t WHERE id = 1 FOR UPDATE",
        "UPDATE t SET n = n WHERE id = 1 RETURNING n", "DELETE FROM t WHERE id = 1 AND n = 10",
        "COPY t TO STDOUT"}) {
    Bob("UPDATE t SET n = 10 WHERE id = 1");
    Begin();
    if (statement.ends_with("FOR UPDATE")) ChangeSchema();
    Ada(statement);
    BlowFor("UPDATE t SET n = 11 WHERE id = 1");
    ExpectFailure("the result of \"" + statement + "\" has changed.");
    EXPECT_EQ(Bob("SELECT n FROM t WHERE id = 1"), "11");
  }
}

TEST_F(ReplayTest, AChangeFarInALongResultIsFound) {
  Begin();
  Ada("SELECT i, (SELECT n FROM t WHERE id = i - 2999) FROM generate_series(1, 3000) i");
  BlowFor("UPDATE t SET n = 11 WHERE id = 1");
  ExpectFailure("the result of");
}

// The log keeps the first outcomes as they are, and hashes the later ones.
TEST_F(ReplayTest, ResultsAreComparedWhetherOrNotTheLogHasHashedThem) {
  const auto select_row = [this](int id) {
    Ada(absl::StrCat("SELECT repeat('x', 10000), n FROM t WHERE id = ", id));
  };
  for (const int changed : {0, 1, 3}) {
    Begin();
    select_row(1);
    for (size_t bytes = 0; bytes < BlockLog::kUnhashedBytesMax; bytes += 10000) select_row(2);
    select_row(3);
    if (changed == 0) {
      CommitAfterReplay();
      continue;
    }
    BlowFor(absl::StrCat("UPDATE t SET n = n + 1 WHERE id = ", changed));
    ExpectFailure("the result of");
  }
}

TEST_F(ReplayTest, ANewColumnChangesSelectStar) {
  Begin();
  Ada("SELECT * FROM fuse");
  Blow();
  ExpectFailure("the result of \"SELECT * FROM fuse\"");
}

TEST_F(ReplayTest, AStatementThatNowFailsEndsTheBlock) {
  Begin();
  Ada("INSERT INTO t SELECT 4, 100 / n FROM t WHERE id = 1");
  BlowFor("UPDATE t SET n = 0 WHERE id = 1");
  ExpectFailure("\"INSERT INTO t SELECT 4, 100 / n FROM t WHERE id = 1\" now fails: division by");
}

TEST_F(ReplayTest, BothSidesOfADeadlockCommit) {
  Ada("BEGIN; UPDATE t SET n = n + 1 WHERE id = 1");
  Bob("BEGIN; UPDATE t SET n = n + 100 WHERE id = 2");
  EXPECT_TRUE(Waits("bob", "UPDATE t SET n = n + 100 WHERE id = 1; COMMIT"));
  EXPECT_EQ(Ada("UPDATE t SET n = n + 1 WHERE id = 2; COMMIT"), "COMMIT");
  EXPECT_EQ(Await("bob"), "COMMIT");
  EXPECT_EQ(Bob("SELECT n FROM t ORDER BY id"), "111 121 30");
}

TEST_F(ReplayTest, ABlockOutlivesTheLossOfItsLocks) {
  Ada("BEGIN; UPDATE t SET n = n + 1 WHERE id = 1");
  cluster_.client("far", 1);
  cluster_.cluster().universe().Partition(
      {{runtime::NodeId(1), runtime::NodeId(2), runtime::NodeId(3)}, {runtime::NodeId(kNode)}});
  EXPECT_EQ(Run("far", "UPDATE t SET n = 100 WHERE id = 1"), "UPDATE 1");
  cluster_.cluster().universe().Heal();
  EXPECT_EQ(Ada("COMMIT"), "COMMIT");
  EXPECT_EQ(Bob("SELECT n FROM t WHERE id = 1"), "101");
}

TEST_F(ReplayTest, DrawnValuesStayTheSame) {
  Bob("CREATE TABLE drawn (id serial, r float8 DEFAULT random(), u uuid DEFAULT gen_random_uuid(),"
      "a timestamptz DEFAULT now(), b timestamptz DEFAULT statement_timestamp(),"
      "c timestamptz DEFAULT clock_timestamp(), i int8 DEFAULT isochron_row_id())");
  Begin();
  const std::string first = Ada("INSERT INTO drawn VALUES (DEFAULT), (DEFAULT) RETURNING *");
  const std::string second = Ada("INSERT INTO drawn DEFAULT VALUES RETURNING *");
  EXPECT_EQ(Ada("SELECT lastval(), currval('drawn_id_seq')"), "3|3");
  CommitAfterReplay();
  EXPECT_EQ(Bob("SELECT * FROM drawn ORDER BY id"), first + " " + second);
  EXPECT_EQ(Ada("SELECT lastval(), nextval('drawn_id_seq')"), "3|4");
  Ada("INSERT INTO drawn DEFAULT VALUES");
  EXPECT_EQ(Bob("SELECT count(DISTINCT u), count(DISTINCT i) FROM drawn"), "4|4");
}

TEST_F(ReplayTest, CallsOutsideTheTransactionAreMadeOnce) {
  Bob("CREATE SEQUENCE s");
  Begin();
  EXPECT_EQ(Ada("SELECT setval('s', 50), pg_try_advisory_lock(1), pg_advisory_xact_lock(2)"),
            "50|t|");
  EXPECT_EQ(Bob("SELECT nextval('s')"), "51");
  CommitAfterReplay();
  EXPECT_EQ(Bob("SELECT nextval('s') > 51, pg_try_advisory_lock(1), pg_try_advisory_lock(2)"),
            "t|f|t");
  EXPECT_EQ(Ada("SELECT pg_advisory_unlock(1), pg_advisory_unlock(1)"), "t|f");
}

TEST_F(ReplayTest, ACallWithOtherArgumentsEndsTheBlock) {
  Bob("CREATE SEQUENCE s");
  for (const std::string call :
       {"setval('s', n)", "set_config('my.n', n::text, false)", "pg_advisory_xact_lock(n)"}) {
    Begin();
    Ada("SELECT " + call + " IS NULL FROM t WHERE id = 1");
    BlowFor("UPDATE t SET n = n + 1 WHERE id = 1");
    ExpectFailure("the result of");
  }
  EXPECT_EQ(Bob("SELECT nextval('s')"), "11");
}

TEST_F(ReplayTest, SavepointsAndTheErrorsThatTheyCaughtAreRepeated) {
  Begin();
  Ada("INSERT INTO t VALUES (4, 40); SAVEPOINT a; INSERT INTO t VALUES (5, 50); SAVEPOINT b");
  EXPECT_THAT(Ada("INSERT INTO t VALUES (6, 60), (1, 0)"), StartsWith("23505"));
  Ada("ROLLBACK TO b; RELEASE b; INSERT INTO t VALUES (7, 70)");
  Blow();
  EXPECT_EQ(Ada("SELECT id FROM t WHERE id > 3 ORDER BY id"), "4 5 7");
  Ada("ROLLBACK TO a");
  CommitAfterReplay();
  EXPECT_EQ(Bob("SELECT id FROM t WHERE id > 3"), "4");
}

TEST_F(ReplayTest, ACaughtErrorThatIsGoneEndsTheBlock) {
  Begin();
  EXPECT_THAT(Ada("SAVEPOINT a; INSERT INTO t VALUES (1, 0)"), StartsWith("23505"));
  Ada("ROLLBACK TO a");
  BlowFor("DELETE FROM t WHERE id = 1");
  ExpectFailure("the result of \"INSERT INTO t VALUES (1, 0)\"");
}

TEST_F(ReplayTest, ASavepointDoesNotReviveHalfAReplay) {
  Begin();
  Ada("INSERT INTO t VALUES (4, 40); SELECT n FROM t WHERE id = 1; INSERT INTO t VALUES (5, 50);"
      "SAVEPOINT a");
  BlowFor("UPDATE t SET n = 11 WHERE id = 1");
  EXPECT_THAT(Ada("SELECT 1 FROM t"), StartsWith("40001"));
  EXPECT_EQ(Ada("ROLLBACK TO a"), "ROLLBACK");
  ExpectFailure("the result of");
  EXPECT_EQ(Bob("SELECT count(*) FROM t"), "3");
}

TEST_F(ReplayTest, AReplayThatWasCancelledStartsAgain) {
  Begin();
  Ada("INSERT INTO t VALUES (4, 40); UPDATE t SET n = n + 1 WHERE id = 1; SAVEPOINT a");
  BlowFor("BEGIN; UPDATE t SET n = 100 WHERE id = 1");
  EXPECT_THAT(Ada("SET LOCAL statement_timeout = '1s'; DELETE FROM t"), StartsWith("57014"));
  EXPECT_EQ(Await("bob"), "UPDATE 1");
  Bob("COMMIT");
  EXPECT_EQ(Ada("ROLLBACK TO a; COMMIT"), "COMMIT");
  EXPECT_EQ(Bob("SELECT n FROM t ORDER BY id"), "101 20 30 40");
}

TEST_F(ReplayTest, AStatementThatTimedOutIsLeftOut) {
  Begin();
  EXPECT_THAT(Ada("SAVEPOINT a; SET LOCAL statement_timeout = '1s'; SELECT pg_sleep(2)"),
              StartsWith("57014"));
  Ada("ROLLBACK TO a; INSERT INTO t VALUES (4, 40)");
  CommitAfterReplay();
}

TEST_F(ReplayTest, ASavepointCatchesTheTimeoutOfALockWait) {
  Bob("BEGIN; UPDATE t SET n = 0 WHERE id = 2");
  Ada("BEGIN; UPDATE t SET n = 11 WHERE id = 1; SAVEPOINT a");
  EXPECT_THAT(Ada("SET LOCAL lock_timeout = '1s'; DELETE FROM t WHERE id = 2"),
              StartsWith("55P03"));
  EXPECT_THAT(Ada("ROLLBACK TO a; SET LOCAL statement_timeout = '1s'; DELETE FROM t WHERE id = 2"),
              StartsWith("57014"));
  Bob("COMMIT");
  EXPECT_EQ(Ada("ROLLBACK TO a; UPDATE t SET n = n + 1 WHERE id = 2; COMMIT"), "COMMIT");
  EXPECT_EQ(Bob("SELECT n FROM t ORDER BY id"), "11 1 30");
}

TEST_F(ReplayTest, EachStatementHasItsOwnSettings) {
  Bob("CREATE SCHEMA s; CREATE TABLE s.t (id int, n text)");
  Begin();
  Ada("SET LOCAL search_path = s; SET timezone = 'Asia/Tokyo';"
      "INSERT INTO t VALUES (1, '2020-01-01 00:00Z'::timestamptz::text);"
      "SET LOCAL search_path = public; SET timezone = 'Europe/Paris'; DELETE FROM t;"
      "SET TRANSACTION READ ONLY");
  Blow();
  EXPECT_EQ(Ada("SELECT count(*), current_setting('timezone') FROM t"), "0|Europe/Paris");
  EXPECT_THAT(Ada("SAVEPOINT a; DELETE FROM t"), StartsWith("25006"));
  EXPECT_EQ(Ada("ROLLBACK TO a; COMMIT; SHOW search_path"), "\"$user\", public");
  EXPECT_EQ(Bob("SELECT n FROM s.t"), "2020-01-01 09:00:00+09");
}

TEST_F(ReplayTest, CursorsGoOnWhereTheyWere) {
  Begin();
  Ada("INSERT INTO t SELECT i, i FROM generate_series(4, 3000) i;"
      "DECLARE c CURSOR WITH HOLD FOR SELECT id, n FROM t ORDER BY id;"
      "DECLARE gone CURSOR FOR SELECT id FROM t; FETCH gone; CLOSE gone");
  EXPECT_EQ(Ada("FETCH 2 c"), "1|10 2|20");
  Ada("UPDATE t SET n = 0");
  Blow();
  EXPECT_EQ(Ada("MOVE 2000 c; FETCH c"), "2003|2003");
  CommitAfterReplay();
  EXPECT_EQ(Ada("MOVE 996 c; FETCH ALL c"), "3000|3000");
}

TEST_F(ReplayTest, AChangedRowOfACursorEndsTheBlock) {
  Begin();
  Ada("DECLARE c CURSOR FOR SELECT n FROM t; FETCH c; CLOSE c");
  BlowFor("UPDATE t SET n = 11 WHERE id = 1");
  ExpectFailure("the result of");
}

TEST_F(ReplayTest, APipelineIsRepeatedWithItsParametersAndPortals) {
  Bind("", "DELETE FROM fuse");
  Execute("");
  Bind("", "UPDATE t SET n = n + $1 WHERE id = 1", {Datum(int64_t{5})});
  Execute("");
  Bind("early", "SELECT n FROM t WHERE id = 1");
  Bind("parts", "INSERT INTO t VALUES (4, 40), (5, 50) RETURNING id");
  EXPECT_EQ(Execute("parts", 1), "4");
  BlowFor("UPDATE t SET n = 100 WHERE id = 1");
  Bind("", "UPDATE t SET n = n * 2 WHERE id = 1");
  Execute("");
  EXPECT_EQ(Execute("parts"), "5");
  EXPECT_EQ(Execute("early"), "105");
  Blow();
  EXPECT_EQ(Call(session().Sync()), absl::OkStatus());
  EXPECT_EQ(Await("bob"), "UPDATE 1");
  EXPECT_EQ(Bob("SELECT n FROM t ORDER BY id"), "210 20 30 40 50");
  EXPECT_EQ(Replays(), "2");
}

TEST_F(ReplayTest, PreparedStatementsCopyAndDoAreRepeated) {
  Begin();
  Ada("PREPARE p(int) AS INSERT INTO t VALUES ($1, 0); EXECUTE p(2 + 2); DEALLOCATE p");
  EXPECT_EQ(Ada("COPY t FROM STDIN", "5\t50\n6\t60\n"), "COPY 2");
  Ada("COPY t TO STDOUT; EXPLAIN SELECT 1; LOCK TABLE t; SET CONSTRAINTS ALL DEFERRED");
  EXPECT_EQ(Ada("DO $$ BEGIN INSERT INTO t VALUES (7, 0); INSERT INTO t VALUES (1, 0);"
                "EXCEPTION WHEN unique_violation THEN INSERT INTO t VALUES (8, 0); END $$"),
            "DO");
  CommitAfterReplay();
  EXPECT_EQ(Bob("SELECT id FROM t WHERE id > 3 ORDER BY id"), "4 5 6 8");
}

TEST_F(ReplayTest, ACursorThatARoutineOpenedReturnsToItsRow) {
  Begin();
  Ada("DO $$ DECLARE c CURSOR FOR SELECT id FROM t ORDER BY id; BEGIN OPEN c; MOVE c; END $$");
  Ada("DELETE FROM t WHERE id = 3");
  EXPECT_EQ(Ada("FETCH c"), "2");
  Blow();
  Ada("DELETE FROM fuse");
  EXPECT_EQ(Replays(), "1");
  EXPECT_EQ(Ada("FETCH ALL c"), "3");
  Ada("CLOSE c; DO $$ DECLARE c CURSOR FOR SELECT 1; BEGIN OPEN c; END $$");
  CommitAfterReplay();
}

TEST_F(ReplayTest, ABlockIsNotReplayedAfterARoutineHasMovedTheClientsCursor) {
  Begin();
  Ada("DECLARE c CURSOR FOR SELECT id FROM t ORDER BY id");
  EXPECT_EQ(Ada("DO $$ DECLARE c refcursor := 'c'; BEGIN MOVE c; END $$"), "DO");
  Blow();
  EXPECT_THAT(Ada("COMMIT"), HasSubstr("a routine has used the cursor \"c\""));
}

TEST_F(ReplayTest, ARoutineThatChangesTheRowOfTheClientsCursorIsNotRepeated) {
  Begin();
  Ada("DECLARE c CURSOR FOR SELECT id FROM t ORDER BY id; MOVE c");
  EXPECT_EQ(Ada("DO $$ BEGIN UPDATE t SET n = 0 WHERE CURRENT OF c; END $$"), "DO");
  Ada("MOVE c");
  Blow();
  EXPECT_THAT(Ada("COMMIT"), HasSubstr("a routine has used the cursor \"c\""));
}

TEST_F(ReplayTest, CurrentOfFollowsItsRowAfterAReplay) {
  Begin();
  Ada("UPDATE t SET id = 4 WHERE id = 1; UPDATE t SET id = 1 WHERE id = 2");
  Ada("DECLARE c CURSOR FOR SELECT id FROM t ORDER BY id; MOVE c");
  EXPECT_EQ(Ada("UPDATE t SET id = 5 WHERE CURRENT OF c"), "UPDATE 1");
  Blow();
  EXPECT_EQ(Ada("UPDATE t SET n = n + 1 WHERE CURRENT OF c RETURNING id, n"), "5|21");
  CommitAfterReplay();
  EXPECT_EQ(Bob("SELECT id, n FROM t ORDER BY id"), "3|30 4|10 5|21");
}

TEST_F(ReplayTest, AnAbortPassesAllHandlersAndNoticesComeOnce) {
  Bob("BEGIN; UPDATE t SET n = 21 WHERE id = 2");
  EXPECT_TRUE(Waits("ada", R"(DO $$ BEGIN
      DELETE FROM fuse;
      RAISE NOTICE 'begun';
      UPDATE t SET n = n + 1 WHERE id = 2;
      DELETE FROM fuse;
      RAISE NOTICE '% column', count(c1) + 1 FROM fuse;
    EXCEPTION WHEN OTHERS OR serialization_failure THEN RAISE NOTICE 'caught'; END $$)"));
  Blow();
  Bob("COMMIT");
  EXPECT_EQ(Await("ada"), "DO");
  EXPECT_THAT(session().TakeNotices(),
              testing::ElementsAre(testing::Field(&ErrorReport::message, "begun"),
                                   testing::Field(&ErrorReport::message, "1 column")));
  EXPECT_EQ(Bob("SELECT n FROM t WHERE id = 2"), "22");
}

TEST_F(ReplayTest, SchemaChangesAreRepeatedWithoutTheirNotices) {
  Begin();
  Ada("CREATE TABLE IF NOT EXISTS t (); CREATE TABLE made (id serial PRIMARY KEY);"
      "CREATE TEMP TABLE scratch (n int) ON COMMIT DELETE ROWS; INSERT INTO scratch VALUES (1);"
      "SET LOCAL isochron.online_build_rows = 0; CREATE INDEX ON t (n); COMMENT ON TABLE t IS 'x'");
  EXPECT_EQ(Ada("INSERT INTO made VALUES (DEFAULT), (DEFAULT) RETURNING id"), "1 2");
  EXPECT_EQ(session().TakeNotices().size(), 1U);
  CommitAfterReplay();
  EXPECT_EQ(session().TakeNotices().size(), 0U);
  EXPECT_EQ(Ada("INSERT INTO made VALUES (DEFAULT) RETURNING id > 2"), "t");
  EXPECT_EQ(Ada("SELECT count(*), obj_description('t'::regclass) FROM scratch"), "0|x");
  EXPECT_EQ(Bob("SELECT id FROM t WHERE n = 20"), "2");
}

TEST_F(ReplayTest, LargeObjectsAndNotificationsAreRepeated) {
  Bob("LISTEN news");
  Begin();
  const std::string oid = Ada("SELECT lo_creat(-1)");
  Ada("SELECT lowrite(lo_open(" + oid + ", 131072), 'ab'); NOTIFY news, 'one'");
  Blow();
  Ada("SELECT lowrite(0, 'c'), pg_notify('news', 'two')");
  CommitAfterReplay();
  EXPECT_EQ(Bob("SELECT lo_get(" + oid + ")"), "\\x616263");
  cluster_.cluster().RunFor(2s);
  EXPECT_EQ(cluster_.client("bob")->session().TakeNotifications()->size(), 2U);
}

// The first 2 MB are sent before the scan reaches Bob's row.
TEST_F(ReplayTest, RowsThatWereSentAreCheckedAndNotSentAgain) {
  const std::string query =
      "SELECT i, repeat('x', 1000), (SELECT n FROM t WHERE id = CASE WHEN i = 1 THEN 1 "
      "WHEN i = 3000 THEN 2 END FOR UPDATE) FROM generate_series(1, 3000) i";
  for (const std::string begin : {"", "BEGIN; DELETE FROM fuse"}) {
    for (const bool changes : {false, true}) {
      Ada("DELETE FROM fuse");  // Ada drops the age of a failed statement, so she is the victim.
      Bob("BEGIN; UPDATE t SET n = 21 WHERE id = 2");
      Ada(begin);
      EXPECT_TRUE(Waits("ada", query));
      EXPECT_EQ(
          Bob(absl::StrCat("UPDATE t SET n = n + ", changes ? 1 : 0, " WHERE id = 1; COMMIT")),
          "COMMIT");
      const std::string outcome = Await("ada");
      const size_t rows = cluster_.client("ada")->TakeRows().size();
      EXPECT_EQ(rows == 3000, !changes) << rows << " " << outcome.substr(0, 500);
      if (changes) EXPECT_THAT(outcome, HasSubstr("other rows than it has already sent"));
      Ada("ROLLBACK");
    }
  }
}

TEST_F(ReplayTest, TheErrorNamesWhatCannotBeRepeated) {
  const std::pair<const char*, const char*> cases[] = {
      {"EXPLAIN ANALYZE DELETE FROM t", "it ran \"EXPLAIN ANALYZE DELETE FROM t\""},
      {"DISCARD SEQUENCES", "it ran DISCARD SEQUENCES"},
      {"SELECT repeat('x', 17000000)", "its results exceed 16 MB"}};
  for (const auto& [statement, why] : cases) {
    Begin();
    cluster_.Run("ada", statement);
    Blow();
    ExpectFailure(why);
  }
  Begin();
  Bind("", "SELECT length($1::text)", {Datum(std::string(17 << 20, 'x'))});
  Execute("");
  Blow();
  ExpectFailure("its statements and their data take more than 16 MB");
}

TEST_F(ReplayTest, WithoutReplayOnlyTheFirstStatementIsRetried) {
  Ada("SET isochron.replay = off");
  Begin();
  Blow();
  EXPECT_THAT(Ada("COMMIT"), StartsWith("40001"));
  Bob("BEGIN; UPDATE t SET n = 0 WHERE id = 2");
  EXPECT_TRUE(Waits("ada", "BEGIN; SELECT 1; UPDATE t SET n = n + 1 WHERE id IN (1, 2); COMMIT"));
  EXPECT_EQ(Bob("UPDATE t SET n = 0 WHERE id = 1; COMMIT"), "COMMIT");
  EXPECT_EQ(Await("ada"), "COMMIT");
}

TEST_F(ReplayTest, AtTheWeakerLevelsAReadBeforeAllLocksKeepsItsSnapshot) {
  Ada("SET isochron.isolation_levels = on");
  for (const std::string level : {"READ COMMITTED", "REPEATABLE READ"}) {
    Bob("BEGIN; UPDATE t SET n = n WHERE id = 3");
    Ada("BEGIN ISOLATION LEVEL " + level + "; SELECT n FROM t WHERE id = 1");
    Run("eve", "UPDATE t SET n = n + 1 WHERE id = 1");
    Ada("UPDATE t SET n = n + 1 WHERE id = 2");
    EXPECT_TRUE(Waits("ada", "UPDATE t SET n = n + 1 WHERE id = 3; COMMIT"));
    EXPECT_EQ(Bob("UPDATE t SET n = n WHERE id = 2; ROLLBACK"), "ROLLBACK");
    EXPECT_EQ(Await("ada"), "COMMIT");
  }
  EXPECT_EQ(Replays(), "2");
  EXPECT_EQ(Bob("SELECT n FROM t ORDER BY id"), "12 22 32");
}

// Row 1 serves as the lock of row 2.
TEST_F(ReplayTest, AtReadCommittedAReadUnderALockIsCheckedAgain) {
  Ada("SET isochron.isolation_levels = on");
  Ada("BEGIN ISOLATION LEVEL READ COMMITTED; SELECT id FROM t WHERE id = 1 FOR UPDATE;"
      "SELECT n FROM t WHERE id = 2; INSERT INTO fuse VALUES (20)");
  ChangeSchema();
  BlowFor("SELECT id FROM t WHERE id = 1 FOR UPDATE; UPDATE t SET n = 21 WHERE id = 2");
  ExpectFailure("the result of \"SELECT n FROM t WHERE id = 2\"");
}

TEST_F(ReplayTest, ADeadlockThatStaysIs40P01AtAWeakerLevel) {
  const std::string begin =
      "SET isochron.isolation_levels = on; COMMIT; BEGIN ISOLATION LEVEL READ COMMITTED;";
  Bob(begin + "SELECT n FROM t WHERE id = 1 FOR UPDATE");
  Ada(begin + "SELECT n FROM t WHERE id = 2 FOR UPDATE");
  EXPECT_TRUE(Waits("ada", "UPDATE t SET n = 0 WHERE id = 1"));
  EXPECT_EQ(Bob("UPDATE t SET n = 0 WHERE id = 2; COMMIT"), "COMMIT");
  EXPECT_THAT(Await("ada"), StartsWith("40P01 deadlock detected"));
}

// --- Learned locks ---

TEST_F(ReplayTest, LoadAndSaveQueuesAfterTwoFailuresUntilNobodySaves) {
  EXPECT_FALSE(LoadAndSave(1));
  EXPECT_FALSE(LoadAndSave(2));
  EXPECT_TRUE(LoadAndSave(3));
  for (int i = 0; i < 64; ++i) Ada("BEGIN; SELECT n FROM t WHERE id = 1; COMMIT");
  EXPECT_FALSE(LoadAndSave(1));
  EXPECT_TRUE(LoadAndSave(1));
  Ada("SET isochron.learn_locks = off");
  EXPECT_FALSE(LoadAndSave(1));
}

TEST_F(ReplayTest, LookAndInsertQueuesToo) {
  for (int round = 0; round < 3; ++round) {
    const std::string look = "BEGIN; SELECT count(*) FROM t";
    Ada(look);
    EXPECT_EQ(Waits("bob", look), round == 2);
    cluster_.Begin("ada", absl::StrCat("INSERT INTO t VALUES (", 10 + round, ", 0); COMMIT"));
    EXPECT_TRUE(cluster_.Await("bob"));
    const std::string saved = Bob(absl::StrCat("INSERT INTO t VALUES (", 20 + round, "); COMMIT"));
    EXPECT_EQ(saved + Await("ada") == "COMMITCOMMIT", round == 2);
    Ada("ROLLBACK");
    Bob("ROLLBACK");
  }
}

TEST_F(ReplayTest, AnIdleLearnedLockStopsNoReaderForLong) {
  LoadAndSave(1);
  LoadAndSave(1);
  Ada("BEGIN; SELECT n FROM t WHERE id = 3");
  EXPECT_FALSE(Waits("bob", "BEGIN; SELECT id, n FROM t WHERE id = 3; COMMIT"));
  EXPECT_TRUE(Waits("bob", "BEGIN; INSERT INTO fuse VALUES (1); SELECT n FROM t WHERE id = 3"));
  EXPECT_EQ(Await("bob"), "30");
  EXPECT_EQ(Bob("COMMIT; SELECT count(*) FROM fuse"), "1");
  EXPECT_EQ(Bob("BEGIN; SET LOCAL lock_timeout = '1s'; SELECT n FROM t WHERE id = 3"), "30");
}

TEST(LearnedLocksTest, AKindIgnoresConstantsParametersAndComments) {
  const auto kind = [](const char* text) { return KindOfStatement(text, "app"); };
  const StatementKind load = kind("SELECT a1 FROM t WHERE id IN (1) AND s = 'x'");
  EXPECT_EQ(load, kind("SELECT a1 FROM t WHERE id IN (-2.5e3, $2) AND s = 'it''s' /* id=7 */"));
  EXPECT_EQ(load, kind("SELECT a1\nFROM t -- why\nWHERE id IN ($1) AND s = '"));
  EXPECT_NE(load, kind("SELECT a2 FROM t WHERE id IN (1) AND s = 'x'"));
  EXPECT_NE(load, KindOfStatement("SELECT a1 FROM t WHERE id IN (1) AND s = 'x'", "other"));
}

TEST(LearnedLocksTest, SuspectsDoNotDisplaceALearnedKind) {
  LearnedLocks locks;
  const StatementKind kind = KindOfStatement("SELECT n FROM t", "");
  EXPECT_FALSE(locks.Blame(kind));
  EXPECT_TRUE(locks.empty());
  EXPECT_TRUE(locks.Blame(kind));
  for (int i = 0; i < 10'000; ++i) locks.Blame(KindOfStatement(absl::StrCat("SELECT c", i), ""));
  EXPECT_TRUE(locks.IsLearned(kind));
}

}  // namespace
}  // namespace sql
