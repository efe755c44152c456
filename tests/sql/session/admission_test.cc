// Tests which statements queue, rest or are refused, and how their class reaches the shards.
#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/admission/throttle.h"
#include "runtime/metrics/metrics.h"
#include "runtime/simulated/memory_scratch.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

using runtime::Priority;
using namespace std::chrono_literals;

class Admission : public testing::Test {
 protected:
  static txn::TransactionClusterOptions Options(simulated::MemoryScratch* scratch) {
    txn::TransactionClusterOptions options{.universe = {.buggify = false}, .checks_cache = false};
    options.gateway.write_bytes_max = 128 << 10;
    options.gateway.scratch = scratch;
    return options;
  }

  void SetUp() override {
    EXPECT_EQ(Ask("admin", "CREATE TABLE t (k int PRIMARY KEY, v int)"), "");
    EXPECT_EQ(Ask("admin", "INSERT INTO t SELECT g, 1 FROM generate_series(1, 300) g"), "");
  }

  // Returns the rows, or the SQLSTATE of an error.
  std::string Outcome(const std::string& name) {
    EXPECT_TRUE(sql_.Await(name));
    Client& client = *sql_.client(name);
    if (!client.status().ok()) return ReportOf(client.status()).sqlstate;
    return absl::StrJoin(client.TakeRows(), " ");
  }
  std::string Ask(const std::string& name, const std::string& text) {
    sql_.Begin(name, text);
    return Outcome(name);
  }
  // Starts the text, and returns whether it is still running after 50 ms and `time`.
  bool Waits(const std::string& name, const std::string& text, runtime::Duration time = 50ms) {
    sql_.Begin(name, text);
    sql_.cluster().RunFor(time);
    return sql_.client(name)->running();
  }
  std::string WaitEventOf(const std::string& name, int node = 1) {
    const std::string watcher = absl::StrCat("watcher", node);
    sql_.client(watcher, node);
    return Ask(watcher, absl::StrCat("SELECT wait_event_type, wait_event FROM pg_stat_activity "
                                     "WHERE pid = ",
                                     sql_.client(name)->session().process_id()));
  }

  // Fills the backlog of node 1 with work of this class.
  void Crowd(Priority priority) {
    runtime::Throttle& throttle = runtime::ThrottleOf(&sql_.cluster().world(1).blocking());
    while (throttle.HasRoom(priority))
      crowd_.emplace_back(&throttle, &accounts_.emplace_back(priority));
  }
  txn::ScriptedThrottle& ShardsOf(int node) {
    return sql_.cluster().program(node)->client_work().throttle();
  }
  void ScriptShards(runtime::Duration cost, runtime::Duration rest) {
    for (int node = 1; node <= 3; ++node) {
      ShardsOf(node).cost = cost;
      ShardsOf(node).rest = rest;
      ShardsOf(node).spent = {};
    }
  }
  runtime::Duration SpentAtShards(Priority priority) {
    return ShardsOf(1).spent[priority] + ShardsOf(2).spent[priority] + ShardsOf(3).spent[priority];
  }

  simulated::MemoryScratch scratch_;
  SqlCluster sql_{1, Options(&scratch_)};
  std::deque<runtime::Account> accounts_;
  std::deque<runtime::Throttle::InBacklog> crowd_;
};

TEST_F(Admission, ShortStatementsPassWhileReportsQueue) {
  Ask("bi", "SET isochron.priority = report");
  Crowd(Priority::kReport);
  EXPECT_TRUE(Waits("bi", "SELECT count(*) FROM t"));
  EXPECT_EQ(WaitEventOf("bi"), "Admission|Queue");
  EXPECT_FALSE(Waits("ada", "SELECT v FROM t WHERE k = 1", 0ms));
  EXPECT_TRUE(sql_.client("bi")->running());
  EXPECT_EQ(Outcome("bi"), "300") << "a report starts in the end, although there is no room";
  EXPECT_EQ(WaitEventOf("bi"), "NULL|NULL");
}

TEST_F(Admission, OnlyTheFirstQueryOfATransactionWithoutLocksQueues) {
  for (const char* const name : {"writer", "reader", "locker", "new", "admin"})
    Ask(name, "SET isochron.priority = job");
  Ask("writer", "BEGIN; UPDATE t SET v = 2 WHERE k = 1");
  Ask("reader", "BEGIN READ ONLY; SELECT 1");
  Ask("locker", "SELECT pg_advisory_lock(1)");
  Crowd(Priority::kShort);
  EXPECT_FALSE(Waits("new", "BEGIN"));
  EXPECT_TRUE(Waits("new", "UPDATE t SET v = 3 WHERE k = 1"));
  EXPECT_FALSE(Waits("writer", "UPDATE t SET v = 2 WHERE k = 2; COMMIT"));
  EXPECT_FALSE(Waits("reader", "SELECT v FROM t WHERE k = 9"));
  EXPECT_FALSE(Waits("locker", "SELECT pg_advisory_unlock(1)"));
  EXPECT_FALSE(Waits("admin", "SELECT count(*) FROM pg_stat_activity"));
  EXPECT_FALSE(Waits("admin", "SELECT pg_cancel_backend(12345)"));
  crowd_.clear();
  EXPECT_EQ(Outcome("new"), "");
  EXPECT_EQ(Ask("new", "COMMIT; SELECT v FROM t WHERE k <= 2 ORDER BY k"), "3 2");
}

TEST_F(Admission, StatementsThatWaitKeepNobodyOut) {
  Ask("holder", "BEGIN; UPDATE t SET v = 2 WHERE k = 1");
  for (int i = 0; i < 20; ++i) {
    sql_.Begin(absl::StrCat("blocked", i), "UPDATE t SET v = v + 1 WHERE k = 1");
    sql_.Begin(absl::StrCat("asleep", i), "SELECT pg_sleep(1)");
  }
  sql_.cluster().RunFor(100ms);
  Ask("ada", "SET isochron.priority = job");
  EXPECT_FALSE(Waits("ada", "SELECT v FROM t WHERE k = 7"));
  Ask("holder", "COMMIT");
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(Outcome(absl::StrCat("blocked", i)), "");
    Outcome(absl::StrCat("asleep", i));
  }
}

TEST_F(Admission, AQueuedStatementIsRefusedOrCancelled) {
  Ask("ada", "SET isochron.priority = job; SET isochron.queue_timeout = '300ms'");
  Crowd(Priority::kJob);
  EXPECT_EQ(Ask("ada", "DELETE FROM t"), "53000");
  EXPECT_EQ(ReportOf(sql_.client("ada")->status()).message,
            "the node is overloaded, so the transaction was not started");
  Ask("ada", "RESET isochron.queue_timeout; SET statement_timeout = 400");
  EXPECT_EQ(Ask("ada", "DELETE FROM t; DELETE FROM t"), "53000");
  Ask("ada", "SET isochron.queue_timeout = 0");
  EXPECT_EQ(Ask("ada", "DELETE FROM t"), "57014");
  Ask("ada", "RESET statement_timeout");
  EXPECT_TRUE(Waits("ada", "DELETE FROM t"));
  const int32_t process_id = sql_.client("ada")->session().process_id();
  EXPECT_EQ(sql_.cluster().Await(1, sql_.database(1)->CancelStatement(process_id)), true);
  EXPECT_EQ(Outcome("ada"), "57014");
  EXPECT_EQ(Ask("admin", "SELECT count(*) FROM t"), "300");
  runtime::Metrics& metrics = sql_.cluster().world(1).metrics();
  EXPECT_EQ(
      metrics.GetCounter("isochron_admission_refused_total", "", {{"priority", "job"}}).value(), 2);
}

TEST_F(Admission, APauseOfTheProcessRefusesNobody) {
  Ask("ada", "SET isochron.priority = job; SET isochron.queue_timeout = '500ms'");
  Crowd(Priority::kJob);
  EXPECT_TRUE(Waits("ada", "SELECT 1"));
  sql_.cluster().world(1).Pause();
  sql_.cluster().RunFor(700ms);
  sql_.cluster().world(1).Resume();
  sql_.cluster().RunFor(10ms);
  crowd_.clear();
  EXPECT_EQ(Outcome("ada"), "1");
}

// Node 1 has replicas, and node 4 has none.
TEST_F(Admission, AScanIsChargedAtTheShardAndRestsAtItsGateway) {
  for (const int node : {1, 4}) {
    const std::string name = absl::StrCat("at", node);
    sql_.client(name, node);
    ScriptShards(/*cost=*/1ms, /*rest=*/1s);
    EXPECT_FALSE(Waits(name, "SELECT sum(v) FROM t")) << "a short statement never rests";
    EXPECT_EQ(SpentAtShards(Priority::kReport), 0s);

    ScriptShards(/*cost=*/20ms, /*rest=*/1s);
    EXPECT_TRUE(Waits(name, "SELECT sum(k) FROM t", 900ms)) << "it has become a report";
    EXPECT_EQ(Outcome(name), "45150");
    EXPECT_EQ(SpentAtShards(Priority::kReport), 20ms) << "no other replica is asked meanwhile";

    ScriptShards(/*cost=*/1ms, /*rest=*/1s);
    Ask(name, "SET isochron.priority = job");
    EXPECT_TRUE(Waits(name, "SELECT sum(v) FROM t"));
    EXPECT_EQ(WaitEventOf(name, node), "Admission|Rest");
    EXPECT_EQ(Outcome(name), "300");
    EXPECT_EQ(SpentAtShards(Priority::kJob), 1ms);
  }
}

TEST_F(Admission, AKindThatWasLongTwiceQueuesAsAReport) {
  ScriptShards(/*cost=*/20ms, /*rest=*/0s);
  Crowd(Priority::kReport);
  EXPECT_FALSE(Waits("ada", "SELECT sum(v) FROM t WHERE v < 5"));
  EXPECT_FALSE(Waits("ada", "SELECT sum(v) FROM t WHERE v < 6"));
  EXPECT_TRUE(Waits("ben", "SELECT sum(v) FROM t WHERE v < 7"));
  EXPECT_EQ(Outcome("ben"), "300");
}

TEST_F(Admission, ATransactionThatHoldsLocksDoesNotRest) {
  Ask("ada", "SET isochron.priority = job; SET isochron.isolation_levels = on");
  Ask("ada", "BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE t SET v = 2 WHERE k = 1");
  ScriptShards(/*cost=*/20ms, /*rest=*/1s);
  EXPECT_FALSE(Waits("ada", "SELECT sum(k) FROM t WHERE k > 1; COMMIT"));
  EXPECT_GT(SpentAtShards(Priority::kJob), 0s);
  EXPECT_TRUE(Waits("ada", "SELECT 1")) << "its next transaction pays for that";
  EXPECT_EQ(Outcome("ada"), "1");
}

TEST_F(Admission, ThePartsOfALoadRestUnlessSomebodyWaitsForItsLocks) {
  const auto load = [](int first) {
    return absl::StrCat(
        "INSERT INTO wide SELECT g, repeat(md5(g::text), 100) FROM "
        "generate_series(",
        first, ", ", first + 60, ") g");
  };
  Ask("admin", "CREATE TABLE wide (k int PRIMARY KEY, v text); INSERT INTO wide VALUES (0, '')");
  ScriptShards(/*cost=*/0s, /*rest=*/2s);
  EXPECT_TRUE(Waits("ada", load(100), 1900ms));
  EXPECT_EQ(Outcome("ada"), "");
  EXPECT_GT(SpentAtShards(Priority::kReport), 0s);

  Ask("ada", "BEGIN; UPDATE wide SET v = 'ada' WHERE k = 0");
  EXPECT_TRUE(Waits("ben", "UPDATE wide SET v = 'ben' WHERE k = 0"));
  EXPECT_FALSE(Waits("ada", load(200) + "; COMMIT", 1900ms));
  EXPECT_EQ(Outcome("ada"), "");
  EXPECT_EQ(Outcome("ben"), "");
}

TEST_F(Admission, AnIndexBuildIsAJob) {
  Ask("ada", "SET isochron.online_build_rows = 10");
  for (int node = 1; node <= 3; ++node) ShardsOf(node).cost = 1ms;
  Ask("ada", "INSERT INTO t SELECT g, 1 FROM generate_series(301, 1500) g");
  EXPECT_EQ(Ask("ada", "CREATE INDEX ON t (v)"), "");
  EXPECT_GT(SpentAtShards(Priority::kJob), 0s);
}

TEST_F(Admission, ABuildCatchesUpWithoutResting) {
  Ask("ada", "SET isochron.online_build_rows = 10; SET isochron.priority = job");
  Ask("admin", "INSERT INTO t SELECT g, 1 FROM generate_series(301, 1500) g");
  EXPECT_EQ(Ask("ada", "BEGIN; ALTER TABLE t ADD CHECK (v > 0)"), "");
  EXPECT_EQ(Ask("admin", "UPDATE t SET v = 2"), "");
  ScriptShards(/*cost=*/20ms, /*rest=*/2s);
  EXPECT_FALSE(Waits("ada", "COMMIT", 1900ms));
  EXPECT_EQ(Outcome("ada"), "");
  EXPECT_EQ(SpentAtShards(Priority::kJob), 0s);
}

TEST_F(Admission, EveryReplicaCountsCommitsAsShortWork) {
  sql_.cluster().RunFor(1s);
  for (int node = 1; node <= 3; ++node) ShardsOf(node).TakeShortWork();
  for (int i = 0; i < 10; ++i) Ask("ada", "UPDATE t SET v = v + 1 WHERE k = 1");
  sql_.cluster().RunFor(1s);
  for (int node = 1; node <= 3; ++node) EXPECT_GE(ShardsOf(node).TakeShortWork(), 10U);
}

}  // namespace
}  // namespace sql
