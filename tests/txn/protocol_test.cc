// Tests the transaction rules of protocol.md with sequences of individual RPCs. Section numbers
// refer to Corbett et al. 2012.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>

#include "absl/strings/str_cat.h"
#include "paxos/group.h"
#include "runtime/tasks/sleep.h"
#include "tests/txn/protocol_fixture.h"
#include "txn/calls/call_parts.h"
#include "txn/leader/shard.h"
#include "txn/shard/refusal.h"

namespace txn {
namespace {

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using runtime::Timestamp;
using namespace std::chrono_literals;
using storage::GroupId;
using ::testing::AllOf;
using ::testing::HasSubstr;

class ProtocolWithWideClocks : public Protocol {
 protected:
  ProtocolWithWideClocks() : Protocol({.epsilon = 50ms}) {}
};

// 4.1.2, Start: "The coordinator leader for a write Ti assigns a commit timestamp si no less than
// the value of TT.now().latest, computed after e_i^server."
TEST_F(ProtocolWithWideClocks, StartRule) {
  const Timestamp asked = Now();
  EXPECT_GE(MustCommit(1, {Put("a", "1")}), asked);
}

// 4.1.2, Commit Wait: "clients cannot see any data committed by Ti until TT.after(si) is true."
TEST_F(ProtocolWithWideClocks, CommitWait) {
  const Timestamp s = MustCommit(1, {Put("a", "1")});
  EXPECT_GT(Now(), s);
}

TEST_F(Protocol, ACommitThatIsRepeatedHasTheSameAnswer) {
  const Caller one = calls.Begin();
  const absl::StatusOr<Timestamp> first = calls.Commit(one, 1, {Put("a", "1")});
  ASSERT_TRUE(first.ok()) << first.status();
  MustCommit(1, {Put("a", "2")});
  EXPECT_EQ(calls.Commit(one, 1, {Put("a", "1")}), first);
  EXPECT_EQ(Row(cluster.AwaitLeader(1), 1, "a", std::nullopt), "2");
  EXPECT_EQ(*calls.Conclude(one, 1), Outcome::Committed(*first));
}

class ProtocolWithWounds : public Protocol {
 protected:
  ProtocolWithWounds() : Protocol(WoundWait()) {}
};

// 4.2.1: wound-wait spares a prepared transaction, because it may have committed elsewhere.
TEST_F(ProtocolWithWounds, APreparedTransactionIsNotWounded) {
  Caller older = calls.Begin();
  Caller younger = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&younger, 1, "a").ok());
  ASSERT_TRUE(calls.LockKey(&younger, 2, "k").ok());
  ASSERT_TRUE(calls.Prepare(younger, 2, 1, {Put("k", "1")}).ok());
  calls.AwaitPrepared(younger, 2);
  // The older transaction waits. It would have wounded an unprepared holder.
  EXPECT_THAT(calls.LockKey(&older, 2, "k").status().message(),
              AllOf(HasSubstr("prepared"), HasSubstr(ToText(younger.id))));
  const absl::StatusOr<Timestamp> committed = calls.Commit(younger, 1, {Put("a", "1")}, {2});
  ASSERT_TRUE(committed.ok()) << committed.status();
  EXPECT_EQ(Row(cluster.AwaitLeader(2), 2, "k", *committed), "1");
}

TEST_F(ProtocolWithWounds, AWoundedTransactionFailsAtPrepare) {
  Caller older = calls.Begin();
  Caller younger = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&younger, 1, "a").ok());
  ASSERT_TRUE(calls.LockKey(&younger, 2, "k").ok());
  ASSERT_TRUE(calls.LockKey(&older, 2, "k").ok());
  const absl::Status prepared = calls.Prepare(younger, 2, 1, {Put("k", "1")});
  EXPECT_TRUE(absl::IsAborted(prepared));
  EXPECT_THAT(prepared.message(), HasSubstr(ToText(older.id)));
}

// 4.2.1: a participant "chooses a prepare timestamp that must be larger than any timestamps it has
// assigned to previous transactions". It must also exceed the timestamps made safe for reads.
TEST_F(Protocol, PrepareTimestampsAreAbovePromisesAndPinnedReads) {
  Caller caller = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&caller, 2, "k").ok());
  const int leader = cluster.AwaitLeader(2);
  const Timestamp pinned = Now() + 30ms;
  EXPECT_EQ(Row(leader, 2, "l", pinned), "-");
  ASSERT_TRUE(calls.Prepare(caller, 2, 1, {Put("k", "1")}).ok());
  EXPECT_GT(calls.AwaitPrepared(caller, 2), pinned);
}

// The coordinator's commit timestamp is at or above all prepare timestamps.
TEST_F(Protocol, ACommitIsAboveItsPrepares) {
  const Caller caller = BeginInBothGroups();
  Row(cluster.AwaitLeader(2), 2, "l", Now() + 200ms);
  ASSERT_TRUE(calls.Prepare(caller, 2, 1, {Put("k", "1")}).ok());
  const Timestamp prepared = calls.AwaitPrepared(caller, 2);
  const absl::StatusOr<Timestamp> committed = calls.Commit(caller, 1, {Put("a", "1")}, {2});
  ASSERT_TRUE(committed.ok()) << committed.status();
  EXPECT_GE(*committed, prepared);
}

TEST_F(Protocol, APreparedParticipantWithoutAnOutcomeAsksTheCoordinatorsGroup) {
  Caller caller = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&caller, 2, "k").ok());
  ASSERT_TRUE(calls.Prepare(caller, 2, 1, {Put("k", "1")}).ok());
  calls.AwaitPrepared(caller, 2);
  // No commit request arrives, so group 1 logs an abort, which is final.
  const int leader = cluster.AwaitLeader(2);
  EXPECT_TRUE(cluster.RunUntil([&] { return calls.MachineAt(leader, 2).prepared().size() == 0; }));
  EXPECT_EQ(Row(leader, 2, "k", std::nullopt), "-");
  EXPECT_TRUE(absl::IsAborted(calls.Commit(caller, 1, {Put("a", "1")}, {2}).status()));
  EXPECT_FALSE(calls.Conclude(caller, 1)->committed);
  MustCommit(2, {Put("k", "2")});
}

class ProtocolWithLateOutcomes : public Protocol {
 protected:
  static TransactionClusterOptions Options() {
    TransactionClusterOptions options;
    options.shards.participant.outcome_delay_max = 1s;
    return options;
  }
  ProtocolWithLateOutcomes() : Protocol(Options()) {}
};

// TX-2PC: a commit is acknowledged once all groups are prepared. The next leader must reach the
// same outcome.
TEST_F(ProtocolWithLateOutcomes, ACommitThatWasAcknowledgedIsFoundByTheNextLeader) {
  const Caller caller = BeginInBothGroups();
  ASSERT_TRUE(calls.Prepare(caller, 2, 1, {Put("k", "1")}).ok());
  const absl::StatusOr<Timestamp> committed = calls.Commit(caller, 1, {Put("a", "1")}, {2});
  ASSERT_TRUE(committed.ok()) << committed.status();
  const int leader = cluster.AwaitLeader(1);
  ASSERT_NE(calls.MachineAt(leader, 1).prepared().Find(caller.id), nullptr)
      << "that it has committed is in the log already";
  cluster.world(leader).Crash();
  EXPECT_EQ(*calls.Conclude(caller, 1), Outcome::Committed(*committed));
  EXPECT_EQ(Row(cluster.AwaitLeader(1), 1, "a", *committed), "1");
  EXPECT_EQ(Row(cluster.AwaitLeader(2), 2, "k", *committed), "1");
}

TEST_F(Protocol, AParticipantCannotPrepareAfterTheNextLeadersQuery) {
  const Caller caller = BeginInBothGroups();
  calls.BeginCommit(caller, 1, {Put("a", "1")}, {2});
  calls.AwaitPrepared(caller, 1);
  HandOver(1);
  EXPECT_FALSE(calls.Conclude(caller, 1)->committed);
  const absl::Status late = calls.Prepare(caller, 2, 1, {Put("k", "1")});
  EXPECT_TRUE(absl::IsAborted(late)) << late;
  EXPECT_THAT(late.message(), HasSubstr("had not prepared it when it was asked"));
  MustCommit(1, {Put("a", "2")});
  MustCommit(2, {Put("k", "2")});
}

TEST_F(Protocol, AParticipantWhoseReportIsLostIsAsked) {
  const Caller caller = BeginInBothGroups();
  ASSERT_TRUE(calls.Prepare(caller, 2, 1, {Put("k", "1")}, /*report_here=*/true).ok());
  const absl::StatusOr<Timestamp> committed = calls.Commit(caller, 1, {Put("a", "1")}, {2});
  ASSERT_TRUE(committed.ok()) << committed.status();
  EXPECT_EQ(Row(cluster.AwaitLeader(2), 2, "k", *committed), "1");
}

// A report may be misrouted to a follower, which must redirect it rather than drop it.
TEST_F(Protocol, AReportIsNotTakenByAFollower) {
  const Caller caller = BeginInBothGroups();
  proto::ReportRequest report;
  wire::Encode(caller.id, report.mutable_id());
  report.set_participant(2);
  const int leader = cluster.AwaitLeader(1);
  const absl::Status refused = calls.Report(cluster.FollowerOf(1), 1, report).status();
  const std::optional<Refusal> refusal = RefusalOf(refused);
  ASSERT_TRUE(refusal) << refused;
  EXPECT_EQ(refusal->kind, Refusal::Kind::kNotLeader);
  EXPECT_EQ(refusal->leader, NodeId(static_cast<uint32_t>(leader)));
}

// A replica has no state until its snapshot arrives. It must redirect callers, or they would keep
// retrying there.
TEST_F(Protocol, AReplicaWithoutItsStateRedirectsOutcomeQueriesToTheLeader) {
  const Caller caller = calls.Begin();
  const int leader = cluster.AwaitLeader(1);
  ASSERT_TRUE(cluster.Await(leader, Group(leader, 1)->AddLearner(NodeId(4)))->ok());
  ASSERT_TRUE(cluster.RunUntil([&] { return Group(4, 1) != nullptr; }));
  ASSERT_FALSE(calls.MachineAt(4, 1).OutcomeOf(caller.id).ok());
  proto::ReportRequest report;
  wire::Encode(caller.id, report.mutable_id());
  report.set_participant(2);
  const absl::Status refused = calls.Report(4, 1, report).status();
  const std::optional<Refusal> refusal = RefusalOf(refused);
  ASSERT_TRUE(refusal) << refused;
  EXPECT_EQ(refusal->kind, Refusal::Kind::kNotLeader) << refused;
  EXPECT_EQ(refusal->leader, NodeId(static_cast<uint32_t>(leader)));
}

// Simulates a gateway that died after sending the commit and before sending the prepare.
TEST_F(Protocol, ACommitUnknownToAParticipantAborts) {
  const Caller caller = BeginInBothGroups();
  const absl::Status refused = calls.Commit(caller, 1, {Put("a", "1")}, {2}).status();
  EXPECT_TRUE(absl::IsAborted(refused));
  EXPECT_THAT(refused.message(), HasSubstr("had not prepared it when it was asked"));
  MustCommit(1, {Put("a", "2")});
  MustCommit(2, {Put("k", "2")});
}

TEST_F(ProtocolWithWounds, APreparedParticipantSoonLearnsOfARefusedCommit) {
  Caller older = calls.Begin();
  Caller younger = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&younger, 1, "a").ok());
  ASSERT_TRUE(calls.LockKey(&younger, 2, "k").ok());
  ASSERT_TRUE(calls.LockKey(&older, 1, "a").ok());
  ASSERT_TRUE(calls.Prepare(younger, 2, 1, {Put("k", "1")}).ok());
  calls.AwaitPrepared(younger, 2);
  EXPECT_TRUE(absl::IsAborted(calls.Commit(younger, 1, {Put("a", "1")}, {2}).status()));
  cluster.RunFor(100ms);  // Well before the participant would ask, after one second.
  EXPECT_EQ(calls.MachineAt(cluster.AwaitLeader(2), 2).prepared().size(), 0);
}

class ProtocolWithTooManyCommits : public Protocol {
 protected:
  static TransactionClusterOptions Options() {
    TransactionClusterOptions options;
    options.shards.coordinator.commits_max = 0;
    return options;
  }
  ProtocolWithTooManyCommits() : Protocol(Options()) {}
};

TEST_F(ProtocolWithTooManyCommits, APreparedParticipantLearnsTheOutcomeSoon) {
  const Caller caller = BeginInBothGroups();
  ASSERT_TRUE(calls.Prepare(caller, 2, 1, {Put("k", "1")}).ok());
  calls.AwaitPrepared(caller, 2);
  EXPECT_TRUE(absl::IsResourceExhausted(calls.Commit(caller, 1, {Put("a", "1")}, {2}).status()));
  cluster.RunFor(100ms);
  EXPECT_EQ(calls.MachineAt(cluster.AwaitLeader(2), 2).prepared().size(), 0);
}

// Participants never ask for outcomes here, so the coordinator must notify them.
class ProtocolWithoutQuestions : public Protocol {
 protected:
  static TransactionClusterOptions Options() {
    TransactionClusterOptions options;
    options.shards.participant.inquire_after = std::chrono::hours(1);
    return options;
  }
  ProtocolWithoutQuestions() : Protocol(Options()) {}

  // Prepares group 2, and leaves the coordinator (group 1) waiting for a reader's missing report.
  void BeginCommitThatWaits() {
    Caller caller = BeginInBothGroups();
    ASSERT_TRUE(calls.LockKey(&caller, 3, "x", LockMode::kShared).ok());
    ASSERT_TRUE(calls.Prepare(caller, 2, 1, {Put("k", "1")}).ok());
    calls.AwaitPrepared(caller, 2);
    calls.BeginCommit(caller, 1, {Put("a", "1")}, {2}, {3});
    cluster.universe().RunFor(10ms);
  }
};

TEST_F(ProtocolWithoutQuestions, AParticipantLearnsTheOutcomeFromTheCoordinatorsSuccessor) {
  BeginCommitThatWaits();
  HandOver(1);
  const int leader = cluster.AwaitLeader(2);
  EXPECT_TRUE(cluster.RunUntil([&] { return calls.MachineAt(leader, 2).prepared().size() == 0; }));
  EXPECT_EQ(Row(leader, 2, "k", std::nullopt), "-");
}

Task<bool> ToRest(ShardServer* shards) {
  co_await shards->AwaitIdle();
  co_return true;
}

// A node that shuts down waits only until its coordinators are idle.
TEST_F(ProtocolWithoutQuestions, AParticipantLearnsTheOutcomeBeforeTheCoordinatorIsIdle) {
  if (cluster.AwaitLeader(2) == cluster.AwaitLeader(1)) HandOver(2);
  BeginCommitThatWaits();
  const int coordinator = cluster.AwaitLeader(1);
  const paxos::ReplicaId next = Group(cluster.FollowerOf(1), 1)->replica().self();
  (void)cluster.Await(coordinator, Group(coordinator, 1)->Abdicate(next));
  (void)cluster.Await(coordinator, ToRest(&cluster.program(coordinator)->shards()));
  cluster.world(coordinator).Crash();
  cluster.universe().RunFor(100ms);
  EXPECT_EQ(calls.MachineAt(cluster.AwaitLeader(2), 2).prepared().size(), 0);
}

TEST_F(Protocol, ATransactionReportedAsAbortedNeverCommits) {
  const Caller caller = calls.Begin();
  const absl::StatusOr<Outcome> told = calls.Conclude(caller, 1);
  ASSERT_TRUE(told.ok()) << told.status();
  ASSERT_FALSE(told->committed);
  EXPECT_TRUE(absl::IsAborted(calls.Commit(caller, 1, {Put("a", "1")}).status()));
  EXPECT_EQ(Row(cluster.AwaitLeader(1), 1, "a", std::nullopt), "-");
}

// Waits for `timers` zero-length timers, then yields `yields` times.
Task<void> Wait(int timers, int yields) {
  for (int i = 0; i < timers; ++i) (co_await runtime::SleepFor(Duration(0))).IgnoreError();
  for (int i = 0; i < yields; ++i) (co_await runtime::Yield()).IgnoreError();
}

Task<absl::Status> SplitLater(ShardServer* shards, SplitOrder order, int timers, int yields) {
  co_await Wait(timers, yields);
  co_return co_await shards->Split(GroupId(1), order);
}

Task<absl::StatusOr<proto::CommitReply>> CommitLater(runtime::Network* network,
                                                     proto::CommitRequest request, int timers) {
  co_await Wait(timers, 0);
  co_return co_await CallNode(network, kCommit, network->self(), std::move(request), Duration(5s));
}

// SH-SPLIT: however a split interleaves with a commit, the commit succeeds or can be retried.
TEST_F(Protocol, ACommitWhoseKeysAreGivenAwayMeanwhileCanBeRetried) {
  const int leader = cluster.AwaitLeader(1);
  std::set<bool> ends;
  for (int round = 0; round < 96; ++round) {
    const Key key = absl::StrCat("g", 199 - round);
    Caller caller = calls.Begin();
    ASSERT_TRUE(calls.LockKey(&caller, 1, key).ok());
    proto::CommitRequest request;
    request.set_group(1);
    wire::Encode(caller.id, request.mutable_id());
    wire::Encode(caller.age, request.mutable_age());
    wire::Encode(caller.ballots.at(1), request.mutable_ballot());
    wire::Encode({Put(key, "1")}, request.mutable_writes());
    auto committed = std::make_shared<std::optional<absl::StatusOr<proto::CommitReply>>>();
    cluster.Begin(leader, KeepResult(CommitLater(&cluster.world(leader).network(),
                                                 std::move(request), round % 4),
                                     committed));
    const uint64_t number = static_cast<uint64_t>(round) + 1;
    const auto split = cluster.Await(
        leader, SplitLater(&cluster.program(leader)->shards(), {number, key, GroupId(100 + number)},
                           round / 4 % 4, round / 16));
    ASSERT_TRUE(split && split->ok()) << *split;
    ASSERT_TRUE(cluster.RunUntil([&] { return committed->has_value(); }));
    const absl::Status status = (*committed)->status();
    ends.insert(status.ok());
    if (status.ok() || absl::IsAborted(status)) continue;
    // The lock went to the child, and the parent refuses the commit from now on (TX-BEQUEST).
    const absl::Status again = calls.Commit(caller, 1, {Put(key, "1")}).status();
    EXPECT_EQ(Translate(again).kind, Refusal::Kind::kWrongRange) << round << ": " << status;
  }
  EXPECT_EQ(ends.size(), 2) << "the splits came too early, or too late";
}

class ProtocolWithLateFollowers : public Protocol {
 protected:
  ProtocolWithLateFollowers() : Protocol(Options()) {}

  static TransactionClusterOptions Options() {
    TransactionClusterOptions options;
    options.host.apply_pause = 40ms;
    return options;
  }
};

// TX-BEQUEST: the successor applies the split only when it leads the parent already.
TEST_F(ProtocolWithLateFollowers, AHandOverRightAfterASplitLeavesTheChildOneCandidate) {
  for (int round = 0; round < 12; ++round) {
    const int leader = cluster.AwaitLeader(1);
    const int next = cluster.FollowerOf(1);
    const Key key = absl::StrCat("g", 199 - round);
    const int child = 100 + round;
    Caller caller = calls.Begin();
    ASSERT_TRUE(calls.LockKey(&caller, 1, key).ok());
    const SplitOrder order{static_cast<uint64_t>(round) + 1, key,
                           GroupId(static_cast<uint64_t>(child))};
    ShardServer& shards = cluster.program(leader)->shards();
    const auto ignored = std::make_shared<std::optional<absl::Status>>();
    cluster.Begin(leader, KeepResult(shards.Split(GroupId(1), order), ignored));
    const Participant& parent = shards.FindShard(GroupId(1))->participant();
    ASSERT_TRUE(cluster.RunUntil([&] { return parent.closed().has_value(); }));
    cluster.RunFor(round * 200us);
    cluster.Begin(
        leader, KeepResult(Group(leader, 1)->Abdicate(Group(next, 1)->replica().self()), ignored));
    std::set<int> candidates;
    const LockTable* locks = nullptr;
    ASSERT_TRUE(cluster.RunUntil([&] {
      for (int node = 1; node <= 3; ++node) {
        const std::shared_ptr<paxos::Group> replica = Group(node, child);
        if (replica == nullptr) continue;
        if (replica->replica().standing()) candidates.insert(node);
        Shard* const shard = cluster.program(node)->shards().FindShard(order.child);
        if (locks == nullptr) locks = shard->participant().lock_table();
      }
      return locks != nullptr && Group(next, 1)->leading();
    }));
    EXPECT_EQ(candidates, std::set<int>{leader}) << round;
    EXPECT_TRUE(locks->Holds(caller.id, {PointRange(key), LockMode::kExclusive})) << round;
  }
}

TEST_F(Protocol, HandOversDoNotProlongTheLocksOfADeadGateway) {
  Caller dead = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&dead, 1, "a").ok());
  for (int round = 0; round < 3; ++round) {
    cluster.RunFor(4s);
    HandOver(1);
  }
  const Timestamp begin = Now();
  Caller younger = calls.Begin();
  EXPECT_EQ(calls.LockKey(&younger, 1, "a").status(), absl::OkStatus());
  EXPECT_LT(Now() - begin, 1s);
}

TEST_F(Protocol, AnOutcomeOutlivesItsParticipants) {
  const Caller caller = BeginInBothGroups();
  ASSERT_TRUE(calls.Prepare(caller, 2, 1, {Put("k", "1")}).ok());
  const absl::StatusOr<Timestamp> committed = calls.Commit(caller, 1, {Put("a", "1")}, {2});
  ASSERT_TRUE(committed.ok()) << committed.status();
  const int leader = cluster.AwaitLeader(1);
  EXPECT_TRUE(cluster.RunUntil([&] { return calls.MachineAt(leader, 1).waiting().empty(); }));
  EXPECT_EQ(*calls.Conclude(caller, 1), Outcome::Committed(*committed));
}

class ProtocolThatForgets : public Protocol {
 protected:
  static TransactionClusterOptions Options() {
    TransactionClusterOptions options;
    options.shards.machine.outcome_retention = 2s;
    return options;
  }
  ProtocolThatForgets() : Protocol(Options()) {}
};

TEST_F(ProtocolThatForgets, AForgottenOutcomeIsNeverReportedAsAnAbort) {
  const Caller caller = calls.Begin();
  ASSERT_TRUE(calls.Commit(caller, 1, {Put("a", "1")}).ok());
  cluster.RunFor(10s);
  MustCommit(1, {Put("b", "1")});
  cluster.RunFor(10s);
  EXPECT_TRUE(absl::IsOutOfRange(calls.Conclude(caller, 1).status()));
  // The forgotten transaction cannot commit a second time either.
  EXPECT_TRUE(absl::IsOutOfRange(calls.Commit(caller, 1, {Put("a", "3")}).status()));
  EXPECT_EQ(Row(cluster.AwaitLeader(1), 1, "a", std::nullopt), "1");
}

// A leader with a stalled disk keeps its lease here, and asks for an outcome only after 2 s.
class ProtocolWithASlowLeader : public Protocol {
 protected:
  static TransactionClusterOptions Options() {
    TransactionClusterOptions options;
    options.host.replica.lease = 10s;
    options.host.support_length = 10s;
    options.host.replica.stall_max = 10s;
    options.shards.calls.attempt_max = 300ms;
    options.shards.machine.outcome_retention = 300ms;
    options.shards.participant.inquire_after = 2s;
    return options;
  }
  ProtocolWithASlowLeader() : Protocol(Options()) {}
};

// The participant's followers apply the commit and acknowledge it, so the coordinator forgets it.
TEST_F(ProtocolWithASlowLeader, AForgottenCommitThatIsNotYetAppliedIsNoAbort) {
  if (cluster.AwaitLeader(1) == cluster.AwaitLeader(2)) HandOver(1);
  const int coordinator = cluster.AwaitLeader(1);
  const int slow = cluster.AwaitLeader(2);
  const Caller caller = BeginInBothGroups();
  ASSERT_TRUE(calls.Prepare(caller, 2, 1, {Put("k", "1")}).ok());
  calls.AwaitPrepared(caller, 2);
  cluster.world(slow).disk().Stall(3s);
  ASSERT_TRUE(calls.Commit(caller, 1, {Put("a", "1")}, {2}).ok());
  cluster.RunFor(1800ms);
  ASSERT_EQ(*calls.MachineAt(coordinator, 1).OutcomeOf(caller.id), std::nullopt);
  ASSERT_EQ(calls.MachineAt(slow, 2).prepared().size(), 1u);
  cluster.RunFor(5s);
  EXPECT_EQ(Row(slow, 2, "k", std::nullopt), "1");
}

// 4.2.1; the write locks of prepared transactions are in the log (TX-EPOCH).
TEST_F(Protocol, ANewLeaderRestoresTheLocksOfPreparedTransactions) {
  Caller prepared = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&prepared, 1, "a").ok());
  ASSERT_TRUE(calls.LockKey(&prepared, 2, "k").ok());
  ASSERT_TRUE(calls.Prepare(prepared, 2, 1, {Put("k", "1")}).ok());
  calls.AwaitPrepared(prepared, 2);
  HandOver(2);
  Caller other = calls.Begin();
  EXPECT_THAT(calls.LockKey(&other, 2, "k").status().message(), HasSubstr("prepared"));
  const absl::StatusOr<Timestamp> committed = calls.Commit(prepared, 1, {Put("a", "1")}, {2});
  ASSERT_TRUE(committed.ok()) << committed.status();
  EXPECT_EQ(Row(cluster.AwaitLeader(2), 2, "k", *committed), "1");
}

TEST_F(Protocol, LocksAreGoneWithTheirBallot) {
  Caller caller = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&caller, 2, "k").ok());
  cluster.world(cluster.AwaitLeader(2)).Crash();
  for (const absl::Status& refused :
       {calls.LockKey(&caller, 2, "l").status(), calls.Prepare(caller, 2, 1, {Put("k", "1")}),
        calls.Commit(caller, 2, {Put("k", "1")}).status()}) {
    EXPECT_TRUE(absl::IsAborted(refused)) << refused;
    EXPECT_THAT(refused.message(), HasSubstr("changed its leader"));
  }
}

TEST_F(Protocol, AParticipantRepeatsALostReportOnRequest) {
  for (const std::vector<Write>& writes : {std::vector<Write>(), {Put("k", "1")}}) {
    Caller caller = calls.Begin();
    ASSERT_TRUE(calls.LockKey(&caller, 1, "a").ok());
    ASSERT_TRUE(calls.LockKey(&caller, 2, "k").ok());
    // The test drops the report in the first reply. The repeated Prepare must resend it.
    ASSERT_TRUE(calls.Prepare(caller, 2, 1, writes, /*report_here=*/true).ok());
    ASSERT_TRUE(calls.Prepare(caller, 2, 1, writes, /*report_here=*/true).ok());
    const std::vector<int> writers = writes.empty() ? std::vector<int>() : std::vector<int>{2};
    const std::vector<int> readers = writes.empty() ? std::vector<int>{2} : std::vector<int>();
    const auto committed = calls.Commit(caller, 1, {Put("a", "1")}, writers, readers);
    EXPECT_TRUE(committed.ok()) << committed.status();
    calls.Release(caller, 2);
  }
}

TEST_F(Protocol, ALateRequestDoesNotReviveAnEndedTransaction) {
  Caller caller = calls.Begin();
  calls.Release(caller, 1);
  EXPECT_THAT(calls.LockKey(&caller, 1, "a").status().message(), HasSubstr("has ended"));
}

TEST_F(Protocol, AWriteWithoutALockIsRefused) {
  Caller caller = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&caller, 1, "a", LockMode::kShared).ok());
  const absl::Status refused = calls.Commit(caller, 1, {Put("a", "1")}).status();
  EXPECT_TRUE(absl::IsInvalidArgument(refused)) << refused;
}

TEST_F(Protocol, InvalidRequestsAreRefused) {
  Caller caller = BeginInBothGroups();
  for (const absl::Status& refused :
       {calls.Prepare(caller, 2, 2, {Put("k", "1")}),
        calls.Prepare(caller, 2, 1, {Put("l", "1"), Put("k", "1")}),
        calls.Commit(caller, 1, {}, {}, {2}).status(),
        calls.Commit(caller, 1, {Put("a", "1")}, {1}).status(),
        calls.Lock(&caller, 1, {{{"c", "b"}, LockMode::kShared}}).status(),
        calls.Lock(&caller, 1, {}, 1s, {"b"}).status()}) {
    EXPECT_TRUE(absl::IsInvalidArgument(refused)) << refused;
  }
}

TEST_F(Protocol, KeysOfAnotherShardAreRefusedWithTheShard) {
  Caller caller = calls.Begin();
  const absl::Status refused = calls.LockKey(&caller, 1, "z").status();
  const std::optional<Refusal> refusal = RefusalOf(refused);
  ASSERT_TRUE(refusal) << refused;
  EXPECT_EQ(refusal->kind, Refusal::Kind::kWrongRange);
  EXPECT_EQ(refusal->shard.keys.span().end, "h");
}

TEST_F(Protocol, AWaitForALockEndsWithItsReason) {
  Caller older = calls.Begin();
  Caller younger = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&older, 1, "a").ok());
  const absl::Status waited = calls.LockKey(&younger, 1, "a").status();
  EXPECT_TRUE(absl::IsAborted(waited)) << waited;
  EXPECT_THAT(waited.message(), AllOf(HasSubstr(ToText(older.id)), HasSubstr("exclusive")));
}

TEST_F(Protocol, APrepareLeavesOutAnAgeThatItsIdImplies) {
  Prepare prepare{.id = calls.Begin().id,
                  .age = {},
                  .coordinator = storage::GroupId(1),
                  .writes = {Put("k", "1")}};
  const size_t without_age = EncodeCommand(prepare).size();
  prepare.age = Age::Of(prepare.id);
  EXPECT_GT(EncodeCommand(prepare).size(), without_age + 20);

  for (const Key key : {"k", "l"}) {
    Caller caller = calls.Begin();
    if (key == "l") caller.age = prepare.age;  // A later attempt.
    ASSERT_TRUE(calls.LockKey(&caller, 2, key).ok());
    ASSERT_EQ(calls.Prepare(caller, 2, 1, {Put(key, "1")}), absl::OkStatus());
    calls.AwaitPrepared(caller, 2);
    EXPECT_EQ(calls.MachineAt(cluster.AwaitLeader(2), 2).prepared().Find(caller.id)->age,
              caller.age);
  }
}

}  // namespace
}  // namespace txn
