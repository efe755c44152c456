// Counts the calls between nodes that a block makes when another node leads its shard, and tests
// what its client notices of deferred locks (TX-DEFER).
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"
#include "tests/txn/call_counter.h"

namespace sql {
namespace {

using namespace std::chrono_literals;
using BlockTexts = std::vector<std::string>;

// The client "ada" is on a follower of the tables' shard, and "ben" is on its leader.
class FollowerClientsTest : public testing::Test {
 protected:
  FollowerClientsTest() {
    Run("owner", R"(
      CREATE TABLE t (id int PRIMARY KEY, k int, c text); CREATE INDEX ON t (k);
      CREATE TABLE u (id int PRIMARY KEY, n int); CREATE TABLE history (n int);
      INSERT INTO t SELECT i, i, 'old' FROM generate_series(1, 200) i;
      INSERT INTO u SELECT generate_series(1, 9), 0)");
    txn::TransactionCluster& nodes = cluster_.cluster();
    const txn::Key key =
        IndexPrefix(TableId(std::stoul(Run("owner", "SELECT 't'::regclass::oid"))), IndexId(1));
    const int group = static_cast<int>(nodes.gateway(1)->map().Find(key)->group.value());
    cluster_.client("ben", nodes.AwaitLeader(group));
    cluster_.client("ada", follower_ = nodes.FollowerOf(group));
    nodes.RunFor(4s);
    Run("ada", "SET isochron.defer_locks = on");
    RunBlock(Reads());
  }

  // The statements of sysbench's oltp_read_only.
  static BlockTexts Reads() {
    BlockTexts texts;
    for (int id = 1; id <= 10; ++id)
      texts.push_back(absl::StrCat("SELECT c FROM t WHERE id = ", id));
    texts.insert(texts.end(), {"SELECT c FROM t WHERE id BETWEEN 11 AND 110",
                               "SELECT sum(k) FROM t WHERE id BETWEEN 21 AND 120",
                               "SELECT c FROM t WHERE id BETWEEN 31 AND 130 ORDER BY c",
                               "SELECT DISTINCT c FROM t WHERE id BETWEEN 41 AND 140 ORDER BY c"});
    return texts;
  }
  // Returns the rows of the last statement, or its tag if it has no columns, or the SQLSTATE.
  std::string Run(const std::string& name, const std::string& text) {
    Client& client = cluster_.Run(name, text);
    if (!client.status().ok()) return ReportOf(client.status()).sqlstate;
    const Client::Result& last = client.results().back();
    return last.columns.empty() ? last.tag : absl::StrJoin(last.rows, " ");
  }
  void RunBlock(const BlockTexts& texts) {
    Run("ada", "BEGIN");
    for (const std::string& text : texts)
      EXPECT_EQ(cluster_.Run("ada", text).status(), absl::OkStatus());
    EXPECT_EQ(Run("ada", "COMMIT"), "COMMIT");
    cluster_.cluster().RunFor(10ms);
  }
  // Returns the fewest calls of three runs, because the node renews its schema lease now and then.
  int CallsOf(const BlockTexts& texts) {
    txn::CallCounter calls(&cluster_.cluster().universe(), follower_);
    std::vector<int> counts;
    for (int run = 0; run < 3; ++run) {
      RunBlock(texts);
      counts.push_back(calls.Take());
    }
    return std::ranges::min(counts);
  }
  // Ada's block locks row 1, and reads row 2 at her own node.
  void BeginRun() {
    EXPECT_EQ(Run("ada", "BEGIN; SELECT c FROM t WHERE id = 1; SELECT c FROM t WHERE id = 2"),
              "old");
  }
  bool IsLocked() {
    return Run("ben", "SELECT id FROM t WHERE id = 2 FOR UPDATE SKIP LOCKED").empty();
  }

  SqlCluster cluster_{1,
                      {.universe = {.buggify = false}, .gateway = {.calm = {.quiet_reads = 10}}},
                      nullptr,
                      /*spread_tables=*/false};
  int follower_ = 0;
};

TEST_F(FollowerClientsTest, SysbenchReadOnlyMakesTwoCalls) {
  EXPECT_EQ(CallsOf(Reads()), 2);
  Run("ada", "RESET isochron.defer_locks");
  EXPECT_EQ(CallsOf(Reads()), 15) << "by default, a read locks at once";
}

TEST_F(FollowerClientsTest, ABlockMakesOneCallForEachRowThatItWritesAndOneToCommit) {
  EXPECT_EQ(CallsOf({"UPDATE u SET n = n + 1 WHERE id = 1", "SELECT n FROM u WHERE id = 1",
                     "UPDATE u SET n = n + 1 WHERE id = 2", "UPDATE u SET n = n + 1 WHERE id = 3",
                     "INSERT INTO history VALUES (1)"}),
            5)
      << "TPC-B";
  EXPECT_EQ(CallsOf({"UPDATE t SET k = k + 1 WHERE id = 1", "UPDATE t SET c = 'new' WHERE id = 2",
                     "DELETE FROM t WHERE id = 3", "INSERT INTO t VALUES (3, 3, 'new')"}),
            4)
      << "the writes of sysbench";
  EXPECT_EQ(
      CallsOf({"SELECT n FROM u WHERE id = 1 FOR UPDATE", "UPDATE u SET n = n + 1 WHERE id = 1"}),
      2)
      << "the stock of TPC-C";
}

TEST_F(FollowerClientsTest, AChangeFailsOnlyABlockThatHasSeenItAndWrites) {
  BeginRun();
  EXPECT_EQ(Run("ben", "UPDATE t SET c = 'new' WHERE id = 2"), "UPDATE 1");
  EXPECT_EQ(Run("ada", "COMMIT"), "COMMIT");

  Run("ben", "UPDATE t SET c = 'old' WHERE id = 2");
  cluster_.cluster().RunFor(4s);
  BeginRun();
  EXPECT_EQ(Run("ben", "UPDATE t SET c = 'new' WHERE id = 2"), "UPDATE 1");
  EXPECT_EQ(Run("ada", "INSERT INTO history VALUES (1)"), "40001");
  Run("ada", "ROLLBACK");

  // The table now locks, however calm it looks.
  Run("ben", "UPDATE t SET c = 'old' WHERE id = 2");
  cluster_.cluster().RunFor(4s);
  EXPECT_EQ(CallsOf(Reads()), 15);
}

TEST_F(FollowerClientsTest, AChangeOfAnotherColumnIsReplayed) {
  BeginRun();
  EXPECT_EQ(Run("ben", "UPDATE t SET k = 0 WHERE id = 2"), "UPDATE 1");
  EXPECT_EQ(Run("ada", "INSERT INTO history VALUES (1); COMMIT"), "COMMIT");
  EXPECT_EQ(Run("ada", "SELECT replays FROM isochron.sessions WHERE user_name = 'ada'"), "1");
}

TEST_F(FollowerClientsTest, LockingClausesAndAdvisoryLocksTakeTheDeferredLocks) {
  for (const char* const text :
       {"SELECT n FROM u WHERE id = 1 FOR SHARE", "SELECT pg_advisory_xact_lock(1)"}) {
    BeginRun();
    EXPECT_FALSE(IsLocked()) << text;
    Run("ada", text);
    EXPECT_TRUE(IsLocked()) << text;
    Run("ada", "ROLLBACK");
    cluster_.cluster().RunFor(100ms);
  }
}

TEST_F(FollowerClientsTest, TheSettingsCountFromTheNextStatement) {
  for (const char* const text :
       {"SET isochron.defer_locks = off; BEGIN", "BEGIN; SET LOCAL isochron.defer_locks = off",
        "BEGIN; SET LOCAL isochron.replay = off"}) {
    Run("ada", absl::StrCat(text, "; SELECT c FROM t WHERE id = 1; SELECT c FROM t WHERE id = 2"));
    EXPECT_TRUE(IsLocked()) << text;
    Run("ada", "COMMIT; SET isochron.defer_locks = on");
    cluster_.cluster().RunFor(100ms);
  }
}

TEST_F(FollowerClientsTest, NoLockIsDeferredAfterAnExplicitLockOrASchemaChange) {
  for (const char* const text :
       {"SELECT n FROM u WHERE id = 1 FOR UPDATE", "CREATE INDEX ON u (n)", "SELECT 1"}) {
    Run("ada", absl::StrCat("BEGIN; SELECT n FROM u WHERE id = 9; ", text));
    // The replica may lack the rows of another's change, too.
    if (text == std::string("SELECT 1")) Run("ben", "TRUNCATE history");
    cluster_.cluster().RunFor(200ms);
    EXPECT_EQ(Run("ada", "SELECT c FROM t WHERE id = 1; SELECT c FROM t WHERE id = 2"), "old");
    EXPECT_TRUE(IsLocked()) << text;
    Run("ada", "ROLLBACK");
    cluster_.cluster().RunFor(100ms);
  }
}

TEST_F(FollowerClientsTest, ATimeoutEndsTheWaitForADeferredLock) {
  Run("ben", "BEGIN; UPDATE t SET c = 'new' WHERE id = 2");
  Run("ada", "SET statement_timeout = 200");
  Run("ada", "BEGIN; SAVEPOINT s; SELECT c FROM t WHERE id = 1; SELECT c FROM t WHERE id = 2");
  EXPECT_EQ(Run("ada", "UPDATE u SET n = 1 WHERE id = 1"), "57014");
  Run("ben", "ROLLBACK");
  EXPECT_EQ(Run("ada", "ROLLBACK TO s; UPDATE u SET n = 1 WHERE id = 1; COMMIT"), "COMMIT");
}

TEST_F(FollowerClientsTest, ALockTimeoutMakesNoReaderTakeItsLocks) {
  Run("ada", "SET lock_timeout = '5s'");
  EXPECT_EQ(CallsOf(Reads()), 2);
}

}  // namespace
}  // namespace sql
