// Counts the round trips of ordinary statements across zones (docs/reference/performance.md), and
// checks that these do not depend on the first shard (SC-LEASE, SQ-AHEAD).
#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/format.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/leases/schema_lease.h"
#include "sql/engine/coordination/sequences.h"
#include "tests/simulation/zoned_cluster.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;
using Protocol = ZonedCluster::Protocol;

constexpr runtime::Duration kZoneTrip = 80ms;

// In a statement, $n is a new number for each run, and $t is `zone`.
struct TripRow {
  const char* name;
  double trips;
  const char* zone;
  std::vector<std::string> statements;
  Protocol protocol = Protocol::kSimple;
};

std::vector<TripRow> TripRows() {
  const std::string update = "UPDATE accounts_$t SET v = v + 1 WHERE id = $n";
  const std::string read = "SELECT v FROM accounts_$t WHERE id = $n";
  const std::string order = "INSERT INTO orders_$t VALUES (1000 + $n, 1000 + $n, $n, $n)";
  const std::vector<std::string> tpcb = {"BEGIN",
                                         update,
                                         read,
                                         "UPDATE tellers_$t SET v = v + 1 WHERE id = $n",
                                         "UPDATE branches_$t SET v = v + 1 WHERE id = $n",
                                         "INSERT INTO history_$t VALUES ($n)",
                                         "COMMIT"};
  const auto transfer = [&update](const std::string& other) -> std::vector<std::string> {
    return {"BEGIN", update, "UPDATE " + other + " SET v = v - 1 WHERE id = $n", "COMMIT"};
  };
  return {
      {"UPDATE, leader here", 1, "here", {update}},
      {"UPDATE, leader away", 2, "away", {update}},
      {"INSERT, leader away", 2, "away", {"INSERT INTO accounts_$t VALUES (1000 + $n, 0)"}},
      {"INSERT with indexes and a foreign key, leaders here", 1, "here", {order}},
      {"INSERT with indexes and a foreign key, leaders away", 3, "away", {order}},
      {"INSERT with a serial key, leader here", 1, "here", {"INSERT INTO log_$t DEFAULT VALUES"}},
      {"transfer, leaders here", 1, "here", transfer("tellers_here")},
      {"transfer, leaders in the two other zones", 4.5, "away", transfer("accounts_far")},
      {"TPC-B, leaders here", 1, "here", tpcb},
      {"TPC-B, leaders away", 6, "away", tpcb},
      {"strong read, leader here", 0, "here", {read}},
      {"strong read by Parse, Bind and Execute", 0, "here", {read}, Protocol::kExtended},
      {"strong read at a follower", 1, "away", {read}},
      {"strong read through an index", 1, "away", {"SELECT id FROM orders_$t WHERE code = $n"}},
      {"stale read at a follower", 0, "away", {"SET isochron.read_staleness = '2s'", read}},
      {"login and read", 0, "here", {read}, Protocol::kLogin},
      {"SELECT 1", 0, "here", {"SELECT 1"}},
      {"nextval", 0, "here", {"SELECT nextval('tickets')"}},
  };
}

class RoundTrips : public testing::Test {
 protected:
  explicit RoundTrips(runtime::Duration round_trip = kZoneTrip) : zones_(round_trip) {}

  void Must(const std::string& text) { ASSERT_EQ(zones_.Run(1, {text}).status, absl::OkStatus()); }
  void CreateAccounts(const std::string& name, int node) {
    zones_.CreateTable(name + " (id int PRIMARY KEY, v int)", node);
    Must("INSERT INTO " + name + " SELECT generate_series(1, 200), 0");
  }
  void CreateAll() {
    for (const auto& [zone, node] : {std::pair<std::string, int>("here", 1), {"away", 2}}) {
      for (const char* table : {"accounts_", "tellers_", "branches_"}) {
        CreateAccounts(table + zone, node);
      }
      zones_.CreateTable("history_" + zone + " (v int)", node);
      zones_.CreateTable(absl::StrCat("orders_", zone, " (id int PRIMARY KEY, code int UNIQUE, ",
                                      "day int, account int REFERENCES accounts_", zone, ")"),
                         node);
      Must("CREATE INDEX ON orders_" + zone + " (day)");
      Must("INSERT INTO orders_" + zone + " SELECT i, i, i, i FROM generate_series(1, 200) i");
    }
    CreateAccounts("accounts_far", 3);
    zones_.CreateTable("log_here (id serial PRIMARY KEY)", 1);
    Must("CREATE SEQUENCE tickets; CREATE ROLE ada LOGIN");
    zones_.AwaitLeaders();
    ASSERT_EQ(
        zones_.CountShards({"accounts_here", "tellers_here", "accounts_away", "tellers_away"}), 4);
  }
  ZonedCluster::Answer Run(const TripRow& row) {
    const std::string number = absl::StrCat(++runs_);
    std::vector<std::string> statements;
    statements.reserve(row.statements.size());
    for (const std::string& text : row.statements) {
      statements.push_back(absl::StrReplaceAll(text, {{"$n", number}, {"$t", row.zone}}));
    }
    ZonedCluster::Answer answer = zones_.Run(1, std::move(statements), row.protocol);
    EXPECT_EQ(answer.status, absl::OkStatus()) << row.name;
    return answer;
  }
  void ExpectTrips(const char* when, runtime::Duration pause) {
    for (const TripRow& row : TripRows()) {
      zones_.universe().RunFor(pause);
      EXPECT_EQ(zones_.TripsOf(Run(row)), row.trips) << row.name << ", " << when;
    }
  }
  // The change may meet the renewal of a schema lease, which locks its row for two round trips.
  void ExpectTripsOfSchemaChange() {
    ZonedCluster::Answer answer =
        zones_.Run(1, {"SET isochron.keep_timeline = on", "CREATE TABLE second ()",
                       "SELECT coalesce(sum(lasted_ms), 0)::int FROM isochron.timeline "
                       "WHERE step = 'lock wait'"});
    ASSERT_EQ(answer.status, absl::OkStatus());
    const std::chrono::milliseconds waited(std::stoi(answer.value));
    EXPECT_LE(waited, 2 * kZoneTrip + 1ms);
    answer.took -= waited;
    EXPECT_EQ(zones_.TripsOf(answer), 5);
  }

  ZonedCluster zones_;
  int runs_ = 0;
};

TEST_F(RoundTrips, AreTheSameForQuietAndBusyClients) {
  CreateAll();
  // The first runs find the leaders, and begin to fetch the sequences ahead.
  for (const TripRow& row : TripRows()) Run(row);
  ExpectTrips("quiet", 600ms);
  Must("CREATE TABLE first ()");
  ExpectTrips("after a schema change", 0ms);
  ExpectTripsOfSchemaChange();
  zones_.KeepBusy(1, "SELECT v FROM accounts_here WHERE id = 200");
  ExpectTrips("busy", 200ms);
  // The second read may first wait for the local replica, which is expected to catch up sooner.
  EXPECT_LE(zones_.TripsOf(zones_.Run(1, {"SELECT * FROM orders_away WHERE code = 1"})), 2.5);
}

TEST_F(RoundTrips, DoNotGrowWithTheRowsOfATriggerThatRunsNoStatement) {
  zones_.CreateTable("stamped (id serial PRIMARY KEY, at timestamptz)", 2);
  Must(R"(CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS
            'BEGIN NEW.at := now(); RETURN NEW; END';
          CREATE TRIGGER stamp BEFORE INSERT OR UPDATE ON stamped FOR EACH ROW
            EXECUTE FUNCTION stamp())");
  zones_.AwaitLeaders();
  const std::string insert = "INSERT INTO stamped (at) SELECT NULL FROM generate_series(1, 20)";
  Must(insert);
  zones_.universe().RunFor(600ms);
  EXPECT_EQ(zones_.TripsOf(zones_.Run(1, {"INSERT INTO stamped DEFAULT VALUES"})), 2);
  EXPECT_LE(zones_.TripsOf(zones_.Run(1, {insert})), 4);
  // The rows are locked before their triggers fire, which takes one trip for all of them.
  EXPECT_EQ(zones_.TripsOf(zones_.Run(1, {"UPDATE stamped SET at = NULL"})), 3);
}

// TX-ROW-LOCKS: the search for a holder of LOCK TABLE costs a statement that finds a row nothing.
TEST_F(RoundTrips, ReadCommittedReadsItsSnapshotAndLocksInOneTripEach) {
  CreateAccounts("accounts", 2);
  zones_.AwaitLeaders();
  zones_.universe().RunFor(600ms);
  const ZonedCluster::Answer answer =
      zones_.Run(1, {"SET isochron.isolation_levels = on", "BEGIN ISOLATION LEVEL READ COMMITTED",
                     "UPDATE accounts SET v = 1 WHERE id < 3", "ROLLBACK"});
  EXPECT_EQ(answer.status, absl::OkStatus());
  // The snapshot's read may first wait for the local replica.
  EXPECT_LE(zones_.TripsOf(answer), 2.5);
}

// The holder adds a row in another shard than the one in which the statement waits for it.
TEST_F(RoundTrips, ReadCommittedFindsAHolderOfLockTableFromEveryShard) {
  Must("CREATE TABLE wide (id int PRIMARY KEY, v int) WITH (split_at = '(100), (200)')");
  Must("INSERT INTO wide VALUES (150, 0)");
  ASSERT_EQ(zones_.CountShards({"wide"}), 3);
  zones_.KeepBusy(2, R"(DO $$ BEGIN
    IF NOT EXISTS (SELECT FROM wide WHERE id = 250) THEN
      LOCK wide; INSERT INTO wide VALUES (250, 0); PERFORM pg_sleep(5);
    END IF; END $$)");
  zones_.universe().RunFor(3s);
  const ZonedCluster::Answer answer = zones_.Run(
      1, {"SET isochron.isolation_levels = on", "BEGIN ISOLATION LEVEL READ COMMITTED",
          "WITH changed AS (UPDATE wide SET v = 1 RETURNING id) SELECT count(*) FROM changed"});
  EXPECT_GT(answer.took, 1s);
  EXPECT_EQ(answer.value, "2");
}

TEST_F(RoundTrips, TablesDoNotStallWhenTheFirstShardsLeaderDies) {
  CreateAccounts("accounts", 1);
  zones_.CreateTable("log (id serial PRIMARY KEY)", 1);
  zones_.AwaitLeaders();
  Must("INSERT INTO log DEFAULT VALUES");
  zones_.universe().RunFor(1s);
  zones_.world(3).Crash();
  const runtime::MonotonicTime end = zones_.universe().now() + 2 * sql::SchemaLease::kLength;
  while (zones_.universe().now() < end) {
    ASSERT_EQ(zones_.TripsOf(Run({"read", 0, "", {"TABLE accounts"}, Protocol::kLogin})), 0);
    ASSERT_EQ(zones_.TripsOf(Run({"write", 1, "", {"INSERT INTO log DEFAULT VALUES"}})), 1);
    zones_.universe().RunFor(200ms);
  }
}

// Node 3 leads the first shard. A commit there takes one trip, and one more from another node.
TEST_F(RoundTrips, AnAdvisoryLockAndItsReleaseWaitForOneCommit) {
  zones_.AwaitLeaders();
  const std::string lock = "SELECT pg_advisory_xact_lock(1)";
  for (const auto& [node, commit] : {std::pair(3, 1), std::pair(1, 2), std::pair(2, 2)}) {
    EXPECT_EQ(zones_.Run(node, {lock}).status, absl::OkStatus());  // The node takes its lease.
    zones_.universe().RunFor(12s);
    EXPECT_EQ(zones_.TripsOf(zones_.Run(node, {lock})), commit) << "at node " << node;
    EXPECT_EQ(zones_.TripsOf(zones_.Run(node, {"BEGIN", lock})), commit) << "at node " << node;
    zones_.universe().RunFor(2s);
  }
  // Node 1 has just left the queue empty, so its next guess is wrong.
  Must(lock);
  zones_.universe().RunFor(3 * kZoneTrip);
  zones_.KeepBusy(3, "SELECT pg_advisory_lock(1), pg_sleep(100)");
  zones_.universe().RunFor(2 * kZoneTrip);
  EXPECT_EQ(zones_.Ask(1, "SELECT pg_try_advisory_lock(1)"), "f");
}

// Node 3 reads the queue before node 1 can have stored its release (AL-LATE).
TEST_F(RoundTrips, NobodySeesAnAdvisoryLockAfterItsRelease) {
  zones_.AwaitLeaders();
  const std::string attempt = "SELECT pg_try_advisory_xact_lock(1)";
  const std::string listed = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'";
  for (const int node : {3, 2, 1, 3}) {
    for (const auto& [question, answer] : {std::pair(attempt, "t"), std::pair(listed, "0")}) {
      Must("SELECT pg_advisory_xact_lock(1)");
      EXPECT_EQ(zones_.Ask(node, question), answer) << "at node " << node;
    }
  }
  // A waiter gets its turn although node 1 takes the lock again and again.
  zones_.KeepBusy(1, "SELECT pg_advisory_xact_lock(1)");
  zones_.universe().RunFor(1s);
  EXPECT_EQ(zones_.Ask(2, "SET lock_timeout = '5s'; SELECT 1 FROM pg_advisory_xact_lock(1)"), "1");
}

// --- Reads for many rows (sql/engine/exec/read_ahead.h) ---

// User i has the posts i, 2000 + i and 4000 + i, and each post has one note with the same id.
class TripsForManyRows : public RoundTrips {
 protected:
  TripsForManyRows() {
    zones_.CreateTable("users (id int PRIMARY KEY, v int)", 2);
    zones_.CreateTable("posts (id int PRIMARY KEY, author int, score int)", 2);
    zones_.CreateTable("notes (post int, id int, body text, PRIMARY KEY (post, id))", 3);
    Must("CREATE INDEX ON posts (author); CREATE SEQUENCE calls");
    Must("INSERT INTO users SELECT generate_series(1, 2000), 0");
    Must("INSERT INTO posts SELECT i, (i - 1) % 2000 + 1, i FROM generate_series(1, 6000) i");
    Must("INSERT INTO notes SELECT i, i, 'n' || i FROM generate_series(1, 6000) i");
    zones_.AwaitLeaders();
  }
  // In `text`, $u is a condition that selects the first `users` users.
  ZonedCluster::Answer RunFor(int users, const std::string& mode, const std::string& text) {
    zones_.universe().RunFor(1s);
    const std::string first = absl::StrCat("u.id <= ", users);
    return zones_.Run(1, {"SET isochron.isolation_levels = on", "BEGIN ISOLATION LEVEL " + mode,
                          absl::StrReplaceAll(text, {{"$u", first}}), "ROLLBACK"});
  }
};

TEST_F(TripsForManyRows, DoNotDependOnTheirNumber) {
  struct Shape {
    const char* text;
    const char* value;  // For 30 users.
  };
  const Shape shapes[] = {
      {"SELECT (SELECT score FROM posts WHERE id = u.id) FROM users u WHERE $u", "30"},
      {"SELECT (SELECT count(*) FROM posts WHERE author = u.id) FROM users u WHERE $u", "3"},
      {"SELECT (SELECT json_agg(score) FROM posts WHERE author = u.id) FROM users u WHERE $u",
       "[30, 2030, 4030]"},
      {"SELECT (SELECT score FROM posts WHERE author = u.id ORDER BY id DESC LIMIT 1) "
       "FROM users u WHERE $u",
       "4030"},
      {"SELECT ARRAY(SELECT body FROM notes WHERE post = u.id) FROM users u WHERE $u", "{n30}"},
      {"SELECT u.id IN (SELECT score FROM posts WHERE author = u.id) FROM users u WHERE $u", "t"},
      {"SELECT count(*) FROM users u WHERE $u "
       "AND (v = 1 OR EXISTS (SELECT FROM posts WHERE author = u.id AND score > 4020))",
       "10"},
      {"SELECT CASE WHEN id > 1 THEN (SELECT score / (u.id - 1) FROM posts WHERE id = u.id) END "
       "FROM users u WHERE $u",
       "1"},
      {"SELECT sum(p.score) FROM users u, "
       "LATERAL (SELECT score FROM posts WHERE author = u.id ORDER BY id LIMIT 2) p WHERE $u",
       "60930"},
      {"SELECT (SELECT sum((SELECT score FROM posts q WHERE q.id = p.id)) FROM posts p "
       "WHERE author = u.id) FROM users u WHERE $u",
       "6090"},
      {"SELECT count(*) FROM posts WHERE author = ANY (ARRAY(SELECT id FROM users u WHERE $u))",
       "90"},
      {"UPDATE users u SET v = (SELECT max(score) FROM posts WHERE author = u.id) WHERE $u "
       "RETURNING v",
       "4030"},
      {"UPDATE users u SET v = CASE WHEN v = 0 THEN (SELECT score FROM posts WHERE id = u.id) END "
       "WHERE $u RETURNING v",
       "30"},
      {"UPDATE posts SET score = 0 WHERE author = ANY (ARRAY(SELECT id FROM users u WHERE $u)) "
       "RETURNING id",
       "4030"},
  };
  for (const std::string mode :
       {"SERIALIZABLE READ ONLY", "SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"}) {
    for (const auto& [text, value] : shapes) {
      if (mode.ends_with("ONLY") && std::string(text).starts_with("UPDATE")) continue;
      SCOPED_TRACE(absl::StrCat(mode, ": ", text));
      const ZonedCluster::Answer few = RunFor(5, mode, text);
      const ZonedCluster::Answer many = RunFor(30, mode, text);
      EXPECT_EQ(many.status, absl::OkStatus());
      EXPECT_EQ(many.value, value);
      // After some runs, a subquery may read its table into a hash table, which takes three trips.
      EXPECT_LE(zones_.TripsOf(many), zones_.TripsOf(few) + 3);
      if (mode == "SERIALIZABLE") EXPECT_LE(zones_.TripsOf(RunFor(1000, mode, text)), 12);
    }
  }
}

TEST_F(TripsForManyRows, AreSharedByLookupsInSubqueries) {
  const std::pair<const char*, const char*> shapes[] = {
      {"SELECT sum(n) FROM users u JOIN (SELECT author, score AS n FROM posts "
       "UNION ALL SELECT post, id FROM notes) x ON author = u.id WHERE $u",
       "181860"},
      {"SELECT sum(n) FROM users u LEFT JOIN (SELECT author, max(score) AS n FROM posts "
       "GROUP BY author) x ON author = u.id WHERE $u",
       "120465"},
      {"SELECT count(*) FROM users u WHERE $u AND EXISTS (SELECT FROM posts p JOIN notes "
       "ON post = p.id WHERE author = u.id AND score % 2 = 0)",
       "15"},
  };
  Must("ANALYZE");
  // A query that read all posts would wait for this one.
  zones_.KeepBusy(2, "BEGIN; UPDATE posts SET score = 0 WHERE id = 1500; SELECT pg_sleep(100)");
  for (const auto& [query, value] : shapes) {
    SCOPED_TRACE(query);
    const std::string text = absl::StrCat("SET lock_timeout = '2s'; ", query);
    const ZonedCluster::Answer few = RunFor(5, "SERIALIZABLE", text);
    const ZonedCluster::Answer many = RunFor(30, "SERIALIZABLE", text);
    EXPECT_EQ(many.status, absl::OkStatus());
    EXPECT_EQ(many.value, value);
    EXPECT_LE(zones_.TripsOf(many), zones_.TripsOf(few) + 1);
  }
}

TEST_F(TripsForManyRows, ReadingAheadHasNoEffectsAndRaisesNoErrors) {
  EXPECT_EQ(RunFor(10, "SERIALIZABLE",
                   "SELECT string_agg((SELECT nextval('calls') || ':' || score FROM posts "
                   "WHERE id = u.id), ' ') FROM users u WHERE $u")
                .value,
            "1:1 2:2 3:3 4:4 5:5 6:6 7:7 8:8 9:9 10:10");
  // The runs for later users would fail.
  const ZonedCluster::Answer first =
      RunFor(10, "SERIALIZABLE",
             "SELECT p.x FROM users u, LATERAL (SELECT score / (4002 - score) AS x "
             "FROM posts WHERE author = u.id OFFSET 0) p WHERE $u LIMIT 3");
  EXPECT_EQ(first.status, absl::OkStatus());
  EXPECT_EQ(first.value, "4001");
}

TEST_F(TripsForManyRows, RowsBehindALimitOrAGuardAreNotLocked) {
  zones_.KeepBusy(2, "BEGIN; UPDATE posts SET score = 0 WHERE id = 12; SELECT pg_sleep(100)");
  zones_.universe().RunFor(1s);
  const auto run = [this](const std::string& text) {
    return RunFor(30, "SERIALIZABLE", "SET lock_timeout = '2s'; " + text);
  };
  const std::string score = "(SELECT score FROM posts WHERE id = u.id)";
  EXPECT_FALSE(run("SELECT " + score + " FROM users u WHERE $u").status.ok());
  EXPECT_EQ(run("SELECT " + score + " FROM users u WHERE $u LIMIT 5").value, "5");
  EXPECT_EQ(run("SELECT id FROM users u WHERE $u AND (v = 1 OR " + score + " > 2) LIMIT 3").value,
            "5");
  EXPECT_EQ(run("SELECT CASE WHEN id <> 12 THEN " + score + " END FROM users u WHERE $u").value,
            "30");
}

// --- A hot row (TX-FOLLOW) ---

class HotRowTrips : public RoundTrips {
 protected:
  HotRowTrips() {
    CreateAccounts("hot", 1);
    zones_.AwaitLeaders();
  }
  // Runs a statement on a row that another statement has just changed from 0 to 1.
  ZonedCluster::Answer RunBehindWriter(const std::string& text) {
    const std::string row = absl::StrCat(++runs_);
    zones_.KeepBusy(1, "UPDATE hot SET v = 1 WHERE v = 0 AND id = " + row);
    zones_.universe().RunFor(22ms);
    return zones_.Run(1, {absl::StrReplaceAll(text, {{"$n", row}})});
  }
};

TEST_F(HotRowTrips, SingleStatementsFollowEachOther) {
  constexpr int kTrips = 20;
  for (int i = 0; i < 8; ++i) zones_.KeepBusy(1, "UPDATE hot SET v = v + 1 WHERE id = 1");
  zones_.universe().RunFor(kTrips * kZoneTrip);
  // Each client pauses for a quarter of a trip between its statements.
  EXPECT_GT(std::stoi(zones_.Ask(1, "SELECT v FROM hot WHERE id = 1")), 5 * kTrips);
}

TEST_F(HotRowTrips, NothingThatFollowsFromAProposedRowIsShownBeforeItCommits) {
  const std::string update = "UPDATE hot SET v = v + 1 WHERE id = $n";
  const ZonedCluster::Answer held = RunBehindWriter(update + " RETURNING v");
  EXPECT_EQ(held.value, "2");
  EXPECT_EQ(zones_.TripsOf(held), 1);

  // These two have no commit entry of their own, so their trip is that of the writer.
  const ZonedCluster::Answer error =
      RunBehindWriter("UPDATE hot SET v = 1 / (v - 1) WHERE id = $n");
  EXPECT_FALSE(error.status.ok());
  EXPECT_EQ(zones_.TripsOf(error), 1);
  EXPECT_EQ(zones_.TripsOf(RunBehindWriter(update + " AND v = 0")), 1);

  // These send rows before they commit.
  EXPECT_EQ(zones_.TripsOf(RunBehindWriter(update + " RETURNING v, repeat('x', 2000000 + v)")), 2);
  EXPECT_EQ(zones_.TripsOf(RunBehindWriter("BEGIN; " + update + " RETURNING v; COMMIT")), 2);
  // This block shows nothing of the row (TX-FOLLOW-BLOCK).
  EXPECT_EQ(zones_.TripsOf(RunBehindWriter("BEGIN; " + update + "; COMMIT")), 1);
}

// --- Sequences across zones ---

class FarSequence : public RoundTrips {
 protected:
  FarSequence() {
    Must("CREATE SEQUENCE s");
    EXPECT_EQ(Next(1), "1");
    zones_.universe().RunFor(1s);
  }
  std::string Next(int node) { return zones_.Ask(node, "SELECT nextval('s')"); }
};

TEST_F(FarSequence, ASeldomCallWaitsForNoTrip) {
  for (int value = 2; value < 5; ++value) {
    zones_.universe().RunFor(sql::Sequences::kAheadLease + 1s);
    const ZonedCluster::Answer next = zones_.Run(1, {"SELECT nextval('s')"});
    EXPECT_EQ(next.value, absl::StrCat(value));
    EXPECT_EQ(zones_.TripsOf(next), 0);
  }
}

TEST_F(FarSequence, SlowCallsCountInOrderThroughAllNodes) {
  runtime::Random random(1);
  for (int value = 2; value < 40; ++value) {
    const auto any_node = [&random] { return static_cast<int>(random.Uniform(1, 3)); };
    ASSERT_EQ(Next(any_node()), absl::StrCat(value));
    ASSERT_EQ(zones_.Ask(any_node(), "SELECT last_value FROM s"), absl::StrCat(value));
    zones_.universe().RunFor(random.Uniform(runtime::Duration(150ms), runtime::Duration(900ms)));
  }
}

TEST_F(FarSequence, QuickCallsThroughOneNodeLeaveNoGapAndSoonWaitNoMore) {
  const std::string many = "SELECT max(nextval('s')) FROM generate_series(1, 50)";
  for (int round = 1; round <= 100; ++round) {
    const ZonedCluster::Answer drawn = zones_.Run(1, {many});
    ASSERT_EQ(drawn.value, absl::StrCat(1 + 50 * round));
    if (round > 40) ASSERT_EQ(zones_.TripsOf(drawn), 0) << "in round " << round;
    zones_.universe().RunFor(50ms);
  }
  zones_.universe().RunFor(4s);
  EXPECT_EQ(Next(2), "5002");
}

TEST_F(FarSequence, SetvalAndRestartEndTheBlocksOfOtherNodesAtOnce) {
  EXPECT_LE(zones_.TripsOf(zones_.Run(2, {"SELECT setval('s', 500)"})), 4);
  EXPECT_EQ(Next(1), "501");
  EXPECT_EQ(zones_.Ask(3, "ALTER SEQUENCE s RESTART 7"), "");
  EXPECT_EQ(Next(1), "7");
  EXPECT_EQ(zones_.Ask(3, "ALTER SEQUENCE s INCREMENT 10"), "");
  EXPECT_EQ(Next(2), "17");
}

TEST_F(FarSequence, ASilentNodeLeavesAGapButOutlivesNoSetval) {
  zones_.world(1).Pause();
  zones_.universe().RunFor(2s);
  EXPECT_EQ(Next(2), "33");
  EXPECT_EQ(zones_.Ask(2, "SELECT setval('s', 500)"), "500");
  zones_.world(1).Resume();
  EXPECT_EQ(Next(1), "501");
}

TEST_F(FarSequence, AStoppingNodeReturnsItsBlock) {
  FindServerNode(zones_.world(1))->Reopen();
  zones_.universe().RunFor(6s);
  EXPECT_EQ(Next(2), "2");
}

// After `delay`, the node's clock is disrupted for good, and its interval is two minutes wide.
runtime::Task<void> SpoilClock(simulated::NodeWorld* world, runtime::Duration delay) {
  if (!(co_await runtime::SleepFor(delay)).ok()) co_return;
  world->time_daemon().SetSilent(true);
  world->time_daemon().StepRealtime(1s);
  truetime::TrueTime& clock = FindServerNode(*world)->node()->truetime();
  clock.Inject({.epsilon = 1min});
  EXPECT_FALSE(clock.TimeSafe());
}

// A distant node draws values until its clock fails, and then falls silent. Returns how long
// setval() waits for its lease.
runtime::Duration WaitOfSetval(bool reserves_at_leader, runtime::Duration delay,
                               std::map<std::string, uint64_t>* probes) {
  ZonedCluster zones(kZoneTrip, std::vector<std::string>{"us", "us", "eu"});
  EXPECT_EQ(zones.Ask(1, "CREATE SEQUENCE s"), "");
  // A node asks the leader to reserve only once it knows that the leader is in another region.
  zones.universe().RunFor(reserves_at_leader ? 10s : 1s);
  FindServerNode(zones.world(3))->SpawnWhileOpen(SpoilClock(&zones.world(3), delay));
  EXPECT_EQ(zones.Ask(3,
                      "SELECT nextval('s'), pg_sleep(0.01) "
                      "FROM pg_sleep(0.2), generate_series(1, 2000)"),
            "57P03");
  zones.universe().RunFor(2s);
  for (const auto& [probe, count] : zones.universe().probes()) (*probes)[probe] += count;
  zones.world(3).Pause();
  const ZonedCluster::Answer set = zones.Run(1, {"SELECT setval('s', 5000)"});
  EXPECT_EQ(set.value, "5000");
  return set.took;
}

// The clock fails before a reservation, during one, or during a refill.
TEST(FarSequenceLease, AnUnsafeClockStoresNoDistantEnd) {
  for (const bool reserves_at_leader : {false, true}) {
    std::map<std::string, uint64_t> probes;
    for (runtime::Duration delay = 100ms; delay < 700ms; delay += 40ms) {
      const runtime::Duration waited = WaitOfSetval(reserves_at_leader, delay, &probes);
      EXPECT_LT(waited, 2 * sql::Sequences::kAheadLease) << runtime::FormatDuration(delay);
    }
    EXPECT_EQ(probes["sql.sequence_reserved_at_leader"] > 0, reserves_at_leader);
    EXPECT_GT(probes["sql.sequence_refilled"], 0U);
  }
}

class NearRoundTrips : public RoundTrips {
 protected:
  NearRoundTrips() : RoundTrips(200us) {}
};

// Background work visits the first shard now and then, but not in each of several short rounds.
TEST_F(NearRoundTrips, NoOrdinaryStatementVisitsTheFirstShard) {
  CreateAll();
  EXPECT_TRUE(zones_.VisitsFirstShard([this] { Must("COMMENT ON TABLE log_here IS 'seen'"); }));
  int clean_rounds = 0;
  for (int round = 0; round < 5; ++round) {
    zones_.universe().RunFor(700ms);
    ASSERT_EQ(zones_.Ask(2, absl::StrCat("ALTER TABLE log_here ADD c", round, " int")), "");
    const bool visited = zones_.VisitsFirstShard([this] {
      for (const TripRow& row : TripRows()) {
        if (row.name != std::string("nextval")) Run(row);  // Its counter may be in any shard.
      }
    });
    clean_rounds += visited ? 0 : 1;
  }
  EXPECT_GT(clean_rounds, 0);
}

}  // namespace
}  // namespace simulation
