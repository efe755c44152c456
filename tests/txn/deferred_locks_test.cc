// Tests the reads that a follower's node serves itself: those that defer their locks (TX-DEFER),
// and those of rows that the transaction keeps (TX-LOCK-LATER).
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/sleep.h"
#include "tests/txn/call_counter.h"
#include "tests/txn/transaction_cluster.h"
#include "tests/walk_seeds.h"

namespace txn {
namespace {

using namespace std::chrono_literals;
using runtime::Task;

// The keys "rows0" to "rows9" are one table of shard 3. `node` has a follower of it.
class FollowerSeat {
 public:
  explicit FollowerSeat(uint64_t seed = 1, CalmOptions calm = {.quiet_reads = 3})
      : cluster(seed, {.universe = {.buggify = false}, .gateway = {.calm = calm}}) {
    for (const char* const key : {"rows0", "rows1", "rows2", "rows3"}) Store(key, "0");
    cluster.RunFor(calm.version_age + 1s);
    for (int i = 0; i < calm.quiet_reads; ++i) {
      Transaction* const learner = Begin();
      EXPECT_EQ(Read(learner, "rows0"), "0");
      Commit(learner);
    }
  }

  template <typename T>
  T Await(Task<T> task) {
    return cluster.Await(node, std::move(task)).value();
  }
  Transaction* Begin(TransactionOptions options = {.defers_locks = true}) {
    return Await(BeginHere(std::move(options)));
  }
  // Returns the value, "none", or "aborted".
  std::string Read(Transaction* transaction, Key key, LockMode mode = LockMode::kShared) {
    const absl::StatusOr<ReadResult> read = Await(transaction->Read(
        {.keys = {std::move(key)}, .lock = mode, .lock_is_optional = mode == LockMode::kShared}));
    return read.ok() ? read->values[0].value_or("none") : Failure(read.status());
  }
  // Returns the values one after another, or "aborted".
  std::string Scan(Transaction* transaction, ScanQuery query) {
    const absl::StatusOr<ReadResult> read =
        Await(transaction->Read({.scans = {std::move(query)}, .lock_is_optional = true}));
    if (!read.ok()) return Failure(read.status());
    std::string values;
    for (const ScannedRow& row : read->pages[0].rows) values += row.value;
    return values;
  }
  // Returns a transaction that has locked "rows0", and has read "rows1" without its lock.
  Transaction* BeginRun() {
    Transaction* const transaction = Begin();
    EXPECT_EQ(Read(transaction, "rows0"), "0");
    EXPECT_EQ(Read(transaction, "rows1"), "0");
    return transaction;
  }
  bool Commit(Transaction* transaction) {
    const bool committed = Await(transaction->Commit()).ok();
    cluster.RunFor(10ms);
    return committed;
  }
  void Store(Key key, std::string value) {
    Transaction* const writer = Begin();
    EXPECT_EQ(writer->Put(std::move(key), std::move(value)), absl::OkStatus());
    EXPECT_TRUE(Commit(writer));
  }
  bool IsLocked(Key key) {
    Transaction* const rival = Begin();
    const bool granted = Await(TryLock(rival, {std::move(key)}, LockMode::kExclusive)).value()[0];
    Commit(rival);
    return !granted;
  }

  TransactionCluster cluster;
  const int leader = cluster.AwaitLeader(3);
  const int node = cluster.FollowerOf(3);

 private:
  static std::string Failure(const absl::Status& error) {
    EXPECT_TRUE(absl::IsAborted(error)) << error;
    return "aborted";
  }
  Task<Transaction*> BeginHere(TransactionOptions options) {
    std::unique_ptr<Transaction> transaction = cluster.gateway(node)->Begin(std::move(options));
    Transaction* const kept = transaction.get();
    cluster.Begin(node, BeOwner(std::move(transaction)));
    co_return kept;
  }
};

TEST(DeferredLocksTest, ARunCostsItsFirstReadAndTheRelease) {
  FollowerSeat seat;
  CallCounter calls(&seat.cluster.universe(), seat.node);
  for (const char* const from : {"the store", "the cache"}) {
    Transaction* const reader = seat.BeginRun();
    EXPECT_EQ(seat.Read(reader, "rows7"), "none");
    EXPECT_EQ(seat.Scan(reader, {.range = {"rows2", "rows9"}}), "00");
    EXPECT_TRUE(seat.Commit(reader));
    EXPECT_EQ(calls.Take(), 2) << from;
  }
}

TEST(DeferredLocksTest, NeedAnOptionAFirstAttemptAndLevel3) {
  FollowerSeat seat;
  const auto locks = [&seat](TransactionOptions options) {
    Transaction* const reader = seat.Begin(std::move(options));
    seat.Read(reader, "rows0");
    seat.Read(reader, "rows1");
    const bool locked = seat.IsLocked("rows1");
    EXPECT_TRUE(seat.Commit(reader));
    return locked;
  };
  EXPECT_FALSE(locks({.defers_locks = true}));
  EXPECT_TRUE(locks({}));
  EXPECT_TRUE(locks({.age = seat.Begin()->age(), .defers_locks = true}));
  seat.cluster.world(seat.node).level().Set(runtime::Level::k2);
  EXPECT_TRUE(locks({.defers_locks = true}));
}

TEST(DeferredLocksTest, ARecentVersionMakesTheTableLockAgain) {
  FollowerSeat seat;
  seat.Store("rows2", "1");
  Transaction* const first = seat.BeginRun();
  EXPECT_EQ(seat.Read(first, "rows2"), "1");
  EXPECT_TRUE(seat.IsLocked("rows1"));
  EXPECT_TRUE(seat.Commit(first));
  seat.BeginRun();
  EXPECT_TRUE(seat.IsLocked("rows1"));
}

TEST(DeferredLocksTest, AreTakenByAnotherKindOfReadByConfirmationAndAfterAPause) {
  FollowerSeat seat;
  for (int way = 0; way < 3; ++way) {
    Transaction* const reader = seat.BeginRun();
    EXPECT_EQ(seat.Scan(reader, {.range = {"rows5", "rows9"}}), "");
    EXPECT_FALSE(seat.IsLocked("rows1"));
    if (way == 0) EXPECT_EQ(seat.Read(reader, "rows3", LockMode::kExclusive), "0");
    if (way == 1) EXPECT_EQ(seat.Await(reader->ConfirmReads()), absl::OkStatus());
    if (way == 2) seat.cluster.RunFor(1s);
    EXPECT_TRUE(seat.IsLocked("rows1")) << way;
    EXPECT_TRUE(seat.IsLocked("rows6")) << way;
    EXPECT_EQ(reader->Put("rows4", "0"), absl::OkStatus());
    EXPECT_TRUE(seat.Commit(reader)) << way;
  }
}

TEST(DeferredLocksTest, ATransactionWithoutWritesCommitsBeforeAChange) {
  FollowerSeat seat;
  Transaction* const reader = seat.BeginRun();
  seat.Store("rows1", "1");
  const runtime::Timestamp committed = seat.Await(reader->Commit()).value();
  const auto snapshot = seat.cluster.gateway(seat.node)->BeginReadOnly(ReadBound::At(committed));
  EXPECT_EQ(seat.Await(snapshot->Get({"rows1"})).value(), Values{"0"});
}

TEST(DeferredLocksTest, AChangeAbortsAWriterAndPausesTheTable) {
  for (const char* const changed : {"rows1", "rows6"}) {
    FollowerSeat seat(1, {.quiet_reads = 0, .version_age = 0s});
    Transaction* const first = seat.BeginRun();
    EXPECT_EQ(seat.Scan(first, {.range = {"rows5", "rows9"}}), "");
    seat.Store(changed, "0");
    EXPECT_EQ(first->Put("rows4", "0"), absl::OkStatus());
    EXPECT_FALSE(seat.Commit(first)) << changed;
    seat.cluster.RunFor(5s);
    seat.BeginRun();
    EXPECT_TRUE(seat.IsLocked("rows1")) << changed;
  }
}

TEST(DeferredLocksTest, AScanReliesOnlyOnTheKeysThatItHasPassed) {
  FollowerSeat seat;
  Transaction* const writer = seat.BeginRun();
  EXPECT_EQ(seat.Scan(writer, {.range = {"rows2", "rows9"}, .rows_max = 1}), "0");
  seat.Store("rows8", "1");
  EXPECT_EQ(writer->Put("rows4", "0"), absl::OkStatus());
  EXPECT_TRUE(seat.Commit(writer));
}

TEST(KeptRowsTest, ARowUnderAGuardedWriteLockIsNotFetchedAgain) {
  FollowerSeat seat;
  CallCounter calls(&seat.cluster.universe(), seat.node);
  Transaction* const writer = seat.Begin();
  EXPECT_EQ(seat.Read(writer, "rows1", LockMode::kDelete), "0");
  EXPECT_EQ(seat.Read(writer, "rows1", LockMode::kExclusive), "0");
  EXPECT_EQ(writer->Delete("rows1"), absl::OkStatus());
  EXPECT_EQ(seat.Read(writer, "rows1", LockMode::kExclusive), "none");
  EXPECT_EQ(calls.Take(), 1);

  // A stronger lock is taken at once, and the leader is asked when the guard has ended.
  EXPECT_EQ(seat.Read(writer, "rows2", LockMode::kUpdate), "0");
  EXPECT_EQ(seat.Read(writer, "rows2", LockMode::kExclusive), "0");
  EXPECT_EQ(calls.Take(), 2);
  seat.cluster.RunFor(1s);
  calls.Take();
  EXPECT_EQ(seat.Read(writer, "rows2", LockMode::kExclusive), "0");
  EXPECT_EQ(calls.Take(), 1);
}

// Gives three rows the same number again and again. `count` is the last that was acknowledged.
Task<void> CountInRows(Gateway* gateway, runtime::Random random, std::shared_ptr<int> count) {
  while ((co_await runtime::SleepFor(random.Exponential(15ms))).ok()) {
    const std::unique_ptr<Transaction> writer = gateway->Begin();
    for (const char* const key : {"rows1", "rows2", "rows3"}) {
      writer->Put(key, absl::StrCat(*count + 1)).IgnoreError();
    }
    if ((co_await writer->Commit()).ok()) ++*count;
  }
}

// Runs one transaction beside CountInRows(), and returns what it has done wrong.
std::string ReadBesideCounter(FollowerSeat* seat, runtime::Random* random, int acknowledged) {
  Transaction* const transaction = seat->Begin();
  seat->Read(transaction, "rows0");
  std::optional<std::string> seen;
  for (int64_t row = 1, last = random->Uniform(1, 3); row <= last; ++row) {
    const Key key = absl::StrCat("rows", row);
    const LockMode mode = random->Chance(0.2) ? LockMode::kUpdate : LockMode::kShared;
    const std::string value = random->Chance(0.3)
                                  ? seat->Scan(transaction, {.range = {key, key + "z"}})
                                  : seat->Read(transaction, key, mode);
    if (value == "aborted") return "";
    if (std::stoi(value) < acknowledged) return "TX-DEFER: a read missed an earlier commit";
    if (seen.value_or(value) != value) return "TX-DEFER: it saw half of a transaction";
    seen = value;
    seat->cluster.RunFor(random->Exponential(5ms));
  }
  if (random->Chance(0.5)) transaction->Put("rows9", *seen).IgnoreError();
  const absl::StatusOr<runtime::Timestamp> committed = seat->Await(transaction->Commit());
  if (!committed.ok()) return "";
  const auto snapshot = seat->cluster.gateway(4)->BeginReadOnly(ReadBound::At(*committed));
  const bool holds = seat->cluster.Await(4, snapshot->Get({"rows1"}))->value()[0] == seen;
  return holds ? "" : "TX-DEFER: it committed on a row that had changed";
}

TEST(DeferredLocksWalk, ReadsAreFreshConsistentAndTrueAtTheCommit) {
  tests::WalkSeeds(3, [](uint64_t seed) -> std::string {
    FollowerSeat seat(seed, kAlwaysCalm);
    runtime::Random random(seed);
    const auto count = std::make_shared<int>(0);
    seat.cluster.Begin(seat.leader,
                       CountInRows(seat.cluster.gateway(seat.leader), random.Fork(), count));
    for (int i = 0; i < 60; ++i) {
      // Many transactions begin while the follower has yet to apply a commit.
      const int before = *count;
      if (random.Chance(0.5)) seat.cluster.RunUntil([&] { return *count > before; });
      std::string wrong = ReadBesideCounter(&seat, &random, *count);
      if (!wrong.empty()) return wrong;
    }
    const auto& probes = seat.cluster.universe().probes();
    return probes.contains("txn.deferred_read_changed") ? "" : "no deferred read met a change";
  });
}

}  // namespace
}  // namespace txn
