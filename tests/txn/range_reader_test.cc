// Tests the order, the limits, the position and the parallel pages of the range reader.
#include "txn/gateway/snapshots/range_reader.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "tests/txn/transaction_cluster.h"

namespace txn {
namespace {

// The rows are the letters from a to z, in three shards.
class RangeReaders : public testing::Test {
 protected:
  RangeReaders() {
    EXPECT_TRUE(cluster_.Await(4, gateway_->Run(&WriteLetters))->ok());
    snapshot_ = gateway_->BeginReadOnly({});
  }

  static runtime::Task<absl::Status> WriteLetters(Transaction* transaction) {
    for (char letter = 'a'; letter <= 'z'; ++letter) {
      CO_RETURN_IF_ERROR(transaction->Put(Key(1, letter), "row"));
    }
    co_return absl::OkStatus();
  }
  // Returns the keys of what a call returns.
  std::string Keys(runtime::Task<absl::StatusOr<RangeReader::Items>> call) {
    const RangeReader::Items rows = cluster_.Await(4, std::move(call))->value();
    std::string keys;
    for (const ScannedRow& row : rows) keys += row.key;
    return keys;
  }
  runtime::Task<absl::StatusOr<std::vector<ScanPage>>> ScanEach(std::vector<ScanQuery> queries) {
    widest_ = std::max(widest_, queries.size());
    std::vector<ScanPage> pages;
    for (ScanQuery& query : queries) {
      CO_ASSIGN_OR_RETURN(pages.emplace_back(), co_await snapshot_->Scan(std::move(query)));
    }
    co_return pages;
  }
  RangeReader InOrder(std::vector<ScanQuery> queries) {
    return {std::move(queries),
            {.read = std::bind_front(&RangeReaders::ScanEach, this), .later_rows = 2}};
  }

  TransactionCluster cluster_{1};
  Gateway* const gateway_ = cluster_.gateway(4);
  std::unique_ptr<ReadOnly> snapshot_;
  size_t widest_ = 0;
};

TEST_F(RangeReaders, GoOnAtThePositionOfAnother) {
  RangeReader first(snapshot_.get(), {.range = {"c", "t"}, .backward = true, .rows_max = 3});
  EXPECT_EQ(Keys(first.Next()), "srq");
  RangeReader second(NewestPages(gateway_), *first.position());
  EXPECT_EQ(Keys(second.All()), "ponmlkjihgfedc");
  EXPECT_TRUE(second.done() && !second.position());
}

TEST_F(RangeReaders, StopAtTheLimitOfTheRowsThatTheyKeep) {
  RangeReader vowels(snapshot_.get(), {.range = {}, .rows_max = 4});
  vowels.Keep([](const ScannedRow& row) { return row.key.find_first_of("aeiou") == 0; });
  vowels.Limit(3);
  EXPECT_EQ(Keys(vowels.All()), "aei");
  EXPECT_TRUE(vowels.done());
  RangeReader rest(snapshot_.get(), *vowels.position());
  EXPECT_EQ(Keys(rest.NextFilled()), "jklm");
}

TEST_F(RangeReaders, KeepTheOrderOfParallelPages) {
  RangeReader forward = InOrder({{.range = {"a", "x"}, .rows_max = 1}, {.range = {"y", ""}}});
  EXPECT_EQ(Keys(forward.All()), "abcdefghijklmnopqrstuvwyz");
  EXPECT_GT(widest_, 2U);
  RangeReader backward = InOrder({{{"m", "s"}, true, 1}, {{"b", "g"}, true, 1}});
  EXPECT_EQ(Keys(backward.All()), "rqponmfedcb");
}

TEST_F(RangeReaders, ReadAPageOfEachShardAtOnce) {
  RangeReader all =
      ReadShardsAtOnce(snapshot_.get(), gateway_->map(), {.range = {}, .rows_max = 5});
  EXPECT_EQ(Keys(all.Next()), "abcdehijklpqrst");
  EXPECT_EQ(Keys(all.All()), "fgmnouvwxyz");
}

}  // namespace
}  // namespace txn
