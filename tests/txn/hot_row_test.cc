// Hot rows at a distance: locks go before their commit is applied (TX-EARLY-RELEASE), and writers
// follow each other along the log (TX-FOLLOW), and readers of other columns pass (TX-COLUMNS).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "paxos/group.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "tests/txn/transaction_cluster.h"
#include "txn/leader/shard.h"

namespace txn {
namespace {

using namespace std::chrono_literals;
using runtime::Task;

// Nodes 1 to 3 are 80 ms apart. Node 1 leads all groups, and runs the transactions.
class HotRowTest : public testing::Test {
 protected:
  static constexpr runtime::Duration kTrip = 80ms;
  template <typename T>
  using Later = std::shared_ptr<std::optional<T>>;

  explicit HotRowTest(TransactionClusterOptions options = {.universe = {.buggify = false}})
      : cluster_(1, std::move(options)) {
    for (int group = 1; group <= 3; ++group) MoveLead(group, 1);
    for (uint32_t from = 1; from <= 3; ++from) {
      for (uint32_t to = 1; to <= 3; ++to) {
        if (from == to) continue;
        cluster_.universe().link(runtime::NodeId(from), runtime::NodeId(to)).delay_min = kTrip / 2;
      }
    }
    cluster_.RunFor(1s);
  }

  GroupPtr Replica(int node, int group) {
    return cluster_.program(node)->host()->FindGroup(GroupId(static_cast<uint64_t>(group)));
  }
  void MoveLead(int group, int node) {
    while (cluster_.AwaitLeader(group) != node) {
      const int leader = cluster_.AwaitLeader(group);
      const paxos::ReplicaId next = Replica(node, group)->replica().self();
      (void)cluster_.Await(leader, Replica(leader, group)->Abdicate(next));
      cluster_.RunFor(100ms);
    }
  }

  template <typename T>
  T Await(Task<T> task, int node = 1) {
    return cluster_.Await(node, std::move(task)).value();
  }
  // Starts a task, and lets it run for much less than a round trip.
  template <typename T>
  Later<T> Start(Task<T> task, int node = 1) {
    auto result = std::make_shared<std::optional<T>>();
    cluster_.Begin(node, KeepResult(std::move(task), result));
    cluster_.RunFor(1ms);
    return result;
  }
  template <typename T>
  T Finish(const Later<T>& result) {
    cluster_.RunUntil([&] { return result->has_value(); });
    return result->value();
  }
  Task<Transaction*> BeginOn(int node, TransactionOptions options = {}) {
    std::unique_ptr<Transaction> transaction = cluster_.gateway(node)->Begin(std::move(options));
    Transaction* const begun = transaction.get();
    cluster_.Begin(node, BeOwner(std::move(transaction)));
    co_return begun;
  }
  Transaction* Begin(int node = 1) { return Await(BeginOn(node), node); }
  Task<TransactionId> NewIdOn(int node) { co_return cluster_.gateway(node)->NewId().value(); }
  Transaction* BeginFollowing() {
    Transaction* const transaction = Begin();
    transaction->Speculate({.follows_writers = true});
    return transaction;
  }
  // Starts a commit that sets the keys to `value`.
  Later<absl::StatusOr<Timestamp>> StartWrite(const std::vector<Key>& keys, const char* value) {
    Transaction* const writer = Begin();
    for (const Key& key : keys) CHECK(writer->Put(key, value).ok());
    return Start(writer->Commit());
  }
  Task<absl::StatusOr<Values>> ReadOn(int node, std::vector<Key> keys) {
    const std::unique_ptr<ReadOnly> reads =
        cluster_.gateway(node)->BeginReadOnly(ReadBound::Strong());
    co_return co_await reads->Get(std::move(keys));
  }
  Values Read(std::vector<Key> keys, int node = 1) {
    return Await(ReadOn(node, std::move(keys)), node).value();
  }

  // Appends a byte to the row `hot`, and sets the row `other`, if any.
  Task<absl::Status> Increment(Key hot, Key other, bool follow) {
    const std::unique_ptr<Transaction> transaction = cluster_.gateway(1)->Begin();
    if (follow) transaction->Speculate({.follows_writers = true});
    CO_ASSIGN_OR_RETURN(const Values values,
                        co_await transaction->Get({hot}, LockMode::kExclusive));
    CO_RETURN_IF_ERROR(transaction->Put(hot, values[0].value_or("") + "."));
    if (!other.empty()) CO_RETURN_IF_ERROR(transaction->Put(other, "."));
    co_return (co_await transaction->Commit()).status();
  }
  Task<absl::Status> KeepIncrementing(Key hot, Key other, bool follow) {
    for (; !stopped_; ++commits_) CO_RETURN_IF_ERROR(co_await Increment(hot, other, follow));
    co_return absl::OkStatus();
  }
  // Runs eight clients, none of which may fail. Each also writes a key that begins with `other`.
  double CommitsPerTrip(const Key& hot, const Key& other, bool follow) {
    constexpr int kTrips = 30;
    std::vector<Later<absl::Status>> clients;
    clients.reserve(8);
    for (int i = 0; i < 8; ++i) {
      const Key own = other.empty() ? "" : absl::StrCat(other, i);
      clients.push_back(Start(KeepIncrementing(hot, own, follow)));
    }
    cluster_.RunFor(kTrips * kTrip);
    const double rate = static_cast<double>(commits_) / kTrips;
    stopped_ = true;
    for (const Later<absl::Status>& client : clients) EXPECT_EQ(Finish(client), absl::OkStatus());
    EXPECT_EQ(Read({hot})[0].value_or("").size(), commits_);
    return rate;
  }

  void StayAtLevel1() {
    for (int node = 1; node <= 3; ++node) cluster_.world(node).level().Set(runtime::Level::k1);
  }
  void CutOffNode1() {
    cluster_.universe().Partition(
        {{runtime::NodeId(1)}, {runtime::NodeId(2), runtime::NodeId(3), runtime::NodeId(4)}});
  }
  // Puts a command into the log of group 1.
  CommandResult::Kind Log(const ShardCommand& command) {
    const GroupPtr group = Replica(1, 1);
    const paxos::Proposed proposed =
        Await(group->Propose(EncodeCommand(command), Timestamp::Min())).value();
    return ResultOf(group, proposed.slot).value().kind;
  }

  TransactionCluster cluster_;
  size_t commits_ = 0;
  bool stopped_ = false;
};

// --- Commits per round trip ---

TEST_F(HotRowTest, EveryDependentCommitsOncePerTrip) {
  EXPECT_GT(CommitsPerTrip("a", "", true), 7);
}

TEST_F(HotRowTest, BlocksCommitOneAfterTheOther) {
  EXPECT_NEAR(CommitsPerTrip("a", "", false), 0.93, 0.08);
}

TEST_F(HotRowTest, AtLevel1NoTransactionFollowsAnother) {
  StayAtLevel1();
  EXPECT_LT(CommitsPerTrip("a", "", true), 1.01);
}

TEST_F(HotRowTest, ATwoPhaseCommitHoldsTheCoordinatorsRowForOneTrip) {
  EXPECT_GT(CommitsPerTrip("a", "i", false), 0.85);
}

TEST_F(HotRowTest, ATwoPhaseCommitHoldsAParticipantsRowForOneTrip) {
  EXPECT_GT(CommitsPerTrip("i", "a", false), 0.85);
}

TEST_F(HotRowTest, AtLevel1ItHoldsAParticipantsRowForThreeTrips) {
  StayAtLevel1();
  EXPECT_LT(CommitsPerTrip("i", "a", false), 0.4);
}

// --- Who sees a proposed commit ---

TEST_F(HotRowTest, OnlyADependentReadsAProposedCommit) {
  const auto written = StartWrite({"a", "b", "c"}, "1");
  Transaction* const dependent = BeginFollowing();
  const auto early = Start(dependent->Get({"a"}, LockMode::kExclusive));
  ASSERT_TRUE(early->has_value());
  EXPECT_EQ(Finish(early).value(), Values{"1"});

  const auto confirmed = Start(dependent->ConfirmReads());
  const auto read = Start(Begin()->Get({"b"}, LockMode::kShared));
  const auto scanned = Start(BeginFollowing()->Scan({.range = {"c", "d"}}, LockMode::kExclusive));
  const auto snapshot = Start(ReadOn(1, {"a"}));
  EXPECT_FALSE(*written || *confirmed || *read || *scanned || *snapshot);
  EXPECT_EQ(Finish(confirmed), absl::OkStatus());
  EXPECT_EQ(Finish(read).value(), Values{"1"});
  EXPECT_EQ(Finish(scanned).value().rows.size(), 1);
  EXPECT_EQ(Finish(snapshot).value(), Values{"1"});
}

TEST_F(HotRowTest, AKnownCommitIsReadByAnyoneBeforeItIsApplied) {
  const auto written = StartWrite({"a", "b", "i"}, "1");
  const auto read = Start(Begin()->Get({"a"}, LockMode::kShared));
  const auto scanned = Start(Begin()->Scan({.range = {"b", "c"}}, LockMode::kShared));
  EXPECT_EQ(Finish(read).value(), Values{"1"});
  EXPECT_EQ(MachineOf(Replica(1, 1)).prepared().size(), 1);
  EXPECT_TRUE(cluster_.program(1)->truetime().After(Finish(written).value()));
  EXPECT_EQ(Finish(scanned).value().rows.size(), 1);
}

TEST_F(HotRowTest, DependentsFailWithACommitThatIsLost) {
  CutOffNode1();
  const auto written = StartWrite({"a", "b", "c"}, "1");
  std::vector<Transaction*> dependents;
  for (const char* key : {"a", "b", "c"}) {
    dependents.push_back(BeginFollowing());
    ASSERT_EQ(Await(dependents.back()->Get({key}, LockMode::kExclusive)).value(), Values{"1"});
  }
  ASSERT_TRUE(
      cluster_.RunUntil([&] { return Replica(2, 1)->leading() || Replica(3, 1)->leading(); }));
  cluster_.universe().Heal();
  EXPECT_FALSE(Finish(written).ok());

  // These two take their locks again at the new leader, and find the keys unchanged.
  ASSERT_TRUE(dependents[0]->Put("a", "2").ok());
  EXPECT_TRUE(absl::IsAborted(Await(dependents[0]->Commit()).status()));
  EXPECT_FALSE(Await(dependents[0]->Reopen()));
  EXPECT_TRUE(absl::IsAborted(Await(dependents[1]->Commit()).status()));
  EXPECT_TRUE(absl::IsAborted(Await(dependents[2]->ConfirmReads())));
  EXPECT_EQ(Read({"a", "b", "c"}), Values(3));
}

// Recovery may keep an entry, and replace an earlier one with a no-op.
TEST_F(HotRowTest, AnEntryAbortsUnlessThoseThatItFollowsHaveCommitted) {
  using Kind = CommandResult::Kind;
  const Timestamp now = cluster_.universe().true_time();
  uint64_t ids = 0;
  const auto new_id = [&] { return TransactionId{now, runtime::NodeId(4), ++ids}; };
  const auto commit = [](TransactionId id, std::vector<TransactionId> follows) {
    return Commit{.id = id, .writes = {{"a", "1"}}, .generation = 1, .follows = std::move(follows)};
  };
  const auto prepare = [](TransactionId id, std::vector<TransactionId> follows) {
    return Prepare{.id = id,
                   .age = Age::Of(id),
                   .coordinator = GroupId(2),
                   .writes = {{"b", "1"}},
                   .follows = std::move(follows)};
  };
  const TransactionId committed = new_id();
  const TransactionId aborted = new_id();
  const TransactionId prepared = new_id();
  EXPECT_EQ(Log(commit(committed, {})), Kind::kCommitted);
  EXPECT_EQ(Log(commit(aborted, {committed, new_id()})), Kind::kAborted);
  EXPECT_EQ(Log(commit(new_id(), {aborted})), Kind::kAborted);
  EXPECT_EQ(Log(commit(new_id(), {committed})), Kind::kCommitted);
  EXPECT_EQ(Log(prepare(prepared, {committed})), Kind::kPrepared);
  EXPECT_EQ(Log(prepare(new_id(), {prepared})), Kind::kAborted);
}

// --- Locks by column, and blocks that follow ---

class ColumnsTest : public HotRowTest {
 protected:
  static constexpr ColumnMask kTax = 2;
  static constexpr ColumnMask kTotal = 4;

  ColumnsTest() : HotRowTest(Options()) { CHECK(Finish(StartWrite({"a", "b"}, "0")).ok()); }
  static TransactionClusterOptions Options() {
    TransactionClusterOptions options{.universe = {.buggify = false}};
    options.shards.participant.inquire_after = 60s;
    return options;
  }

  Later<absl::StatusOr<ReadResult>> StartRead(Transaction* reader, ColumnMask columns) {
    return Start(reader->Read({.keys = {"a"}, .columns = columns}));
  }
  static ReadQuery ForUpdate(ColumnMask changed, ColumnMask shown) {
    return {.keys = {"a"}, .lock = LockMode::kExclusive, .columns = changed, .shown = shown};
  }
  Later<absl::StatusOr<Timestamp>> StartUpdate(ColumnMask columns, const char* value) {
    Transaction* const writer = Begin();
    CHECK(writer->Update("a", value, columns).ok());
    return Start(writer->Commit());
  }
};

TEST_F(ColumnsTest, AReaderWaitsOnlyWhenItAsksForAChangedColumn) {
  Transaction* const reader = Begin();
  EXPECT_EQ(Finish(StartRead(reader, kTax)).value().values, Values{"0"});
  const auto written = StartUpdate(kTotal, "1");
  // This frees the locks of the commit, so the others meet it among the proposed ones.
  Transaction* const follower = Begin();
  ASSERT_TRUE(*Start(follower->Read(ForUpdate(kTotal, 0))));
  cluster_.Begin(1, follower->Rollback());
  EXPECT_EQ(StartRead(reader, kTax)->value().value().values, Values{"0"});
  EXPECT_TRUE(*Start(Begin()->Scan({.range = {"a", "c"}, .columns = kTax}, LockMode::kShared)));

  const auto widened = StartRead(reader, kTotal);
  EXPECT_FALSE(*widened || *written);
  EXPECT_EQ(Finish(widened).value().values, Values{"1"});
  EXPECT_GE(Await(reader->Commit()).value(), Finish(written).value());
}

TEST_F(ColumnsTest, ACommitLocksTheColumnsOfAllWritesOfARow) {
  Transaction* const reader = Begin();
  ASSERT_TRUE(Finish(StartRead(reader, kTax)).ok());
  Transaction* const writer = Begin();
  ASSERT_TRUE(Await(writer->Read(ForUpdate(kTotal, kAllColumns))).ok());
  ASSERT_TRUE(writer->Update("a", "1", kTax).ok() && writer->Update("a", "2", kTotal).ok());
  const auto written = Start(writer->Commit());
  cluster_.RunFor(5 * kTrip);
  ASSERT_FALSE(*written);
  const Timestamp read_at = Await(reader->Commit()).value();
  EXPECT_GT(Finish(written).value(), read_at);
}

TEST_F(ColumnsTest, AHandOverKeepsTheColumnsOfReadersAndOfPreparedWriters) {
  Transaction* const reader = Begin();
  ASSERT_TRUE(Finish(StartRead(reader, kTax)).ok());
  const TransactionId id{cluster_.universe().true_time(), runtime::NodeId(4), 1};
  ASSERT_EQ(
      Log(Prepare{
          .id = id, .age = Age::Of(id), .coordinator = GroupId(2), .writes = {{"a", "1", kTotal}}}),
      CommandResult::Kind::kPrepared);
  MoveLead(1, 2);
  const LockTable& locks =
      *cluster_.program(2)->shards().FindShard(GroupId(1))->participant().lock_table();
  EXPECT_EQ(locks.StrengthOn(reader->id(), "a"),
            (LockStrength{LockMode::kShared, kTax | kRowPresence}));
  EXPECT_EQ(locks.StrengthOn(id, "a"), (LockStrength{LockMode::kExclusive, kTotal}));
}

TEST_F(ColumnsTest, ADistantReaderKeepsOnlyRowsThatItHasLockedWhole) {
  Transaction* const reader = Begin(2);
  ASSERT_TRUE(Await(reader->Read({.keys = {"a"}, .columns = kTax}), 2).ok());
  const auto written = StartUpdate(kTotal, "1");
  cluster_.RunFor(5 * kTrip);
  const Values again = Await(reader->Read({.keys = {"a"}, .columns = kTotal}), 2).value().values;
  EXPECT_EQ(again, Values{*written ? "1" : "0"});
}

TEST_F(ColumnsTest, AtLevel2LocksCoverWholeRowsAndNoBlockFollows) {
  for (int node = 1; node <= 3; ++node) cluster_.world(node).level().Set(runtime::Level::k2);
  const auto written = StartUpdate(kTotal, "1");
  const auto read = StartRead(Begin(), kTax);
  Transaction* const block = Begin();
  const auto followed = Start(block->Read(ForUpdate(kTotal, 0)));
  EXPECT_FALSE(*read || *followed);
  EXPECT_EQ(Finish(read).value().values, Values{"1"});
}

TEST_F(ColumnsTest, ABlockFollowsUntilItShowsAColumnInDoubt) {
  const auto written = StartUpdate(kTotal, "1");
  Transaction* const block = Begin();
  EXPECT_EQ(Start(block->Read(ForUpdate(kTotal, kTax)))->value().value().values, Values{"1"});
  ASSERT_TRUE(block->Update("a", "2", kTotal).ok());
  EXPECT_TRUE(*StartRead(block, kTax));
  EXPECT_TRUE(*Start(block->Get({"b"}, LockMode::kExclusive)));
  EXPECT_TRUE(block->IsDue(Effect::kError));

  const auto shown = StartRead(block, kTotal);
  EXPECT_FALSE(*shown || *written);
  EXPECT_EQ(Finish(shown).value().values, Values{"2"});
  EXPECT_FALSE(block->IsDue(Effect::kError));
  EXPECT_GT(Await(block->Commit()).value(), Finish(written).value());
}

TEST_F(ColumnsTest, ABlockWaitsToShowAColumnThatOnlyTheFollowedCommitChanges) {
  const auto written = StartUpdate(kTotal, "1");
  Transaction* const block = Begin();
  ASSERT_TRUE(*Start(block->Read(ForUpdate(kTotal | kTax, 0))));
  ASSERT_TRUE(block->Update("a", "2", kTax).ok());
  const auto shown = StartRead(block, kTotal);
  EXPECT_FALSE(*shown || *written);
  EXPECT_EQ(Finish(shown).value().values, Values{"2"});
  EXPECT_TRUE(Finish(written).ok());
}

TEST_F(ColumnsTest, ABlockWaitsForEachCommitOfAChainThatChangesWhatItShows) {
  const auto first = StartUpdate(kTax, "1");
  Transaction* const second = Begin();
  ASSERT_TRUE(*Start(second->Read(ForUpdate(kTotal, 0))));
  ASSERT_TRUE(second->Update("a", "2", kTotal).ok());
  Start(second->Commit());
  const auto third = Start(Begin()->Read(ForUpdate(kTotal, kTax)));
  EXPECT_FALSE(*third);
  EXPECT_EQ(Finish(third).value().values, Values{"2"});
  EXPECT_TRUE(Finish(first).ok());
}

TEST_F(ColumnsTest, ABlockShowsNothingOfACommitThatIsLost) {
  CutOffNode1();
  const auto written = StartUpdate(kTotal, "1");
  Transaction* const block = Begin();
  ASSERT_TRUE(*Start(block->Read(ForUpdate(kTotal, 0))));
  ASSERT_TRUE(block->Update("a", "2", kTotal).ok());
  const auto shown = StartRead(block, kTotal);
  ASSERT_TRUE(
      cluster_.RunUntil([&] { return Replica(2, 1)->leading() || Replica(3, 1)->leading(); }));
  cluster_.universe().Heal();
  EXPECT_FALSE(Finish(written).ok());
  EXPECT_FALSE(Finish(shown).ok());
  EXPECT_EQ(Read({"a"}), Values{"0"});
}

// The second commit carries the first one's column, although it has not changed that itself.
Task<std::vector<ColumnMask>> DoubtsAroundAFailure() {
  LeaderLocks locks(GroupId(1), {}, PrintKeys);
  locks.Begin({}, {});
  ProposedCommits proposed(&locks);
  const auto id = [](uint64_t n) { return TransactionId{Timestamp(1), runtime::NodeId(1), n}; };
  for (const ColumnMask columns : {2U, 4U}) {
    const auto writes = std::make_shared<std::vector<Write>>(1, Write{"a", "", columns});
    proposed.Add({.id = id(columns), .timestamp = Timestamp(columns), .writes = writes});
    proposed.Unlock(id(columns));
  }
  CHECK(locks.TryAcquire(id(9), Age::Of(id(9)), {{PointRange("a"), LockMode::kExclusive}}));
  std::vector<ColumnMask> doubts = {proposed.Under(id(9), {}).doubtful};
  proposed.Remove(id(2), /*committed=*/false);
  doubts.push_back(proposed.Under(id(9), {}).doubtful);
  co_return doubts;
}

TEST_F(ColumnsTest, AFailedCommitPutsAllColumnsOfTheLaterOnesInDoubt) {
  EXPECT_THAT(Await(DoubtsAroundAFailure()), testing::ElementsAre(6, kAllColumns));
}

// Returns the time that must pass before a block of node 1 may follow a commit at 5.
Task<Timestamp> TimeToPass(uint32_t writers_node, bool forwarded) {
  LeaderLocks locks(GroupId(1), {}, PrintKeys);
  locks.Begin({}, {});
  ProposedCommits proposed(&locks);
  const TransactionId writer{Timestamp(1), runtime::NodeId(writers_node), 1};
  const TransactionId block{Timestamp(2), runtime::NodeId(1), 2};
  const auto writes = std::make_shared<std::vector<Write>>(1, Write{"a", "", 2});
  proposed.Add({.id = writer, .timestamp = Timestamp(5), .writes = writes, .forwarded = forwarded});
  proposed.Unlock(writer);
  CHECK(locks.TryAcquire(block, Age::Of(block), {{PointRange("a"), LockMode::kExclusive}}));
  co_return proposed.Under(block, {.shown = kRowPresence}).to_pass;
}

TEST_F(ColumnsTest, ABlockWaitsOutACommitThatHasReadAnotherClock) {
  EXPECT_EQ(Await(TimeToPass(1, /*forwarded=*/false)), Timestamp::Min());
  EXPECT_EQ(Await(TimeToPass(2, /*forwarded=*/false)), Timestamp(5));
  EXPECT_EQ(Await(TimeToPass(1, /*forwarded=*/true)), Timestamp(5));
}

// Node 2 forwards a statement to node 1, and has learned of the finalize before that node.
TEST_F(ColumnsTest, AForwardedCommitIsMarkedOnceAFinalizeIsPromised) {
  cluster_.world(1).level().Set(runtime::Level::k2);
  const auto time_to_pass = [this](const Key& key) {
    Transaction* const block = Begin(2);
    const Delegation delegation{Await(NewIdOn(2), 2), GroupId(1)};
    Transaction* const writer = Await(BeginOn(1, {.delegation = delegation}));
    CHECK(writer->Update(key, "1", kTotal).ok());
    const auto written = Start(writer->Commit());
    const auto read = Start(
        block->Read({.keys = {key}, .lock = LockMode::kExclusive, .columns = kTotal, .shown = 0}),
        2);
    const ProposedCommits& proposed =
        cluster_.program(1)->shards().FindShard(GroupId(1))->participant().proposed();
    CHECK(cluster_.RunUntil([&] { return proposed.IsUnlocked(delegation.id); }));
    const Timestamp to_pass = proposed.Under(block->id(), {.shown = kRowPresence}).to_pass;
    EXPECT_EQ(Finish(read).value().values, Values{"1"});
    return std::pair(to_pass, Finish(written).value());
  };
  // Until the promise, the leader may be of a release that lacks the mark.
  EXPECT_EQ(time_to_pass("a").first, Timestamp::Min());
  cluster_.world(1).level().SetPromised(runtime::Level::k3);
  const auto [to_pass, committed] = time_to_pass("b");
  EXPECT_EQ(to_pass, committed);
}

// --- An outcome that only a participant has logged ---

class UnloggedOutcomeTest : public HotRowTest {
 protected:
  UnloggedOutcomeTest() : HotRowTest(Options()) {}

  static TransactionClusterOptions Options() {
    TransactionClusterOptions options{.universe = {.buggify = false}};
    options.shards.participant.outcome_delay_max = 10s;
    return options;
  }
};

TEST_F(UnloggedOutcomeTest, TheParticipantKeepsItForTheCoordinatorsSuccessor) {
  MoveLead(2, 2);
  Transaction* const writer = Begin();
  ASSERT_TRUE(Await(writer->Get({"a", "i"}, LockMode::kExclusive)).ok());
  const auto waiting = Start(Begin(2)->Get({"i"}, LockMode::kExclusive), 2);
  ASSERT_TRUE(writer->Put("a", "1").ok() && writer->Put("i", "1").ok());
  const TransactionId id = writer->id();
  const Timestamp committed = Await(writer->Commit()).value();
  EXPECT_EQ(Finish(waiting).value(), Values{"1"});
  CutOffNode1();

  ShardMachine& participant = MachineOf(Replica(2, 2));
  ASSERT_TRUE(cluster_.RunUntil([&] { return participant.prepared().size() == 0; }));
  ASSERT_EQ(MachineOf(Replica(2, 1)).prepared().size(), 1);
  ASSERT_TRUE(participant.waiting().contains(id));
  EXPECT_THAT(participant.waiting().at(id), testing::ElementsAre(GroupId(1)));
  proto::VoteRequest vote;
  wire::Encode(id, vote.mutable_id());
  Participant& leader = cluster_.program(2)->shards().FindShard(GroupId(2))->participant();
  EXPECT_EQ(Await(leader.Vote(Replica(2, 2), vote), 2).value().timestamp(),
            committed.nanoseconds());

  ASSERT_TRUE(cluster_.RunUntil([&] { return participant.waiting().empty(); }));
  EXPECT_EQ(Read({"a", "i"}, 2), (Values{"1", "1"}));
}

}  // namespace
}  // namespace txn
