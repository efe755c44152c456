// Tests large transactions, the special lock requests and hand-overs on a simulated cluster.

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "paxos/group.h"
#include "runtime/base/status_macros.h"
#include "runtime/simulated/memory_scratch.h"
#include "tests/txn/transaction_cluster.h"
#include "txn/leader/shard.h"

namespace txn {

namespace {

class OpenTransactions : public testing::Test {
 protected:
  static constexpr int kGateway = 4;

  explicit OpenTransactions(bool wound_wait = false)
      : cluster_(1, {.shards = wound_wait ? WoundWait().shards : ShardServerOptions(),
                     .gateway = {.write_bytes_max = 2000, .scratch = &scratch_}}) {}

  template <typename T>
  T Await(runtime::Task<T> task) {
    return cluster_.Await(kGateway, std::move(task)).value();
  }

  runtime::Task<Transaction*> BeginOnNode() {
    std::unique_ptr<Transaction> transaction = cluster_.gateway(kGateway)->Begin();
    Transaction* const begun = transaction.get();
    cluster_.Begin(kGateway, BeOwner(std::move(transaction)));
    co_return begun;
  }
  Transaction* Begin() { return Await(BeginOnNode()); }

  void Store(const Key& key, const std::string& value) {
    Transaction* const writer = Begin();
    ASSERT_TRUE(Await(writer->Get({key}, LockMode::kExclusive)).ok());
    ASSERT_TRUE(writer->Put(key, value).ok());
    ASSERT_EQ(Await(writer->Commit()).status(), absl::OkStatus());
  }

  // Reads "a", and writes more than its buffer holds.
  Transaction* BeginLarge() {
    Transaction* const large = Begin();
    EXPECT_TRUE(Await(large->Get({"a"}, LockMode::kShared)).ok());
    for (int i = 0; i < 100; ++i) EXPECT_TRUE(large->Put(absl::StrCat("b", i), "large").ok());
    return large;
  }

  void HandOver(int group) {
    const int leader = cluster_.AwaitLeader(group);
    const auto replica =
        cluster_.program(leader)->host()->FindGroup(GroupId(static_cast<uint64_t>(group)));
    const NodeId next(static_cast<uint32_t>(cluster_.FollowerOf(group)));
    const paxos::ReplicaId successor = replica->replica().configuration().FindNode(next)->replica;
    ASSERT_EQ(cluster_.Await(leader, replica->Abdicate(successor)), absl::OkStatus());
  }

  simulated::MemoryScratch scratch_;
  TransactionCluster cluster_;
};

TEST_F(OpenTransactions, KeepTheirLocksThroughHandOvers) {
  Transaction* const open = Begin();
  ASSERT_TRUE(Await(open->Get({"a", "m", "z"}, LockMode::kExclusive)).ok());
  ASSERT_TRUE(open->Put("a", "1").ok() && open->Put("m", "1").ok());
  for (const int group : {1, 2, 3, 1}) HandOver(group);
  EXPECT_THAT(*Await(TryLock(Begin(), {"a", "b", "z"}, LockMode::kShared)),
              testing::ElementsAre(false, true, false));
  EXPECT_EQ(Await(open->Commit()).status(), absl::OkStatus());
}

TEST_F(OpenTransactions, ALargeOneOutlivesItsLeader) {
  Transaction* const large = BeginLarge();
  cluster_.world(cluster_.AwaitLeader(1)).Crash();
  Store("c", "unrelated");
  EXPECT_EQ(Await(large->Commit()).status(), absl::OkStatus());
  EXPECT_EQ(Await(Begin()->Scan({.range = {"b", "c"}}, kNoLock))->rows.size(), 100u);
}

TEST_F(OpenTransactions, ALargeOneAbortsIfItsReadWasOverwrittenAfterACrash) {
  Transaction* const large = BeginLarge();
  cluster_.world(cluster_.AwaitLeader(1)).Crash();
  Store("a", "changed");
  EXPECT_THAT(Await(large->Commit()).status().ToString(),
              testing::ContainsRegex(
                  "ABORTED: .*changed its leader.*; another transaction wrote key \"a\""));
}

// TX-STAGE-AHEAD.
class Loads : public OpenTransactions {
 protected:
  Loads() { EXPECT_TRUE(Await(load_->Get({"a"}, LockMode::kShared)).ok()); }

  // Writes the same 200 keys each time. They ascend if `stride` is 1.
  void Write(const std::string& value, int stride = 1) {
    for (int i = 0; i < 200; ++i) {
      ASSERT_TRUE(load_->Put(absl::StrCat("b", 100 + i * stride % 200), value).ok());
    }
  }
  uint64_t StagedParts() {
    cluster_.RunFor(std::chrono::seconds(2));
    const auto group = cluster_.program(cluster_.AwaitLeader(1))->host()->FindGroup(GroupId(1));
    return MachineOf(group).staging().PartsOf(load_->id());
  }
  void ExpectToCommit(const std::string& value) {
    ASSERT_EQ(Await(load_->Commit()).status(), absl::OkStatus());
    const ScanPage page = *Await(Begin()->Scan({.range = {"b", "c"}}, kNoLock));
    EXPECT_EQ(std::ranges::count(page.rows, value, &ScannedRow::value), 200);
  }

  Transaction* const load_ = Begin();
};

TEST_F(Loads, AreStagedAheadAndKeepTheirLastWrites) {
  Write("first");
  EXPECT_GT(StagedParts(), 0u);
  EXPECT_TRUE(Await(Begin()->Scan({.range = {"b", "c"}}, kNoLock))->rows.empty());
  cluster_.world(cluster_.AwaitLeader(1)).Crash();
  Write("second");
  Write("third", 77);
  ExpectToCommit("third");
}

TEST_F(Loads, StageNothingThatASavepointCanUndo) {
  Write("kept");
  const Transaction::Savepoint savepoint = load_->Save();
  Write("undone");
  EXPECT_GT(StagedParts(), 0u);
  load_->RollBackTo(savepoint);
  ExpectToCommit("kept");
}

TEST_F(Loads, MayOutrunTheirShards) {
  for (int round = 0; round <= 15; ++round) Write(absl::StrCat(round));
  ExpectToCommit("15");
}

TEST_F(Loads, WaitForTheCommitIfTheirKeysAreInNoOrder) {
  Write("row", 77);
  EXPECT_EQ(StagedParts(), 0u);
  ExpectToCommit("row");
}

TEST_F(Loads, LeaveNoPartsAfterARollback) {
  Write("row");
  EXPECT_GT(StagedParts(), 0u);
  Write("again");
  cluster_.Begin(kGateway, load_->Rollback());
  EXPECT_EQ(StagedParts(), 0u);
}

TEST_F(Loads, ThatStayOpenLetASplitHoldOthersBackOnlyOnce) {
  Write("open");
  ASSERT_GT(StagedParts(), 0u);
  const int leader = cluster_.AwaitLeader(1);
  for (const bool first : {true, false}) {
    const auto split = std::make_shared<std::optional<absl::Status>>();
    const SplitOrder order{.generation = 1, .at = "b", .child = GroupId(9)};
    cluster_.Begin(leader,
                   KeepResult(cluster_.program(leader)->shards().Split(GroupId(1), order), split));
    cluster_.RunFor(std::chrono::milliseconds(100));
    EXPECT_EQ(split->has_value(), !first);
    Transaction* const other = Begin();
    for (int i = 0; i < 100; ++i) ASSERT_TRUE(other->Put(absl::StrCat("c", i), "large").ok());
    EXPECT_EQ(Await(other->Commit()).status(), absl::OkStatus());
    EXPECT_THAT(split->value().ToString(), testing::HasSubstr("a large transaction"));
    cluster_.RunFor(std::chrono::seconds(20));
  }
  ExpectToCommit("open");
}

TEST_F(Loads, ThatWereAbandonedMakeASplitFailAtOnce) {
  Write("abandoned");
  ASSERT_GT(StagedParts(), 0u);
  cluster_.world(kGateway).Crash();
  cluster_.RunFor(std::chrono::seconds(25));  // The locks expire, and the parts stay.
  const int leader = cluster_.AwaitLeader(1);
  const SplitOrder order{.generation = 1, .at = "b", .child = GroupId(9)};
  const runtime::MonotonicTime begin = cluster_.universe().now();
  const std::optional<absl::Status> split =
      cluster_.Await(leader, cluster_.program(leader)->shards().Split(GroupId(1), order));
  EXPECT_THAT(split.value().ToString(), testing::HasSubstr("a large transaction"));
  EXPECT_LT(cluster_.universe().now() - begin, std::chrono::milliseconds(100));
}

TEST_F(OpenTransactions, AValueMayExceedALogEntryAndAReply) {
  std::string value;
  while (value.size() < (5 << 20)) absl::StrAppend(&value, value.size(), std::string(1000, ' '));
  for (const char* key : {"a", "c"}) Store(key, key);
  Store("b", value);
  Transaction* const reader = Begin();
  EXPECT_TRUE(*Await(reader->Get({"a", "b", "bb", "c"}, LockMode::kShared)) ==
              Values({"a", value, std::nullopt, "c"}));
  for (const bool backward : {false, true}) {
    const ScanPage page =
        *Await(reader->Scan({.range = {}, .backward = backward, .bytes_max = 6 << 20}, kNoLock));
    ASSERT_EQ(page.rows.size(), 3u);
    EXPECT_TRUE(page.rows[1].value == value);
  }
}

TEST_F(OpenTransactions, AnExistenceLockAdmitsUpdatesButNoDeletionOrInsert) {
  Store("a", "1");
  Transaction* const child = Begin();
  EXPECT_THAT(*Await(LockExistence(child, {"a", "b"})), testing::ElementsAre(true, false));
  Store("a", "2");
  EXPECT_THAT(*Await(TryLock(Begin(), {"b"}, LockMode::kExclusive)), testing::ElementsAre(false));
  Transaction* const deleter = Begin();
  ASSERT_TRUE(deleter->Delete("a").ok());
  EXPECT_THAT(Await(deleter->LockWrites()).ToString(), testing::HasSubstr("an existence lock"));
  EXPECT_EQ(Await(child->Commit()).status(), absl::OkStatus());
}

class OpenTransactionsWithWounds : public OpenTransactions {
 protected:
  OpenTransactionsWithWounds() : OpenTransactions(/*wound_wait=*/true) {}
};

TEST_F(OpenTransactionsWithWounds, TheLastLockWoundsNoYoungerHolder) {
  Transaction* const older = Begin();
  Transaction* const younger = Begin();
  ASSERT_TRUE(Await(younger->Get({"a"}, LockMode::kExclusive, AtConflict::kWaitLast)).ok());
  const auto read = std::make_shared<std::optional<absl::StatusOr<Values>>>();
  cluster_.Begin(kGateway,
                 KeepResult(older->Get({"a"}, LockMode::kExclusive, AtConflict::kWaitLast), read));
  cluster_.RunFor(std::chrono::seconds(1));
  ASSERT_TRUE(younger->Put("a", "younger").ok());
  EXPECT_EQ(Await(younger->Commit()).status(), absl::OkStatus());
  ASSERT_TRUE(cluster_.RunUntil([&] { return read->has_value(); }));
  EXPECT_EQ(***read, Values{"younger"});
}

// A log window has 16 slots, and an entry occupies its slot for a round trip of 20 ms.
class BusyLog : public testing::Test {
 protected:
  static constexpr int kGateway = 4;
  static constexpr size_t kWindowSlots = 16;
  static constexpr int kLarge = 100;  // Rows that make more parts than the window has slots.
  static constexpr int kRows = 30;    // These are still staged.
  using Result = std::shared_ptr<std::optional<absl::Status>>;

  static runtime::Task<absl::Status> Write(Gateway* gateway, std::string prefix, int rows) {
    const std::unique_ptr<Transaction> writer = gateway->Begin();
    const std::string value(20, 'x');
    for (int i = 0; i < rows; ++i) CO_RETURN_IF_ERROR(writer->Put(absl::StrCat(prefix, i), value));
    co_return (co_await writer->Commit()).status();
  }

  // Starts a transaction that writes `rows` new rows, by default to shard 1.
  Result BeginWrite(int rows, const char* first_letter = "a") {
    Result result = std::make_shared<std::optional<absl::Status>>();
    const std::string prefix = absl::StrCat(first_letter, ++writes_, "-");
    cluster_.Begin(kGateway, KeepResult(Write(cluster_.gateway(kGateway), prefix, rows), result));
    return result;
  }

  // Commits a large transaction while a small one begins every `period`.
  absl::Status WriteAmongSmallCommits(runtime::Duration period) {
    const auto begin_a_small_one = [this, period] {
      BeginWrite(1);
      cluster_.RunFor(period);
    };
    for (int i = 0; i < 100; ++i) begin_a_small_one();
    const Result large = BeginWrite(kLarge);
    while (!large->has_value()) begin_a_small_one();
    return large->value();
  }

  // Gives an order to the leader of shard 1, while three clients commit large transactions without
  // a pause.
  template <typename Order>
  absl::Status OrderAmongLargeCommits(const char* first_letter, Order order) {
    std::vector<Result> clients;
    const auto run_clients = [&] {
      for (Result& client : clients) {
        if (client->has_value()) client = large_.emplace_back(BeginWrite(kRows, first_letter));
      }
      cluster_.RunFor(std::chrono::milliseconds(1));
    };
    for (int i = 0; i < 2000; ++i) {
      if (i % 100 == 0 && clients.size() < 3) clients.push_back(BeginWrite(kRows, first_letter));
      run_clients();
    }
    const int leader = cluster_.AwaitLeader(1);
    const Result done = std::make_shared<std::optional<absl::Status>>();
    cluster_.Begin(leader, KeepResult(order(&cluster_.program(leader)->shards()), done));
    while (!done->has_value()) run_clients();
    return done->value();
  }

  // The child gets keys that nobody writes, since the gateway's map never changes. Yet they lie
  // below the staged keys, which therefore stand in the split's way.
  static runtime::Task<absl::Status> Split(ShardServer* shards) {
    return shards->Split(GroupId(1),
                         {.generation = 1, .at = "0", .child = GroupId(9), .within = {"0", "1"}});
  }

  void ExpectToCommit(const std::vector<Result>& results) {
    for (const Result& result : results) {
      ASSERT_TRUE(cluster_.RunUntil([&] { return result->has_value(); }));
      ASSERT_EQ(result->value(), absl::OkStatus());
    }
  }

  TransactionClusterOptions Options() {
    TransactionClusterOptions options{
        .universe = {.buggify = false, .link = {.delay_min = std::chrono::milliseconds(10)}},
        .gateway = {.write_bytes_max = 2000, .scratch = &scratch_, .part_bytes = 100}};
    options.host.replica.open_slots_max = kWindowSlots;
    return options;
  }

  int writes_ = 0;
  std::vector<Result> large_;
  simulated::MemoryScratch scratch_;
  TransactionCluster cluster_{1, Options()};
};

// At this rate, small commits keep more than half of the window occupied.
TEST_F(BusyLog, SmallCommitsDoNotStarveALargeTransaction) {
  EXPECT_EQ(WriteAmongSmallCommits(std::chrono::milliseconds(2)), absl::OkStatus());
}

// At this rate, the window is mostly full.
TEST_F(BusyLog, ALargeTransactionWaitsForASlotToPrepare) {
  EXPECT_EQ(WriteAmongSmallCommits(std::chrono::milliseconds(1)), absl::OkStatus());
}

TEST_F(BusyLog, CommitsAndASplitWaitForRoom) {
  std::vector<Result> small;
  small.reserve(10 * kWindowSlots);
  for (size_t i = 0; i < 10 * kWindowSlots; ++i) small.push_back(BeginWrite(1));
  const int leader = cluster_.AwaitLeader(1);
  const auto group = cluster_.program(leader)->host()->FindGroup(GroupId(1));
  ASSERT_TRUE(
      cluster_.RunUntil([&] { return group->replica().window().open_slots() == kWindowSlots; }));
  cluster_.RunFor(std::chrono::milliseconds(10));
  EXPECT_EQ(cluster_.Await(leader, Split(&cluster_.program(leader)->shards())), absl::OkStatus());
  ExpectToCommit(small);
}

TEST_F(BusyLog, LargeTransactionsDoNotStarveASplit) {
  EXPECT_EQ(OrderAmongLargeCommits("a", Split), absl::OkStatus());
  ExpectToCommit(large_);
}

TEST_F(BusyLog, LargeTransactionsDoNotStarveAMerge) {
  const auto merge = [](ShardServer* shards) {
    return shards->Merge(GroupId(1), {.generation = 1, .right = GroupId(2), .right_generation = 1});
  };
  EXPECT_EQ(OrderAmongLargeCommits("i", merge), absl::OkStatus());
}

TEST_F(BusyLog, PartsLeaveRoomForSmallCommits) {
  const std::vector<Result> large = {BeginWrite(kLarge), BeginWrite(kLarge), BeginWrite(kLarge)};
  const auto group = cluster_.program(cluster_.AwaitLeader(1))->host()->FindGroup(GroupId(1));
  size_t slots_max = 0;
  ASSERT_TRUE(cluster_.RunUntil([&] {
    slots_max = std::max(slots_max, group->replica().window().open_slots());
    return !MachineOf(group).prepared().entries().empty();
  }));
  EXPECT_GE(slots_max, kWindowSlots / 2);
  EXPECT_LT(slots_max, kWindowSlots);
}

}  // namespace

}  // namespace txn
