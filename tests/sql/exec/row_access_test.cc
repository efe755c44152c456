// Tests RowAccess in transactions and snapshots of a simulated cluster, whose three shards are
// split at the keys "h" and "p".
#include "sql/engine/exec/row_access.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "tests/txn/transaction_cluster.h"

namespace sql {
namespace {

using runtime::Task;
using ::testing::Optional;

// Formats the rows of each range, for example "a=1 k=1, q=1".
Task<std::string> ShowEach(RowAccess* rows, std::vector<txn::KeyRange> ranges) {
  std::vector<txn::ScanQuery> queries;
  for (txn::KeyRange& range : ranges) queries.push_back({.range = std::move(range)});
  absl::StatusOr<std::vector<txn::ScanPage>> pages =
      co_await rows->ScanEach(std::move(queries), RowLock::kShared, nullptr);
  if (!pages.ok()) co_return std::string(pages.status().message());
  // A page may end at the end of a shard.
  for (txn::ScanPage& page : *pages) {
    while (page.rest) {
      const txn::ScanQuery query{.range = *page.rest};
      absl::StatusOr<txn::ScanPage> more = co_await rows->Scan(query, RowLock::kShared);
      if (!more.ok()) co_return std::string(more.status().message());
      page.rows.insert(page.rows.end(), more->rows.begin(), more->rows.end());
      page.rest = more->rest;
    }
  }
  co_return absl::StrJoin(*pages, ", ", [](std::string* out, const txn::ScanPage& page) {
    absl::StrAppend(out, absl::StrJoin(page.rows, " ", [](std::string* text, const auto& row) {
                      absl::StrAppend(text, row.key, "=", row.value);
                    }));
  });
}

const std::vector<txn::KeyRange> kRanges = {{"q", "z"}, {"a", "l"}, {"b", "c"}, {"k", "l"}};

Task<std::string> WriteAndShow(txn::Gateway* gateway) {
  const std::unique_ptr<txn::Transaction> transaction = gateway->Begin();
  TransactionRows rows(transaction.get());
  for (const char* const key : {"a", "k", "q"}) {
    const absl::Status put = rows.Put(key, "1");
    if (!put.ok()) co_return std::string(put.message());
  }
  std::string shown = co_await ShowEach(&rows, kRanges);
  co_return (co_await transaction->Commit()).ok() ? shown : "not committed";
}

Task<std::string> ShowSnapshot(txn::Gateway* gateway) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({});
  SnapshotRows rows(reads.get());
  EXPECT_TRUE(HasState(rows.Put("a", "2"), sqlstate::kReadOnlyTransaction));
  EXPECT_TRUE(HasState(rows.Delete("a"), sqlstate::kReadOnlyTransaction));
  co_return co_await ShowEach(&rows, kRanges);
}

TEST(RowAccess, ScansManyRangesOverAllShards) {
  txn::TransactionCluster cluster(1);
  const std::string shown = "q=1, a=1 k=1, , k=1";
  EXPECT_THAT(cluster.Await(4, WriteAndShow(cluster.gateway(4))), Optional(shown));
  EXPECT_THAT(cluster.Await(1, ShowSnapshot(cluster.gateway(1))), Optional(shown));
}

}  // namespace
}  // namespace sql
