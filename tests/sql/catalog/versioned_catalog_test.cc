// Tests that every transaction on every node uses the catalog in force at its timestamp
// (SC-VERSIONED).
#include "sql/catalog/versioned_catalog.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/random.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/removals.h"
#include "sql/types/error.h"
#include "tests/sql/catalog/catalog_cluster.h"

namespace sql {
namespace {

using runtime::Task;
using runtime::Timestamp;
using runtime::operator""ms;
using runtime::operator""ns;
using runtime::operator""s;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::UnorderedElementsAre;

using TableList = std::vector<std::shared_ptr<const Table>>;

std::vector<std::string> NamesIn(const Catalog& catalog) {
  std::vector<std::string> names;
  for (const auto& table : catalog.tables()) names.push_back(table->name);
  return names;
}

Task<absl::StatusOr<CatalogLease>> Create(VersionedCatalog* catalog, std::string name) {
  CO_ASSIGN_OR_RETURN(const TableId id, co_await catalog->NewTableId());
  co_return co_await catalog->Change([id, name](TableList* tables) {
    tables->push_back(SmallTable(id, name));
    return absl::OkStatus();
  });
}

Task<absl::StatusOr<CatalogLease>> Drop(VersionedCatalog* catalog, std::string name) {
  co_return co_await catalog->Change([name](TableList* tables) {
    std::erase_if(*tables, [&name](const auto& table) { return table->name == name; });
    return absl::OkStatus();
  });
}

TEST(VersionedCatalog, ChangesAreKnownEverywhereWhenTheyEnd) {
  CatalogCluster nodes(1);
  EXPECT_THAT(NamesIn(*nodes.Must(2, nodes.catalog(2)->Newest()).catalog), IsEmpty());
  EXPECT_THAT(NamesIn(*nodes.Must(1, Create(nodes.catalog(1), "accounts")).catalog),
              ElementsAre("accounts"));
  for (int node = 1; node <= CatalogCluster::kNodes; ++node) {
    const CatalogLease lease = nodes.Must(node, nodes.catalog(node)->Newest());
    EXPECT_THAT(NamesIn(*lease.catalog), ElementsAre("accounts"));
    EXPECT_GT(lease.through, nodes.truetime(node)->Now().latest);
  }
}

TEST(VersionedCatalog, AChangeThatFailsOrChangesNothingLeavesNoVersion) {
  CatalogCluster nodes(2);
  nodes.Must(1, Create(nodes.catalog(1), "accounts"));
  const auto failed = nodes.cluster().Await(1, nodes.catalog(1)->Change([](TableList* tables) {
    tables->clear();
    return SqlError(sqlstate::kDuplicateTable, "no");
  }));
  EXPECT_TRUE(HasState(failed->status(), sqlstate::kDuplicateTable));
  const CatalogLease same = nodes.Must(1, Drop(nodes.catalog(1), "nothing"));
  EXPECT_EQ(same.catalog->version(), 1u);
  EXPECT_THAT(NamesIn(*same.catalog), ElementsAre("accounts"));
}

TEST(VersionedCatalog, ATableThatHasNotChangedIsTheSameObject) {
  CatalogCluster nodes(3);
  const CatalogLease before = nodes.Must(1, Create(nodes.catalog(1), "accounts"));
  const CatalogLease after = nodes.Must(1, Create(nodes.catalog(1), "orders"));
  EXPECT_EQ(before.catalog->FindTable("", "accounts"), after.catalog->FindTable("", "accounts"));
}

TEST(VersionedCatalog, ConcurrentChangesAreSerialized) {
  CatalogCluster nodes(4);
  std::vector<std::shared_ptr<std::optional<absl::StatusOr<CatalogLease>>>> results;
  for (int node = 1; node <= CatalogCluster::kNodes; ++node) {
    results.push_back(std::make_shared<std::optional<absl::StatusOr<CatalogLease>>>());
    nodes.cluster().Begin(
        node,
        txn::KeepResult(Create(nodes.catalog(node), absl::StrCat("t", node)), results.back()));
  }
  ASSERT_TRUE(nodes.cluster().RunUntil([&results] {
    return std::all_of(results.begin(), results.end(),
                       [](const auto& each) { return each->has_value(); });
  }));
  for (const auto& result : results) EXPECT_TRUE((*result)->ok()) << (*result)->status();
  const CatalogLease lease = nodes.Must(1, nodes.catalog(1)->Newest());
  EXPECT_EQ(lease.catalog->version(), 4u);
  EXPECT_THAT(NamesIn(*lease.catalog), UnorderedElementsAre("t1", "t2", "t3", "t4"));
}

// --- Leases ---

Task<absl::StatusOr<Timestamp>> WriteAfter(txn::Gateway* gateway, CatalogLease lease,
                                           runtime::Duration pause) {
  const std::unique_ptr<txn::Transaction> transaction = gateway->Begin();
  CO_RETURN_IF_ERROR(transaction->Put("row", "1"));
  transaction->CommitBy(lease.through);
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(pause));
  co_return co_await transaction->Commit();
}

TEST(VersionedCatalog, ATransactionThatHasLostItsLeaseAborts) {
  CatalogCluster nodes(5);
  const CatalogLease lease = nodes.Must(4, nodes.catalog(4)->Newest());
  EXPECT_TRUE(nodes.cluster().Await(4, WriteAfter(nodes.gateway(4), lease, 1ms))->ok());
  const auto late = nodes.cluster().Await(4, WriteAfter(nodes.gateway(4), lease, 1s));
  EXPECT_TRUE(absl::IsAborted(late->status())) << late->status();
}

TEST(VersionedCatalog, IsReadAtPastTimestamps) {
  CatalogCluster nodes(6);
  std::vector<std::pair<Timestamp, size_t>> tables_at;
  for (size_t tables = 1; tables <= 3; ++tables) {
    nodes.Must(1, Create(nodes.catalog(1), absl::StrCat("t", tables)));
    tables_at.emplace_back(nodes.truetime(1)->Now().earliest, tables);
  }
  for (const auto& [timestamp, tables] : tables_at) {
    // Node 3 has never loaded the old catalogs.
    EXPECT_THAT(nodes.Must(3, nodes.catalog(3)->At(timestamp))->tables(), SizeIs(tables));
    EXPECT_EQ(nodes.Must(3, nodes.catalog(3)->At(timestamp)),
              nodes.Must(3, nodes.catalog(3)->At(timestamp)));
  }
}

// --- Concurrent writes and schema changes ---

struct Written {
  Timestamp timestamp;
  uint64_t version;
};

Task<void> KeepWriting(CatalogCluster* nodes, int node, Timestamp until,
                       std::vector<Written>* written) {
  runtime::Random random(static_cast<uint64_t>(node));
  while (nodes->truetime(node)->Now().earliest < until) {
    const absl::StatusOr<CatalogLease> lease = co_await nodes->catalog(node)->Newest();
    if (!lease.ok()) continue;
    const std::unique_ptr<txn::Transaction> transaction = nodes->gateway(node)->Begin();
    const std::string key = absl::StrCat(random.Uniform(0, 1) == 0 ? "a" : "q", node);
    if (!transaction->Put(key, "1").ok()) continue;
    transaction->CommitBy(lease->through);
    if (random.Chance(0.1)) (co_await runtime::SleepFor(random.Uniform(0ms, 300ms))).IgnoreError();
    const absl::StatusOr<Timestamp> committed = co_await transaction->Commit();
    if (committed.ok()) written->push_back({*committed, lease->catalog->version()});
  }
}

Task<void> KeepChanging(CatalogCluster* nodes, int node, Timestamp until) {
  for (int i = 0; nodes->truetime(node)->Now().earliest < until; ++i) {
    const std::string name = absl::StrCat("t", node, "_", i % 3);
    const auto lease = co_await nodes->catalog(node)->Newest();
    const bool there = lease.ok() && lease->catalog->FindTable("", name) != nullptr;
    (there ? co_await Drop(nodes->catalog(node), name)
           : co_await Create(nodes->catalog(node), name))
        .status()
        .IgnoreError();
  }
}

class VersionedCatalogWalk : public ::testing::TestWithParam<uint64_t> {};

TEST_P(VersionedCatalogWalk, EveryCommitHasUsedTheCatalogInForceAtItsTimestamp) {
  CatalogCluster nodes(GetParam(), {.epsilon = GetParam() % 2 == 0 ? 1ms : 7ms});
  const Timestamp until = nodes.truetime(1)->Now().latest + 4s;
  std::vector<Written> written;
  for (int node = 1; node <= CatalogCluster::kNodes; ++node) {
    nodes.cluster().Begin(node, KeepWriting(&nodes, node, until, &written));
  }
  nodes.cluster().Begin(1, KeepChanging(&nodes, 1, until));
  nodes.cluster().Begin(4, KeepChanging(&nodes, 4, until));
  nodes.cluster().RunFor(10s);
  ASSERT_GT(written.size(), 100u);
  std::set<uint64_t> versions;
  for (const Written& each : written) {
    const auto catalog = nodes.Must(2, nodes.catalog(2)->At(each.timestamp));
    ASSERT_EQ(catalog->version(), each.version) << "at " << each.timestamp;
    versions.insert(each.version);
  }
  EXPECT_GT(versions.size(), 5u);
}

INSTANTIATE_TEST_SUITE_P(Seeds, VersionedCatalogWalk, ::testing::Range<uint64_t>(1, 7));

// --- Table ids and removal records ---

TEST(VersionedCatalog, NewTablesSpreadOverTheShards) {
  CatalogCluster nodes(7);
  std::set<storage::GroupId> groups;
  std::set<TableId> ids;
  for (int table = 0; table < 6; ++table) {
    const int node = 1 + table % 2;
    const CatalogLease lease =
        nodes.Must(node, Create(nodes.catalog(node), absl::StrCat("t", table)));
    const TableId id = lease.catalog->FindTable("", absl::StrCat("t", table))->id;
    EXPECT_TRUE(ids.insert(id).second);
    EXPECT_LT(id.value(), uint64_t{1} << 31);
    groups.insert(nodes.gateway(1)->map().Find(TableRange(id).start)->group);
    if (table == 2) EXPECT_THAT(groups, SizeIs(3));
  }
}

TEST(VersionedCatalog, ADroppedTableIsNotedForItsRemoval) {
  CatalogCluster nodes(8);
  const TableId id = nodes.Must(1, Create(nodes.catalog(1), "t")).catalog->FindTable("", "t")->id;
  EXPECT_THAT(nodes.Must(1, ReadRemovals(nodes.gateway(1))), IsEmpty());
  nodes.Must(1, Drop(nodes.catalog(1), "t"));
  const std::vector<RemovedIndex> removals = nodes.Must(2, ReadRemovals(nodes.gateway(2)));
  ASSERT_THAT(removals, SizeIs(1));
  EXPECT_EQ(removals[0].table, id);
  EXPECT_EQ(removals[0].index, IndexId(1));
  EXPECT_LT(removals[0].from, nodes.truetime(1)->Now().earliest);
  EXPECT_EQ(nodes.cluster().Await(2, FinishRemoval(nodes.gateway(2), removals[0])),
            absl::OkStatus());
  EXPECT_THAT(nodes.Must(1, ReadRemovals(nodes.gateway(1))), IsEmpty());
}

}  // namespace
}  // namespace sql
