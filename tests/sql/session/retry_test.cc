// Tests a client's retry, in the same session, of a transaction that was aborted.
#include <gtest/gtest.h>

#include <string>

#include "tests/sql/session/sql_cluster.h"
#include "txn/gateway/session_errors.h"

namespace sql {
namespace {

using namespace std::chrono_literals;

// TX-LOCKS: a retry keeps the age even if the failed commit's outcome was unknown at first.
TEST(RetryTest, ARetryKeepsItsAgeAfterAnInitiallyUnknownOutcome) {
  SqlCluster cluster(1, txn::WoundWait());  // A wound shows the age at once.
  cluster.Run("ada", "CREATE TABLE accounts (id int PRIMARY KEY, balance int)");
  cluster.Run("ada", "INSERT INTO accounts VALUES (1, 0)");
  constexpr int kFar = 3;
  cluster.client("grace", kFar);
  cluster.Run("grace", "SET isochron.replay = off");
  // With a schema lease, the first request of COMMIT is the commit itself.
  cluster.cluster().RunFor(2s);
  for (int i = 0; i < 30; ++i) cluster.Run("grace", "SELECT * FROM accounts");
  cluster.Run("grace", "BEGIN");
  ASSERT_TRUE(cluster.Run("grace", "UPDATE accounts SET balance = 1").status().ok());
  cluster.cluster().universe().Partition(
      {{runtime::NodeId(1), runtime::NodeId(2)}, {runtime::NodeId(kFar)}});
  cluster.Begin("grace", "COMMIT");
  // Longer than the commit's one try and the first call for its outcome together.
  cluster.cluster().RunFor(13s);
  ASSERT_TRUE(cluster.client("grace")->running());
  cluster.cluster().universe().Heal();
  ASSERT_TRUE(cluster.Await("grace"));
  ASSERT_TRUE(absl::IsAborted(cluster.client("grace")->status()))
      << cluster.client("grace")->status();

  cluster.Run("ada", "BEGIN");
  ASSERT_TRUE(cluster.Run("ada", "UPDATE accounts SET balance = 2").status().ok());
  cluster.Run("grace", "BEGIN");
  cluster.Begin("grace", "UPDATE accounts SET balance = 3");
  EXPECT_FALSE(cluster.client("grace")->running()) << "it waits for a younger one";
  cluster.Run("ada", "ROLLBACK");
  EXPECT_TRUE(cluster.Await("grace"));
}

// A job that runs statements tells by this whether another run may succeed.
TEST(OverloadTest, AStatementReportsAnOverloadAsOne) {
  txn::TransactionClusterOptions options;
  options.gateway.transactions_max = 8;
  SqlCluster cluster(1, options);
  absl::Status error = cluster.Run("ada", "CREATE TABLE t (id int PRIMARY KEY)").status();
  for (int i = 0; i < 20 && error.ok(); ++i) {
    const std::string id = std::to_string(i);
    error = cluster.Run(id, "BEGIN; INSERT INTO t VALUES (" + id + ")").status();
  }
  EXPECT_TRUE(txn::IsOverload(error)) << error;
}

}  // namespace
}  // namespace sql
