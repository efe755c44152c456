// Tests transactions under crashes, leader changes and lost replies, and strong and stale snapshot
// reads at any replica.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/sleep.h"
#include "tests/txn/transaction_cluster.h"
#include "txn/gateway/session_errors.h"

namespace txn {
namespace {

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using runtime::Timestamp;
using namespace std::chrono_literals;
using storage::GroupId;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Optional;

NodeId Node(int node) { return NodeId(static_cast<uint32_t>(node)); }

Task<absl::StatusOr<Timestamp>> WriteOne(Gateway* gateway, Key key, std::string value) {
  const std::unique_ptr<Transaction> transaction = gateway->Begin();
  CO_RETURN_IF_ERROR(transaction->Put(key, value));
  co_return co_await transaction->Commit();
}

Timestamp MustWrite(TransactionCluster& cluster, int node, const Key& key,
                    const std::string& value) {
  const auto written = cluster.Await(node, WriteOne(cluster.gateway(node), key, value));
  CHECK(written && written->ok()) << written->status();
  return **written;
}

// A job runs again after an overload, but not after a request that is too large.
TEST(OverloadTest, AnOverloadedShardIsReportedAsOne) {
  TransactionClusterOptions options;
  options.shards.coordinator.commits_max = 0;
  TransactionCluster cluster(1, options);
  const absl::Status error = cluster.Await(4, WriteOne(cluster.gateway(4), "a", "1"))->status();
  EXPECT_TRUE(absl::IsResourceExhausted(error) && IsOverload(error)) << error;
}

struct TimedValues {
  Values values;
  Timestamp at;
};

Task<absl::StatusOr<TimedValues>> Read(Gateway* gateway, std::vector<Key> keys, ReadBound bound) {
  const std::unique_ptr<ReadOnly> reads = gateway->BeginReadOnly(bound);
  CO_ASSIGN_OR_RETURN(Values values, co_await reads->Get(std::move(keys)));
  co_return TimedValues{std::move(values), *reads->timestamp()};
}

absl::StatusOr<TimedValues> ReadAt(TransactionCluster& cluster, int node, std::vector<Key> keys,
                                   ReadBound bound) {
  const auto read = cluster.Await(node, Read(cluster.gateway(node), std::move(keys), bound));
  return read ? *read : absl::UnavailableError("the node went down");
}

std::string Text(const absl::StatusOr<TimedValues>& read) {
  if (!read.ok()) return read.status().ToString();
  std::string text;
  for (const auto& value : read->values) absl::StrAppend(&text, value.value_or("-"), " ");
  return text;
}

// --- Reads without locks ---

ReadBound Single() { return {.kind = ReadBound::Kind::kStrong, .single = true}; }

TEST(ReadOnlyTest, AStrongReadSeesAllThatWasAcknowledged) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    TransactionCluster cluster(seed);
    for (int i = 0; i < 20; ++i) {
      const std::string value = absl::StrCat(i);
      const Timestamp at = MustWrite(cluster, 1 + i % 4, "a", value);
      for (int node = 1; node <= 4; ++node) {
        EXPECT_EQ(Text(ReadAt(cluster, node, {"a"}, Single())), value + " ");
        const auto strong = ReadAt(cluster, node, {"a", "m"}, ReadBound::Strong());
        EXPECT_EQ(Text(strong), value + " - ");
        EXPECT_GE(strong->at, at);
      }
    }
  }
}

// A write that has read ahead is checked only for changes after the timestamp of its read.
TEST(ReadOnlyTest, ACachedRowOfAFollowerIsTheRowAtItsTimestamp) {
  TransactionCluster cluster(1);
  MustWrite(cluster, 4, "a", "1");
  cluster.RunFor(2s);
  const int follower = cluster.FollowerOf(1);
  ASSERT_EQ(Text(ReadAt(cluster, follower, {"a"}, ReadBound::Bounded(10s))), "1 ");
  cluster.universe().link(Node(cluster.AwaitLeader(1)), Node(follower)).cut = true;
  MustWrite(cluster, 4, "a", "2");
  const auto read = ReadAt(cluster, follower, {"a"}, ReadBound::Bounded(10s));
  ASSERT_EQ(Text(read), "1 ");
  EXPECT_TRUE(ReadAt(cluster, 4, {"a"}, ReadBound::At(read->at)).value().values == read->values)
      << "TX-AT-ONCE: the row had been replaced at the timestamp of its read";
}

TEST(ReadOnlyTest, ReadsThePastAtAnyNode) {
  TransactionCluster cluster(1);
  const Timestamp first = MustWrite(cluster, 1, "a", "1");
  cluster.RunFor(1s);
  const Timestamp second = MustWrite(cluster, 2, "a", "2");
  for (int node = 1; node <= 4; ++node) {
    EXPECT_EQ(Text(ReadAt(cluster, node, {"a"}, ReadBound::At(first))), "1 ");
    EXPECT_EQ(Text(ReadAt(cluster, node, {"a"}, ReadBound::At(first - Duration(1)))), "- ");
    EXPECT_EQ(Text(ReadAt(cluster, node, {"a"}, ReadBound::At(second))), "2 ");
    EXPECT_EQ(Text(ReadAt(cluster, node, {"a"}, ReadBound::Stale(500ms))), "1 ");
  }
}

Task<absl::Status> ReadTwice(Gateway* gateway) {
  const std::unique_ptr<ReadOnly> reads = gateway->BeginReadOnly(ReadBound::Strong());
  CO_RETURN_IF_ERROR((co_await reads->Get({"a"})).status());
  const std::optional<Timestamp> at = reads->timestamp();
  CO_RETURN_IF_ERROR((co_await WriteOne(gateway, "a", "later")).status());
  CO_ASSIGN_OR_RETURN(const Values values, co_await reads->Get({"a", "z"}));
  EXPECT_THAT(values, ElementsAre(Optional(std::string("1")), std::nullopt));
  EXPECT_EQ(reads->timestamp(), at);
  CO_ASSIGN_OR_RETURN(const ScanPage page,
                      co_await reads->Scan({.range = {"", ""}, .backward = true}));
  EXPECT_THAT(page.rows, ElementsAre(ScannedRow{"a", "1"}));
  EXPECT_FALSE(page.rest);
  co_return absl::OkStatus();
}

TEST(ReadOnlyTest, AllReadsAreAtOneTimestamp) {
  TransactionCluster cluster(2);
  MustWrite(cluster, 1, "a", "1");
  EXPECT_THAT(cluster.Await(4, ReadTwice(cluster.gateway(4))), Optional(absl::OkStatus()));
}

TEST(ReadOnlyTest, AReplicaThatIsCutOffFromTheLeaderStillReadsThePast) {
  TransactionCluster cluster(3);
  const Timestamp at = MustWrite(cluster, 1, "a", "1");
  cluster.RunFor(2s);
  const int follower = cluster.FollowerOf(1);
  std::vector<NodeId> others;
  for (int node = 1; node <= 4; ++node) {
    if (node != follower) others.push_back(Node(node));
  }
  cluster.universe().Partition({{Node(follower)}, others});
  const auto bounded = ReadAt(cluster, follower, {"a"}, ReadBound::Bounded(2s));
  EXPECT_EQ(Text(bounded), "1 ");
  // A bounded read uses the replica's newest safe timestamp.
  EXPECT_GT(bounded->at, at + Duration(1s));
  EXPECT_EQ(Text(ReadAt(cluster, follower, {"a"}, ReadBound::At(at))), "1 ");
  const auto strong = ReadAt(cluster, follower, {"a"}, ReadBound::Strong());
  EXPECT_TRUE(absl::IsUnavailable(strong.status())) << Text(strong);
}

TEST(ReadOnlyTest, FreshReadsFindTheLeader) {
  TransactionCluster cluster(7);
  for (int group = 1; group <= 3; ++group) {
    const Key key(1, "ahp"[group - 1]);
    for (int node = 1; node <= 4; ++node) {
      ASSERT_EQ(Text(ReadAt(cluster, node, {key}, ReadBound::Strong())), "- ");
      const Timestamp begin = cluster.universe().true_time();
      ASSERT_EQ(Text(ReadAt(cluster, node, {key}, ReadBound::Strong())), "- ");
      EXPECT_LT(cluster.universe().true_time() - begin, 2ms);
    }
  }
}

// The nodes are 20 ms apart, so a read that may be stale is served on the gateway's node.
TEST(ReadOnlyTest, TheNearestReplicaIsAsked) {
  TransactionClusterOptions options;
  options.universe.link = {.delay_min = 20ms, .delay_mean = 0ms};
  TransactionCluster cluster(4, options);
  MustWrite(cluster, 1, "a", "1");
  cluster.RunFor(3s);
  for (const int node : {1, 2, 3}) {
    const Timestamp begin = cluster.universe().true_time();
    EXPECT_EQ(Text(ReadAt(cluster, node, {"a"}, ReadBound::Bounded(2s))), "1 ");
    EXPECT_LT(cluster.universe().true_time() - begin, 5ms);
  }
}

TEST(ReadOnlyTest, AReplicaThatDoesNotAnswerIsFollowedByTheNext) {
  TransactionCluster cluster(5);
  MustWrite(cluster, 1, "a", "1");
  cluster.RunFor(3s);
  for (const int silent : {1, 2, 3}) {
    cluster.universe().link(Node(4), Node(silent)).cut = true;
    const Timestamp begin = cluster.universe().true_time();
    EXPECT_EQ(Text(ReadAt(cluster, 4, {"a"}, ReadBound::Stale(2s))), "1 ");
    EXPECT_LT(cluster.universe().true_time() - begin, 100ms);
    cluster.universe().Heal();
    cluster.RunFor(2s);
  }
}

TEST(ReadOnlyTest, AReadBelowTheHorizonIsAnError) {
  TransactionClusterOptions options;
  options.host.collect_period = 100ms;
  options.shards.machine.version_retention = 1s;
  TransactionCluster cluster(6, options);
  const Timestamp at = MustWrite(cluster, 1, "a", "1");
  cluster.RunFor(5s);
  MustWrite(cluster, 1, "a", "2");
  cluster.RunFor(5s);
  const auto read = ReadAt(cluster, 4, {"a"}, ReadBound::At(at));
  EXPECT_TRUE(absl::IsOutOfRange(read.status())) << Text(read);
}

// --- TX-ALIVE ---

Task<absl::StatusOr<Timestamp>> WaitAndCommit(Gateway* gateway, Duration idle) {
  const std::unique_ptr<Transaction> transaction = gateway->Begin();
  CO_RETURN_IF_ERROR((co_await transaction->Get({"a", "z"}, LockMode::kExclusive)).status());
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(idle));
  CO_RETURN_IF_ERROR(transaction->Put("a", "1"));
  co_return co_await transaction->Commit();
}

TEST(GatewayTest, ATransactionThatIsIdleIsKeptAlive) {
  TransactionCluster cluster(1);
  const auto at = cluster.Await(4, WaitAndCommit(cluster.gateway(4), 35s));
  ASSERT_TRUE(at.has_value());
  EXPECT_TRUE(at->ok()) << at->status();
}

TEST(GatewayTest, WithoutKeepAlivesATransactionsLocksAreFreed) {
  TransactionClusterOptions options;
  options.gateway.keep_alive_every = 1000s;
  TransactionCluster cluster(1, options);
  auto end = std::make_shared<std::optional<absl::StatusOr<Timestamp>>>();
  cluster.Begin(4, KeepResult(WaitAndCommit(cluster.gateway(4), 35s), end));
  cluster.RunFor(20s);
  MustWrite(cluster, 1, "z", "other");
  ASSERT_TRUE(cluster.RunUntil([&] { return end->has_value(); }));
  EXPECT_TRUE(absl::IsAborted((*end)->status())) << (*end)->status();
}

Task<void> HoldForEver(Gateway* gateway) {
  const std::unique_ptr<Transaction> transaction = gateway->Begin();
  EXPECT_TRUE((co_await transaction->Get({"a"}, LockMode::kExclusive)).ok());
  (co_await runtime::SleepFor(1000s)).IgnoreError();
}

Task<absl::Status> PutRow(Transaction* transaction, Key key, std::string value) {
  co_return transaction->Put(std::move(key), std::move(value));
}

TEST(GatewayTest, TheLocksOfAGatewayThatDiedAreFreed) {
  TransactionCluster cluster(2);
  cluster.Begin(4, HoldForEver(cluster.gateway(4)));
  cluster.RunFor(5s);
  cluster.world(4).Crash();
  const Timestamp died = cluster.universe().true_time();
  // This transaction is younger, so it waits until the dead gateway's locks expire.
  const auto at = cluster.Await(1, cluster.gateway(1)->Run([](Transaction* transaction) {
    return PutRow(transaction, "a", "1");
  }));
  ASSERT_TRUE(at && at->ok()) << at->status();
  EXPECT_GT(cluster.universe().true_time() - died, 5s);
  EXPECT_LT(cluster.universe().true_time() - died, 12s);
}

Task<void> CancelAll(runtime::TaskScope* scope) {
  scope->Cancel();
  co_return;
}

TEST(GatewayTest, ATransactionThatIsDroppedFreesItsLocks) {
  TransactionCluster cluster(3);
  cluster.Begin(4, HoldForEver(cluster.gateway(4)));
  cluster.RunFor(1s);
  cluster.Begin(4, CancelAll(&cluster.program(4)->scope()));
  cluster.RunFor(1s);
  const Timestamp begin = cluster.universe().true_time();
  MustWrite(cluster, 1, "a", "2");
  EXPECT_LT(cluster.universe().true_time() - begin, 100ms);
}

// --- Lost leaders and replies ---

Task<absl::StatusOr<Timestamp>> CommitAfter(Gateway* gateway, std::vector<Key> keys,
                                            runtime::Event* locked, runtime::Event* go) {
  const std::unique_ptr<Transaction> transaction = gateway->Begin();
  CO_RETURN_IF_ERROR((co_await transaction->Get(keys, LockMode::kExclusive)).status());
  locked->Set();
  CO_RETURN_IF_ERROR(co_await go->Wait());
  for (const Key& key : keys) CO_RETURN_IF_ERROR(transaction->Put(key, "1"));
  co_return co_await transaction->Commit();
}

Task<void> SetEvent(runtime::Event* event) {
  event->Set();
  co_return;
}

// Locks `keys`, and commits after the first key's leader has failed. If `overtaken`, another
// transaction writes that key in between.
absl::Status CommitAfterFailover(TransactionCluster& cluster, const std::vector<Key>& keys,
                                 bool overtaken) {
  auto end = std::make_shared<std::optional<absl::StatusOr<Timestamp>>>();
  runtime::Event locked;
  runtime::Event go;
  cluster.Begin(4, KeepResult(CommitAfter(cluster.gateway(4), keys, &locked, &go), end));
  CHECK(cluster.RunUntil([&] { return locked.is_set(); }));
  cluster.world(cluster.AwaitLeader(1)).Restart();
  cluster.RunFor(1s);
  cluster.AwaitLeader(1);
  if (overtaken) MustWrite(cluster, 4, "a", "other");
  cluster.Begin(4, SetEvent(&go));
  CHECK(cluster.RunUntil([&] { return end->has_value(); }));
  return (*end)->status();
}

// A change of leader drops the transaction's locks (TX-EPOCH), and it takes them again
// (TX-RECLAIM).
TEST(GatewayTest, ATransactionOutlivesItsLeaderUnlessItIsOvertaken) {
  for (const std::vector<Key>& keys : {std::vector<Key>{"a"}, std::vector<Key>{"a", "z"}}) {
    TransactionCluster cluster(1);
    const absl::Status end = CommitAfterFailover(cluster, keys, /*overtaken=*/true);
    EXPECT_TRUE(absl::IsAborted(end)) << end;
    // The aborted transaction left no rows and no locks.
    EXPECT_EQ(Text(ReadAt(cluster, 4, {"a", "z"}, ReadBound::Strong())), "other - ");
    EXPECT_EQ(CommitAfterFailover(cluster, keys, /*overtaken=*/false), absl::OkStatus());
    EXPECT_EQ(Text(ReadAt(cluster, 4, {"a"}, ReadBound::Strong())), "1 ");
  }
}

// TX-ONCE: the gateway learns the outcome of a commit whose reply was lost.
TEST(GatewayTest, QueriesTheOutcomeOfAnUnansweredCommit) {
  for (const std::vector<Key>& keys : {std::vector<Key>{"a"}, std::vector<Key>{"a", "z"}}) {
    TransactionCluster cluster(2);
    auto end = std::make_shared<std::optional<absl::StatusOr<Timestamp>>>();
    runtime::Event locked;
    runtime::Event go;
    cluster.Begin(4, KeepResult(CommitAfter(cluster.gateway(4), keys, &locked, &go), end));
    ASSERT_TRUE(cluster.RunUntil([&] { return locked.is_set(); }));
    // Deliver the gateway's requests, but drop the replies.
    for (const int node : {1, 2, 3}) cluster.universe().link(Node(node), Node(4)).cut = true;
    cluster.Begin(4, SetEvent(&go));
    cluster.RunFor(3s);
    EXPECT_FALSE(end->has_value());
    cluster.universe().Heal();
    ASSERT_TRUE(cluster.RunUntil([&] { return end->has_value(); }));
    // The commit succeeds although the reply to a prepare may also have been lost.
    ASSERT_TRUE((*end)->ok()) << (*end)->status();
    EXPECT_EQ(Text(ReadAt(cluster, 1, keys, ReadBound::At(***end))),
              keys.size() == 1 ? "1 " : "1 1 ");
  }
}

TEST(GatewayTest, APreparedParticipantLearnsThatTheCommitNeverArrived) {
  TransactionClusterOptions options;
  options.shards.participant.inquire_after = std::chrono::hours(1);
  TransactionCluster cluster(2, options);
  ASSERT_NE(cluster.AwaitLeader(1), cluster.AwaitLeader(3));
  auto end = std::make_shared<std::optional<absl::StatusOr<Timestamp>>>();
  runtime::Event locked;
  runtime::Event go;
  cluster.Begin(4, KeepResult(CommitAfter(cluster.gateway(4), {"a", "z"}, &locked, &go), end));
  ASSERT_TRUE(cluster.RunUntil([&] { return locked.is_set(); }));
  cluster.universe().link(Node(4), Node(cluster.AwaitLeader(1))).cut = true;
  cluster.Begin(4, SetEvent(&go));
  cluster.RunFor(1s);
  cluster.universe().Heal();
  ASSERT_TRUE(cluster.RunUntil([&] { return end->has_value(); }));
  EXPECT_TRUE(absl::IsAborted((*end)->status())) << (*end)->status();
  const Timestamp begin = cluster.universe().true_time();
  MustWrite(cluster, 4, "z", "2");
  EXPECT_LT(cluster.universe().true_time() - begin, 100ms);
}

Task<absl::Status> AskForOutcomes(Gateway* gateway) {
  const std::unique_ptr<Transaction> transaction = gateway->Begin();
  CO_RETURN_IF_ERROR(transaction->Put("a", "1"));
  CO_RETURN_IF_ERROR(transaction->Put("z", "1"));
  CO_ASSIGN_OR_RETURN(const Timestamp at, co_await transaction->Commit());
  CO_ASSIGN_OR_RETURN(const Outcome committed,
                      co_await gateway->Conclude(transaction->id(), *transaction->coordinator()));
  EXPECT_EQ(committed, Outcome::Committed(at));
  // Asking for the outcome of an open transaction aborts it for good.
  const std::unique_ptr<Transaction> open = gateway->Begin();
  CO_RETURN_IF_ERROR(open->Put("a", "2"));
  CO_ASSIGN_OR_RETURN(const Outcome aborted, co_await gateway->Conclude(open->id(), GroupId(1)));
  EXPECT_FALSE(aborted.committed);
  EXPECT_TRUE(absl::IsAborted((co_await open->Commit()).status()));
  co_return absl::OkStatus();
}

TEST(GatewayTest, LooksUpOutcomesById) {
  TransactionCluster cluster(3);
  EXPECT_THAT(cluster.Await(4, AskForOutcomes(cluster.gateway(4))), Optional(absl::OkStatus()));
}

TEST(GatewayTest, AnOutcomeThatCannotBeDeterminedYetIsUnknown) {
  TransactionCluster cluster(4);
  auto end = std::make_shared<std::optional<absl::StatusOr<Timestamp>>>();
  runtime::Event locked;
  runtime::Event go;
  cluster.Begin(4, KeepResult(CommitAfter(cluster.gateway(4), {"a"}, &locked, &go), end));
  ASSERT_TRUE(cluster.RunUntil([&] { return locked.is_set(); }));
  for (const int node : {1, 2, 3}) cluster.universe().link(Node(node), Node(4)).cut = true;
  cluster.Begin(4, SetEvent(&go));
  ASSERT_TRUE(cluster.RunUntil([&] { return end->has_value(); }));
  EXPECT_TRUE(absl::IsUnknown((*end)->status())) << (*end)->status();
  EXPECT_THAT(std::string((*end)->status().message()), HasSubstr("not known yet"));
}

Task<absl::StatusOr<Timestamp>> ReadAndWrite(Gateway* gateway, runtime::Event* locked,
                                             runtime::Event* go) {
  const std::unique_ptr<Transaction> transaction = gateway->Begin();
  CO_RETURN_IF_ERROR((co_await transaction->Get({"a"}, LockMode::kShared)).status());
  locked->Set();
  CO_RETURN_IF_ERROR(co_await go->Wait());
  CO_RETURN_IF_ERROR(transaction->Put("z", "1"));
  co_return co_await transaction->Commit();
}

// TX-READ-GUARD: the transaction may still commit, so it keeps its read locks.
TEST(GatewayTest, ReadLocksAreHeldWhileTheOutcomeIsUnknown) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    TransactionCluster cluster(seed);
    const int reader = cluster.AwaitLeader(1);
    const int coordinator = cluster.AwaitLeader(3);
    if (reader == coordinator) continue;
    SCOPED_TRACE(seed);
    auto end = std::make_shared<std::optional<absl::StatusOr<Timestamp>>>();
    runtime::Event locked;
    runtime::Event go;
    cluster.Begin(4, KeepResult(ReadAndWrite(cluster.gateway(4), &locked, &go), end));
    ASSERT_TRUE(cluster.RunUntil([&] { return locked.is_set(); }));
    const auto cut = [&](bool is) {
      cluster.universe().link(Node(reader), Node(coordinator)).cut = is;
      cluster.universe().link(Node(coordinator), Node(reader)).cut = is;
    };
    cut(true);
    cluster.Begin(4, SetEvent(&go));
    cluster.RunFor(20ms);
    cluster.Begin(4, CancelAll(&cluster.program(4)->scope()));
    cluster.RunFor(20ms);
    const Timestamp written = MustWrite(cluster, reader, "a", "2");
    cut(false);
    cluster.RunFor(10s);
    const auto then = ReadAt(cluster, reader, {"a", "z"}, ReadBound::At(written));
    const auto now = ReadAt(cluster, reader, {"a", "z"}, ReadBound::Strong());
    EXPECT_EQ(Text(then), Text(now));
  }
}

Task<absl::Status> CloseGateway(Gateway* gateway) {
  co_await gateway->Close();
  co_return absl::OkStatus();
}

TEST(GatewayTest, Closes) {
  TransactionCluster cluster(5);
  MustWrite(cluster, 4, "a", "1");
  EXPECT_THAT(cluster.Await(4, CloseGateway(cluster.gateway(4))), Optional(absl::OkStatus()));
}

Task<absl::StatusOr<std::string>> WriteForACaller(Gateway* gateway) {
  CO_RETURN_IF_ERROR((co_await WriteOne(gateway, "a", "2")).status());
  co_return "";
}

Task<void> CallTheWriter(runtime::World* world) {
  EXPECT_FALSE((co_await world->network().Call(Node(4), "/test/Write", "", 60s)).ok());
}

Task<absl::Status> ServeAndClose(runtime::World* world, Gateway* gateway, int* calls) {
  runtime::Network::Registration served = world->network().Serve(
      "/test/Write", &runtime::Executor::Current(), [gateway, calls](NodeId, const std::string&) {
        ++*calls;
        return WriteForACaller(gateway);
      });
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(2s));
  served = {};
  co_return co_await CloseGateway(gateway);
}

// A node stops like this while a new node's request to join waits for a leader.
TEST(GatewayTest, ClosesWhileAnUnregisteredHandlerHasATransaction) {
  TransactionCluster cluster(5);
  MustWrite(cluster, 4, "a", "1");
  for (const int node : {2, 3}) cluster.universe().node(Node(node)).Pause();
  cluster.Begin(1, CallTheWriter(&cluster.world(1)));
  int calls = 0;
  EXPECT_THAT(cluster.Await(4, ServeAndClose(&cluster.world(4), cluster.gateway(4), &calls)),
              Optional(absl::OkStatus()));
  EXPECT_EQ(calls, 1);
}

}  // namespace
}  // namespace txn
