// An error says "Nothing was done" only when the session knows that, and names what a client knows.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

// The hint of a request that loses all replicas while it waits for the data of its COPY.
std::string HintAfterOutage(const std::string& text) {
  SqlCluster cluster;
  Client& client = *cluster.client("ada", 4);
  cluster.Run("ada", "CREATE TABLE t (id int PRIMARY KEY)");
  client.PauseCopy(true);
  cluster.Begin("ada", text, "2\n");
  cluster.cluster().RunFor(std::chrono::seconds(1));
  using runtime::NodeId;
  cluster.cluster().universe().Partition({{NodeId(1), NodeId(2), NodeId(3)}, {NodeId(4)}});
  client.PauseCopy(false);
  EXPECT_TRUE(cluster.Await("ada"));
  EXPECT_TRUE(HasState(client.status(), sqlstate::kCannotConnectNow)) << client.status();
  return ReportOf(client.status()).hint;
}

TEST(FailureHint, DependsOnWhatTheRequestHasCommitted) {
  EXPECT_EQ(HintAfterOutage("COPY t FROM STDIN"), "Nothing was done. Try again later.");
  EXPECT_THAT(HintAfterOutage("INSERT INTO t VALUES (1); COMMIT; COPY t FROM STDIN"),
              testing::HasSubstr("may have taken effect"));
  EXPECT_EQ(ReportOf(absl::UnavailableError("the connection broke")).hint, "");
}

TEST(FailureHint, IsNotNeededForCopyWhichCommitsAllOrNothing) {
  txn::TransactionClusterOptions options;
  options.gateway.write_bytes_max = 4000;
  SqlCluster cluster(1, options);
  cluster.Run("ada", "CREATE TABLE t (id int PRIMARY KEY)");
  std::string data;
  for (int id = 0; id < 200; ++id) absl::StrAppend(&data, 1000000000 + id, "\n");
  const absl::Status status = cluster.Run("ada", "COPY t FROM STDIN", data + "wrong\n").status();
  const std::string count = cluster.Run("ada", "SELECT count(*) FROM t").TakeRows().at(0);
  EXPECT_EQ(count, "0");
  EXPECT_EQ(ReportOf(status).hint, "");
}

TEST(FailureDetail, NamesTheTablesOfAShardThatDoesNotAnswer) {
  SqlCluster cluster;
  cluster.client("ada", 4);
  cluster.Run("ada", "CREATE TABLE accounts (id int PRIMARY KEY)");
  cluster.Run("ada", "BEGIN; INSERT INTO accounts VALUES (1); SELECT * FROM accounts");
  using runtime::NodeId;
  cluster.cluster().universe().Partition({{NodeId(1), NodeId(2), NodeId(3)}, {NodeId(4)}});
  const absl::Status status = cluster.Run("ada", "SELECT * FROM accounts FOR UPDATE").status();
  ASSERT_FALSE(status.ok());
  const std::string detail = ReportOf(status).detail;
  EXPECT_THAT(detail, testing::ContainsRegex("shard [0-9]+ \\([^)]*accounts"));
  EXPECT_THAT(detail, testing::Not(testing::ContainsRegex("group|/isochron")));
}

}  // namespace
}  // namespace sql
