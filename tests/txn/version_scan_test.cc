// Tests reads of the versions between two timestamps, across shards and pages (TX-CHANGES).
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/status_macros.h"
#include "storage/store/key_order.h"
#include "tests/txn/transaction_cluster.h"

namespace txn {
namespace {

using runtime::Task;
using KeyVersions = std::vector<storage::KeyVersion>;

Task<absl::Status> WriteVersion(storage::KeyVersion version, Transaction* transaction) {
  co_return version.value ? transaction->Put(version.key, *version.value)
                          : transaction->Delete(version.key);
}

Task<absl::StatusOr<KeyVersions>> ReadVersionPages(Gateway* gateway, Timestamp after,
                                                   Timestamp through) {
  const auto reads = gateway->BeginReadOnly(ReadBound::At(through));
  std::optional<storage::VersionQuery> query = storage::VersionQuery{
      .ranges = {{"a", "b"}, {"c", ""}}, .after = after, .with_previous = true, .rows_max = 2};
  KeyVersions all;
  while (query) {
    CO_ASSIGN_OR_RETURN(storage::VersionPage page, co_await reads->ScanVersions(*query));
    all.insert(all.end(), page.versions.begin(), page.versions.end());
    query = page.rest;
  }
  co_return all;
}

TEST(VersionScans, ReturnEachVersionOfTheWindowOnce) {
  TransactionCluster cluster(1);
  runtime::Random random(1);
  KeyVersions written;
  std::map<Key, std::optional<std::string>> rows;
  for (int step = 0; step < 60; ++step) {
    storage::KeyVersion next{Key(1, "aaabckz"[random.Uniform(0, 6)]), {}};
    if (random.Chance(0.7)) next.value = std::to_string(step);
    next.previous = std::exchange(rows[next.key], next.value);
    next.timestamp =
        cluster.Await(1, cluster.gateway(1)->Run(std::bind_front(&WriteVersion, next)))->value();
    written.push_back(next);
    if (step < 20) continue;  // The replicas record no keys before the first read.

    const auto last = written.begin() + random.Uniform(0, step);
    const auto first = written.begin() + random.Uniform(0, last - written.begin());
    KeyVersions expected(first + 1, last + 1);
    std::erase_if(expected, [](const auto& version) { return version.key == "b"; });
    std::ranges::sort(expected, {}, [](const storage::KeyVersion& version) {
      return std::pair(version.key, -version.timestamp.nanoseconds());
    });
    for (const int node : {1, 4}) {  // Node 4 has no replica.
      const auto read = cluster.Await(
          node, ReadVersionPages(cluster.gateway(node), first->timestamp, last->timestamp));
      ASSERT_EQ(read->value(), expected) << "step " << step << ", node " << node;
    }
  }
}

Task<absl::Status> WriteManyKeys(Transaction* transaction) {
  for (int i = 0; i < 5000; ++i) CO_RETURN_IF_ERROR(transaction->Put("a" + std::to_string(i), ""));
  co_return absl::OkStatus();
}

TEST(VersionScans, OfAPollingReaderVisitOnlyTheWrittenKeys) {
  TransactionCluster cluster(1);
  Gateway* const gateway = cluster.gateway(1);
  Timestamp after = cluster.Await(1, gateway->Run(&WriteManyKeys))->value();
  std::vector<uint64_t> comparisons;
  for (int poll = 0; poll < 5; ++poll) {
    const storage::KeyVersion version{"a7", {}, "new"};
    const Timestamp through =
        cluster.Await(1, gateway->Run(std::bind_front(&WriteVersion, version)))->value();
    const uint64_t before = storage::KeyComparisons();
    EXPECT_EQ(cluster.Await(1, ReadVersionPages(gateway, after, through))->value().size(), 1U);
    comparisons.push_back(storage::KeyComparisons() - before);
    after = through;
  }
  EXPECT_GT(comparisons.front(), 5000U);
  EXPECT_LT(comparisons.back(), 500U);
}

}  // namespace
}  // namespace txn
