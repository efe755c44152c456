// SB-READ-ONLY: the cluster becomes a standby while a transaction runs on a node that is not told.
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "runtime/task.h"
#include "sql/frame/shared/loop_shared.h"
#include "sql/migration/commits.h"
#include "sql/migration/transaction_catalog.h"
#include "sql/standby/standby_rows.h"
#include "sql/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

runtime::Task<absl::Status> MarkAsStandby(TransactionCatalog* catalog,
                                          txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await catalog->Refresh());
  catalog->Change(standby::ChangeToPhase(*catalog->current(), StandbyPhase::kFollowing));
  co_return (co_await catalog->PrepareCommit(transaction)).status();
}

// Returns the SQLSTATE of `write`. Its node is idle when the mark is set, and so holds no lease.
std::string StateOfWriteAcrossMark(const std::string& write) {
  SqlCluster cluster;
  cluster.client("ada", 4);
  cluster.Begin("ada", absl::StrCat("SELECT pg_sleep(60), ", write));
  cluster.cluster().RunFor(std::chrono::milliseconds(59500));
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
  EXPECT_EQ(StateOfWriteAcrossMark("lo_create(7)"), "25006");
  // This commit is too large for a lease.
  EXPECT_EQ(StateOfWriteAcrossMark("lo_from_bytea(7, repeat('x', 300000)::bytea)"), "25006");
  EXPECT_EQ(StateOfWriteAcrossMark("1"), "committed");
}

}  // namespace
}  // namespace sql
