// Counts what a report costs: the bytes on the network, and the rows that each node reads.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/simulated/trace.h"
#include "sql/engine/exec/scan/batch_pass.h"
#include "tests/simulation/zoned_cluster.h"
#include "txn/calls/call_parts.h"
#include "txn/calls/calls.h"

namespace simulation {
namespace {

using runtime::NodeId;
using namespace std::chrono_literals;

constexpr uint64_t kReportBuyers = 4800;
constexpr uint64_t kReportSales = 10 * kReportBuyers;
// Each scan passes both tables, which are interleaved.
constexpr uint64_t kReportRows = kReportBuyers + kReportSales;
constexpr uint64_t kReportTableBytes = 100 * kReportSales;  // Those of one column.

struct ReportCase {
  const char* text;
  const char* result;
};
constexpr ReportCase kReportCases[] = {
    {"SELECT sum(amount) FROM sales", "23976000"},
    {"SELECT max(total) FROM (SELECT sum(amount) total FROM sales GROUP BY kind) t", "2419200"},
    {"SELECT sum(amount) FROM (SELECT amount FROM sales ORDER BY amount DESC LIMIT 10) t", "9990"},
    {"SELECT sum(factor * amount) FROM sales JOIN kinds USING (kind)", "47952000"},
    {"SELECT sum(sold) FROM (SELECT count(*) sold FROM buyers JOIN sales ON id = buyer "
     "WHERE land > 0 GROUP BY land) t",
     "36000"},
};

// Watches the traffic while node 1 runs a report. Each page's reply tells how many rows it has
// read.
class ReportMeter final : public simulated::TraceSink {
 public:
  explicit ReportMeter(ZonedCluster* cluster) : universe_(cluster->universe()) {
    universe_.SetTrace(this);
  }
  ~ReportMeter() override { universe_.SetTrace(nullptr); }

  uint64_t bytes() const { return bytes_; }
  // Node 1 has read all rows that no other has.
  uint64_t RowsOf(uint32_t node) const {
    if (node != 1) return rows_.contains(node) ? rows_.at(node) : 0;
    uint64_t left = kReportRows;
    for (const auto& [other, rows] : rows_) left -= std::min(left, rows);
    return left;
  }
  uint64_t RowsOfBusiest() const {
    uint64_t most = RowsOf(1);
    for (const auto& [node, rows] : rows_) most = std::max(most, rows);
    return most;
  }

  std::function<void(NodeId)> on_page;  // Gets the node to which a page is sent.

 private:
  void Line(absl::string_view) override {}
  void Departed(const simulated::Traffic& traffic) override {
    if (traffic.from == traffic.to) return;
    bytes_ += traffic.bytes.size();
    if (traffic.from == NodeId(1) && traffic.method == "/isochron.txn.Shard/Read") {
      txn::proto::ReadRequest request;
      ASSERT_TRUE(request.ParseFromString(std::string(traffic.bytes)));
      if (request.program().empty()) return;
      pages_.insert(traffic.number);
      if (on_page) on_page(traffic.to);
    } else if (traffic.kind == simulated::Traffic::Kind::kReply && traffic.to == NodeId(1) &&
               pages_.erase(traffic.number) > 0) {
      CountPage(traffic);
    }
  }
  void CountPage(const simulated::Traffic& traffic) {
    txn::proto::ReadReply reply;
    ASSERT_TRUE(reply.ParseFromString(std::string(traffic.bytes)));
    if (reply.has_refusal()) return;
    const auto found = txn::wire::TakeFound({.scan = txn::ScanQuery()}, &reply);
    ASSERT_TRUE(found.ok()) << found.status();
    std::vector<txn::ScannedRow> output;
    for (const storage::Row& row : found->scanned.rows) output.push_back({row.key, row.value});
    rows_[traffic.from.value()] += sql::TakeTallies(&output, nullptr);
  }

  simulated::Universe& universe_;
  uint64_t bytes_ = 0;
  std::set<uint64_t> pages_;  // The numbers of the calls without a reply.
  std::map<uint32_t, uint64_t> rows_;
};

void RunForReports(ZonedCluster* cluster, const std::string& text) {
  EXPECT_EQ(cluster->Run(1, {text}).status, absl::OkStatus()) << text;
}

// The table of buyers must exist.
void LoadReportRows(ZonedCluster* cluster) {
  RunForReports(cluster,
                "CREATE TABLE sales (buyer int, number int, kind int, amount int, note text, "
                "PRIMARY KEY (buyer, number)) WITH (interleave_in = 'buyers')");
  RunForReports(cluster, "CREATE TABLE kinds (kind int PRIMARY KEY, factor int)");
  RunForReports(cluster, "INSERT INTO kinds SELECT generate_series(0, 9), 2");
  RunForReports(cluster, absl::StrCat("INSERT INTO buyers SELECT k, k % 4 FROM generate_series(0, ",
                                      kReportBuyers - 1, ") k"));
  // One large transaction would write row files, in which so few rows make only two pages.
  constexpr uint64_t kAtOnce = kReportSales / 12;
  for (uint64_t first = 0; first < kReportSales; first += kAtOnce) {
    RunForReports(cluster,
                  absl::StrCat("INSERT INTO sales SELECT k / 10, k, k % 10, k * 7 % 1000, ",
                               "repeat('n', 100) FROM generate_series(", first, ", ",
                               first + kAtOnce - 1, ") k"));
  }
  RunForReports(cluster, "ANALYZE");
}

// Returns for each report the rows of the node that reads most.
std::vector<uint64_t> BusiestInReports(size_t nodes) {
  constexpr size_t kShards = 24;
  ZonedCluster cluster(1ms, std::vector<std::string>(nodes, "us"));
  RunForReports(&cluster, "CREATE TABLE buyers (id int PRIMARY KEY, land int)");
  RunForReports(&cluster, absl::StrCat("SELECT count(isochron.split_at('buyers', i * ",
                                       kReportBuyers / kShards, ")) FROM generate_series(1, ",
                                       kShards - 1, ") i"));
  const std::string balanced =
      absl::StrCat("SELECT max(led) <= ", kShards / nodes + 2, " FROM (SELECT count(*) led ",
                   "FROM isochron.shards WHERE tables LIKE '%buyers%' GROUP BY leader) t");
  for (int tries = 0; tries < 120 && cluster.Ask(1, balanced) != "t"; ++tries)
    cluster.universe().RunFor(5s);
  EXPECT_EQ(cluster.Ask(1, balanced), "t") << nodes;
  LoadReportRows(&cluster);
  cluster.universe().RunFor(10s);

  std::vector<uint64_t> busiest;
  for (const ReportCase& report : kReportCases) {
    const ReportMeter meter(&cluster);
    EXPECT_EQ(cluster.Ask(1, report.text), report.result) << report.text;
    EXPECT_LT(meter.bytes(), kReportTableBytes / 15) << nodes << ": " << report.text;
    busiest.push_back(meter.RowsOfBusiest());
  }
  return busiest;
}

TEST(Reports, MoreNodesLeaveEachLessToReadAndLittleCrossesTheNetwork) {
  const std::vector<uint64_t> of_three = BusiestInReports(3);
  const std::vector<uint64_t> of_twelve = BusiestInReports(12);
  for (size_t i = 0; i < of_three.size(); ++i) {
    EXPECT_LT(of_three[i], kReportRows * 2 / 3) << kReportCases[i].text;
    EXPECT_LT(of_twelve[i], of_three[i] * 2 / 3) << kReportCases[i].text;
  }
}

// Node 1 leads the only shard of the tables, and node 3 leads the catalog.
class ReportsOfOneShard : public ::testing::Test {
 protected:
  ReportsOfOneShard() {
    cluster_.CreateTable("buyers (id int PRIMARY KEY, land int)", 1);
    cluster_.AwaitLeaders();
    LoadReportRows(&cluster_);
    cluster_.universe().RunFor(5s);
  }

  // Runs a report, and lets the fault happen when node 2 is sent a page.
  void ExpectResultDespite(const ReportCase& report, const std::function<void()>& fault) {
    ReportMeter meter(&cluster_);
    bool has_struck = false;
    meter.on_page = [&](NodeId node) {
      if (node == NodeId(2) && !std::exchange(has_struck, true)) fault();
    };
    const ZonedCluster::Answer answer = cluster_.Run(1, {report.text});
    EXPECT_EQ(answer.value, report.result) << answer.status;
    EXPECT_TRUE(has_struck);
    EXPECT_LT(answer.took, 1s);
  }

  ZonedCluster cluster_{1ms};
};

TEST_F(ReportsOfOneShard, FollowersShareTheRowsAndMayFail) {
  const ReportCase& join = kReportCases[4];
  {
    const ReportMeter meter(&cluster_);
    EXPECT_EQ(cluster_.Ask(1, join.text), join.result);
    for (const uint32_t node : {1, 2, 3}) EXPECT_GT(meter.RowsOf(node), 0U) << node;
  }
  cluster_.universe().RunFor(15s);
  ExpectResultDespite(
      join, [this] { cluster_.universe().Partition({{NodeId(1), NodeId(3)}, {NodeId(2)}}); });
  cluster_.universe().Heal();
  cluster_.universe().RunFor(15s);
  ExpectResultDespite(kReportCases[1], [this] { cluster_.world(2).Crash(); });
}

}  // namespace
}  // namespace simulation
