// TPC-C on plain tables, on six simulated nodes that have a budget of CPU time. The shard master
// must find the warehouses, although all read the items and the history has no key.
#include "simulation/nodes/loaded/order_entry.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "simulation/nodes/loaded/fitted_costs.h"
#include "simulation/nodes/loaded/loaded_cluster.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

class OrderEntryTest : public testing::Test {
 protected:
  static constexpr int kNodes = 6;

  std::string Ask(const std::string& text) {
    const absl::StatusOr<workload::SqlResult> result = cluster_.Ask(text);
    if (!result.ok()) return std::string(result.status().message());
    return result->rows.empty() ? "" : result->rows[0][0].value_or("NULL");
  }
  void Await(const std::string& text, const std::string& wanted) {
    for (int tries = 0; tries < 45 && Ask(text) != wanted; ++tries)
      ASSERT_EQ(cluster_.RunFor(2s), absl::OkStatus());
    ASSERT_EQ(Ask(text), wanted) << text;
  }
  double Count(const char* counter) {
    double sum = 0;
    for (const auto& [id, node] : cluster_.universe().nodes())
      sum += static_cast<double>(node->metrics().GetCounter(counter, "", {}).value());
    return sum;
  }

  void Limit() {
    NodeCosts costs = FittedCosts();
    cluster_.Limit(std::move(costs.work), {.cores = 0.0625, .background = costs.background});
  }

  LoadedCluster cluster_{1, {kNodes, 1, 1, 1ms, 1ms}};
};

TEST_F(OrderEntryTest, EachNodeGetsItsWarehouseAndWritesOfTheItemsEndTheirLocalReads) {
  OrderEntry& orders = cluster_.order_entry();
  ASSERT_EQ(cluster_.Open(), absl::OkStatus());
  ASSERT_EQ(orders.Load({.warehouses = kNodes, .items = 200, .customers = 10}, 0),
            absl::OkStatus());
  Limit();
  for (uint32_t node = 1; node <= kNodes; ++node)
    orders.AddClients(runtime::NodeId(node), 4, node, node);

  Await("SELECT count(DISTINCT leader) FROM isochron.shards WHERE tables ~ 'warehouse'", "6");
  EXPECT_EQ(Ask("SELECT string_agg(what, '; ') FROM isochron.operations WHERE kind ~ 'local'"),
            "shard 2: begin local reads at item");
  ASSERT_EQ(cluster_.RunFor(10s), absl::OkStatus());
  const double entries = Count("isochron_paxos_proposals_total");
  const double calls = Count("isochron_calls_total");
  const uint64_t before = orders.completed();
  ASSERT_EQ(cluster_.RunFor(10s), absl::OkStatus());
  const auto transactions = static_cast<double>(orders.completed() - before);
  ASSERT_GT(transactions, 500);
  // A tenth of the transactions use a second warehouse, which makes about 1.45 entries.
  EXPECT_LT((Count("isochron_paxos_proposals_total") - entries) / transactions, 1.7) << "SH-SLICES";
  EXPECT_LT((Count("isochron_calls_total") - calls) / transactions, 2.5) << "TX-PROMISED-ROWS";

  // Only small inserts use slices.
  const std::string insert =
      "WITH i AS (INSERT INTO tpcc.history (h_amount) SELECT 0 FROM generate_series(1, $0) "
      "RETURNING isochron_row_id) SELECT count(*) FROM i WHERE isochron_row_id < 0";
  for (const auto& [rows, in_slices] : {std::pair(3, "3"), {300, "0"}}) {
    ASSERT_EQ(Ask("BEGIN; UPDATE tpcc.warehouse SET w_zip = '1' WHERE w_id = 5"), "");
    EXPECT_EQ(Ask(absl::StrReplaceAll(insert, {{"$0", absl::StrCat(rows)}})), in_slices);
    ASSERT_EQ(Ask("ROLLBACK"), "");
  }

  const std::string ended = "SELECT count(*) FROM isochron.operations WHERE kind ~ 'end local'";
  for (int writes = 0; writes < 200 && Ask(ended) == "0"; ++writes)
    ASSERT_EQ(Ask("UPDATE tpcc.item SET i_price = i_price + 0.01 WHERE i_id = 7"), "");
  EXPECT_EQ(Ask(ended), "1") << "SH-COMMON";
  ASSERT_EQ(cluster_.StopClients(), absl::OkStatus());
  EXPECT_EQ(orders.Check(), absl::OkStatus());
  EXPECT_EQ(Ask("SELECT count(*) FROM isochron.check()"), "0");
}

// Each transaction leaves a mark of its shared lock, and that must lie in its tenant's shard.
TEST_F(OrderEntryTest, ASharedLockOfTheTenantsRowTiesNoTenants) {
  ASSERT_EQ(cluster_.Open(), absl::OkStatus());
  ASSERT_EQ(Ask("CREATE TABLE tenant (t int PRIMARY KEY); CREATE TABLE note (t int, id uuid "
                "DEFAULT gen_random_uuid(), PRIMARY KEY (t, id)); "
                "INSERT INTO tenant SELECT generate_series(1, 60)"),
            "");
  Limit();
  for (uint32_t node = 1; node <= kNodes; ++node) {
    cluster_.AddClients(runtime::NodeId(node), 8, [node](runtime::Random* random) {
      const int64_t tenant = 10 * int64_t{node} - random->Uniform(0, 9);
      return std::vector<std::string>{
          "BEGIN", absl::StrCat("SELECT FROM tenant WHERE t = ", tenant, " FOR SHARE"),
          absl::StrCat("INSERT INTO note VALUES (", tenant, ")"), "COMMIT"};
    });
  }
  Await("SELECT count(DISTINCT leader) > 2 FROM isochron.shards WHERE tables ~ 'note'", "t");
  const double entries = Count("isochron_paxos_proposals_total");
  const int64_t before = cluster_.commits();
  ASSERT_EQ(cluster_.RunFor(5s), absl::OkStatus());
  EXPECT_LT(Count("isochron_paxos_proposals_total") - entries,
            1.1 * static_cast<double>(cluster_.commits() - before));
}

}  // namespace
}  // namespace simulation
