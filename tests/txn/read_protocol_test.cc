// The rules of protocol.md for reads, as stories of single calls: what has been read is overwritten above
// who read it, and a read sees all that is below its time. Sections are those of Corbett et al. 2012.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "storage/database.h"
#include "tests/txn/protocol_fixture.h"
#include "txn/shard/refusal.h"

namespace txn {
namespace {

using runtime::Duration;
using runtime::Timestamp;
using runtime::operator""ms;
using runtime::operator""s;
using ::testing::HasSubstr;

// TX-READ-GUARD: whatever the next leader writes is above what a reader's commit may get.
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

// It committed by a clock that is ahead of that of this group's leader.
TEST_F(Protocol, WhatWasReadIsOverwrittenAboveTheCommitOfWhoReadIt) {
  Caller caller = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&caller, 2, "k", LockMode::kShared).ok());
  const Timestamp committed = Now() + 500ms;
  calls.Release(caller, 2, committed);
  EXPECT_GT(MustCommit(2, {Put("k", "1")}), committed);
}

// Nor need it be heard of again, or the same replica lead.
TEST_F(Protocol, WhatWasReadIsOverwrittenAboveACommitWithoutWrites) {
  for (const bool hand_over : {false, true}) {
    Caller caller = calls.Begin();
    ASSERT_TRUE(calls.LockKey(&caller, 2, "k", LockMode::kShared).ok());
    const Timestamp committed = Now() + 500ms;
    ASSERT_TRUE(calls.CommitReads(caller, 2, committed).ok());
    if (hand_over) HandOver(2);
    if (!hand_over) calls.Release(caller, 2);
    EXPECT_GT(MustCommit(2, {Put("k", "1")}), committed);
  }
}

TEST_F(Protocol, ACommitAfterItsGuardsAborts) {
  Caller reader = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&reader, 1, "a").ok());
  ASSERT_TRUE(calls.LockKey(&reader, 2, "k", LockMode::kShared).ok());
  ASSERT_TRUE(calls.Prepare(reader, 2, 1, {}).ok());
  cluster.RunFor(3s);
  // Its locks have gone meanwhile: somebody else writes.
  MustCommit(2, {Put("k", "2")});
  const absl::Status committed = calls.Commit(reader, 1, {Put("a", "1")}, {}, {2}).status();
  EXPECT_TRUE(absl::IsAborted(committed));
  EXPECT_THAT(committed.message(), HasSubstr("read locks expired"));
}

// 4.2.2: LastTS; 4.2.4 for who is prepared on other keys.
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
  // There it is as of now, and has to wait.
  const absl::Status there = calls.Read(leader, 2, "k", std::nullopt).status();
  const std::optional<Refusal> refusal = RefusalOf(there);
  ASSERT_TRUE(refusal) << there;
  EXPECT_EQ(refusal->kind, Refusal::Kind::kNotSafeYet);
  EXPECT_EQ(refusal->safe_time, prepared - Duration(1));
}

// 4.1.3: t_TM_safe, by key.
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

// A promise for the future would make every commit wait for it.
TEST_F(Protocol, AReadInTheFutureWaitsForIt) {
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

// A lock says that nobody else writes, not that what was written is there.
TEST_F(ProtocolWithASlowReplay, ALeaderWhoseStoreIsMadeAnewGivesNoOldRows) {
  for (int i = 0; i <= 100; ++i) MustCommit(1, {Put("a", absl::StrCat(i))});
  storage::Store& store = *cluster.program(cluster.AwaitLeader(1))->host()->store();
  // As any read would say that meets a bad block.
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
