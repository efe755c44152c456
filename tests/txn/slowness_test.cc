// Slow replicas and stalled gateways only delay a transaction (TX-PATIENT, TX-ALIVE).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/simulated/memory_scratch.h"
#include "tests/txn/shard_calls.h"
#include "tests/txn/transaction_cluster.h"
#include "tests/walk_seeds.h"

namespace txn {
namespace {

using namespace std::chrono_literals;
using runtime::Task;

// A cluster with the timeouts of a real node, in which transactions of 100 rows are large.
class BusyCluster {
 public:
  explicit BusyCluster(uint64_t seed, size_t write_bytes_max = 2000)
      : cluster_(seed, Options(&scratch_, write_bytes_max)) {}

  TransactionCluster* operator->() { return &cluster_; }
  TransactionCluster* get() { return &cluster_; }

  template <typename T>
  T Await(Task<T> task, int node = 4) {
    return cluster_.Await(node, std::move(task)).value();
  }
  Transaction* Begin(int node = 4) { return Await(BeginOn(node), node); }
  absl::Status Store(const Key& key, const std::string& value, int node = 4) {
    Transaction* const writer = Begin(node);
    RETURN_IF_ERROR(writer->Put(key, value));
    return Await(writer->Commit(), node).status();
  }
  void SlowDownScans(runtime::Duration delay) {
    for (int node = 1; node <= 3; ++node) cluster_.program(node)->client_work().delay = delay;
  }
  int Scans() {
    int scans = 0;
    for (int node = 1; node <= 3; ++node) scans += cluster_.program(node)->client_work().jobs;
    return scans;
  }

 private:
  static TransactionClusterOptions Options(simulated::MemoryScratch* scratch, size_t write_bytes) {
    TransactionClusterOptions options{.universe = {.buggify = false}};
    options.shards.participant.silence_max = 3s;
    options.gateway.keep_alive_every = 500ms;
    options.gateway.write_bytes_max = write_bytes;
    options.gateway.scratch = scratch;
    return options;
  }
  Task<Transaction*> BeginOn(int node) {
    std::unique_ptr<Transaction> transaction = cluster_.gateway(node)->Begin();
    Transaction* const begun = transaction.get();
    cluster_.Begin(node, BeOwner(std::move(transaction)));
    co_return begun;
  }

  simulated::MemoryScratch scratch_;
  TransactionCluster cluster_;
};

enum class ScanKind : uint8_t { kLocking, kNewest, kSnapshot };

Task<absl::StatusOr<ScanPage>> ScanBy(Gateway* gateway, ScanKind kind, ScanQuery query) {
  if (kind == ScanKind::kLocking) {
    const std::unique_ptr<Transaction> transaction = gateway->Begin();
    co_return co_await transaction->Scan(query, LockMode::kShared);
  }
  const auto reads = gateway->BeginReadOnly({.single = kind == ScanKind::kNewest});
  co_return co_await reads->Scan(query);
}

TEST(SlownessWalkTest, AScanMayTakeLongerThanATry) {
  tests::WalkSeeds(12, [](uint64_t seed) -> std::string {
    BusyCluster cluster(seed);
    // A scan of a few rows runs on the loop, where it cannot be slowed down.
    constexpr size_t kRows = 300;
    Transaction* const writer = cluster.Begin();
    for (size_t i = 0; i < kRows; ++i) {
      if (!writer->Put(absl::StrCat("a", i), "1").ok()) return "a row was not written";
    }
    if (!cluster.Await(writer->Commit()).ok()) return "the rows were not committed";
    const int scans_before = cluster.Scans();
    cluster.SlowDownScans(2100ms + static_cast<int64_t>(seed % 7) * 1s);
    const int node = static_cast<int>(seed % 4) + 1;
    const auto kind = static_cast<ScanKind>(seed % 3);
    const auto page = cluster.Await(ScanBy(cluster->gateway(node), kind, {{"a", "b"}}), node);
    if (cluster.Scans() == scans_before) return "the scan was not slowed down";
    if (page.ok() && page->rows.size() == kRows) return "";
    return absl::StrCat("TX-PATIENT: a slow scan ended with ", page.status().ToString());
  });
}

TEST(SlownessTest, AScanPassesDeletedRowsInPagesAndOffTheLoop) {
  BusyCluster cluster(1, /*write_bytes_max=*/3 << 20);
  for (const ScanKind kind : {ScanKind::kLocking, ScanKind::kNewest, ScanKind::kSnapshot}) {
    for (const bool backward : {false, true}) {
      // Deleting the rows again makes the stores forget that they are dead (TX-DEAD-KEYS).
      Transaction* const writer = cluster.Begin();
      for (int i = 0; i < 17'000; ++i) ASSERT_TRUE(writer->Delete(absl::StrCat("b", i)).ok());
      ASSERT_TRUE(writer->Put("a", "first").ok() && writer->Put("c", "last").ok());
      ASSERT_EQ(cluster.Await(writer->Commit()).status(), absl::OkStatus());
      const int before = cluster.Scans();
      const ScanQuery query{backward ? KeyRange{"a", "c"} : KeyRange{"b", "d"}, backward, 1};
      const ScanPage page = cluster.Await(ScanBy(cluster->gateway(4), kind, query)).value();
      ASSERT_EQ(page.rows.size(), 1u);
      EXPECT_EQ(page.rows[0].value, backward ? "first" : "last");
      const int after = cluster.Scans();
      EXPECT_GE(after - before, 2);
      if (kind == ScanKind::kSnapshot) continue;  // Another replica may serve the next one.
      EXPECT_EQ(cluster.Await(ScanBy(cluster->gateway(4), kind, query)).value().rows.size(), 1u);
      EXPECT_EQ(cluster.Scans(), after);
    }
  }
}

// Stalls the gateway of a large transaction that has read "a", before or after it stages its parts.
absl::Status CommitAfterStall(uint64_t seed, bool staged, bool overwritten) {
  BusyCluster cluster(seed);
  Transaction* const large = cluster.Begin();
  RETURN_IF_ERROR(cluster.Await(large->Get({"a"}, LockMode::kShared)).status());
  for (int i = 0; i < 100; ++i) {
    RETURN_IF_ERROR(large->Put(absl::StrCat(i % 2 == 0 ? "b" : "m", i), "1"));
  }
  if (staged) RETURN_IF_ERROR(cluster.Await(large->Flush()));
  cluster->world(4).Pause();
  cluster->RunFor(4s + static_cast<int64_t>(seed % 5) * 10s);
  RETURN_IF_ERROR(cluster.Store(overwritten ? "a" : "z", "other", 1));
  cluster->world(4).Resume();
  cluster->RunFor(static_cast<int64_t>(seed % 3) * 400ms);
  RETURN_IF_ERROR(cluster.Await(large->Commit()).status());
  ASSIGN_OR_RETURN(const ScanPage page,
                   cluster.Await(cluster.Begin()->Scan({{"b", "n"}}, kNoLock)));
  return page.rows.size() == 100 ? absl::OkStatus() : absl::DataLossError("rows are missing");
}

TEST(SlownessWalkTest, ALargeTransactionOutlivesTheSilenceOfItsGateway) {
  tests::WalkSeeds(8, [](uint64_t seed) -> std::string {
    const bool overwritten = seed / 2 % 2 == 1;
    const absl::Status end = CommitAfterStall(seed, /*staged=*/seed % 2 == 1, overwritten);
    if (overwritten ? absl::IsAborted(end) : end.ok()) return "";
    return absl::StrCat("TX-ALIVE: after a stall, a large commit ended with ", end.ToString());
  });
}

TEST(SlownessWalkTest, ALateRequestDoesNotReviveExpiredLocks) {
  tests::WalkSeeds(4, [](uint64_t seed) -> std::string {
    BusyCluster cluster(seed);
    ShardCalls calls(cluster.get());
    Caller reader = calls.Begin();
    Caller duplicate = reader;
    if (!calls.LockKey(&reader, 1, "a", LockMode::kShared).ok()) return "no lock was granted";
    cluster->RunFor(4s);
    if (!cluster.Store("a", "other").ok()) return "the silent reader kept its lock";
    if (!calls.LockKey(&duplicate, 1, "b").ok()) return "the transaction cannot come back";
    const absl::Status committed = calls.Commit(reader, 1, {Put("b", "1")}).status();
    return absl::IsAborted(committed) ? "" : "TX-EPOCH: a transaction committed on a stale read";
  });
}

TEST(SlownessTest, ASmallTransactionLearnsWhyItLostItsLocks) {
  BusyCluster cluster(1);
  Transaction* const small = cluster.Begin();
  ASSERT_TRUE(cluster.Await(small->Get({"a"}, LockMode::kShared)).ok());
  cluster->world(4).Pause();
  cluster->RunFor(4s);
  ASSERT_EQ(cluster.Store("a", "other", 1), absl::OkStatus());
  cluster->world(4).Resume();
  EXPECT_THAT(
      cluster.Await(small->Get({"b"}, LockMode::kShared)).status().ToString(),
      testing::ContainsRegex("ABORTED: .* sent no keep-alive.*; another transaction wrote"));
}

}  // namespace
}  // namespace txn
