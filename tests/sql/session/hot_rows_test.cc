// Tests which statements wait for each other on one row: locks by column (TX-COLUMNS), and blocks
// that follow a proposed commit (TX-FOLLOW-BLOCK).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "paxos/group.h"
#include "runtime/base/random.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

using namespace std::chrono_literals;

// Node 1 has the clients, and leads all shards. The tables are in one of them.
class HotRowsTest : public testing::Test {
 protected:
  static constexpr runtime::Duration kTrip = 80ms;

  HotRowsTest() {
    txn::TransactionCluster& nodes = cluster_.cluster();
    for (int group = 1; group <= txn::TransactionCluster::kGroups; ++group) {
      for (int leader = nodes.AwaitLeader(group); leader != 1; leader = nodes.AwaitLeader(group)) {
        const paxos::ReplicaId next = Replica(1, group)->replica().self();
        (void)nodes.Await(leader, Replica(leader, group)->Abdicate(next));
        nodes.RunFor(100ms);
      }
    }
  }

  std::shared_ptr<paxos::Group> Replica(int node, int group) {
    const storage::GroupId id(static_cast<uint64_t>(group));
    return cluster_.cluster().program(node)->host()->FindGroup(id);
  }
  void SpreadReplicas() {
    for (uint32_t from = 1; from <= 3; ++from) {
      for (uint32_t to = 1; to <= 3; ++to) {
        if (from == to) continue;
        universe().link(runtime::NodeId(from), runtime::NodeId(to)).delay_min = kTrip / 2;
      }
    }
    cluster_.cluster().RunFor(1s);
  }
  simulated::Universe& universe() { return cluster_.cluster().universe(); }

  // Returns the rows of the last statement, or its tag if it has no columns, or the SQLSTATE.
  std::string Finish(const std::string& name) {
    EXPECT_TRUE(cluster_.Await(name));
    Client& client = *cluster_.client(name);
    if (!client.status().ok()) return ReportOf(client.status()).sqlstate;
    const Client::Result& last = client.results().back();
    return last.columns.empty() ? last.tag : absl::StrJoin(last.rows, " ");
  }
  std::string Must(const std::string& name, const std::string& text) {
    EXPECT_EQ(cluster_.Run(name, text).status(), absl::OkStatus()) << text;
    return Finish(name);
  }
  // Starts the text, and returns whether it still runs after a quarter of a round trip.
  bool Waits(const std::string& name, const std::string& text) {
    Client* const client = cluster_.client(name);
    cluster_.cluster().Begin(1, Discard(client->Run(text)));
    cluster_.cluster().RunFor(kTrip / 4);
    return client->running();
  }
  static runtime::Task<void> Discard(runtime::Task<bool> run) { co_await std::move(run); }

  // Whether `second` waits for a block that has run `first`.
  bool WaitsForBlock(const std::string& first, const std::string& second) {
    Must("ada", "BEGIN; " + first);
    const bool waits = Waits("ben", "BEGIN; " + second);
    Must("ada", "ROLLBACK");
    EXPECT_THAT(Finish("ben"), testing::Not(testing::MatchesRegex("[0-9][0-9A-Z]{4}"))) << second;
    Must("ben", "ROLLBACK");
    return waits;
  }
  // Whether a block that runs `second` waits for the replication of `first`.
  bool WaitsForCommit(const std::string& first, const std::string& second) {
    Must("ben", "BEGIN; " + second + "; ROLLBACK");  // The node now has its schema lease.
    Must("ada", "BEGIN; " + first);
    EXPECT_TRUE(Waits("ada", "COMMIT"));
    const bool waits = Waits("ben", "BEGIN; " + second);
    EXPECT_EQ(Finish("ada"), "COMMIT");
    Finish("ben");
    EXPECT_EQ(Must("ben", "COMMIT"), "COMMIT") << second;
    return waits;
  }

  // Sends the statements of pgbench at scale 1 one by one. Fewer accounts only add conflicts.
  runtime::Task<void> RunTpcB(Client* client, runtime::Random random) {
    while (!stopped_) {
      const int64_t account = random.Uniform(1, 1000);
      const int64_t teller = random.Uniform(1, 10);
      const int64_t delta = random.Uniform(-5000, 5000);
      for (const char* const text : kTpcB) {
        co_await client->Run(absl::Substitute(text, account, teller, delta));
        EXPECT_EQ(client->status(), absl::OkStatus()) << text;
      }
      ++commits_;
    }
    ++clients_done_;
  }
  static constexpr const char* kTpcB[] = {
      "BEGIN",
      "UPDATE accounts SET balance = balance + $2 WHERE id = $0",
      "SELECT balance FROM accounts WHERE id = $0",
      "UPDATE tellers SET balance = balance + $2 WHERE id = $1",
      "UPDATE branches SET balance = balance + $2 WHERE id = 1",
      "INSERT INTO history VALUES ($1, 1, $0, $2, CURRENT_TIMESTAMP)",
      "END"};

  SqlCluster cluster_{1, {.universe = {.buggify = false}}, nullptr, /*spread_tables=*/false};
  int commits_ = 0;
  int clients_done_ = 0;
  bool stopped_ = false;
};

constexpr char kWarehouse[] =
    "CREATE TABLE w (id int PRIMARY KEY, tax int, ytd numeric(12, 2), name text, visits int);"
    "INSERT INTO w VALUES (1, 7, 0, 'north', 1), (2, 8, 0, 'south', 1);";
constexpr char kPayment[] = "UPDATE w SET ytd = ytd + 1.5 WHERE id = 1";

// --- Locks by column ---

TEST_F(HotRowsTest, AReadWaitsOnlyForAWriterOfItsColumns) {
  Must("ada", kWarehouse);
  for (const char* const read :
       {"SELECT tax FROM w WHERE id = 1", "SELECT sum(tax) FROM w", "SELECT count(*) FROM w",
        "SELECT a.name FROM w a JOIN w b ON a.id = b.visits WHERE b.id = 2"}) {
    EXPECT_FALSE(WaitsForBlock(kPayment, read)) << read;
    EXPECT_FALSE(WaitsForBlock(read, kPayment)) << read;
  }
  for (const char* const read :
       {"SELECT ytd FROM w WHERE id = 1", "SELECT tax FROM w WHERE ytd > 5", "TABLE w",
        "SELECT w FROM w WHERE id = 1", "SELECT tax FROM w ORDER BY ytd",
        "SELECT tax FROM w WHERE id = 1 FOR SHARE", "UPDATE w SET tax = 1 WHERE id = 1"}) {
    EXPECT_TRUE(WaitsForBlock(kPayment, read)) << read;
    EXPECT_TRUE(WaitsForBlock(read, kPayment)) << read;
  }
}

TEST_F(HotRowsTest, AReadOfNoColumnKeepsRowsFromComingAndGoing) {
  Must("ada", kWarehouse);
  for (const char* const write : {"INSERT INTO w VALUES (3)", "DELETE FROM w WHERE id = 1",
                                  "UPDATE w SET id = 5 WHERE id = 1"}) {
    EXPECT_TRUE(WaitsForBlock("SELECT count(*) FROM w", write)) << write;
  }
}

TEST_F(HotRowsTest, ALaterReadOfMoreColumnsSeesTheNewRow) {
  Must("ada", kWarehouse);
  EXPECT_EQ(Must("ada", "BEGIN; SELECT tax FROM w WHERE id = 1"), "7");
  Must("ben", kPayment);
  EXPECT_EQ(Must("ada", "SELECT tax, ytd FROM w WHERE id = 1"), "7|1.50");
  EXPECT_TRUE(Waits("ben", kPayment));
  Must("ada", "UPDATE w SET tax = 9 WHERE id = 1; COMMIT");
  EXPECT_EQ(Finish("ben"), "UPDATE 1");
  EXPECT_EQ(Must("ada", "SELECT tax, ytd FROM w WHERE id = 1"), "9|3.00");
}

TEST_F(HotRowsTest, AWriteLocksTheColumnsThatItChangesWithoutNamingThem) {
  Must("ada", R"(
    CREATE TABLE derived (id int PRIMARY KEY, a int, b int GENERATED ALWAYS AS (a + 1) STORED);
    CREATE TABLE triggered (id int PRIMARY KEY, a int, b int);
    CREATE TABLE parted (id int PRIMARY KEY, a int, b int) PARTITION BY RANGE (id);
    CREATE TABLE leaf (b int, a int, id int PRIMARY KEY);
    ALTER TABLE parted ATTACH PARTITION leaf DEFAULT;
    CREATE FUNCTION copy_a() RETURNS trigger LANGUAGE plpgsql AS
      'BEGIN NEW.b := NEW.a; RETURN NEW; END';
    CREATE TRIGGER copy_a BEFORE UPDATE ON triggered FOR EACH ROW EXECUTE FUNCTION copy_a();
    INSERT INTO derived VALUES (1, 1); INSERT INTO triggered VALUES (1, 1, 1);
    INSERT INTO parted VALUES (1, 1, 1))");
  for (const auto& [table, column] :
       {std::pair{"derived", "a"}, {"triggered", "a"}, {"parted", "b"}}) {
    Must("ada", absl::StrCat("BEGIN; SELECT b FROM ", table, " WHERE id = 1"));
    cluster_.Begin("ben", absl::StrCat("UPDATE ", table, " SET ", column, " = 5 WHERE id = 1"));
    cluster_.cluster().RunFor(1s);
    EXPECT_TRUE(cluster_.client("ben")->running()) << table;
    Must("ada", "COMMIT");
    EXPECT_EQ(Finish("ben"), "UPDATE 1");
  }
}

TEST_F(HotRowsTest, AReadLocksTheColumnsOfItsPolicies) {
  Must("ada", absl::StrCat(kWarehouse, R"(
    CREATE ROLE ben LOGIN; GRANT ALL ON w TO ben; ALTER TABLE w ENABLE ROW LEVEL SECURITY;
    CREATE POLICY small ON w USING (ytd < 100))"));
  EXPECT_TRUE(WaitsForBlock(kPayment, "SELECT tax FROM w WHERE id = 1"));
}

// --- Blocks that follow ---

TEST_F(HotRowsTest, SixteenClientsOfTpcBCommitFiveTimesInARoundTrip) {
  constexpr int kClients = 16;
  constexpr int kTrips = 10;
  Must("ada", R"(
    CREATE TABLE branches (id int PRIMARY KEY, balance int, filler char(88));
    CREATE TABLE tellers (id int PRIMARY KEY, branch int, balance int, filler char(84));
    CREATE TABLE accounts (id int PRIMARY KEY, branch int, balance int, filler char(84));
    CREATE TABLE history (teller int, branch int, account int, delta int, at timestamp);
    INSERT INTO branches VALUES (1, 0);
    INSERT INTO tellers SELECT generate_series(1, 10), 1, 0;
    INSERT INTO accounts SELECT generate_series(1, 1000), 1, 0)");
  SpreadReplicas();
  runtime::Random random(1);
  for (int i = 0; i < kClients; ++i)
    cluster_.cluster().Begin(1, RunTpcB(cluster_.client(absl::StrCat("c", i)), random.Fork()));
  cluster_.cluster().RunFor(3 * kTrip);
  const int before = commits_;
  cluster_.cluster().RunFor(kTrips * kTrip);
  RecordProperty("commits_in_ten_trips", commits_ - before);
  EXPECT_GE(commits_ - before, 5 * kTrips);
  stopped_ = true;
  ASSERT_TRUE(cluster_.cluster().RunUntil([this] { return clients_done_ == kClients; }));
  EXPECT_EQ(Must("ada",
                 "SELECT count(*), sum(delta) = ALL (SELECT balance FROM branches UNION "
                 "SELECT sum(balance) FROM tellers UNION SELECT sum(balance) FROM accounts) "
                 "FROM history"),
            absl::StrCat(commits_, "|t"));
}

TEST_F(HotRowsTest, ABlockWaitsOnlyToShowWhatAProposedCommitChanges) {
  Must("ada", absl::StrCat(kWarehouse, "CREATE TABLE paid (w int REFERENCES w)"));
  SpreadReplicas();
  const std::string payment = kPayment;
  for (const std::string& quiet :
       {payment, payment + " AND tax > 0 RETURNING name", absl::StrCat(payment, "; ", payment),
        payment + "; SELECT name FROM w WHERE id = 1; INSERT INTO paid VALUES (1)"}) {
    EXPECT_FALSE(WaitsForCommit(payment, quiet)) << quiet;
  }
  for (const std::string& showing : std::vector<std::string>{
           payment + " RETURNING ytd", payment + " AND ytd > 0",
           payment + "; SELECT ytd FROM w WHERE id = 1", payment + "; SELECT sum(ytd) FROM w",
           "UPDATE w SET visits = ytd WHERE id = 1 RETURNING visits",
           "UPDATE w SET visits = ytd WHERE id = 1; SELECT visits FROM w WHERE id = 1",
           "UPDATE w SET visits = 1 / ytd WHERE id = 1", "DO 'BEGIN " + payment + "; END'"}) {
    EXPECT_TRUE(WaitsForCommit(payment, showing)) << showing;
  }
  EXPECT_TRUE(WaitsForCommit("INSERT INTO w VALUES (3)", "UPDATE w SET tax = 1 WHERE id = 3"));
  EXPECT_TRUE(WaitsForCommit("DELETE FROM w WHERE id = 3", "UPDATE w SET tax = 1 WHERE id = 3"));
}

TEST_F(HotRowsTest, AConstraintOrAnIndexShowsItsColumns) {
  Must("ada", R"(
    CREATE DOMAIN positive AS int CHECK (VALUE > 0);
    CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1);
    CREATE TABLE t (id int PRIMARY KEY, plain int, checked int CHECK (checked > 0), typed positive,
                    indexed int, linked int REFERENCES parent, required int NOT NULL);
    CREATE INDEX ON t (indexed); INSERT INTO t VALUES (1, 1, 1, 1, 1, 1, 1))");
  SpreadReplicas();
  const auto update = [](const char* column, const char* from) {
    return absl::StrCat("UPDATE t SET ", column, " = ", from, " * 1 WHERE id = 1");
  };
  EXPECT_FALSE(WaitsForCommit(update("plain", "plain"), update("plain", "plain")));
  EXPECT_FALSE(WaitsForCommit(update("required", "required"), update("required", "required")));
  for (const char* const column : {"checked", "typed", "indexed", "linked", "required"})
    EXPECT_TRUE(WaitsForCommit(update("plain", "plain"), update(column, "plain"))) << column;
}

TEST_F(HotRowsTest, AnErrorWaitsForTheCommitThatCausesIt) {
  Must("ada", kWarehouse);
  SpreadReplicas();
  Must("ada", "BEGIN; UPDATE w SET visits = 2147483647 WHERE id = 1");
  EXPECT_TRUE(Waits("ada", "COMMIT"));
  EXPECT_TRUE(Waits("ben", "BEGIN; UPDATE w SET visits = visits + 1 WHERE id = 1"));
  EXPECT_EQ(Finish("ben"), "22003");
  EXPECT_EQ(Finish("ada"), "COMMIT");
}

TEST_F(HotRowsTest, ABlockIsReplayedIfTheCommitThatItFollowsIsLost) {
  Must("ada", kWarehouse);
  SpreadReplicas();
  Must("ada", "SET isochron.replay = off");
  Must("ada", "BEGIN; UPDATE w SET ytd = 100 WHERE id = 1");
  universe().Partition(
      {{runtime::NodeId(1)}, {runtime::NodeId(2), runtime::NodeId(3), runtime::NodeId(4)}});
  EXPECT_TRUE(Waits("ada", "COMMIT"));
  EXPECT_FALSE(Waits("ben", absl::StrCat("BEGIN; ", kPayment)));
  for (int group = 1; group <= txn::TransactionCluster::kGroups; ++group) {
    ASSERT_TRUE(cluster_.cluster().RunUntil(
        [&] { return Replica(2, group)->leading() || Replica(3, group)->leading(); }));
  }
  universe().Heal();
  // Ada's node may commit her block again, under a new id.
  const std::string total = Finish("ada") == "COMMIT" ? "101.50" : "1.50";
  EXPECT_EQ(Must("ben", "SELECT ytd FROM w WHERE id = 1"), total);
  EXPECT_EQ(Must("ben", "SELECT replays FROM isochron.sessions WHERE user_name = 'ben'"), "1");
  EXPECT_EQ(Must("ben", "COMMIT"), "COMMIT");
}

}  // namespace
}  // namespace sql
