// Tests lock waits and deadlocks on a simulated cluster (TX-LOCKS, TX-DEADLOCK). The keys "a", "m"
// and "z" lie in three shards.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "tests/txn/transaction_cluster.h"
#include "txn/gateway/read_write/enclosure.h"
#include "txn/gateway/session_errors.h"
#include "txn/leader/shard.h"

namespace txn {
namespace {

using namespace std::chrono_literals;

class LockWaits : public testing::Test {
 protected:
  using enum LockMode;
  using Answer = std::shared_ptr<std::optional<absl::Status>>;

  template <typename T>
  static runtime::Task<absl::Status> StatusOf(runtime::Task<absl::StatusOr<T>> task) {
    co_return (co_await std::move(task)).status();
  }
  static runtime::Task<absl::Status> CommitWithin(runtime::Duration limit,
                                                  Transaction* transaction) {
    co_return (co_await runtime::WithTimeout(limit, transaction->Commit())).status();
  }
  runtime::Task<Transaction*> BeginOn(int node, std::string name) {
    std::unique_ptr<Transaction> transaction =
        cluster_.gateway(node)->Begin({.patient_owner = [name] { return name; }});
    Transaction* const begun = transaction.get();
    cluster_.Begin(node, BeOwner(std::move(transaction)));
    co_return begun;
  }
  // Each transaction is younger than those before it.
  Transaction* Begin(std::string name = "", int node = 4) {
    cluster_.RunFor(5ms);
    return cluster_.Await(node, BeginOn(node, std::move(name))).value();
  }
  // Starts a call, and gives it the time to reach the leaders.
  Answer Start(const Transaction* transaction, runtime::Task<absl::Status> call) {
    Answer answer = std::make_shared<std::optional<absl::Status>>();
    cluster_.Begin(static_cast<int>(transaction->id().gateway.value()),
                   KeepResult(std::move(call), answer));
    cluster_.universe().RunUntil([&] { return answer->has_value(); }, 30ms);
    return answer;
  }
  Answer Ask(Transaction* transaction, std::vector<Key> keys, LockMode mode = kExclusive) {
    return Start(transaction, StatusOf(transaction->Get(std::move(keys), mode)));
  }
  absl::Status Await(const Answer& answer, runtime::Duration limit = 30s) {
    cluster_.universe().RunUntil([&] { return answer->has_value(); }, limit);
    return answer->value_or(absl::UnknownError("it still waits"));
  }
  void Take(Transaction* transaction, std::vector<Key> keys, LockMode mode = kExclusive) {
    ASSERT_EQ(Await(Ask(transaction, std::move(keys), mode)), absl::OkStatus());
  }
  void Commit(Transaction* transaction) {
    ASSERT_EQ(Await(Start(transaction, StatusOf(transaction->Commit()))), absl::OkStatus());
  }
  static runtime::Task<absl::Status> LockAndWrite(Key key, Transaction* transaction) {
    CO_RETURN_IF_ERROR((co_await transaction->Get({key}, kExclusive)).status());
    co_return transaction->Put(key, "inner");
  }
  static runtime::Task<absl::Status> WriteBlindly(Key key, Transaction* transaction) {
    co_return transaction->Put(std::move(key), "inner");
  }
  static runtime::Task<absl::Status> RunEnclosed(Gateway* gateway,
                                                 std::optional<TransactionId> outer,
                                                 Gateway::Body body) {
    runtime::CancelScope scope(co_await runtime::CurrentCancelScope());
    const Enclosure enclosure(gateway, &scope, &outer);
    co_return (co_await runtime::Under(&scope, gateway->Run(std::move(body)))).status();
  }
  // Makes `outer` wait for a transaction that runs `body`.
  Answer StartInner(const Transaction* outer, Gateway::Body body) {
    Gateway* const gateway = cluster_.gateway(static_cast<int>(outer->id().gateway.value()));
    return Start(outer, RunEnclosed(gateway, outer->id(), std::move(body)));
  }
  void TakeLast(Transaction* transaction, Key key) {
    ASSERT_EQ(Await(Start(transaction, StatusOf(transaction->Get({std::move(key)}, kExclusive,
                                                                 AtConflict::kWaitLast)))),
              absl::OkStatus());
  }
  const LockTable& Table(int group) {
    return *cluster_.program(cluster_.AwaitLeader(group))
                ->shards()
                .FindShard(storage::GroupId(static_cast<uint64_t>(group)))
                ->participant()
                .lock_table();
  }
  // Teaches every node where the leaders are.
  void SetUp() override {
    for (int node = 1; node <= TransactionCluster::kNodes; ++node) {
      Transaction* const reader = Begin("", node);
      Take(reader, {"a", "m", "z"}, kShared);
      Commit(reader);
    }
  }

  TransactionCluster cluster_{3};
};

TEST_F(LockWaits, AnOlderRequestWaitsForAsLongAsItTakesAndKeepsItsPlace) {
  Transaction* const older = Begin();
  Transaction* const holder = Begin();
  Transaction* const youngest = Begin();
  Take(holder, {"a"}, kShared);
  const Answer first = Ask(older, {"a"});
  const Answer second = Ask(youngest, {"a"}, kShared);
  cluster_.RunFor(35s);
  EXPECT_FALSE(first->has_value() || second->has_value());
  EXPECT_EQ(Table(1).counts().waited, 2u);
  Commit(holder);
  EXPECT_EQ(Await(first), absl::OkStatus());
  EXPECT_FALSE(second->has_value());
  Commit(older);
  EXPECT_EQ(Await(second), absl::OkStatus());
}

TEST_F(LockWaits, AWaitOutlastsItsLeader) {
  Transaction* const holder = Begin();
  Transaction* const waiter = Begin();
  Take(waiter, {"b"});
  Take(holder, {"a"});
  const Answer answer = Ask(waiter, {"a"});
  cluster_.RunFor(15s);
  cluster_.world(cluster_.AwaitLeader(1)).Crash();
  EXPECT_EQ(Await(answer), absl::OkStatus());
  Commit(waiter);
}

TEST_F(LockWaits, ACommitWaitsForItsLocksAndCanBeCancelled) {
  Transaction* const cancelled = Begin();
  Transaction* const patient = Begin();
  Transaction* const reader = Begin();
  Take(reader, {"a"}, kShared);
  ASSERT_TRUE(cancelled->Put("a", "cancelled").ok() && patient->Put("a", "patient").ok());
  const Answer timed = Start(cancelled, CommitWithin(3s, cancelled));
  const Answer committed = Start(patient, StatusOf(patient->Commit()));
  EXPECT_TRUE(absl::IsDeadlineExceeded(Await(timed, 3100ms))) << Await(timed);
  cluster_.RunFor(30ms);
  EXPECT_EQ(Table(1).waiting(), 1u);
  cluster_.RunFor(25s);
  Commit(reader);
  EXPECT_EQ(Await(committed), absl::OkStatus());
  EXPECT_EQ(**cluster_.Await(4, Begin()->Get({"a"}, kShared)), Values{"patient"});
}

TEST_F(LockWaits, ALimitEndsAWait) {
  Transaction* const waiter = Begin();
  Take(Begin(), {"a"});
  waiter->LimitLockWaits(200ms, absl::CancelledError("too long"));
  const Answer answer = Ask(waiter, {"a"});
  EXPECT_FALSE(answer->has_value());
  EXPECT_EQ(Await(answer, 200ms), absl::CancelledError("too long"));
}

TEST_F(LockWaits, ACycleThroughAnInnerTransactionAbortsTheYoungerOfTheOthers) {
  for (int variant = 0; variant < 16; ++variant) {
    SCOPED_TRACE(variant);
    const bool outer_is_older = (variant & 1) != 0;
    const bool inner_closes = (variant & 2) != 0;
    const Key wanted = (variant & 4) != 0 ? "b" : "z";
    const auto body = std::bind_front((variant & 8) != 0 ? &WriteBlindly : &LockAndWrite, wanted);
    Transaction* const older = Begin("ada", 1);
    Transaction* const younger = Begin("bob", 4);
    Transaction* const outer = outer_is_older ? older : younger;
    Transaction* const other = outer_is_older ? younger : older;
    Take(outer, {"a"});
    Take(other, {wanted});
    Answer inner = inner_closes ? nullptr : StartInner(outer, body);
    const Answer asked = Ask(other, {"a"});
    if (inner_closes) inner = StartInner(outer, body);
    cluster_.RunFor(50ms);
    ASSERT_TRUE(asked->has_value());
    EXPECT_FALSE(older->lost());
    const absl::Status victim = Await(Ask(younger, {"m"}));
    EXPECT_TRUE(IsDeadlock(victim)) << victim;
    EXPECT_THAT(std::string(victim.message()),
                testing::ContainsRegex("youngest of 2: .*waited for its inner transaction"));
    if (!outer_is_older) Commit(other);
    EXPECT_EQ(Await(inner), absl::OkStatus());
    if (outer_is_older) Commit(outer);
  }
}

TEST_F(LockWaits, AnInnerTransactionThatWaitsForItsOuterOneAbortsIt) {
  Transaction* const outer = Begin();
  Take(outer, {"a"});
  EXPECT_EQ(Await(StartInner(outer, std::bind_front(LockAndWrite, "a")), 1s), absl::OkStatus());
  EXPECT_TRUE(outer->lost());
}

TEST_F(LockWaits, ACycleOfTheInnerTransactionAloneSparesTheOuterOne) {
  Transaction* const other = Begin();
  Transaction* const outer = Begin();
  Take(outer, {"a"});
  Take(other, {"z"});
  const Answer inner = StartInner(outer, [](Transaction* transaction) {
    return StatusOf(transaction->Get({"m", "z"}, kExclusive));
  });
  Take(other, {"m"});
  EXPECT_GT(cluster_.universe().probes().count("txn.deadlock"), 0u);
  Commit(other);
  EXPECT_EQ(Await(inner), absl::OkStatus());
  Commit(outer);
}

TEST_F(LockWaits, ALastLockIsGivenUpInsteadOfAWaitForAnotherLock) {
  Take(Begin(), {"a"});
  for (const bool commits : {false, true}) {
    Transaction* const holder = Begin();
    TakeLast(holder, "b");
    ASSERT_TRUE(holder->Put("a", "1").ok());
    const Answer waited = commits ? Start(holder, StatusOf(holder->Commit())) : Ask(holder, {"a"});
    Transaction* const next = Begin();
    ASSERT_EQ(Await(Ask(next, {"b"}), 300ms), absl::OkStatus());
    EXPECT_TRUE(absl::IsAborted(Await(waited)));
    Commit(next);
  }
}

TEST_F(LockWaits, AHolderOfALastLockWaitsLongerIfItsWritesAreLarge) {
  Transaction* const other = Begin();
  Transaction* const holder = Begin();
  Take(other, {"a"});
  TakeLast(holder, "b");
  ASSERT_TRUE(holder->Put("c", std::string(70'000, 'x')).ok());
  const Answer waited = Ask(holder, {"a"});
  cluster_.RunFor(1s);
  EXPECT_FALSE(waited->has_value());
  Commit(other);
  EXPECT_EQ(Await(waited), absl::OkStatus());
}

TEST_F(LockWaits, ALastLockIsGivenUpIfALostLockHasAnotherHolder) {
  Transaction* const holder = Begin();
  Take(holder, {"a"});
  TakeLast(holder, "z");
  const int leader = cluster_.AwaitLeader(1);
  cluster_.world(leader).Crash();
  Take(Begin(), {"a"});
  ASSERT_TRUE(holder->Put("a", "1").ok() && holder->Put("z", "1").ok());
  EXPECT_TRUE(absl::IsAborted(Await(Start(holder, StatusOf(holder->Commit())))));
  EXPECT_EQ(Await(Ask(Begin(), {"z"})), absl::OkStatus());
}

TEST_F(LockWaits, AHolderOfALastLockWaitsForAnotherLastLockAndCannotStartOver) {
  Transaction* const first = Begin();
  Transaction* const second = Begin();
  TakeLast(first, "a");
  TakeLast(second, "z");
  EXPECT_FALSE(second->StartOver());
  const Answer answer =
      Start(second, StatusOf(second->Get({"a"}, kExclusive, AtConflict::kWaitLast)));
  cluster_.RunFor(5s);
  Commit(first);
  EXPECT_EQ(Await(answer), absl::OkStatus());
}

TEST_F(LockWaits, ACommitThatWaitedPastItsDeadlineKeepsItsLocks) {
  Transaction* const reader = Begin();
  Transaction* const writer = Begin();
  Take(reader, {"a"}, kShared);
  ASSERT_TRUE(writer->Put("a", "1").ok());
  writer->CommitBy(cluster_.universe().true_time() + 1s);
  const Answer late = Start(writer, StatusOf(writer->Commit()));
  cluster_.RunFor(2s);
  Commit(reader);
  EXPECT_TRUE(absl::IsAborted(Await(late)));
  EXPECT_EQ(cluster_.Await(4, writer->Reopen()), true);
  EXPECT_TRUE(Table(1).Holds(writer->id(), {PointRange("a"), kExclusive}));
  Commit(writer);
}

TEST_F(LockWaits, TheYoungestOfACycleOverThreeShardsAbortsWithinMilliseconds) {
  const std::vector<Key> keys = {"a", "m", "z"};
  for (size_t last = 0; last < 3; ++last) {
    const std::vector<Transaction*> ring = {Begin("ada", 1), Begin("bob", 2), Begin("cy", 4)};
    for (size_t i = 0; i < 3; ++i) Take(ring[i], {keys[i]});
    std::vector<Answer> answers(3);
    for (const size_t i : {(last + 1) % 3, (last + 2) % 3, last}) {
      cluster_.RunFor(2s);
      answers[i] = Ask(ring[i], {keys[(i + 1) % 3]});
    }
    const absl::Status victim = Await(answers[2], 0ms);
    ASSERT_TRUE(IsDeadlock(victim) && absl::IsAborted(victim)) << victim;
    EXPECT_THAT(std::string(victim.message()),
                testing::ContainsRegex("youngest of 3: .*key \"a\".*key \"m\".*key \"z\".*\n"
                                       ".* to cy\n.* to ada\n.* to bob$"));
    for (const size_t i : {size_t{1}, size_t{0}}) {
      EXPECT_EQ(Await(answers[i]), absl::OkStatus());
      Commit(ring[i]);
    }
  }
}

TEST_F(LockWaits, ACycleThroughOneOfSeveralRequestsIsFound) {
  Transaction* const idle = Begin();
  Transaction* const older = Begin();
  Transaction* const younger = Begin();
  Take(idle, {"z"});
  Take(older, {"m"});
  const Answer lost = Ask(younger, {"a", "m", "z"});
  Take(older, {"a"});
  EXPECT_TRUE(IsDeadlock(Await(lost, 0ms)));
}

TEST_F(LockWaits, AHolderPassesThoseThatWaitForIt) {
  Transaction* const writer = Begin();
  Transaction* const reader = Begin();
  Transaction* const holder = Begin();
  Take(holder, {"a"}, kShared);
  const Answer written = Ask(writer, {"a", "b"});
  const Answer read = Ask(reader, {"a"}, kShared);
  Take(holder, {"b"});
  Take(holder, {"a"});
  Commit(holder);
  EXPECT_EQ(Await(written), absl::OkStatus());
  Commit(writer);
  EXPECT_EQ(Await(read), absl::OkStatus());
}

TEST_F(LockWaits, TryLockPassesAWaitingReaderButDoesNotStarveIt) {
  Transaction* const reader = Begin();
  Transaction* const holder = Begin();
  Take(holder, {"a"});
  const Answer read = Ask(reader, {"a", "b"}, kShared);
  size_t passes = 0;
  for (; passes < 1000; ++passes) {
    Transaction* const worker = Begin();
    if (!cluster_.Await(4, TryLock(worker, {"b"}, kExclusive)).value()->front()) break;
    Commit(worker);
  }
  EXPECT_EQ(passes, LockTableOptions().passes_max);
  Commit(holder);
  EXPECT_EQ(Await(read), absl::OkStatus());
}

TEST_F(LockWaits, ACycleThatOnlyTheQueueClosesAbortsNobody) {
  Transaction* const writer = Begin();
  Transaction* const first = Begin();
  Transaction* const second = Begin();
  Take(first, {"a"}, kShared);
  Take(second, {"z"});
  const Answer written = Ask(writer, {"a"});
  const Answer behind = Ask(second, {"a"}, kShared);
  EXPECT_FALSE(behind->has_value());
  const Answer closing = Ask(first, {"z"});
  EXPECT_EQ(Await(behind, 0ms), absl::OkStatus());
  Commit(second);
  EXPECT_EQ(Await(closing), absl::OkStatus());
  Commit(first);
  EXPECT_EQ(Await(written), absl::OkStatus());
}

TEST_F(LockWaits, ACycleOfCommitRequestsIsFound) {
  Transaction* const older = Begin();
  Transaction* const younger = Begin();
  for (Transaction* const both : {older, younger}) {
    Take(both, {"a"}, kShared);
    ASSERT_TRUE(both->Put("a", "1").ok());
  }
  const Answer lost = Start(younger, StatusOf(younger->Commit()));
  Commit(older);
  EXPECT_TRUE(IsDeadlock(Await(lost, 0ms)));
}

TEST_F(LockWaits, LostProbesOnlyDelayTheDetection) {
  Transaction* const older = Begin();
  Transaction* const younger = Begin();
  const NodeId one(static_cast<uint32_t>(cluster_.AwaitLeader(1)));
  const NodeId other(static_cast<uint32_t>(cluster_.AwaitLeader(2)));
  ASSERT_NE(one, other);
  Take(older, {"a"});
  Take(younger, {"m"});
  const auto cut = [&](bool is_cut) {
    cluster_.universe().link(one, other).cut = cluster_.universe().link(other, one).cut = is_cut;
  };
  cut(true);
  const Answer won = Ask(older, {"m"});
  const Answer lost = Ask(younger, {"a"});
  cluster_.RunFor(3s);
  EXPECT_FALSE(lost->has_value());
  cut(false);
  EXPECT_TRUE(IsDeadlock(Await(lost, 3s)));
  EXPECT_EQ(Await(won), absl::OkStatus());
}

TEST_F(LockWaits, LeadersMayLearnTheLevelAtDifferentTimes) {
  ASSERT_NE(cluster_.AwaitLeader(1), cluster_.AwaitLeader(2));
  cluster_.world(cluster_.AwaitLeader(1)).level().Set(runtime::Level::k1);
  Transaction* const older = Begin();
  Transaction* const younger = Begin();
  Transaction* const wounded = Begin();
  Take(wounded, {"a"});
  Take(older, {"a"});
  EXPECT_THAT(Await(Ask(wounded, {"b"})).ToString(), testing::HasSubstr("the older transaction"));
  Take(younger, {"m"});
  const Answer won = Ask(older, {"m"});
  EXPECT_TRUE(IsDeadlock(Await(Ask(younger, {"a"}), 2s)));
  EXPECT_EQ(Await(won), absl::OkStatus());
}

}  // namespace
}  // namespace txn
