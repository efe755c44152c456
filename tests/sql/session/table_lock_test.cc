// LOCK TABLE: which modes and statements exclude each other.
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_join.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

class TableLockTest : public testing::Test {
 protected:
  TableLockTest() {
    cluster_.client("ben", 2);
    Ada("CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1)");
    cluster_.Run("ben", "SET lock_timeout = '100ms'");
  }

  void Ada(const std::string& text) {
    EXPECT_EQ(cluster_.Run("ada", text).status(), absl::OkStatus()) << text;
  }
  // Runs the statement in a second transaction. Returns 'w' if it must wait, and '.' otherwise.
  char Conflict(const std::string& text) {
    const absl::Status status = cluster_.Run("ben", "BEGIN; " + text).status();
    cluster_.Run("ben", "ROLLBACK");
    EXPECT_TRUE(status.ok() || HasState(status, sqlstate::kLockNotAvailable)) << status;
    return status.ok() ? '.' : 'w';
  }

  SqlCluster cluster_;
};

TEST_F(TableLockTest, ModesConflictAsInPostgreSQL) {
  const struct {
    std::string name;
    std::string conflicts;  // With each mode, then with INSERT, UPDATE and DELETE.
  } modes[] = {
      {"ACCESS SHARE", ".......w ..."},  {"ROW SHARE", "......ww ..."},
      {"ROW EXCLUSIVE", "....wwww ..."}, {"SHARE UPDATE EXCLUSIVE", "...wwwww ..."},
      {"SHARE", "..ww.www www"},         {"SHARE ROW EXCLUSIVE", "..wwwwww www"},
      {"EXCLUSIVE", ".wwwwwww www"},     {"ACCESS EXCLUSIVE", "wwwwwwww www"},
  };
  for (const auto& held : modes) {
    Ada("BEGIN; LOCK t IN " + held.name + " MODE");
    std::string seen;
    for (const auto& wanted : modes) seen += Conflict("LOCK t IN " + wanted.name + " MODE");
    seen += ' ';
    for (const char* write :
         {"INSERT INTO t VALUES (2, 2)", "UPDATE t SET v = 2", "DELETE FROM t"}) {
      seen += Conflict(write);
    }
    EXPECT_EQ(seen, held.conflicts) << held.name;
    Ada("COMMIT");
  }
}

TEST_F(TableLockTest, IsStillHeldAfterASchemaChangeOfItsBlock) {
  Ada("BEGIN; LOCK t; SAVEPOINT s; CREATE INDEX ON t (v); ROLLBACK TO s");
  EXPECT_EQ(Conflict("LOCK t NOWAIT"), 'w');
  EXPECT_EQ(Conflict("SELECT v FROM t WHERE v = 1"), 'w');
  Ada("INSERT INTO t VALUES (2, 2); COMMIT");
  EXPECT_EQ(Conflict("LOCK t NOWAIT"), '.');
}

TEST_F(TableLockTest, IsShownInPgLocksUntilItsBlockEnds) {
  const auto shown = [this] {
    return absl::StrJoin(
        cluster_
            .Run("eve",
                 "SELECT locktype, relation::regclass, mode, granted FROM pg_locks JOIN "
                 "pg_database d "
                 "ON d.oid = database WHERE datname = current_database() ORDER BY mode")
            .TakeRows(),
        " ");
  };
  Ada("BEGIN; LOCK t IN SHARE MODE; LOCK t IN SHARE MODE");
  cluster_.Begin("bob", "BEGIN; LOCK t");
  EXPECT_EQ(shown(), "relation|t|AccessExclusiveLock|f relation|t|ShareLock|t");
  Ada("COMMIT");
  ASSERT_TRUE(cluster_.Await("bob"));
  EXPECT_EQ(shown(), "relation|t|AccessExclusiveLock|t");
  cluster_.Run("bob", "SELECT 1 / 0");
  EXPECT_EQ(shown(), "");
}

TEST_F(TableLockTest, SchemaChangesWaitForTheHolder) {
  Ada("SET isochron.replay = off; CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u VALUES (1)");
  cluster_.Run("ben", "SET isochron.online_build_rows = 0");
  for (const std::string change : {"CREATE INDEX ON t (v)", "ALTER TABLE t ALTER v TYPE text",
                                   "ALTER TABLE u ADD FOREIGN KEY (id) REFERENCES t",
                                   "CREATE TABLE w (id int REFERENCES t)"}) {
    Ada("BEGIN; LOCK t IN SHARE MODE; SELECT * FROM t");
    EXPECT_EQ(Conflict(change), 'w') << change;
    Ada("UPDATE t SET v = v + 1; COMMIT");
  }
}

// These are the statements of pg_dump, which relies on ACCESS SHARE to keep its tables as they are.
TEST_F(TableLockTest, ASnapshotKeepsItsTablesWithoutAccessShare) {
  Ada("CREATE TABLE u AS SELECT 2 AS v; CREATE TABLE w AS SELECT 3 AS v");
  Ada("BEGIN; SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY");
  Ada("LOCK t, u, w IN ACCESS SHARE MODE");
  for (const char* change : {"BEGIN; LOCK t; ALTER TABLE t ALTER v TYPE text USING 'x'; COMMIT",
                             "TRUNCATE u", "DROP TABLE w", "CREATE TABLE w AS SELECT 4 AS other"}) {
    EXPECT_EQ(cluster_.Run("ben", change).status(), absl::OkStatus()) << change;
  }
  EXPECT_EQ(cluster_.Run("ben", "SELECT pg_sleep(30)").status(), absl::OkStatus());
  const std::string read = "SELECT t.v, u.v, w.v, pg_typeof(t.v) FROM t, u, w";
  EXPECT_EQ(absl::StrJoin(cluster_.Run("ada", read).TakeRows(), " "), "1|2|3|integer");
  Ada("COMMIT");
}

TEST_F(TableLockTest, AReadOnlyBlockAtAWeakerLevelHoldsAccessShare) {
  Ada("SET isochron.isolation_levels = on");
  Ada("BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY; LOCK t IN ACCESS SHARE MODE");
  EXPECT_EQ(Conflict("LOCK t"), 'w');
  EXPECT_EQ(Conflict("TRUNCATE t"), 'w');
  Ada("COMMIT");
}

// The holder comes and goes between the statement's snapshot and its first lock, so nobody waits.
TEST_F(TableLockTest, ReadCommittedFindsAHolderForWhichItHasNotWaited) {
  Ada("CREATE TABLE wide (id int PRIMARY KEY, v int)");
  Ada("INSERT INTO wide VALUES (150, 0)");
  cluster_.Run("eve",
               "SET isochron.isolation_levels = on; "
               "SET default_transaction_isolation = 'read committed'");
  cluster_.Begin("eve", "UPDATE wide SET v = v + 1 WHERE pg_sleep(20) IS NOT NULL");
  Ada("BEGIN; LOCK wide; INSERT INTO wide SELECT 250, max(v) FROM wide; COMMIT");
  Ada("SELECT pg_sleep(30)");
  Ada("SELECT pg_sleep(30)");
  ASSERT_TRUE(cluster_.Await("eve"));
  EXPECT_EQ(absl::StrJoin(cluster_.Run("ada", "SELECT * FROM wide ORDER BY id").TakeRows(), " "),
            "150|1 250|1");
}

TEST_F(TableLockTest, NeedsABlockAndATable) {
  EXPECT_TRUE(HasState(cluster_.Run("ada", "LOCK t").status(), sqlstate::kNoActiveTransaction));
  Ada("BEGIN READ ONLY; LOCK t IN ACCESS SHARE MODE");
  EXPECT_TRUE(HasState(cluster_.Run("ada", "LOCK u").status(), sqlstate::kUndefinedTable));
}

}  // namespace
}  // namespace sql
