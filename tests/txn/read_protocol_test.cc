// Tests the read rules of protocol.md with individual RPCs: a row is overwritten only above its
// readers' commits, and a read sees all writes up to its timestamp. Section numbers refer to
// Corbett et al. 2012.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "storage/store/database.h"
#include "tests/txn/protocol_fixture.h"
#include "txn/leader/shard.h"
#include "txn/shard/refusal.h"

namespace txn {
namespace {

using runtime::Duration;
using runtime::Timestamp;
using namespace std::chrono_literals;
using ::testing::HasSubstr;

// TX-READ-GUARD: the next leader writes above any timestamp at which the reader can commit.
TEST_F(Protocol, AGuardHoldsAcrossAChangeOfTheLeader) {
  Caller reader = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&reader, 1, "a").ok());
  ASSERT_TRUE(calls.LockKey(&reader, 2, "k", LockMode::kShared).ok());
  ASSERT_TRUE(calls.Prepare(reader, 2, 1, {}).ok());
  HandOver(2);
  const Timestamp overwritten = MustCommit(2, {Put("k", "2")});
  const absl::StatusOr<Timestamp> committed = calls.Commit(reader, 1, {Put("a", "1")}, {}, {2});
  if (committed.ok()) {
    EXPECT_LT(*committed, overwritten);
  } else {
    EXPECT_TRUE(absl::IsAborted(committed.status())) << committed.status();
  }
}

// These guards end before the lease does, so each renewal gives a later one.
class ShortGuards : public Protocol {
 protected:
  ShortGuards() : Protocol(Options()) {}

  static TransactionClusterOptions Options() {
    TransactionClusterOptions options;
    options.shards.participant.guard_length = 300ms;
    return options;
  }
};

// The child starts above the guard that the keys had at the split, and hears of no later one.
TEST_F(ShortGuards, ARepeatedPrepareRenewsNoGuardOnKeysThatWereGivenAway) {
  Caller reader = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&reader, 2, "k", LockMode::kShared).ok());
  ShardServer& shards = cluster.program(cluster.AwaitLeader(2))->shards();
  const auto prepare = [&] {
    cluster.RunFor(100ms);
    EXPECT_EQ(calls.Prepare(reader, 2, 1, {}), absl::OkStatus());
    return shards.FindShard(GroupId(2))->participant().transactions().at(reader.id).guard;
  };
  const Timestamp first = prepare();
  const Timestamp renewed = prepare();
  EXPECT_GT(renewed, first);
  ASSERT_EQ(cluster.Await(cluster.AwaitLeader(2), shards.Split(GroupId(2), {1, "j", GroupId(100)})),
            absl::OkStatus());
  EXPECT_EQ(prepare(), renewed);
}

TEST_F(Protocol, AHandOverDoesNotWaitForTheGuardOfAnEndedTransaction) {
  Caller reader = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&reader, 1, "a").ok());
  ASSERT_TRUE(calls.LockKey(&reader, 2, "k", LockMode::kShared).ok());
  ASSERT_TRUE(calls.Prepare(reader, 2, 1, {}).ok());
  const Timestamp committed = Now() + 100ms;
  calls.Release(reader, 2, committed);
  HandOver(2);
  EXPECT_GT(Now(), committed);
  EXPECT_LT(Now(), committed + 100ms);
}

// The outcome arrives during the hand-over, when the leader cannot log it any more.
TEST_F(Protocol, AHandOverWaitsForAPreparedReaderOnlyUntilItsOutcomeIsKnown) {
  Caller caller = BeginInBothGroups();
  ASSERT_TRUE(calls.LockKey(&caller, 2, "l", LockMode::kShared).ok());
  ASSERT_TRUE(calls.Prepare(caller, 2, 1, {Put("k", "1")}).ok());
  calls.AwaitPrepared(caller, 2);
  const Timestamp pinned = Now() + 100ms;
  Row(cluster.AwaitLeader(1), 1, "b", pinned);
  calls.BeginCommit(caller, 1, {Put("a", "1")}, {2});
  HandOver(2);
  EXPECT_LT(Now(), pinned + 100ms);
  const Timestamp overwritten = MustCommit(2, {Put("l", "2")});
  EXPECT_LT(calls.Conclude(caller, 1)->committed.value_or(Timestamp::Max()), overwritten);
}

TEST_F(Protocol, AnEarlyReportFollowsTheCoordinatorsHandOver) {
  Caller caller = BeginInBothGroups();
  ASSERT_TRUE(calls.LockKey(&caller, 3, "q", LockMode::kShared).ok());
  ASSERT_TRUE(calls.Prepare(caller, 2, 1, {Put("k", "1")}).ok());
  ASSERT_TRUE(calls.Prepare(caller, 3, 1, {}).ok());
  cluster.RunFor(50ms);
  HandOver(1);
  const Timestamp asked = Now();
  EXPECT_EQ(calls.Commit(caller, 1, {Put("a", "1")}, {2}, {3}).status(), absl::OkStatus());
  EXPECT_LT(Now(), asked + 200ms);
}

// The reader's commit timestamp comes from a clock that is ahead of this group's leader.
TEST_F(Protocol, ARowIsOverwrittenAboveItsReadersCommitTimestamp) {
  Caller caller = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&caller, 2, "k", LockMode::kShared).ok());
  const Timestamp committed = Now() + 500ms;
  calls.Release(caller, 2, committed);
  EXPECT_GT(MustCommit(2, {Put("k", "1")}), committed);
}

// The order holds even if no release reports the commit timestamp, or the leader changes.
TEST_F(Protocol, ARowIsOverwrittenAboveTheCommitOfAReaderWithoutWrites) {
  for (const bool hand_over : {false, true}) {
    Caller caller = calls.Begin();
    ASSERT_TRUE(calls.LockKey(&caller, 2, "k", LockMode::kShared).ok());
    const Timestamp committed = Now() + 500ms;
    ASSERT_TRUE(calls.CommitReads(caller, 2, committed).ok());
    if (hand_over) HandOver(2);
    calls.Release(caller, 2);
    EXPECT_GT(MustCommit(2, {Put("k", "1")}), committed);
  }
}

TEST_F(Protocol, ACommitAfterItsGuardsExpireAborts) {
  Caller reader = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&reader, 1, "a").ok());
  ASSERT_TRUE(calls.LockKey(&reader, 2, "k", LockMode::kShared).ok());
  ASSERT_TRUE(calls.Prepare(reader, 2, 1, {}).ok());
  cluster.RunFor(3s);
  // The reader's locks have expired, so another transaction can write the key.
  MustCommit(2, {Put("k", "2")});
  const absl::Status committed = calls.Commit(reader, 1, {Put("a", "1")}, {}, {2}).status();
  EXPECT_TRUE(absl::IsAborted(committed));
  EXPECT_THAT(committed.message(), HasSubstr("read locks expired"));
}

// 4.2.2: LastTS. 4.2.4: transactions prepared on other keys do not affect it.
TEST_F(Protocol, AReadTakesTheLastCommitUnlessSomethingIsPreparedThere) {
  const Timestamp last = MustCommit(2, {Put("k", "1"), Put("l", "1")});
  Caller caller = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&caller, 2, "k").ok());
  ASSERT_TRUE(calls.Prepare(caller, 2, 1, {Put("k", "2")}).ok());
  const Timestamp prepared = calls.AwaitPrepared(caller, 2);
  const int leader = cluster.AwaitLeader(2);
  const auto beside = calls.Read(leader, 2, "l", std::nullopt);
  ASSERT_TRUE(beside.ok()) << beside.status();
  EXPECT_EQ(Timestamp(beside->timestamp()), last);
  // A read of the prepared key uses the current time, which is not yet safe.
  const absl::Status there = calls.Read(leader, 2, "k", std::nullopt).status();
  const std::optional<Refusal> refusal = RefusalOf(there);
  ASSERT_TRUE(refusal) << there;
  EXPECT_EQ(refusal->kind, Refusal::Kind::kNotSafeYet);
  EXPECT_EQ(refusal->safe_time, prepared - Duration(1));
}

// Another commit may have built on the open one, and may have been acknowledged (TX-READ-ONLY).
TEST_F(Protocol, AReadDoesNotTakeTheLastCommitWhileAnotherIsOpenThere) {
  const Timestamp last = MustCommit(2, {Put("k", "1")});
  Caller caller = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&caller, 2, "k").ok());
  const int leader = cluster.AwaitLeader(2);
  const auto node = [](int number) { return runtime::NodeId(static_cast<uint32_t>(number)); };
  cluster.universe().Partition(
      {{node(leader)}, {node(leader % 3 + 1), node((leader + 1) % 3 + 1)}});
  calls.BeginCommit(caller, 2, {Put("k", "2")}, {});
  cluster.RunFor(50ms);
  const auto beside = calls.Read(leader, 2, "l", std::nullopt);
  ASSERT_TRUE(beside.ok()) << beside.status();
  EXPECT_EQ(Timestamp(beside->timestamp()), last);
  const absl::Status there = calls.Read(leader, 2, "k", std::nullopt).status();
  const std::optional<Refusal> refusal = RefusalOf(there);
  EXPECT_TRUE(refusal && refusal->kind == Refusal::Kind::kNotSafeYet) << there;
}

// 4.1.3: t_TM_safe, tracked per key.
TEST_F(Protocol, SafeTimeIsHeldBackForTheKeysConcernedOnly) {
  Caller caller = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&caller, 2, "k").ok());
  ASSERT_TRUE(calls.Prepare(caller, 2, 1, {Put("k", "1")}).ok());
  const Timestamp prepared = calls.AwaitPrepared(caller, 2);
  const int leader = cluster.AwaitLeader(2);
  EXPECT_EQ(Row(leader, 2, "l", prepared + 1ms), "-");
  EXPECT_EQ(Row(leader, 2, "k", prepared - Duration(1)), "-");
  EXPECT_TRUE(absl::IsUnavailable(calls.Read(leader, 2, "k", prepared).status()));
}

// The leader must not make a future timestamp safe: every commit would have to wait until then.
TEST_F(Protocol, AReadAtAFutureTimestampWaits) {
  const int leader = cluster.AwaitLeader(2);
  const Timestamp later = Now() + 2s;
  EXPECT_TRUE(absl::IsUnavailable(calls.Read(leader, 2, "k", later, 100ms).status()));
  EXPECT_LT(MustCommit(2, {Put("k", "1")}), later);
  EXPECT_EQ(Row(leader, 2, "k", later), "1");
}

class ProtocolWithASlowReplay : public Protocol {
 protected:
  static TransactionClusterOptions Options() {
    TransactionClusterOptions options;
    options.host.apply_bytes_max = 1;
    return options;
  }
  ProtocolWithASlowReplay() : Protocol(Options()) {}
};

// A lock excludes other writers, but does not prove that the store has all earlier writes.
TEST_F(ProtocolWithASlowReplay, ALeaderRebuildingItsStoreReturnsNoStaleRows) {
  for (int i = 0; i <= 100; ++i) MustCommit(1, {Put("a", absl::StrCat(i))});
  storage::Store& store = *cluster.program(cluster.AwaitLeader(1))->host()->store();
  // Report corruption, as a read of a bad block would.
  EXPECT_FALSE((*store.database())->Judge(absl::DataLossError("a bad block")).ok());
  int refused = 0;
  int given = 0;
  while (given < 10) {
    Caller caller = calls.Begin();
    const auto reply = calls.Lock(&caller, 1, {{PointRange("a"), LockMode::kShared}}, 1s, {"a"});
    calls.Release(caller, 1);
    if (!reply.ok()) {
      ++refused;
      continue;
    }
    ++given;
    ASSERT_EQ(reply->cells(0).value(), "100") << "after " << refused << " refusals";
  }
  EXPECT_GT(refused, 0);
}

}  // namespace
}  // namespace txn
