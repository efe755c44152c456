// Tests reads of the versions between two timestamps, across shards and pages (TX-CHANGES).
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/group.h"
#include "runtime/base/status_macros.h"
#include "storage/store/guards/key_order.h"
#include "tests/txn/transaction_cluster.h"
#include "txn/gateway/snapshots/range_reader.h"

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
    if (step % 8 == 0) cluster.RunFor(std::chrono::seconds(1));  // A checkpoint passes.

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

TEST(VersionScans, VisitOnlyTheWrittenKeysAlsoAfterARestart) {
  TransactionCluster cluster(1);
  const Timestamp after = cluster.Await(4, cluster.gateway(4)->Run(&WriteManyKeys))->value();
  for (size_t written = 1; written <= 4; ++written) {
    cluster.RunFor(std::chrono::seconds(1));
    const storage::KeyVersion version{"a7", {}, "new"};
    const Timestamp through =
        cluster.Await(4, cluster.gateway(4)->Run(std::bind_front(&WriteVersion, version)))->value();
    if (written > 1) cluster.world(cluster.AwaitLeader(1)).Restart();
    cluster.RunFor(std::chrono::seconds(15));
    const uint64_t before = storage::KeyComparisons();
    EXPECT_EQ(
        cluster.Await(4, ReadVersionPages(cluster.gateway(4), after, through))->value().size(),
        written);
    EXPECT_LT(storage::KeyComparisons() - before, 1500U);
  }
}

TEST(VersionScans, OfSeveralShardsSkipIdleOnesAndCarryLargeRows) {
  TransactionCluster cluster(1);
  Gateway* const gateway = cluster.gateway(4);
  const Timestamp first = cluster.Await(4, gateway->Run(&WriteManyKeys))->value();
  const auto count = [&](Timestamp after, Timestamp through) {
    const auto reads = gateway->BeginReadOnly(ReadBound::At(through));
    VersionReader reader =
        ReadShardsAtOnce(reads.get(), gateway->map(), {.ranges = {KeyRange()}, .after = after});
    return cluster.Await(4, reader.Count())->value();
  };
  cluster.RunFor(std::chrono::seconds(2));
  for (const int node : {1, 2, 3}) cluster.program(node)->client_work().jobs = 0;
  const auto applied_slots = [&cluster] {
    std::vector<storage::Slot> slots;
    for (const uint64_t group : {1, 2, 3}) {
      slots.push_back(
          cluster.program(1)->host()->FindGroup(storage::GroupId(group))->applied_state().slot);
    }
    return slots;
  };
  // A stream polls for windows that end at the present.
  const std::vector<storage::Slot> slots = applied_slots();
  for (int poll = 0; poll < 10; ++poll) {
    EXPECT_EQ(count(first, cluster.program(4)->truetime().Now().earliest), 0U);
    cluster.RunFor(std::chrono::milliseconds(100));
  }
  EXPECT_EQ(applied_slots(), slots);
  for (const int node : {1, 2, 3}) EXPECT_EQ(cluster.program(node)->client_work().jobs, 0);
  // The last row is too large to travel with others.
  Timestamp last = first;
  for (const Key& key : std::vector<Key>{"a", "i", "q"}) {
    const storage::KeyVersion large{key, {}, std::string(key == "q" ? 2'200'000 : 1'100'000, 'x')};
    last = cluster.Await(4, gateway->Run(std::bind_front(&WriteVersion, large)))->value();
  }
  EXPECT_EQ(count(first, last), 3U);
}

}  // namespace
}  // namespace txn
