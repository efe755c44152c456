// Tests row programs on local and remote replicas, in scans across several shards.
#include "txn/calls/row_program.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "tests/txn/transaction_cluster.h"

namespace txn {
namespace {

using runtime::Task;
using ::testing::ElementsAre;

// A program that keeps the rows with a given value, and reports how many rows it examined.
class KeepValue final : public RowProgram {
 public:
  explicit KeepValue(std::string value) : value_(std::move(value)) {}

  static absl::StatusOr<RowProgramPtr> Read(absl::string_view bytes) {
    return std::make_shared<const KeepValue>(std::string(bytes));
  }

  std::unique_ptr<Pass> Begin() const override { return std::make_unique<Keeper>(value_); }
  std::string ToBytes() const override { return value_; }

 private:
  struct Keeper final : Pass {
    explicit Keeper(std::string value) : wanted(std::move(value)) {}
    void Add(absl::string_view key, absl::string_view value) override {
      ++count;
      if (value == wanted) rows.push_back({Key(key), wanted});
    }
    std::vector<ScannedRow> Finish() override {
      rows.push_back({"", absl::StrCat("of ", count)});
      return rows;
    }

    std::string wanted;
    std::vector<ScannedRow> rows;
    size_t count = 0;
  };

  const std::string value_;
};

Task<absl::Status> PutAll(Transaction* transaction) {
  for (const char* const key : {"a", "b", "c", "k", "l", "z"}) {
    CO_RETURN_IF_ERROR(transaction->Put(key, *key < 'c' ? "small" : "large"));
  }
  co_return absl::OkStatus();
}

// Scans to the end and returns each page as text.
Task<absl::StatusOr<std::vector<std::string>>> ScanAll(Gateway* gateway, std::string value,
                                                       bool backward, size_t rows_max) {
  const std::unique_ptr<ReadOnly> reads = gateway->BeginReadOnly({});
  const auto program = std::make_shared<const KeepValue>(value);
  std::optional<KeyRange> left = KeyRange{"a", ""};
  std::vector<std::string> pages;
  while (left) {
    CO_ASSIGN_OR_RETURN(ScanPage page,
                        co_await reads->ScanWith(
                            {.range = *left, .backward = backward, .rows_max = rows_max}, program));
    std::string& text = pages.emplace_back();
    for (const ScannedRow& row : page.rows)
      absl::StrAppend(&text, row.key, row.key.empty() ? "" : " ");
    absl::StrAppend(&text, page.rows.back().value);
    left = std::move(page.rest);
  }
  co_return pages;
}

// Returns the keys of the large rows, as a transaction sees them.
Task<absl::StatusOr<std::string>> LargeKeys(Transaction* transaction, bool backward) {
  const auto program = std::make_shared<const KeepValue>("large");
  std::string keys;
  for (std::optional<KeyRange> left = KeyRange{"a", ""}; left;) {
    ReadQuery query{.scans = {{.range = *left, .backward = backward, .rows_max = 2}},
                    .at_once = true,
                    .program = program};
    CO_ASSIGN_OR_RETURN(ReadResult read, co_await transaction->Read(std::move(query)));
    for (const ScannedRow& row : read.pages[0].rows) keys += row.key;
    left = std::move(read.pages[0].rest);
  }
  co_return keys;
}

Task<absl::Status> ScanAroundOwnWrites(Transaction* transaction) {
  EXPECT_EQ((co_await LargeKeys(transaction, false)).value_or("error"), "cklz");
  CO_RETURN_IF_ERROR(transaction->Delete("k"));
  CO_RETURN_IF_ERROR(transaction->Put("m", "large"));
  EXPECT_EQ((co_await LargeKeys(transaction, false)).value_or("error"), "clmz");
  EXPECT_EQ((co_await LargeKeys(transaction, true)).value_or("error"), "zmlc");
  co_return absl::OkStatus();
}

// An older transaction inserts a row between two scans. Returns the result of the second.
Task<absl::StatusOr<std::string>> ScanAroundAnInsert(Gateway* gateway) {
  const std::unique_ptr<Transaction> older = gateway->Begin();
  CO_RETURN_IF_ERROR((co_await LargeKeys(older.get(), false)).status());
  const std::unique_ptr<Transaction> reader = gateway->Begin();
  EXPECT_EQ((co_await LargeKeys(reader.get(), false)).value_or("error"), "cklz");
  CO_RETURN_IF_ERROR(older->Put("d", "large"));
  EXPECT_TRUE((co_await older->Commit()).ok());
  co_return co_await LargeKeys(reader.get(), false);
}

class RowPrograms : public ::testing::TestWithParam<int> {
 protected:
  RowPrograms() : cluster_(1, Options()) {
    const auto written = cluster_.Await(1, cluster_.gateway(1)->Run(&PutAll));
    CHECK(written && written->ok()) << written->status();
  }

  static TransactionClusterOptions Options() {
    TransactionClusterOptions options;
    options.shards.programs = &KeepValue::Read;
    return options;
  }

  absl::StatusOr<std::vector<std::string>> Scan(std::string value, bool backward, size_t rows_max) {
    return *cluster_.Await(
        GetParam(), ScanAll(cluster_.gateway(GetParam()), std::move(value), backward, rows_max));
  }

  TransactionCluster cluster_;
};

TEST_P(RowPrograms, ReturnTheirResultsPageByPage) {
  EXPECT_THAT(*Scan("small", false, 100), ElementsAre("a b of 3", "of 2", "of 1"));
  // A full page may be followed by an empty one, because the scan does not look ahead.
  EXPECT_THAT(*Scan("small", false, 2), ElementsAre("a b of 2", "of 1", "of 2", "of 0", "of 1"));
  EXPECT_THAT(*Scan("large", true, 2), ElementsAre("z of 1", "l k of 2", "of 0", "c of 2", "of 1"));
}

TEST_P(RowPrograms, SeeTheWritesOfTheirTransaction) {
  const auto done =
      cluster_.Await(GetParam(), cluster_.gateway(GetParam())->Run(&ScanAroundOwnWrites));
  EXPECT_TRUE(done && done->ok());
}

// Node 4 has no replica.
INSTANTIATE_TEST_SUITE_P(AtNode, RowPrograms, ::testing::Values(1, 4));

TEST(RowProgramWalks, ShowNoPhantomsToATransaction) {
  for (int seed = 1; seed <= TransactionCluster::kNodes; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    TransactionClusterOptions options = WoundWait();
    options.shards.programs = &KeepValue::Read;
    TransactionCluster cluster(seed, options);
    const int node = seed;
    ASSERT_TRUE(cluster.Await(node, cluster.gateway(node)->Run(&PutAll)).value().ok());
    const auto second = cluster.Await(node, ScanAroundAnInsert(cluster.gateway(node))).value();
    const std::string anomaly = second.ok() ? "TX-LOCKED-SNAPSHOT: a scan saw " + *second : "";
    ASSERT_EQ(anomaly, "");
    EXPECT_TRUE(absl::IsAborted(second.status())) << second.status();
  }
}

TEST(RowProgramsOfOtherNodes, AreRefusedIfTheyCannotBeDecoded) {
  TransactionCluster cluster(1);
  const auto scanned = cluster.Await(4, ScanAll(cluster.gateway(4), "small", false, 10));
  ASSERT_TRUE(scanned);
  EXPECT_FALSE(scanned->ok());
}

}  // namespace
}  // namespace txn
