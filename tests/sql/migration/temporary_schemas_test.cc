// Temporary tables live exactly as long as their sessions.
#include <gtest/gtest.h>

#include <chrono>

#include "tests/sql/migration/schema_cluster.h"

namespace sql {
namespace {

constexpr char kCountTemporary[] = "SELECT count(*) FROM pg_class WHERE relname = 'scratch'";

runtime::Task<void> KeepTemporaryTable(SchemaCluster* sql, int node) {
  std::ignore = co_await sql->Start(
      node, "BEGIN; CREATE TEMP TABLE scratch AS SELECT 1; COMMIT; SELECT pg_sleep(1000)");
}

TEST(TemporarySchemas, AreDroppedWhenTheSessionEnds) {
  SchemaCluster sql(1);
  EXPECT_EQ(sql.Run(1, "CREATE TEMP TABLE scratch AS SELECT 1"), "(1)");
  sql.cluster().RunFor(std::chrono::seconds(10));
  EXPECT_EQ(sql.Run(2, kCountTemporary), "0");
  EXPECT_EQ(sql.StoredRows(), 0u);
}

TEST(TemporarySchemas, SurviveSweepsUntilTheirNodeCrashes) {
  SchemaCluster sql(2);
  sql.cluster().Begin(3, KeepTemporaryTable(&sql, 3));
  sql.cluster().RunFor(std::chrono::seconds(100));
  EXPECT_EQ(sql.Run(2, kCountTemporary), "1");
  sql.Crash(3);
  sql.cluster().RunFor(std::chrono::seconds(100));
  EXPECT_EQ(sql.Run(2, kCountTemporary), "0");
  EXPECT_EQ(sql.StoredRows(), 0u);
}

}  // namespace
}  // namespace sql
