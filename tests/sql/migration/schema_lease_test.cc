// Tests that every transaction uses the definitions in force at its timestamp (SC-VERSIONED), with
// and without a schema lease (SC-LEASE, SC-SHORT-LEASE).
#include "sql/engine/catalog/leases/schema_lease.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/migration/transaction_catalog.h"
#include "tests/sql/migration/schema_cluster.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {

namespace {

using runtime::Task;
using runtime::Timestamp;
using namespace std::chrono_literals;

std::shared_ptr<const Catalog> NewestAt(SchemaCluster* sql, int node) {
  return sql->nodes().Must(node, sql->nodes().catalog(node)->Newest()).catalog;
}

Task<runtime::Duration> Timed(SchemaCluster* sql, std::string text) {
  const runtime::MonotonicTime start = runtime::Executor::Current().Now();
  EXPECT_EQ(co_await sql->Start(1, std::move(text)), "CREATE TABLE");
  co_return runtime::Executor::Current().Now() - start;
}

TEST(CatalogVersions, ChangesOnAnIdleClusterWaitForNoLease) {
  SchemaCluster sql(1);
  sql.Run(1, "create table a (); create table b (); create table c ()");
  sql.cluster().RunFor(5s);
  EXPECT_LT(*sql.cluster().Await(1, Timed(&sql, "create table one (id int primary key)")), 30ms);
  sql.cluster().RunFor(5s);
  std::string text;
  for (int i = 0; i < 100; ++i)
    absl::StrAppend(&text, "create table t", i, " (id int primary key);");
  EXPECT_LT(*sql.cluster().Await(1, Timed(&sql, text)), 60ms);
  EXPECT_EQ(NewestAt(&sql, 2)->version(), 3u);
}

TEST(CatalogVersions, AChangeThatFailsOrChangesNothingLeavesNoVersion) {
  SchemaCluster sql(2);
  sql.Run(1, "create table a ()");
  EXPECT_THAT(sql.Run(1, "drop table a; drop table a"), testing::StartsWith("42P01"));
  sql.Run(1, "drop table if exists b; create table c (); drop table c");
  EXPECT_EQ(NewestAt(&sql, 1)->version(), 1u);
}

TEST(CatalogVersions, OnlyChangedDefinitionsAreReadAgain) {
  SchemaCluster sql(3);
  sql.Run(1, "create table a (); create table b ()");
  const auto before = NewestAt(&sql, 2);
  sql.Run(1, "create table c ()");
  sql.Run(3, "drop table b");
  const auto after = NewestAt(&sql, 2);
  EXPECT_EQ(after->FindTable("", "a"), before->FindTable("", "a"));
  EXPECT_EQ(after->FindTable("", "b"), nullptr);
  EXPECT_NE(after->FindTable("", "c"), nullptr);
}

TEST(CatalogVersions, UnrelatedChangesDoNotAbortEachOther) {
  SchemaCluster sql(4);
  std::vector<std::shared_ptr<std::optional<std::string>>> results;
  for (int i = 0; i < 12; ++i) {
    results.push_back(std::make_shared<std::optional<std::string>>());
    const std::string text = absl::StrCat("begin; create table t", i, " (a int); insert into t", i,
                                          " values (1); commit");
    sql.cluster().Begin(1 + i % 4, txn::KeepResult(sql.Start(1 + i % 4, text), results.back()));
  }
  sql.cluster().RunFor(5s);
  for (const auto& result : results) EXPECT_EQ(*result, "COMMIT");
  EXPECT_THAT(NewestAt(&sql, 1)->tables(), testing::SizeIs(12));
}

TEST(CatalogVersions, NewTablesSpreadOverTheShards) {
  SchemaCluster sql(5);
  sql.Run(1, "create table a (); create table b ()");
  sql.Run(2, "create table c ()");
  std::set<storage::GroupId> groups;
  const auto catalog = NewestAt(&sql, 1);
  for (const auto* table : catalog->tables()) {
    EXPECT_LT(table->id.value(), uint64_t{1} << 31);
    groups.insert(sql.nodes().gateway(1)->map().Find(TableRange(table->id).start)->group);
  }
  EXPECT_THAT(groups, testing::SizeIs(3));
}

// --- The nodes' leases ---

class NodeLeases : public testing::Test {
 protected:
  static constexpr int kHolder = 4;  // It has no replicas.

  NodeLeases() {
    sql_.Run(1, "create view v as select 'old'::text; create table t (id int primary key)");
    sql_.cluster().RunFor(2s);
  }
  runtime::Duration TimeOfChange() {
    return *sql_.cluster().Await(1, Timed(&sql_, absl::StrCat("create table t", ++tables_, " ()")));
  }
  void CutOffHolder() {
    using runtime::NodeId;
    sql_.cluster().universe().Partition({{NodeId(1), NodeId(2), NodeId(3)}, {NodeId(kHolder)}});
  }
  // Returns when `node` has begun to announce the change.
  void BeginChange(int node, const std::string& text) {
    const auto announced = [this] {
      return sql_.cluster().universe().probes().at("sql.wait.schema_holders");
    };
    TimeOfChange();
    const uint64_t before = announced();
    sql_.cluster().Begin(node, txn::KeepResult(sql_.Start(node, text), result_));
    ASSERT_TRUE(sql_.cluster().RunUntil([&] { return announced() > before; }));
  }

  SchemaCluster sql_{1};
  int tables_ = 0;
  const std::shared_ptr<std::optional<std::string>> result_ =
      std::make_shared<std::optional<std::string>>();
};

TEST_F(NodeLeases, OnlyTheFirstChangeWaitsForADeadNode) {
  sql_.Crash(kHolder);
  const runtime::Duration first = TimeOfChange();
  EXPECT_GT(first, SchemaLease::kLength - SchemaLease::kRenewEvery - 1s);
  EXPECT_LT(first, SchemaLease::kLength + 1s);
  sql_.cluster().RunFor(1s);
  EXPECT_LT(TimeOfChange(), 30ms);
}

TEST_F(NodeLeases, ANodeThatIsCutOffAnswersUntilAChangeCanCommit) {
  CutOffHolder();
  sql_.cluster().RunFor(3s);
  EXPECT_EQ(sql_.Run(kHolder, "table v"), "old");
  EXPECT_EQ(sql_.Run(1, "create or replace view v as select 'new'::text"), "CREATE VIEW");
  EXPECT_THAT(sql_.Run(kHolder, "table v"), testing::StartsWith("57P03"));
}

TEST_F(NodeLeases, OtherTablesStayWritableWhileAChangeWaitsForANode) {
  sql_.cluster().world(kHolder).Pause();
  sql_.cluster().Begin(1, txn::KeepResult(sql_.Start(1, "drop view v"), result_));
  sql_.cluster().RunFor(500ms);
  EXPECT_EQ(sql_.Run(2, "insert into t values (1)"), "(1)");
  EXPECT_EQ(sql_.Run(2, "table v"), "old");
  EXPECT_EQ(*result_, std::nullopt);
  sql_.cluster().world(kHolder).Resume();
  sql_.cluster().RunFor(500ms);
  EXPECT_EQ(*result_, "DROP VIEW");
}

TEST_F(NodeLeases, TheHoldersRecoverFromAChangeWhoseNodeDied) {
  BeginChange(kHolder, "drop view v");
  sql_.cluster().RunFor(20us);
  sql_.Crash(kHolder);
  EXPECT_EQ(sql_.Run(2, "table v"), "old");
  EXPECT_EQ(sql_.Run(2, "insert into t values (1)"), "(1)");
  sql_.cluster().RunFor(20s);
  // Only a lease lets a node answer while it is alone.
  sql_.cluster().universe().Partition(
      {{runtime::NodeId(1), runtime::NodeId(3)}, {runtime::NodeId(2)}});
  EXPECT_EQ(sql_.Run(2, "table v"), "old");
  sql_.cluster().universe().Heal();
}

TEST_F(NodeLeases, AHolderThatMissesTheOutcomeDoesNotUseTheOldCatalog) {
  const auto commits = [this] {
    return sql_.cluster().universe().probes().at("sql.wait.schema_commit");
  };
  BeginChange(1, "create or replace view v as select 'new'::text");
  const uint64_t before = commits();
  ASSERT_TRUE(sql_.cluster().RunUntil([&] { return commits() > before; }));
  CutOffHolder();
  sql_.cluster().RunFor(200ms);
  ASSERT_EQ(*result_, "CREATE VIEW");
  sql_.cluster().universe().Heal();
  EXPECT_EQ(sql_.Run(kHolder, "table v"), "new");
}

TEST_F(NodeLeases, AChangeTooLargeToAnnounceIsReadFromTheStore) {
  const std::string text(300'000, 'x');
  sql_.Run(1, "create view large as select length('" + text + "'); drop view v");
  EXPECT_EQ(sql_.Run(2, "table large"), "300000");
  EXPECT_THAT(sql_.Run(3, "table v"), testing::StartsWith("42P01"));
}

TEST(CachedRoles, AChangeOfARoleReachesEveryLoginAtOnce) {
  SqlCluster sql;
  const auto can_login = [&sql]() -> std::optional<bool> {
    const std::optional<Role> role = **sql.cluster().Await(4, sql.database(4)->FindRole("bob"));
    return role ? std::optional(role->can_login) : std::nullopt;
  };
  sql.cluster().RunFor(2s);
  EXPECT_EQ(can_login(), std::nullopt);
  sql.Run("a", "CREATE ROLE bob LOGIN");
  EXPECT_EQ(can_login(), true);
  sql.Run("a", "BEGIN; ALTER ROLE bob NOLOGIN; SAVEPOINT s; DROP ROLE bob; ROLLBACK TO s; COMMIT");
  EXPECT_EQ(can_login(), false);
  sql.Run("a", "DROP ROLE bob");
  EXPECT_EQ(can_login(), std::nullopt);
}

// --- Commits beside changes, under the short lease ---

constexpr TableId kTable(kFirstTableId);

Task<absl::Status> Revise(VersionedCatalog* catalogs, txn::Transaction* transaction) {
  TransactionCatalog catalog(catalogs);
  CO_RETURN_IF_ERROR(co_await catalog.Refresh());
  catalog.Change({{kTable, SmallTable(kTable, "t")}});
  co_return (co_await catalog.PrepareCommit(transaction)).status();
}

struct Written {
  Timestamp timestamp;
  uint64_t revision;
  bool leased;
};

Task<absl::StatusOr<Written>> WriteOnce(CatalogCluster* nodes, int node, runtime::Random* random) {
  TransactionCatalog catalog(nodes->catalog(node));
  CO_RETURN_IF_ERROR(co_await catalog.Refresh());
  const uint64_t revision = *catalog.Use(kTable).revision;
  const std::unique_ptr<txn::Transaction> transaction = nodes->gateway(node)->Begin();
  CO_RETURN_IF_ERROR(transaction->Put(absl::StrCat(random->Chance(0.5) ? "a" : "q", node), "1"));
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random->Uniform(0ms, 30ms)));
  CO_ASSIGN_OR_RETURN(const Timestamp latest, co_await catalog.PrepareCommit(transaction.get()));
  transaction->CommitBy(latest);
  if (random->Chance(0.1))
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random->Uniform(0ms, 300ms)));
  CO_ASSIGN_OR_RETURN(const Timestamp committed, co_await transaction->Commit());
  co_return Written{committed, revision, latest != Timestamp::Max()};
}

Task<void> KeepWriting(CatalogCluster* nodes, int node, const bool* stopped,
                       std::vector<Written>* written) {
  runtime::Random random(static_cast<uint64_t>(node));
  while (!*stopped) {
    const absl::StatusOr<Written> one = co_await WriteOnce(nodes, node, &random);
    if (one.ok()) written->push_back(*one);
  }
}

class SchemaLeaseWalk : public ::testing::TestWithParam<uint64_t> {};

TEST_P(SchemaLeaseWalk, EveryCommitHasUsedTheRevisionInForceAtItsTimestamp) {
  CatalogCluster nodes(GetParam(), {.epsilon = GetParam() % 2 == 0 ? 1ms : 7ms});
  const auto revise = [&nodes](int node) {
    nodes.Must(node, nodes.gateway(node)->Run(std::bind_front(Revise, nodes.catalog(node))));
  };
  revise(1);
  bool stopped = false;
  std::vector<Written> written;
  for (int node = 1; node <= CatalogCluster::kNodes; ++node) {
    nodes.cluster().Begin(node, KeepWriting(&nodes, node, &stopped, &written));
  }
  for (int change = 0; change < 6; ++change) {
    nodes.cluster().RunFor(change % 2 == 0 ? 1400ms : 100ms);
    revise(1 + change % CatalogCluster::kNodes);
  }
  stopped = true;
  nodes.cluster().RunFor(2s);
  for (const Written& each : written) {
    const auto catalog = nodes.Must(2, nodes.catalog(2)->At(each.timestamp));
    ASSERT_EQ(catalog->FindTable(kTable)->revision, each.revision) << "at " << each.timestamp;
  }
  EXPECT_GT(std::ranges::count(written, true, &Written::leased), 20);
  EXPECT_GT(std::ranges::count(written, false, &Written::leased), 20);
}

INSTANTIATE_TEST_SUITE_P(Seeds, SchemaLeaseWalk, ::testing::Range<uint64_t>(1, 7));

}  // namespace

}  // namespace sql
