// SB-READ-ONLY: the cluster becomes a standby while a transaction commits.
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/migration/commits.h"
#include "sql/engine/migration/transaction_catalog.h"
#include "sql/engine/types/error.h"
#include "sql/services/standby/standby_rows.h"
#include "storage/key_encoding.h"
#include "tests/sql/session/sql_cluster.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {
namespace {

runtime::Task<absl::Status> MarkAsStandby(TransactionCatalog* catalog,
                                          txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await catalog->Refresh());
  catalog->Change(standby::ChangeToPhase(*catalog->current(), StandbyPhase::kFollowing));
  co_return (co_await catalog->PrepareCommit(transaction)).status();
}

// The writer of a new large object asks for the locks of its pages only when it commits.
runtime::Task<absl::Status> LockPagesForAWhile(txn::Transaction* transaction) {
  const storage::KeyRange pages = storage::PrefixRange(IndexPrefix(kInitialDatabase, IndexId(2)));
  txn::RangeReader reader(transaction, {.range = pages}, txn::LockMode::kShared);
  CO_RETURN_IF_ERROR((co_await reader.NextFilled()).status());
  co_return co_await runtime::SleepFor(std::chrono::seconds(20));
}

runtime::Task<void> HoldUpCommitsOfPages(txn::Gateway* gateway) {
  (co_await gateway->Run(LockPagesForAWhile)).status().IgnoreError();
}

// Returns the SQLSTATE of `write`, whose commit waits for a lock while the mark is set.
std::string StateOfWriteAcrossMark(const std::string& write) {
  SqlCluster cluster;
  cluster.client("ada", 4);
  cluster.cluster().Begin(1, HoldUpCommitsOfPages(cluster.cluster().gateway(1)));
  cluster.cluster().RunFor(std::chrono::seconds(1));
  cluster.Begin("ada", absl::StrCat("SELECT ", write));
  cluster.cluster().RunFor(std::chrono::seconds(1));
  EXPECT_TRUE(cluster.client("ada")->running());
  LoopShared& other = cluster.database(1)->core();
  EXPECT_EQ(cluster.cluster().Await(
                1, RunChangeExactlyOnce(&other.gateway(), &other.catalogs(), MarkAsStandby)),
            absl::OkStatus());
  EXPECT_TRUE(cluster.Await("ada"));
  const absl::Status& outcome = cluster.client("ada")->status();
  return outcome.ok() ? "committed" : ReportOf(outcome).sqlstate;
}

TEST(StandbyMarkTest, NoWriteCommitsAfterTheMark) {
  EXPECT_EQ(StateOfWriteAcrossMark("lo_from_bytea(7, 'x')"), "25006");
  // This commit is too large for a lease.
  EXPECT_EQ(StateOfWriteAcrossMark("lo_from_bytea(7, repeat('x', 300000)::bytea)"), "25006");
  EXPECT_EQ(StateOfWriteAcrossMark("pg_sleep(20)"), "committed");
}

}  // namespace
}  // namespace sql
