// LOCK TABLE: which modes and statements exclude each other.
#include <gtest/gtest.h>

#include <string>

#include "sql/types/error.h"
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

TEST_F(TableLockTest, NeedsABlockAndATable) {
  EXPECT_TRUE(HasState(cluster_.Run("ada", "LOCK t").status(), sqlstate::kNoActiveTransaction));
  Ada("BEGIN READ ONLY; LOCK t IN ACCESS SHARE MODE");
  EXPECT_TRUE(HasState(cluster_.Run("ada", "LOCK u").status(), sqlstate::kUndefinedTable));
}

}  // namespace
}  // namespace sql
