// One node has work of every kind that needs a lease. The tests raise the level under it, or cut
// the node off (LV-RECORD).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/shared/temporary_schemas.h"
#include "sql/engine/history/history_keeper.h"
#include "sql/engine/liveness/node_lease.h"
#include "sql/engine/migration/claims.h"
#include "sql/engine/types/error.h"
#include "storage/key_encoding.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {

namespace {

class LivenessTest : public testing::Test {
 protected:
  using Rows = std::map<txn::Key, std::string>;
  static constexpr int kWorker = 4;  // This node has no replicas.

  void TearDown() override {
    sql_.cluster().universe().Heal();
    if (keeper_) {
      EXPECT_TRUE(sql_.cluster().Await(kWorker, CloseKeeper()));
    }
    if (sweeper_) {
      EXPECT_TRUE(sql_.cluster().Await(1, CloseSweeper()));
    }
  }

  template <typename T>
  T Must(int node, runtime::Task<absl::StatusOr<T>> task) {
    return sql_.cluster().Await(node, std::move(task)).value().value();
  }
  void SetLevel(runtime::Level level) {
    for (int node = 1; node <= kWorker; ++node) sql_.cluster().world(node).level().Set(level);
  }
  void Pass(int seconds) { sql_.cluster().RunFor(std::chrono::seconds(seconds)); }
  void CutOffWorker() {
    sql_.cluster().universe().Partition(
        {{runtime::NodeId(1), runtime::NodeId(2), runtime::NodeId(3)}, {runtime::NodeId(kWorker)}});
  }

  // Returns the last row, or the SQLSTATE of the error. Only the observer is not on the worker.
  std::string Ask(const std::string& client, const std::string& text) {
    sql_.client(client, client == "observer" ? 1 : kWorker);
    Client& answered = sql_.Run(client, text);
    if (!answered.status().ok()) return ReportOf(answered.status()).sqlstate;
    const std::vector<std::string> rows = answered.TakeRows();
    return rows.empty() ? "" : rows.back();
  }
  std::string Observe(const std::string& text) { return Ask("observer", text); }
  std::string RunsOfJob() { return Observe("SELECT runs FROM isochron.jobs WHERE kind = 'idle'"); }
  std::string StateOfBuild() {
    return Observe("SELECT state FROM isochron.jobs WHERE kind = 'index build'");
  }
  std::string TemporaryTables() {
    return Observe("SELECT count(*) FROM pg_class WHERE relname = 'scratch'");
  }
  std::string Holds() {
    return Observe("SELECT count(*) FROM isochron.history_holds WHERE state = 'holding'");
  }

  // Gives the worker a lock, a temporary table, a build, a job and a hold.
  void BeginWork() {
    ASSERT_EQ(Observe("CREATE TABLE t AS SELECT generate_series(1, 5) AS a"), "");
    ASSERT_EQ(Ask("locker", "SELECT pg_try_advisory_lock(1)"), "t");
    ASSERT_EQ(Ask("scratcher", "CREATE TEMPORARY TABLE scratch AS SELECT 7"), "");
    ASSERT_EQ(Ask("builder", "BEGIN; SET isochron.online_build_rows = 0; CREATE INDEX ON t (a)"),
              "");
    for (const int node : {1, kWorker}) {
      sql_.database(node)->core().job_runner()->Register("idle", {.run = Idle});
    }
    Must(kWorker, StartJobAndKeeper());
    Pass(12);
    ASSERT_EQ(Holds(), "1");
  }

  Rows Read(SystemRows kind) {
    Rows rows;
    const txn::ScanPage page = Must(1, Scan(sql_.cluster().gateway(1), kind));
    for (const txn::ScannedRow& row : page.rows) rows[row.key] = row.value;
    return rows;
  }
  Rows ReadLeases() {
    Rows rows;
    for (const SystemRows kind : {SystemRows::kClaims, SystemRows::kAdvisoryLeases,
                                  SystemRows::kJobs, SystemRows::kHolds}) {
      rows.merge(Read(kind));
    }
    return rows;
  }
  // Returns how many of the leases are written during the time.
  int CountRewritten(int seconds) {
    const Rows before = ReadLeases();
    Pass(seconds);
    int rewritten = 0;
    for (const auto& [key, value] : ReadLeases()) {
      if (!before.contains(key) || before.at(key) != value) ++rewritten;
    }
    return rewritten;
  }

  // Writes a claim on the worker, and then forgets it.
  runtime::Task<absl::StatusOr<bool>> AbandonClaim(uint64_t claim) {
    LoopShared& worker = sql_.database(kWorker)->core();
    NodeLease lease(&worker.liveness(), &worker.gateway(), kClaimTerms);
    CO_RETURN_IF_ERROR(co_await lease.Write(StoreOfClaim(claim)));
    co_return lease.kept();
  }
  bool Claimed(uint64_t claim) {
    LoopShared& node = sql_.database(1)->core();
    return Must(1, IsClaimed(&node.gateway(), &node.catalogs().truetime(), claim));
  }

  // Gives node 1 one more sweeper of temporary schemas. Its drops take 15 s, and drop nothing.
  runtime::Task<absl::StatusOr<bool>> StartSlowSweeper() {
    sweeper_ = std::make_unique<TemporarySchemas>(
        &sql_.database(1)->core(), [this](TableId, const std::string&) { return DropSlowly(); });
    sweeper_->StartSweeping();
    co_return true;
  }

  SqlCluster sql_;
  bool dropping_ = false;

 private:
  static runtime::Task<absl::StatusOr<std::string>> Idle(JobRun* /*run*/) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::chrono::hours(1)));
    co_return "";
  }
  static runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::Gateway* gateway, SystemRows kind) {
    const std::unique_ptr<txn::ReadOnly> snapshot = gateway->BeginReadOnly({});
    const txn::ScanQuery query{.range = storage::PrefixRange(SystemPrefix(kind))};
    co_return co_await snapshot->Scan(query);
  }
  static runtime::Task<runtime::Timestamp> Snapshot(runtime::Timestamp at) { co_return at; }

  runtime::Task<absl::StatusOr<JobId>> StartJobAndKeeper() {
    LoopShared& worker = sql_.database(kWorker)->core();
    const auto rules = [](const Catalog&) {
      return HistoryRules{.retention = std::chrono::hours(1), .hold_limit = std::chrono::hours(1)};
    };
    keeper_.emplace(&worker.gateway(), &worker.catalogs(), &worker.liveness(),
                    HistoryOptions{.bound = std::make_shared<txn::HistoryBound>()}, rules,
                    [at = worker.Now()](runtime::Timestamp) { return Snapshot(at); });
    co_return co_await worker.jobs().Start({.kind = "idle"});
  }
  runtime::Task<bool> CloseKeeper() {
    co_await keeper_->Close();
    keeper_.reset();
    co_return true;
  }

  runtime::Task<absl::Status> DropSlowly() {
    dropping_ = true;
    co_return co_await runtime::SleepFor(std::chrono::seconds(15));
  }
  runtime::Task<bool> CloseSweeper() {
    co_await sweeper_->Close();
    sweeper_.reset();
    co_return true;
  }

  std::optional<HistoryKeeper> keeper_;
  std::unique_ptr<TemporarySchemas> sweeper_;
};

TEST_F(LivenessTest, AllWorkSurvivesTheChangeOfLevelAndThenSharesOneRecord) {
  SetLevel(runtime::Level::k2);
  ASSERT_NO_FATAL_FAILURE(BeginWork());
  // Two claims, the lease of the lock, two jobs and the hold.
  EXPECT_EQ(CountRewritten(26), 6);
  EXPECT_THAT(Read(SystemRows::kLiveness), testing::IsEmpty());
  EXPECT_THAT(Read(SystemRows::kClaims),
              testing::Each(testing::Pair(testing::_, testing::SizeIs(8))));

  // The other nodes have not yet heard of the new level.
  sql_.cluster().world(kWorker).level().Set(runtime::Level::k3);
  Pass(26);
  EXPECT_EQ(CountRewritten(125), 0);
  EXPECT_EQ(Read(SystemRows::kLiveness).size(), 1u);
  EXPECT_EQ(Observe("SELECT pg_try_advisory_lock(1)"), "f");
  EXPECT_EQ(RunsOfJob(), "1");
  EXPECT_EQ(StateOfBuild(), "running");
  EXPECT_EQ(Holds(), "1");
  EXPECT_EQ(Ask("scratcher", "TABLE scratch"), "7");
  EXPECT_EQ(Ask("builder", "COMMIT"), "");
  EXPECT_EQ(Ask("locker", "INSERT INTO t VALUES (6)"), "");
}

TEST_F(LivenessTest, EachKindOfWorkOutlastsItsNodeByItsOwnTime) {
  ASSERT_NO_FATAL_FAILURE(BeginWork());
  Pass(10);
  CutOffWorker();
  Pass(8);
  EXPECT_EQ(RunsOfJob(), "1");
  Pass(5);
  EXPECT_EQ(Observe("SELECT pg_try_advisory_lock(1)"), "f");
  Pass(2);
  EXPECT_EQ(Observe("SELECT pg_try_advisory_lock(1)"), "t");
  EXPECT_EQ(RunsOfJob(), "2");
  EXPECT_EQ(StateOfBuild(), "failed");
  Pass(25);
  EXPECT_EQ(TemporaryTables(), "1");
  Pass(75);
  EXPECT_EQ(TemporaryTables(), "0");
  EXPECT_EQ(Holds(), "1");
  Pass(6);
  EXPECT_EQ(Holds(), "0");

  sql_.cluster().universe().Heal();
  Pass(20);
  EXPECT_EQ(Holds(), "1");
  Ask("builder", "ROLLBACK");
  EXPECT_EQ(Ask("locker", "INSERT INTO t VALUES (6)"), "55000");
}

TEST_F(LivenessTest, ANodeThatComesBackKeepsWhatNobodyHasTaken) {
  ASSERT_NO_FATAL_FAILURE(BeginWork());
  const Rows expired = Read(SystemRows::kLiveness);
  CutOffWorker();
  Pass(20);
  const Rows before = Read(SystemRows::kLiveness);
  sql_.cluster().universe().Heal();
  Pass(70);
  ASSERT_EQ(expired.size(), 1u);
  const txn::Key& incarnation = expired.begin()->first;
  EXPECT_EQ(Read(SystemRows::kLiveness).at(incarnation), before.at(incarnation));
  EXPECT_EQ(RunsOfJob(), "2");
  EXPECT_EQ(Observe("SELECT pg_try_advisory_lock(1)"), "f");
  EXPECT_EQ(Ask("locker", "SELECT pg_advisory_unlock(1)"), "t");
  EXPECT_EQ(Ask("scratcher", "TABLE scratch"), "7");
  EXPECT_EQ(Holds(), "1");
}

TEST_F(LivenessTest, ASweepSparesTheClaimOfANodeThatComesBackMeanwhile) {
  ASSERT_EQ(Ask("scratcher", "CREATE TEMPORARY TABLE scratch AS SELECT 7"), "");
  // The slow sweeper must be the first to find the claim expired.
  Pass(10);
  Must(1, StartSlowSweeper());
  Pass(10);
  CutOffWorker();
  Pass(51);
  ASSERT_TRUE(dropping_);
  sql_.cluster().universe().Heal();
  Pass(90);
  EXPECT_EQ(Read(SystemRows::kClaims).size(), 1u);
  EXPECT_EQ(Ask("scratcher", "TABLE scratch"), "7");
}

TEST_F(LivenessTest, AnAbandonedLeaseEndsAlthoughItsNodeLives) {
  ASSERT_EQ(Ask("locker", "SELECT pg_try_advisory_lock(1)"), "t");
  ASSERT_TRUE(Must(kWorker, AbandonClaim(11)));
  Pass(14);
  EXPECT_TRUE(Claimed(11));
  Pass(2);
  EXPECT_FALSE(Claimed(11));
  EXPECT_EQ(Observe("SELECT pg_try_advisory_lock(1)"), "f");
}

TEST_F(LivenessTest, ANodeWithoutLeasesWritesNothingAndOldRecordsGo) {
  ASSERT_EQ(Ask("locker", "SELECT pg_try_advisory_lock(1)"), "t");
  Pass(5);
  ASSERT_EQ(Ask("locker", "SELECT pg_advisory_unlock(1)"), "t");
  Pass(5);
  const Rows idle = Read(SystemRows::kLiveness);
  ASSERT_EQ(idle.size(), 1u);
  Pass(121);
  EXPECT_EQ(Read(SystemRows::kLiveness), idle);
  ASSERT_EQ(Observe("SELECT pg_try_advisory_lock(1)"), "t");
  Pass(5);
  const Rows later = Read(SystemRows::kLiveness);
  EXPECT_EQ(later.size(), 1u);
  EXPECT_FALSE(later.contains(idle.begin()->first));
}

}  // namespace

}  // namespace sql
