// Sequences, advisory locks and notifications across simulated nodes, some of which are cut off.
#include "sql/engine/coordination/coordination.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"
#include "tests/walk_seeds.h"

namespace sql {

namespace {

constexpr int kGatewayOnly = 4;

class ClientPerNode {
 public:
  explicit ClientPerNode(uint64_t seed = 1) : cluster_(seed) {}

  SqlCluster& cluster() { return cluster_; }
  // Each client is named after its node.
  std::string ClientAt(int node) {
    const std::string name = absl::StrCat(node);
    cluster_.client(name, node);
    return name;
  }
  // Returns the last row, or the SQLSTATE of the error.
  std::string Ask(int node, const std::string& text) {
    return AnswerOf(cluster_.Run(ClientAt(node), text));
  }
  // Wakes a suspended node. The text is already waiting, so it runs before the next clock poll.
  std::string AskOnWaking(int node, const std::string& text) {
    Begin(node, text);
    cluster_.cluster().world(node).Wake();
    Pass(std::chrono::milliseconds(1));
    return Await(node);
  }
  // Begin() starts a text without waiting for it. Await() waits, and returns what Ask() would.
  void Begin(int node, const std::string& text) { cluster_.Begin(ClientAt(node), text); }
  std::string Await(int node) {
    cluster_.Await(ClientAt(node));
    return AnswerOf(*cluster_.client(ClientAt(node)));
  }
  void CutOff(int node) {
    std::vector<runtime::NodeId> others;
    for (uint32_t other = 1; other <= kGatewayOnly; ++other) {
      if (std::cmp_not_equal(other, node)) others.emplace_back(other);
    }
    cluster_.cluster().universe().Partition(
        {others, {runtime::NodeId(static_cast<uint32_t>(node))}});
  }
  void Heal() {
    cluster_.cluster().universe().Heal();
    Pass(std::chrono::seconds(10));
  }
  void Pass(runtime::Duration time) { cluster_.cluster().RunFor(time); }

 private:
  static std::string AnswerOf(Client& client) {
    if (!client.status().ok()) return ReportOf(client.status()).sqlstate;
    const std::vector<std::string> rows = client.TakeRows();
    return rows.empty() ? "" : rows.back();
  }

  SqlCluster cluster_;
};

// Invariants: no value is drawn twice, and all values after a setval() follow it.
std::string WalkSequence(uint64_t seed) {
  ClientPerNode nodes(seed);
  runtime::Random random(seed);
  const auto any_node = [&random] { return static_cast<int>(1 + random.Next() % kGatewayOnly); };
  nodes.Ask(1, "CREATE SEQUENCE s");
  std::set<int64_t> drawn;
  int64_t floor = 0;
  for (int64_t round = 1; round <= 20; ++round) {
    for (int node = 1; node <= kGatewayOnly; ++node) {
      nodes.cluster().Begin(
          nodes.ClientAt(node),
          absl::StrCat("SELECT nextval('s') FROM generate_series(1, ", random.Next() % 100, ")"));
    }
    if (round % 7 == 0) {
      nodes.CutOff(any_node());
      nodes.Pass(std::chrono::seconds(random.Next() % 15));
      nodes.Heal();
    }
    for (int node = 1; node <= kGatewayOnly; ++node) {
      if (!nodes.cluster().Await(nodes.ClientAt(node))) return "nextval hangs";
      for (const std::string& row : nodes.cluster().client(nodes.ClientAt(node))->TakeRows()) {
        if (!drawn.insert(std::stoll(row)).second) return "a value was drawn twice";
        if (std::stoll(row) <= floor) return "a block outlived setval";
      }
    }
    if (round % 4 == 0) {
      floor = round * 1'000'000;
      nodes.Ask(any_node(), absl::StrCat("SELECT setval('s', ", floor, ")"));
    }
    nodes.Pass(std::chrono::milliseconds(random.Next() % 1500));
  }
  return drawn.size() > 2000 ? "" : "too few values were drawn";
}

// Invariant: each listener receives the messages of the committed transactions once, in order.
std::string WalkNotifications(uint64_t seed) {
  ClientPerNode nodes(seed);
  runtime::Random random(seed);
  const auto any_node = [&random] { return static_cast<int>(1 + random.Next() % kGatewayOnly); };
  nodes.Ask(1, "CREATE TABLE sent (id int PRIMARY KEY)");
  for (int node = 1; node <= kGatewayOnly; ++node) nodes.Ask(node, "LISTEN c");
  for (int id = 0; id < 20; ++id) {
    const std::string sender = nodes.ClientAt(any_node());
    nodes.cluster().Begin(sender,
                          absl::StrCat("INSERT INTO sent VALUES (", id, "); NOTIFY c, '", id, "'"));
    if (id % 8 == 4) {
      nodes.Pass(std::chrono::milliseconds(random.Next() % 20));
      nodes.CutOff(any_node());
      nodes.Pass(std::chrono::seconds(random.Next() % 12));
      nodes.cluster().cluster().universe().Heal();
    }
    if (!nodes.cluster().Await(sender)) return "a sender hangs";
  }
  nodes.Heal();
  const std::string sent = nodes.Ask(1, "SELECT string_agg(id || ' ', '' ORDER BY id) FROM sent");
  for (int node = 1; node <= kGatewayOnly; ++node) {
    const auto messages =
        nodes.cluster().client(nodes.ClientAt(node))->session().TakeNotifications();
    std::string received;
    for (const ChannelMessage& message : messages.value_or(std::vector<ChannelMessage>())) {
      absl::StrAppend(&received, message.payload, " ");
    }
    if (received != sent) return "notifications differ from the commits: " + received;
  }
  return "";
}

// Invariant: once another session has the lock, the first holder commits nothing.
std::string WalkLock(uint64_t seed) {
  ClientPerNode nodes(seed);
  runtime::Random random(seed);
  nodes.Ask(1, "CREATE TABLE t (id int)");
  for (int round = 0; round < 3; ++round) {
    if (nodes.Ask(kGatewayOnly, "SELECT pg_try_advisory_lock(1)") != "t") return "a lock leaked";
    nodes.CutOff(kGatewayOnly);
    nodes.Pass(std::chrono::seconds(random.Next() % 30));
    const bool taken = nodes.Ask(1, "SELECT pg_try_advisory_lock(1)") == "t";
    nodes.cluster().cluster().universe().Heal();
    nodes.Pass(std::chrono::seconds(random.Next() % 5));
    const bool wrote = nodes.Ask(kGatewayOnly, "INSERT INTO t VALUES (1)").empty();
    if (taken && wrote) return "two holders of one lock";
    for (const int node : {1, kGatewayOnly}) nodes.Ask(node, "SELECT pg_advisory_unlock_all()");
    nodes.Heal();
  }
  return "";
}

TEST(CoordinationWalk, Sequence) { tests::WalkSeeds(3, WalkSequence); }
TEST(CoordinationWalk, AdvisoryLock) { tests::WalkSeeds(3, WalkLock); }
TEST(CoordinationWalk, Notifications) { tests::WalkSeeds(3, WalkNotifications); }

class CoordinationTest : public testing::Test, protected ClientPerNode {};

TEST_F(CoordinationTest, ConcurrentSessionsOfANodeLeaveNoGaps) {
  ASSERT_EQ(Ask(1, "CREATE SEQUENCE s"), "");
  const std::string names[] = {"a", "b", "c", "d", "e"};
  // The sessions sleep until the same moment, so that they all wait for the first block.
  const std::string start = Ask(1, "SELECT now() + interval '30 s'");
  for (const std::string& name : names) {
    cluster().Begin(name, "SELECT pg_sleep(extract(epoch FROM '" + start +
                              "' - clock_timestamp())); SELECT nextval('s')");
  }
  for (const std::string& name : names) ASSERT_TRUE(cluster().Await(name));
  EXPECT_EQ(Ask(1, "SELECT nextval('s')"), "6");
}

TEST_F(CoordinationTest, SetvalEndsTheBlocksOfOtherNodes) {
  ASSERT_EQ(Ask(1, "CREATE SEQUENCE s CACHE 100"), "");
  EXPECT_EQ(Ask(2, "SELECT nextval('s')"), "1");
  EXPECT_EQ(Ask(1, "SELECT setval('s', 5000)"), "5000");
  EXPECT_EQ(Ask(2, "SELECT nextval('s')"), "5001") << "a block outlived setval";
  EXPECT_EQ(Ask(1, "ALTER SEQUENCE s RESTART 7"), "");
  EXPECT_EQ(Ask(2, "SELECT nextval('s')"), "7");
  Pass(2 * Sequences::kLease);
  EXPECT_EQ(Ask(3, "SELECT nextval('s')"), "8") << "the rest of the block was not returned";
}

// PX-STALL: the node's clock stood still, so its leases seem to hold. It may refuse the statement.
TEST_F(CoordinationTest, AWokenNodeDistrustsItsSequenceBlock) {
  ASSERT_EQ(Ask(1, "CREATE SEQUENCE s CACHE 100"), "");
  ASSERT_EQ(Ask(kGatewayOnly, "BEGIN; SELECT nextval('s')"), "1");
  Pass(std::chrono::seconds(1));
  for (int i = 0; i < 20; ++i) Ask(kGatewayOnly, "SELECT nextval('s')");
  Pass(std::chrono::milliseconds(50));
  cluster().cluster().world(kGatewayOnly).Suspend();
  ASSERT_EQ(Ask(1, "SELECT setval('s', 5000)"), "5000");
  EXPECT_THAT(AskOnWaking(kGatewayOnly, "SELECT nextval('s')"), testing::AnyOf("5001", "57P03"));
}

// The statement already has its schema, so only the check of the block can stop it.
TEST_F(CoordinationTest, AWokenStatementDistrustsItsSequenceBlock) {
  ASSERT_EQ(Ask(1, "CREATE SEQUENCE s CACHE 100"), "");
  ASSERT_EQ(Ask(kGatewayOnly, "SELECT nextval('s')"), "1");
  Begin(kGatewayOnly, "SELECT nextval('s') FROM pg_sleep(0.052)");  // Begin() lets 50 ms pass.
  cluster().cluster().world(kGatewayOnly).Suspend();
  CutOff(kGatewayOnly);  // Otherwise the recall from setval() ends the block on waking.
  ASSERT_EQ(Ask(1, "SELECT setval('s', 5000)"), "5000");
  cluster().cluster().world(kGatewayOnly).Wake();
  Pass(std::chrono::milliseconds(10));
  Heal();
  EXPECT_THAT(Await(kGatewayOnly), testing::AnyOf("5001", "57P03"));
}

TEST_F(CoordinationTest, AWokenNodeDistrustsItsSchemaLease) {
  ASSERT_EQ(Ask(1, "CREATE VIEW v AS SELECT 'old'::text AS edition"), "");
  // Frequent statements on a settled schema make the node take a lease.
  Pass(std::chrono::seconds(2));
  for (int i = 0; i < 20; ++i) ASSERT_EQ(Ask(kGatewayOnly, "TABLE v"), "old");
  Pass(std::chrono::milliseconds(50));
  cluster().cluster().world(kGatewayOnly).Suspend();
  ASSERT_EQ(Ask(1, "CREATE OR REPLACE VIEW v AS SELECT 'new'::text AS edition"), "");
  EXPECT_THAT(AskOnWaking(kGatewayOnly, "TABLE v"), testing::AnyOf("new", "57P03"));
}

TEST_F(CoordinationTest, AWokenNodeReadsNoOlderDataThanAskedFor) {
  ASSERT_EQ(Ask(1, "CREATE TABLE t AS SELECT 'old'::text AS edition"), "");
  Pass(std::chrono::seconds(3));
  ASSERT_EQ(Ask(kGatewayOnly, "SET isochron.read_staleness = '1s'; TABLE t"), "old");
  cluster().cluster().world(kGatewayOnly).Suspend();
  Pass(std::chrono::seconds(10));
  ASSERT_EQ(Ask(1, "UPDATE t SET edition = 'new'"), "");
  Pass(std::chrono::seconds(2));
  EXPECT_EQ(AskOnWaking(kGatewayOnly, "TABLE t"), "57P03");
  // After the next poll, the interval still spans the suspension.
  for (int i = 0; i < 20; ++i) {
    EXPECT_THAT(Ask(kGatewayOnly, "TABLE t"), testing::AnyOf("new", "57P03"));
    Pass(std::chrono::milliseconds(500));
  }
  EXPECT_EQ(Ask(kGatewayOnly, "TABLE t"), "new");
}

TEST_F(CoordinationTest, ANodeWithAnUnboundedClockStillReadsThePast) {
  ASSERT_EQ(Ask(1, "CREATE TABLE t AS SELECT 'old'::text AS edition"), "");
  cluster().cluster().world(kGatewayOnly).time_daemon().SetSilent(true);
  Pass(truetime::IntervalClockOptions().holdover_max + std::chrono::seconds(10));
  ASSERT_EQ(Ask(kGatewayOnly, "TABLE t"), "57P03");
  ASSERT_EQ(Ask(kGatewayOnly, "SET isochron.read_staleness = '1s'"), "");
  EXPECT_EQ(Ask(kGatewayOnly, "TABLE t"), "old");
}

TEST_F(CoordinationTest, AWokenNodeReadsAtAFixedTime) {
  ASSERT_EQ(Ask(1, "CREATE TABLE t AS SELECT 'old'::text AS edition"), "");
  Pass(std::chrono::seconds(1));
  const std::string then = Ask(1, "SELECT now()");
  ASSERT_EQ(Ask(kGatewayOnly, absl::StrCat("SET isochron.read_timestamp = '", then, "'")), "");
  cluster().cluster().world(kGatewayOnly).Suspend();
  Pass(std::chrono::seconds(1));
  ASSERT_EQ(Ask(1, "UPDATE t SET edition = 'new'"), "");
  EXPECT_EQ(AskOnWaking(kGatewayOnly, "TABLE t"), "old");
}

TEST_F(CoordinationTest, ATransactionThatBeginsOnAWokenNodeKnowsTheTime) {
  ASSERT_EQ(Ask(1, "CREATE TABLE t (at timestamptz)"), "");
  ASSERT_EQ(Ask(kGatewayOnly, "SELECT 1"), "1");
  cluster().cluster().world(kGatewayOnly).Suspend();
  Pass(std::chrono::seconds(20));
  ASSERT_EQ(Ask(1, "INSERT INTO t VALUES (now())"), "");
  ASSERT_EQ(AskOnWaking(kGatewayOnly, "BEGIN"), "");
  Pass(std::chrono::seconds(8));
  EXPECT_EQ(Ask(kGatewayOnly,
                "SELECT CASE WHEN abs(extract(epoch FROM now() - at)) < 1 "
                "THEN 'right' ELSE 'now() is wrong' END FROM t"),
            "right");
}

TEST_F(CoordinationTest, AStaleReadOnAWokenNodeIsNoOlderThanItAsks) {
  ASSERT_EQ(Ask(1, "CREATE TABLE t AS SELECT 'too old' AS age"), "");
  Pass(std::chrono::seconds(3));
  ASSERT_EQ(Ask(kGatewayOnly, "SET isochron.read_staleness = '1s'"), "");
  ASSERT_EQ(Ask(kGatewayOnly, "SELECT age FROM t"), "too old");
  cluster().cluster().world(kGatewayOnly).Suspend();
  ASSERT_EQ(Ask(1, "UPDATE t SET age = 'recent'"), "");
  Pass(std::chrono::seconds(20));
  EXPECT_THAT(AskOnWaking(kGatewayOnly, "SELECT age FROM t"), testing::AnyOf("recent", "57P03"));
}

TEST_F(CoordinationTest, ALockOutlastsAChangeOfLeader) {
  ASSERT_EQ(Ask(kGatewayOnly, "SELECT pg_try_advisory_lock(1)"), "t");
  CutOff(cluster().cluster().AwaitLeader(1));
  Pass(2 * AdvisoryLocks::kLease);
  Heal();
  EXPECT_EQ(Ask(1, "SELECT pg_try_advisory_lock(1)"), "f");
  EXPECT_EQ(Ask(kGatewayOnly, "SELECT pg_advisory_unlock(1)"), "t");
  EXPECT_EQ(Ask(1, "SELECT pg_try_advisory_lock(1)"), "t");
}

TEST_F(CoordinationTest, AHolderThatWasCutOffLosesTheLockAndCannotCommit) {
  ASSERT_EQ(Ask(1, "CREATE TABLE t (id int PRIMARY KEY)"), "");
  ASSERT_EQ(Ask(kGatewayOnly, "SELECT pg_try_advisory_lock(1)"), "t");
  CutOff(kGatewayOnly);
  Pass(AdvisoryLocks::kLease / 2);
  EXPECT_EQ(Ask(1, "SELECT pg_try_advisory_lock(1)"), "f");
  EXPECT_EQ(Ask(1, "SELECT pg_advisory_lock(1)"), "");
  cluster().cluster().universe().Heal();
  EXPECT_NE(Ask(kGatewayOnly, "INSERT INTO t VALUES (1)"), "");
  Heal();
  EXPECT_EQ(Ask(kGatewayOnly, "BEGIN; INSERT INTO t VALUES (2); COMMIT"), "55000");
  EXPECT_EQ(Ask(kGatewayOnly, "SELECT pg_advisory_unlock(1)"), "f");
  EXPECT_EQ(Ask(kGatewayOnly, "INSERT INTO t VALUES (3); SELECT sum(id) FROM t"), "3");
}

TEST_F(CoordinationTest, WaitersAreServedInOrder) {
  ASSERT_EQ(Ask(1, "SELECT pg_advisory_lock_shared(1)"), "");
  cluster().Begin(ClientAt(2), "SELECT pg_advisory_lock(1)");
  Pass(std::chrono::seconds(1));
  EXPECT_EQ(Ask(3, "SELECT pg_try_advisory_lock_shared(1)"), "f");
  EXPECT_EQ(Ask(3, "SET lock_timeout = 200; SELECT pg_advisory_lock(1)"), "55P03");
  EXPECT_EQ(Ask(3, "SELECT array_agg(granted) FROM pg_locks"), "{t,f}");
  EXPECT_EQ(Ask(1, "DISCARD ALL"), "");
  EXPECT_TRUE(cluster().Await(ClientAt(2)));
  EXPECT_EQ(Ask(3, "SELECT mode, granted FROM pg_locks"), "ExclusiveLock|t");
}

TEST_F(CoordinationTest, FiftyWaitersCostLessThanTwiceTheWorkOfOne) {
  const auto work_of_a_wait = [this] {
    Pass(std::chrono::seconds(3));
    const uint64_t before = cluster().cluster().universe().events();
    Pass(std::chrono::seconds(5));
    return cluster().cluster().universe().events() - before;
  };
  constexpr int kWaiters = 50;
  ASSERT_EQ(Ask(1, "SELECT pg_advisory_lock(1)"), "");
  uint64_t of_one = 0;
  for (int i = 0; i < kWaiters; ++i) {
    cluster().client(absl::StrCat("waiter ", i), kGatewayOnly);
    cluster().Begin(absl::StrCat("waiter ", i), "SELECT pg_advisory_xact_lock(1)");
    if (i == 0) of_one = work_of_a_wait();
  }
  EXPECT_LT(work_of_a_wait(), 2 * of_one);
  ASSERT_EQ(Ask(1, "SELECT pg_advisory_unlock(1)"), "t");
  for (int i = 0; i < kWaiters; ++i) {
    ASSERT_TRUE(cluster().Await(absl::StrCat("waiter ", i)));
    EXPECT_EQ(cluster().client(absl::StrCat("waiter ", i))->status(), absl::OkStatus());
  }
}

TEST_F(CoordinationTest, ALongLockTimeoutSpansTheRetriesOfAStatement) {
  ASSERT_EQ(Ask(1, "CREATE TABLE t AS SELECT 1 AS v"), "");
  ASSERT_EQ(Ask(1, "BEGIN; UPDATE t SET v = 2"), "");
  ASSERT_EQ(Ask(2, "SET lock_timeout = '25s'"), "");
  for (const char* text : {"DELETE FROM t", "BEGIN; DELETE FROM t"}) {
    cluster().Begin(ClientAt(2), text);
    const Client& client = *cluster().client(ClientAt(2));
    Pass(std::chrono::seconds(24));
    EXPECT_TRUE(client.running());
    Pass(std::chrono::seconds(2));
    ASSERT_FALSE(client.running());
    EXPECT_EQ(ReportOf(client.status()).sqlstate, "55P03");
  }
}

TEST_F(CoordinationTest, TheRequestThatClosesADeadlockFails) {
  ASSERT_EQ(Ask(1, "BEGIN; SELECT pg_advisory_xact_lock(1)"), "");
  ASSERT_EQ(Ask(2, "BEGIN; SELECT pg_advisory_xact_lock(2)"), "");
  cluster().Begin(ClientAt(1), "SELECT pg_advisory_xact_lock(2)");
  Pass(std::chrono::milliseconds(100));
  EXPECT_EQ(Ask(2, "SELECT pg_advisory_xact_lock(1)"), "40P01");
  ASSERT_TRUE(cluster().Await(ClientAt(1)));
  EXPECT_EQ(cluster().client(ClientAt(1))->status(), absl::OkStatus());
}

}  // namespace

}  // namespace sql
