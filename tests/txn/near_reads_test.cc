// Reads that save round trips stay right: promised locks (TX-PROMISE), reads ahead of their locks
// (TX-READ-AHEAD), foreseen locks, scans of many shards at once, commits without writes
// (TX-NO-WRITES), and reads at a leader on the gateway's node (TX-OWN-KEYS).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/simulated/trace.h"
#include "tests/txn/transaction_cluster.h"
#include "tests/walk_seeds.h"
#include "txn/leader/participant.h"
#include "txn/leader/replica_reads.h"
#include "txn/leader/shard.h"
#include "txn/leader/shard_context.h"

namespace txn {
namespace {

using namespace std::chrono_literals;
using runtime::Task;

// A cluster whose nodes are a known distance apart.
class SpreadCluster {
 public:
  static constexpr runtime::Duration kRoundTrip = 20ms;

  explicit SpreadCluster(uint64_t seed, runtime::Duration silence_max = 10s)
      : cluster_(seed, Options(silence_max)) {
    cluster_.RunFor(2s);
  }

  TransactionCluster* operator->() { return &cluster_; }

  template <typename T>
  T Await(int node, Task<T> task) {
    return cluster_.Await(node, std::move(task)).value();
  }
  Transaction* Begin(int node) { return Await(node, BeginOn(node)); }
  absl::Status Store(int node, const std::vector<Key>& keys, const std::string& value) {
    Transaction* const writer = Begin(node);
    for (const Key& key : keys) RETURN_IF_ERROR(writer->Put(key, value));
    return Await(node, writer->Commit()).status();
  }
  // Lets the gateway find all leaders, and the followers learn of the rows.
  void Fill(int node) {
    EXPECT_EQ(Store(node, {"a", "k", "z"}, "0"), absl::OkStatus());
    cluster_.RunFor(2s);
  }
  // Returns the round trips since the last call.
  int64_t TakeTrips() {
    const runtime::MonotonicTime now = cluster_.universe().now();
    return (now - std::exchange(counted_, now)) / kRoundTrip;
  }

 private:
  static TransactionClusterOptions Options(runtime::Duration silence_max) {
    TransactionClusterOptions options{
        .universe = {.buggify = false, .link = {.delay_min = kRoundTrip / 2}}};
    options.shards.participant.silence_max = silence_max;
    return options;
  }
  Task<Transaction*> BeginOn(int node) {
    std::unique_ptr<Transaction> transaction = cluster_.gateway(node)->Begin();
    Transaction* const kept = transaction.get();
    cluster_.Begin(node, BeOwner(std::move(transaction)));
    co_return kept;
  }

  TransactionCluster cluster_;
  runtime::MonotonicTime counted_;
};

Task<void> HandOverTo(std::shared_ptr<paxos::Group> group, runtime::NodeId node) {
  const paxos::ReplicaId successor = group->replica().configuration().FindNode(node)->replica;
  (co_await group->Abdicate(successor)).IgnoreError();
}

// Takes the locks of shard 1 away from the transactions of node 4, in one of three ways.
void LoseLocksOfFirstShard(SpreadCluster& cluster, uint64_t way) {
  const int leader = cluster->AwaitLeader(1);
  const runtime::NodeId successor(static_cast<uint32_t>(cluster->FollowerOf(1)));
  if (way == 0) return;  // The silence of node 4 is enough.
  if (way == 1) {
    const auto group = cluster->program(leader)->host()->FindGroup(storage::GroupId(1));
    cluster->Begin(leader, HandOverTo(group, successor));
    cluster->RunUntil([&] { return !group->leading(); });
  }
  cluster->world(way == 1 ? static_cast<int>(successor.value()) : leader).Restart();
}

TEST(PromiseWalk, ARowNeverContradictsAnEarlierOne) {
  tests::WalkSeeds(6, [](uint64_t seed) -> std::string {
    SpreadCluster cluster(seed, /*silence_max=*/seed % 3 == 0 ? 100ms : 10s);
    cluster.Fill(4);
    Transaction* const reader = cluster.Begin(4);
    if (!cluster.Await(4, reader->Get({"a"}, LockMode::kShared)).ok()) return "the read failed";
    LoseLocksOfFirstShard(cluster, seed % 3);
    absl::Status stored = absl::AbortedError("");
    for (int i = 0; i < 20 && !stored.ok(); ++i) stored = cluster.Store(4, {"a", "z"}, "1");
    if (!stored.ok()) return "";  // The reader has kept its lock.
    const absl::StatusOr<Values> later = cluster.Await(4, reader->Get({"z"}, LockMode::kShared));
    return absl::IsAborted(later.status()) ? "" : "TX-TRUE-READS: it saw half of a transaction";
  });
}

TEST(PromiseTest, ARecentRowCostsNoSecondRoundTrip) {
  SpreadCluster cluster(1);
  cluster.Fill(4);
  Transaction* const reader = cluster.Begin(4);
  ASSERT_TRUE(cluster.Await(4, reader->Get({"a"}, LockMode::kShared)).ok());
  ASSERT_EQ(cluster.Store(4, {"z"}, "1"), absl::OkStatus());
  cluster.TakeTrips();
  EXPECT_EQ(cluster.Await(4, reader->Get({"z"}, LockMode::kShared)).value(), Values{"1"});
  EXPECT_EQ(cluster.TakeTrips(), 1);

  // After the promise has ended, the gateway confirms the first lock.
  cluster->RunFor(1s);
  ASSERT_EQ(cluster.Store(4, {"y"}, "1"), absl::OkStatus());
  cluster.TakeTrips();
  EXPECT_EQ(cluster.Await(4, reader->Get({"y"}, LockMode::kShared)).value(), Values{"1"});
  EXPECT_EQ(cluster.TakeTrips(), 2);
}

TEST(PromiseTest, WritesAfterAnAbortGoAboveTheHoldersSnapshot) {
  SpreadCluster cluster(1);
  cluster.Fill(4);
  Transaction* const holder = cluster.Begin(4);
  ASSERT_TRUE(cluster.Await(4, holder->Get({"a"}, LockMode::kExclusive)).ok());
  // A gateway with a wide clock would choose such a snapshot.
  const Timestamp snapshot = cluster->universe().true_time() + 300ms;
  cluster.TakeTrips();
  ASSERT_EQ(cluster.Await(4, holder->HoldLocksThrough(snapshot)), absl::OkStatus());
  ASSERT_EQ(cluster.TakeTrips(), 0);  // The promise alone covers it.
  cluster->Begin(4, holder->Rollback());
  cluster->RunFor(SpreadCluster::kRoundTrip);

  Transaction* const writer = cluster.Begin(4);
  EXPECT_TRUE(cluster.Await(4, TryLock(writer, {"a"}, LockMode::kExclusive)).value()[0]);
  ASSERT_TRUE(writer->Put("a", "1").ok());
  EXPECT_GT(cluster.Await(4, writer->Commit()).value(), snapshot);
}

TEST(PromiseTest, AShardServesWhileItsHandOverWaitsForAPromise) {
  SpreadCluster cluster(1);
  cluster.Fill(4);
  Transaction* const reader = cluster.Begin(4);
  ASSERT_TRUE(cluster.Await(4, reader->Get({"a"}, LockMode::kShared)).ok());
  const int leader = cluster->AwaitLeader(1);
  const int successor = cluster->FollowerOf(1);
  cluster->Begin(leader,
                 HandOverTo(cluster->program(leader)->host()->FindGroup(storage::GroupId(1)),
                            runtime::NodeId(static_cast<uint32_t>(successor))));
  cluster->RunFor(100ms);
  cluster.TakeTrips();
  EXPECT_EQ(cluster.Store(4, {"b"}, "1"), absl::OkStatus());
  EXPECT_EQ(cluster.TakeTrips(), 2);
  cluster->RunFor(1s);
  EXPECT_EQ(cluster->AwaitLeader(1), successor);
}

TEST(PromiseTest, AHandOverWaitsForAPromiseThatCameWithoutALock) {
  SpreadCluster cluster(1);
  cluster.Fill(4);
  ASSERT_TRUE(cluster.Await(4, cluster.Begin(4)->Get({"a"}, LockMode::kExclusive)).ok());
  cluster->RunFor(1s);  // The holder's own promise ends.
  ASSERT_FALSE(cluster.Await(4, TryLock(cluster.Begin(4), {"a"}, LockMode::kShared)).value()[0]);

  const int leader = cluster->AwaitLeader(1);
  const auto group = cluster->program(leader)->host()->FindGroup(storage::GroupId(1));
  const Participant& participant =
      cluster->program(leader)->shards().FindShard(group->id())->participant();
  Timestamp promised = Timestamp::Min();
  for (const auto& [id, open] : participant.transactions()) {
    if (participant.lock_table()->HeldBy(id).empty()) promised = std::max(promised, open.promised);
  }
  ASSERT_GT(promised, cluster->universe().true_time() + 300ms);
  EXPECT_GE(participant.GuardedIn({}), promised);

  const runtime::NodeId successor(static_cast<uint32_t>(cluster->FollowerOf(1)));
  cluster->Begin(leader, HandOverTo(group, successor));
  cluster->RunFor(100ms);
  EXPECT_EQ(group->replica().role(), paxos::Role::kLeading);  // It serves while it waits.
  cluster->RunUntil([&] { return !group->replica().leading_ballot(); });
  EXPECT_GT(cluster->universe().true_time(), promised);
}

// Appends "+" to the value of "a", after it has read `keys` ahead. Returns the transaction.
Transaction* ExtendAhead(SpreadCluster& cluster, int node, std::vector<Key> keys) {
  Transaction* const transaction = cluster.Begin(node);
  transaction->Speculate({.reads_ahead = true});
  const Values values =
      cluster.Await(node, transaction->Get(std::move(keys), LockMode::kExclusive)).value();
  EXPECT_EQ(transaction->Put("a", values[0].value_or("") + "+"), absl::OkStatus());
  return transaction;
}

bool IsLocked(SpreadCluster& cluster, const Key& key) {
  Transaction* const rival = cluster.Begin(4);
  const bool granted = cluster.Await(4, TryLock(rival, {key}, LockMode::kExclusive)).value()[0];
  cluster.Await(4, rival->Commit()).IgnoreError();
  return !granted;
}

TEST(ReadAheadTest, SavesTheRoundTripOfTheRead) {
  SpreadCluster cluster(1);
  const int node = cluster->FollowerOf(1);
  cluster.Fill(node);
  cluster.TakeTrips();
  Transaction* const transaction = ExtendAhead(cluster, node, {"a"});
  EXPECT_EQ(cluster.Await(node, transaction->Commit()).status(), absl::OkStatus());
  EXPECT_EQ(cluster.TakeTrips(), 2);
}

TEST(ReadAheadTest, NeedsAFarLeaderAReplicaAndLevel2) {
  SpreadCluster cluster(1);
  const int follower = cluster->FollowerOf(1);
  cluster->world(follower).level().Set(runtime::Level::k1);
  for (const int node : {cluster->AwaitLeader(1), 4, follower}) {
    cluster.Fill(node);
    Transaction* const transaction = ExtendAhead(cluster, node, {"a"});
    EXPECT_TRUE(IsLocked(cluster, "a")) << node;
    cluster.Await(node, transaction->Commit()).IgnoreError();
  }
}

TEST(ReadAheadWalk, AChangedKeyAbortsTheTransactionAndIsLockedNextTime) {
  tests::WalkSeeds(6, [](uint64_t seed) -> std::string {
    SpreadCluster cluster(seed);
    const int node = cluster->FollowerOf(1);
    cluster.Fill(node);
    // The other key is in the written shard or elsewhere, and exists or is absent.
    const Key other = std::vector<Key>{"b", "k", "y"}[seed % 3];
    Transaction* const first = ExtendAhead(cluster, node, {"a", other});
    if (!cluster.Store(4, {other}, "1").ok()) return "a read without a lock stopped a writer";
    const absl::Status end = seed % 2 == 0 ? cluster.Await(node, first->ConfirmReads())
                                           : cluster.Await(node, first->Commit()).status();
    if (!absl::IsAborted(end)) return "TX-READ-AHEAD: a transaction went on after a stale read";
    Transaction* const second = ExtendAhead(cluster, node, {"a", other});
    if (!IsLocked(cluster, other)) return "a contended key was read ahead again";
    return cluster.Await(node, second->Commit()).ok() ? "" : "the second attempt failed";
  });
}

TEST(ForeseenLocksTest, TravelWithTheNextRead) {
  SpreadCluster cluster(1);
  cluster.Fill(4);
  Transaction* const transaction = cluster.Begin(4);
  cluster.TakeTrips();
  transaction->Foresee({{PointRange("a"), LockMode::kExistence},
                        {PointRange("k"), LockMode::kExistence},
                        {PointRange("l"), LockMode::kExistence},
                        {PointRange("y"), LockMode::kExclusive}});
  EXPECT_EQ(cluster.Await(4, transaction->Get({"b"}, LockMode::kExclusive)).value(), Values(1));
  EXPECT_THAT(cluster.Await(4, LockExistence(transaction, {"a", "k"})).value(),
              testing::ElementsAre(true, true));
  ASSERT_EQ(transaction->Put("y", "1"), absl::OkStatus());
  EXPECT_EQ(cluster.Await(4, transaction->LockWrites()), absl::OkStatus());
  EXPECT_EQ(cluster.TakeTrips(), 1);

  ASSERT_EQ(transaction->Delete("k"), absl::OkStatus());
  EXPECT_THAT(cluster.Await(4, LockExistence(transaction, {"k", "l"})).value(),
              testing::ElementsAre(false, false));
}

TEST(ScanOfShardsTest, ReadsSmallShardsAtOnceUnlessALimitIsNear) {
  SpreadCluster cluster(1);
  cluster.Fill(4);
  for (const bool backward : {false, true}) {
    Transaction* const transaction = cluster.Begin(4);
    cluster.TakeTrips();
    const ScanPage page =
        cluster.Await(4, transaction->Scan({.range = {}, .backward = backward}, LockMode::kShared))
            .value();
    EXPECT_EQ(cluster.TakeTrips(), 2);
    std::string keys;
    for (const ScannedRow& row : page.rows) keys += row.key;
    EXPECT_EQ(keys, backward ? "zka" : "akz");
    EXPECT_FALSE(page.rest.has_value());
    cluster.Await(4, transaction->Commit()).IgnoreError();
  }
  Transaction* const limited = cluster.Begin(4);
  ASSERT_TRUE(
      cluster.Await(4, limited->Scan({.range = {}, .rows_max = 2}, LockMode::kExclusive)).ok());
  EXPECT_FALSE(IsLocked(cluster, "z"));
}

TEST(ScanOfShardsTest, ADeadlockWithAShardThatIsReadAtTheSameTimeIsFound) {
  SpreadCluster cluster(1);
  cluster.Fill(4);
  Transaction* const writer = cluster.Begin(4);
  ASSERT_TRUE(cluster.Await(4, writer->Get({"k"}, LockMode::kExclusive)).ok());
  // The scan waits in the second shard, and has locked the third.
  const auto scan = std::make_shared<std::optional<absl::StatusOr<ScanPage>>>();
  cluster->Begin(4, KeepResult(cluster.Begin(4)->Scan({}, LockMode::kShared), scan));
  cluster->RunFor(100ms);
  cluster.TakeTrips();
  EXPECT_TRUE(cluster.Await(4, writer->Get({"z"}, LockMode::kExclusive)).ok());
  EXPECT_LT(cluster.TakeTrips(), 10);
  EXPECT_TRUE(absl::IsAborted(scan->value_or(ScanPage()).status()));
}

// --- Commits without writes ---

TEST(NoWritesTest, ACommitUnderPromisesNeedsNoRoundTripAndNoCommitWait) {
  SpreadCluster cluster(1);
  cluster.Fill(4);
  for (const bool promised : {true, false}) {
    Transaction* const reader = cluster.Begin(4);
    ASSERT_TRUE(cluster.Await(4, reader->Get({"a", "z"}, LockMode::kShared)).ok());
    if (!promised) cluster->RunFor(1s);
    cluster.TakeTrips();
    const runtime::MonotonicTime asked = cluster->universe().now();
    EXPECT_EQ(cluster.Await(4, reader->Commit()).status(), absl::OkStatus());
    if (promised) EXPECT_LT(cluster->universe().now() - asked, 1ms);
    EXPECT_EQ(cluster.TakeTrips(), promised ? 0 : 1);
    cluster->RunFor(SpreadCluster::kRoundTrip);
    EXPECT_FALSE(IsLocked(cluster, "z"));
  }
}

TEST(NoWritesTest, TheTimestampLiesBetweenTheBeginningAndTheAcknowledgement) {
  SpreadCluster cluster(1);
  const int node = cluster->AwaitLeader(1);
  cluster.Fill(node);
  const runtime::Timestamp before = cluster->universe().true_time();
  Transaction* const reader = cluster.Begin(node);
  ASSERT_TRUE(cluster.Await(node, reader->Get({"a"}, LockMode::kShared)).ok());
  const runtime::Timestamp committed = cluster.Await(node, reader->Commit()).value();
  EXPECT_GE(committed, before);
  EXPECT_LT(committed, cluster->universe().true_time());
}

TEST(NoWritesWalk, TheReadsHoldAtTheCommitTimestamp) {
  tests::WalkSeeds(6, [](uint64_t seed) -> std::string {
    SpreadCluster cluster(seed, /*silence_max=*/seed % 3 == 0 ? 100ms : 10s);
    cluster.Fill(4);
    Transaction* const reader = cluster.Begin(4);
    if (!cluster.Await(4, reader->Get({"a"}, LockMode::kShared)).ok()) return "the read failed";
    LoseLocksOfFirstShard(cluster, seed % 3);
    absl::Status stored = absl::AbortedError("");
    for (int i = 0; i < 20 && !stored.ok(); ++i) stored = cluster.Store(4, {"a"}, "1");
    const absl::StatusOr<runtime::Timestamp> committed = cluster.Await(4, reader->Commit());
    if (!committed.ok()) return "";
    const auto snapshot = cluster->gateway(4)->BeginReadOnly(ReadBound::At(*committed));
    const bool holds = cluster.Await(4, snapshot->Get({"a"})).value() == Values{"0"};
    return holds ? "" : "TX-NO-WRITES: it committed above a write of the row that it read";
  });
}

// --- A leader on the gateway's node ---

// Counts the calls to shards, also those of a node to itself.
class ShardCallCounter final : public simulated::TraceSink {
 public:
  void Line(absl::string_view line) override {
    if (absl::StrContains(line, "/isochron.txn.Shard/")) ++lines;
  }
  int lines = 0;
};

TEST(LocalLeaderTest, ATransactionWithoutWritesMakesNoCallAndUsesNoHelper) {
  ShardCallCounter calls;
  SpreadCluster cluster(1);
  const int leader = cluster->AwaitLeader(1);
  cluster->universe().SetTrace(&calls);
  for (const int node : {leader, 4}) {
    cluster.Fill(node);
    calls.lines = 0;
    Transaction* const reader = cluster.Begin(node);
    EXPECT_EQ(cluster.Await(node, reader->Get({"a"}, LockMode::kShared)).value(), Values{"0"});
    const ScanQuery scan{.range = {"a", "h"}};
    EXPECT_EQ(cluster.Await(node, reader->Scan(scan, LockMode::kShared)).value().rows.size(), 1U);
    EXPECT_EQ(cluster.Await(node, reader->Commit()).status(), absl::OkStatus());
    cluster->RunFor(SpreadCluster::kRoundTrip);
    EXPECT_EQ(calls.lines == 0, node == leader);
    EXPECT_FALSE(IsLocked(cluster, "a"));
  }
  EXPECT_EQ(cluster->program(leader)->client_work().jobs, 0);
}

TEST(LocalLeaderTest, ACommitMakesNoCall) {
  ShardCallCounter calls;
  SpreadCluster cluster(1);
  const int leader = cluster->AwaitLeader(1);
  cluster->universe().SetTrace(&calls);
  for (const int node : {leader, 4}) {
    cluster.Fill(node);
    cluster->RunFor(1s);
    calls.lines = 0;
    Transaction* const writer = cluster.Begin(node);
    ASSERT_TRUE(writer->Put("a", "1").ok());
    EXPECT_EQ(cluster.Await(node, writer->Commit()).status(), absl::OkStatus());
    EXPECT_EQ(calls.lines == 0, node == leader);
  }
}

TEST(LocalLeaderTest, RequestsFollowALeaderThatLeaves) {
  SpreadCluster cluster(1);
  const int node = cluster->AwaitLeader(1);
  cluster.Fill(node);
  Transaction* const reader = cluster.Begin(node);
  Transaction* const idle = cluster.Begin(node);
  ASSERT_TRUE(cluster.Await(node, idle->Get({"b"}, LockMode::kShared)).ok());
  cluster->Begin(node, HandOverTo(cluster->program(node)->host()->FindGroup(storage::GroupId(1)),
                                  runtime::NodeId(static_cast<uint32_t>(cluster->FollowerOf(1)))));
  cluster->RunFor(1s);
  ASSERT_NE(cluster->AwaitLeader(1), node);
  cluster->Begin(node, idle->Rollback());
  EXPECT_EQ(cluster.Await(node, reader->Get({"a"}, LockMode::kShared)).value(), Values{"0"});
  cluster->RunFor(100ms);
  EXPECT_FALSE(IsLocked(cluster, "b"));
}

TEST(LocalLeaderTest, ALongScanGoesOnAtAHelperAndKeepsItsLimits) {
  SpreadCluster cluster(1);
  const int node = cluster->AwaitLeader(1);
  std::vector<Key> keys;
  for (int i = 100; i < 400; ++i) keys.push_back(absl::StrCat("b", i));
  ASSERT_EQ(cluster.Store(node, keys, "0"), absl::OkStatus());
  int& jobs = cluster->program(node)->client_work().jobs;
  for (const bool backward : {false, true}) {
    for (const size_t count : {100U, 128U, 129U, 299U, 300U}) {
      // Each row has five bytes.
      for (const ScanQuery& query : {ScanQuery{{"b", "c"}, backward, count},
                                     ScanQuery{{"b", "c"}, backward, 1000, 5 * count}}) {
        jobs = 0;
        MachineOf(cluster->program(node)->host()->FindGroup(storage::GroupId(1))).cache().Clear();
        const ScanPage page =
            cluster.Await(node, cluster.Begin(node)->Scan(query, LockMode::kShared)).value();
        ASSERT_EQ(page.rows.size(), count);
        for (size_t i = 0; i < count; ++i) {
          ASSERT_EQ(page.rows[i].key, keys[backward ? keys.size() - 1 - i : i]);
        }
        EXPECT_EQ(jobs, count > 128 ? 1 : 0);
      }
    }
  }
}

// A leader whose next entries stay open, because its followers are paused.
class OwnKeysTest : public testing::Test {
 protected:
  OwnKeysTest() {
    cluster_.Fill(leader_);
    for (const int node : {1, 2, 3}) {
      if (node != leader_) cluster_->world(node).Pause();
    }
  }
  // Reads at the present, without waiting for the safe time.
  std::string Read(const Key& key) {
    cluster_->RunFor(10ms);
    TransactionNode& node = *cluster_->program(leader_);
    const absl::StatusOr<ReplicaRows> rows = cluster_.Await(
        leader_, node.shards().reads().Read({.group = storage::GroupId(1),
                                             .timestamp = node.truetime().Now().latest,
                                             .wanted = {.get = {key}}}));
    return rows.ok() ? rows->found.cells[0].value_or(storage::Cell{{}, "absent"}).value : "waits";
  }

  SpreadCluster cluster_{1};
  const int leader_ = cluster_->AwaitLeader(1);
};

TEST_F(OwnKeysTest, AReadWaitsOnlyForCommitsOnItsKeys) {
  Transaction* const writer = cluster_.Begin(leader_);
  ASSERT_EQ(writer->Put("b", "1"), absl::OkStatus());
  const auto committed = std::make_shared<std::optional<absl::StatusOr<runtime::Timestamp>>>();
  cluster_->Begin(leader_, KeepResult(writer->Commit(), committed));
  EXPECT_EQ(Read("a"), "0");
  EXPECT_EQ(Read("b"), "waits");
  EXPECT_FALSE(committed->has_value());
}

TEST_F(OwnKeysTest, AReadWaitsForASplitThatTakesItsKeys) {
  const SplitOrder order{.generation = 1, .at = "c", .child = storage::GroupId(9)};
  cluster_->Begin(leader_,
                  KeepResult(cluster_->program(leader_)->shards().Split(storage::GroupId(1), order),
                             std::make_shared<std::optional<absl::Status>>()));
  EXPECT_EQ(Read("a"), "0");
  EXPECT_EQ(Read("d"), "waits");
}

}  // namespace
}  // namespace txn
