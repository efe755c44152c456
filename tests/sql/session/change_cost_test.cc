// A schema change costs what it touches, however many other objects there are. The work of all
// nodes is counted as allocated bytes, because every copy or list of objects allocates.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "tests/sql/exec/work_meter.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

class ChangeCost : public testing::Test {
 protected:
  static constexpr int kOthers = 1500;

  void Run(const std::string& text, int node = 1) {
    const std::string name = absl::StrCat("client", node);
    cluster_.client(name, node);
    ASSERT_EQ(cluster_.Run(name, text).status(), absl::OkStatus()) << text.substr(0, 80);
  }

  // Runs the statement a few times, with a new number for #. Another node reads after each. Returns
  // the median, because a periodic sweep of the whole catalog may fall into one run.
  uint64_t CostOf(const std::string& statement) {
    std::vector<uint64_t> costs;
    for (int i = 0; i < 7; ++i) {
      const WorkMeter meter;
      Run(absl::StrReplaceAll(statement, {{"#", absl::StrCat(++number_)}}));
      Run("TABLE seen", 2);
      costs.push_back(meter.work().allocated_bytes);
    }
    std::ranges::sort(costs);
    return costs[costs.size() / 2];
  }

  void CreateOthers(const std::string& kind) {
    std::string text;
    for (int i = 0; i < kOthers; ++i) absl::StrAppend(&text, "CREATE ", kind, " other", i, " ();");
    Run(text);
  }

  void SetUp() override { Run("CREATE TABLE seen (); CREATE TEMP TABLE first ()"); }

  SqlCluster cluster_;
  int number_ = 0;
};

TEST_F(ChangeCost, IsTheSameInALargeCatalog) {
  const std::vector<std::string> statements = {"CREATE TABLE t# (id serial PRIMARY KEY)",
                                               "CREATE TEMP TABLE t# (n int)", "CREATE ROLE r#",
                                               "COMMENT ON TABLE seen IS '#'"};
  std::vector<uint64_t> before;
  before.reserve(statements.size());
  for (const std::string& statement : statements) before.push_back(CostOf(statement));
  CreateOthers("TEMP TABLE");
  cluster_.cluster().RunFor(std::chrono::seconds(2));
  CostOf("TABLE seen");  // Each node has now loaded the large catalog.
  for (size_t i = 0; i < statements.size(); ++i) {
    EXPECT_LT(CostOf(statements[i]), before[i] * 3 / 2) << statements[i];
  }
}

TEST_F(ChangeCost, IsTheSameInALargeTransaction) {
  const std::string statement = "SAVEPOINT s; CREATE TABLE t# (id serial PRIMARY KEY); RELEASE s";
  Run("SET isochron.replay = off; BEGIN");
  const uint64_t before = CostOf(statement);
  CreateOthers("TABLE");
  EXPECT_LT(CostOf(statement), before * 3 / 2);
}

}  // namespace
}  // namespace sql
