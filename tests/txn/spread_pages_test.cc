// Tests which replicas serve the pages of a long scan. Each page counts its rows.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "tests/txn/transaction_cluster.h"
#include "txn/calls/row_program.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/snapshots/page_spreader.h"

namespace txn {
namespace {

using runtime::Task;
using ::testing::Each;
using ::testing::Ge;
using namespace std::chrono_literals;

// Returns one row, whose key has a byte for each row of the page.
class PaddedCount final : public RowProgram {
 public:
  explicit PaddedCount(size_t padding) : padding_(padding) {}
  static absl::StatusOr<RowProgramPtr> Read(absl::string_view bytes) {
    return std::make_shared<const PaddedCount>(std::stoul(std::string(bytes)));
  }
  std::unique_ptr<Pass> Begin() const override { return std::make_unique<Counter>(padding_); }
  std::string ToBytes() const override { return absl::StrCat(padding_); }

 private:
  struct Counter final : Pass {
    explicit Counter(size_t padding) : row{.key = {}, .value = std::string(padding, ' ')} {}
    void Add(absl::string_view, absl::string_view) override { row.key += '.'; }
    std::vector<ScannedRow> Finish() override { return {row}; }
    ScannedRow row;
  };

  const size_t padding_;
};

struct SpreadScan {
  int rounds = 12;
  size_t rows_max = PageSpreader::kLongPageRows;
  size_t padding = 0;
  bool locks = false;
};
constexpr int kSpreadWidth = 6;

Task<absl::Status> AddSpreadRow(std::string key, Transaction* transaction) {
  co_return transaction->Put(std::move(key), "value");
}

Task<absl::Status> ExpectSpreadPage(ReadOnly* reads, ScanQuery query, RowProgramPtr program,
                                    size_t rows) {
  CO_ASSIGN_OR_RETURN(const ScanPage page, co_await reads->ScanWith(std::move(query), program));
  EXPECT_EQ(page.rows.at(0).key.size(), rows);
  co_return absl::OkStatus();
}

// Reads the same range as each page. It must have `rows`.
Task<absl::Status> RunSpreadScan(Gateway* gateway, SpreadScan scan, size_t rows) {
  const auto program = std::make_shared<const PaddedCount>(scan.padding);
  const ScanQuery query{.range = {"a", "b"}, .rows_max = scan.rows_max};
  if (scan.locks) {
    const std::unique_ptr<Transaction> transaction = gateway->Begin();
    for (int round = 0; round < scan.rounds; ++round) {
      ReadQuery read{
          .scans = std::vector(kSpreadWidth, query), .at_once = true, .program = program};
      CO_ASSIGN_OR_RETURN(const ReadResult result, co_await transaction->Read(std::move(read)));
      for (const ScanPage& page : result.pages) EXPECT_EQ(page.rows.at(0).key.size(), rows);
    }
    co_return (co_await transaction->Commit()).status();
  }
  const std::unique_ptr<ReadOnly> reads = gateway->BeginReadOnly({});
  for (int round = 0; round < scan.rounds; ++round) {
    std::vector<Task<absl::Status>> pages;
    pages.reserve(kSpreadWidth);
    for (int i = 0; i < kSpreadWidth; ++i)
      pages.push_back(ExpectSpreadPage(reads.get(), query, program, rows));
    CO_RETURN_IF_ERROR(co_await AllOrFirstError(std::move(pages)));
  }
  co_return absl::OkStatus();
}

class SpreadPages : public ::testing::Test {
 protected:
  static constexpr int kPages = 72;
  static constexpr runtime::Duration kPageTime = 5ms;
  using Pages = std::array<int, 3>;  // Those of the leader, and of each follower.

  SpreadPages() : cluster_(1, Options()) {
    nodes_[0] = cluster_.AwaitLeader(1);
    nodes_[1] = cluster_.FollowerOf(1);
    nodes_[2] = cluster_.FollowerOf(1, nodes_[1]);
    for (const int node : nodes_) cluster_.program(node)->client_work().delay = kPageTime;
  }

  static TransactionClusterOptions Options() {
    TransactionClusterOptions options{.universe = {.buggify = false}};
    options.shards.programs = &PaddedCount::Read;
    return options;
  }

  // Commits one more row, and scans at once from `node`.
  Pages Scan(int node, SpreadScan scan = {}) {
    const auto add = std::bind_front(AddSpreadRow, absl::StrCat("a", ++rows_));
    EXPECT_TRUE(cluster_.Await(node, cluster_.gateway(node)->Run(add))->ok());
    for (const int one : nodes_) {
      if (cluster_.IsOpen(one)) cluster_.program(one)->client_work().jobs = 0;
    }
    const auto began = cluster_.universe().now();
    EXPECT_EQ(cluster_.Await(node, RunSpreadScan(cluster_.gateway(node), scan, rows_)),
              absl::OkStatus());
    took_ = cluster_.universe().now() - began;
    Pages pages{};
    for (size_t i = 0; i < pages.size(); ++i) {
      if (cluster_.IsOpen(nodes_[i])) pages[i] = cluster_.program(nodes_[i])->client_work().jobs;
    }
    return pages;
  }
  runtime::NodeId IdOf(size_t replica) { return cluster_.world(nodes_[replica]).node(); }

  TransactionCluster cluster_;
  std::array<int, 3> nodes_{};
  size_t rows_ = 0;
  runtime::Duration took_{};  // In simulated time.
};

TEST_F(SpreadPages, AllReplicasShareAScanOfThePresent) {
  for (const int gateway : {nodes_[0], nodes_[1], 4}) {
    const Pages pages = Scan(gateway);
    EXPECT_THAT(pages, Each(Ge(kPages / 6))) << gateway;
    EXPECT_EQ(pages[0] + pages[1] + pages[2], kPages);
  }
}

TEST_F(SpreadPages, AScanUnderLocksIsSharedToo) {
  EXPECT_THAT(Scan(4, {.locks = true}), Each(Ge(kPages / 6)));
}

TEST_F(SpreadPages, AShortScanStaysAtTheLeader) {
  EXPECT_EQ(Scan(nodes_[0], {.rows_max = 4096}), (Pages{kPages, 0, 0}));
}

TEST_F(SpreadPages, LargeOutputComesFromTheOwnReplica) {
  const SpreadScan large{.padding = 2 * PageSpreader::kSentBytesMax};
  EXPECT_GE(Scan(nodes_[0], large)[0], kPages - kSpreadWidth);
  EXPECT_GE(Scan(nodes_[1], large)[1], kPages - kSpreadWidth);
  EXPECT_THAT(Scan(4, large), Each(Ge(kPages / 6)));
}

TEST_F(SpreadPages, ADistantReplicaGetsNoPage) {
  cluster_.gateway(4)->SetDistant({IdOf(2)});
  const Pages pages = Scan(4);
  EXPECT_GE(pages[1], kPages / 4);
  EXPECT_EQ(pages[2], 0);
}

TEST_F(SpreadPages, ASlowReplicaGetsFewPages) {
  cluster_.program(nodes_[2])->client_work().delay = 10 * kPageTime;
  const Pages pages = Scan(4);
  EXPECT_LE(pages[2], 2);
  EXPECT_GE(pages[1], kPages / 4);
}

TEST_F(SpreadPages, ADeadFollowerDelaysOneRound) {
  cluster_.world(nodes_[2]).Crash();
  EXPECT_GE(Scan(4)[1], kPages / 4);
  EXPECT_LT(took_, 400ms);
}

TEST_F(SpreadPages, ASilentFollowerDelaysOneRound) {
  cluster_.universe().Partition({{IdOf(0), IdOf(1), runtime::NodeId(4)}, {IdOf(2)}});
  EXPECT_GE(Scan(4)[1], kPages / 4);
  EXPECT_LT(took_, 400ms);
}

// It answers the gateway, but lacks the newest row.
TEST_F(SpreadPages, AFollowerThatMissesEntriesServesNothing) {
  cluster_.universe().wire().Clog(IdOf(0), IdOf(2), 5s);
  const Pages pages = Scan(4);
  EXPECT_EQ(pages[2], 0);
  EXPECT_LT(took_, 200ms);
}

}  // namespace
}  // namespace txn
