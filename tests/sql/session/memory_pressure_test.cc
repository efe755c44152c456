// Tests which statements wait or fail as memory fills, and that early spills lose nothing.
#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/random.h"
#include "runtime/simulated/memory_scratch.h"
#include "sql/engine/types/error.h"
#include "tests/runtime/scripted_gauge.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

using runtime::ScriptedGauge;
using namespace std::chrono_literals;

class ShortOfMemory : public testing::Test {
 protected:
  static txn::TransactionClusterOptions Options(simulated::MemoryScratch* scratch) {
    txn::TransactionClusterOptions options{.universe = {.buggify = false}, .checks_cache = false};
    options.gateway.scratch = scratch;
    return options;
  }
  // About 300 kB, in one full batch and some more.
  static std::string Load(int first) {
    return absl::StrCat("INSERT INTO t SELECT ", first, " + g, repeat('x', 200)",
                        " FROM generate_series(1, 1100) g");
  }

  void SetUp() override {
    EXPECT_EQ(Ask("own", "CREATE TABLE t (k int PRIMARY KEY, v text)"), "");
    sql_.GiveClientsAnAddress();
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
  bool Waits(const std::string& name, const std::string& text) {
    sql_.Begin(name, text);
    sql_.cluster().RunFor(500ms);
    return sql_.client(name)->running();
  }

  ScriptedGauge gauge_;
  simulated::MemoryScratch scratch_;
  SqlCluster sql_{1, Options(&scratch_)};
};

TEST_F(ShortOfMemory, SmallTransactionsReadNoGauge) {
  EXPECT_EQ(Ask("ada", "INSERT INTO t VALUES (1, 'a')"), "");
  const int readings = gauge_.readings();
  EXPECT_EQ(Ask("ada", "BEGIN; UPDATE t SET v = 'b' WHERE k = 1; COMMIT"), "");
  EXPECT_EQ(gauge_.readings(), readings);
}

TEST_F(ShortOfMemory, WritesSpillEarlyOnlyWhileMemoryIsTight) {
  EXPECT_EQ(Ask("ada", Load(0)), "");
  EXPECT_EQ(scratch_.files_created(), 0U);
  gauge_.Use(ScriptedGauge::kFull);
  EXPECT_EQ(Ask("ada", Load(2000)), "");
  EXPECT_EQ(scratch_.files_created(), 1U);
  EXPECT_EQ(Ask("ada", "SELECT count(*) FROM t"), "2200");
}

TEST_F(ShortOfMemory, ABlockKeepsItsWritesWhileThePressureChanges) {
  constexpr std::array kUses = {ScriptedGauge::kAmple, ScriptedGauge::kTight, ScriptedGauge::kFull};
  runtime::Random random(1);
  int64_t rows = 0;
  for (int block = 0; block < 4; ++block) {
    Ask("ada", "BEGIN");
    for (int step = 0; step < 4; ++step) {
      gauge_.Use(kUses[random.Next() % kUses.size()]);
      const bool is_undone = step > 0 && random.Chance(0.3);
      const int first = ((4 * block) + (block % 2 == 0 ? step : 3 - step)) * 2000;
      if (is_undone) Ask("ada", "SAVEPOINT s");
      EXPECT_EQ(Ask("ada", Load(first)), "");
      EXPECT_EQ(Ask("ada", absl::StrCat("DELETE FROM t WHERE k = ", first + 7)), "");
      if (is_undone) Ask("ada", "ROLLBACK TO s");
      rows += is_undone ? 0 : 1099;
    }
    EXPECT_EQ(Ask("ada", "COMMIT; SELECT count(*) FROM t"), absl::StrCat(rows));
  }
}

TEST_F(ShortOfMemory, LargeWorkQueuesBehindAFewWhileSmallWorkPasses) {
  gauge_.Use(ScriptedGauge::kFull);
  for (int i = 0; i < runtime::MemoryGauge::kFewClaims; ++i) {
    sql_.Begin(absl::StrCat("slow", i),
               absl::StrCat("DO $$ BEGIN ", Load(2000 * i), "; PERFORM pg_sleep(5); END $$"));
  }
  sql_.cluster().RunFor(1s);
  Ask("hasty", "SET isochron.queue_timeout = '1s'");
  EXPECT_EQ(Ask("hasty", absl::StrCat("DO $$ BEGIN ", Load(30'000),
                                      "; EXCEPTION WHEN OTHERS THEN NULL; END $$")),
            "53200");
  EXPECT_TRUE(Waits("patient", Load(20'000)));
  EXPECT_FALSE(Waits("small", "INSERT INTO t VALUES (-1, 'a')"));
  EXPECT_EQ(Ask("small", "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'Queue'"), "1");
  EXPECT_EQ(Outcome("patient"), "");
  for (int i = 0; i < runtime::MemoryGauge::kFewClaims; ++i)
    EXPECT_EQ(Outcome(absl::StrCat("slow", i)), "");
  EXPECT_EQ(Ask("small", "SELECT count(*) FROM t"), "5501");
}

TEST_F(ShortOfMemory, ExhaustionHoldsUpOnlyTheNewWorkOfClients) {
  Ask("writer", absl::StrCat("BEGIN; ", Load(0)));
  Ask("locker", "BEGIN; INSERT INTO t VALUES (-1, 'a')");
  gauge_.Use(ScriptedGauge::kExhausted);
  EXPECT_TRUE(Waits("new", "SELECT count(*) FROM t"));
  EXPECT_FALSE(Waits("own", "SELECT 1"));
  EXPECT_FALSE(Waits("admin", "SET application_name = 'admin'"));
  EXPECT_FALSE(Waits("admin", "SELECT count(*) FROM pg_stat_activity"));
  EXPECT_EQ(Ask("locker", "INSERT INTO t VALUES (-2, 'a')"), "53200");
  EXPECT_EQ(Ask("locker", "ROLLBACK"), "");
  EXPECT_EQ(Ask("writer", "COMMIT"), "");
  EXPECT_TRUE(sql_.client("new")->running());
  gauge_.Use(ScriptedGauge::kFull);
  EXPECT_EQ(Outcome("new"), "1100");
}

runtime::Task<absl::Status> ScanFirstShard(txn::Gateway* gateway, txn::ReadBound bound) {
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway->BeginReadOnly(bound);
  const txn::ScanQuery query{.range = gateway->map().Find("")->range};
  co_return (co_await snapshot->Scan(query)).status();
}

TEST_F(ShortOfMemory, AReadThatNoReplicaHasMemoryForEndsAsOverload) {
  txn::TransactionCluster& cluster = sql_.cluster();
  EXPECT_EQ(Ask("ada", "COMMENT ON TABLE t IS '" + std::string(100'000, 'x') + "'"), "");
  gauge_.Use(ScriptedGauge::kCritical);
  for (const bool single : {false, true}) {
    const absl::Status read =
        cluster.Await(4, ScanFirstShard(cluster.gateway(4), {.single = single})).value();
    EXPECT_EQ(ReportOf(read).sqlstate, "53000") << read;
  }
}

TEST_F(ShortOfMemory, EveryWaitEnds) {
  Ask("ada", "SET isochron.queue_timeout = 0");
  gauge_.Use(ScriptedGauge::kCritical);
  EXPECT_TRUE(Waits("ada", "SELECT 1"));
  EXPECT_EQ(Ask("admin", absl::StrCat("SELECT pg_cancel_backend(",
                                      sql_.client("ada")->session().process_id(), ")")),
            "t");
  EXPECT_EQ(Outcome("ada"), "57014");
  EXPECT_TRUE(Waits("ada", "SELECT 1"));
  sql_.cluster().RunFor(runtime::MemoryGauge::kPatience);
  EXPECT_FALSE(sql_.client("ada")->running());
  EXPECT_EQ(Outcome("ada"), "53200");
}

}  // namespace
}  // namespace sql
