// Tests the locks that are taken later than the statement which asks for them: waits for inner
// transactions (TX-INNER), last locks (TX-LAST-LOCK), and the order of drawn values (TX-DRAW).
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"
#include "txn/gateway/session_errors.h"

namespace sql {
namespace {

using namespace std::chrono_literals;

// The clients "ada" and "ben" are on one follower of the tables' shard.
class LateLocksTest : public testing::Test {
 protected:
  LateLocksTest() {
    Must("owner", R"(
      CREATE TABLE gate (id int PRIMARY KEY, n int); INSERT INTO gate SELECT generate_series(1, 40), 0;
      CREATE SEQUENCE s;
      CREATE TABLE event (v numeric, who text);
      CREATE TABLE stamped (id int PRIMARY KEY, v numeric); INSERT INTO stamped VALUES (1, 0);
      CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS
        $$BEGIN NEW.v := extract(epoch FROM clock_timestamp()); RETURN NEW; END$$;
      CREATE TRIGGER stamp BEFORE UPDATE ON stamped FOR EACH ROW EXECUTE FUNCTION stamp())");
    const txn::Key key = IndexPrefix(IdOf("gate"), IndexId(1));
    const int group = static_cast<int>(nodes().gateway(1)->map().Find(key)->group.value());
    leader_ = nodes().AwaitLeader(group);
    follower_ = nodes().FollowerOf(group);
    for (const char* const name : {"ada", "ben"}) cluster_.client(name, follower_);
    nodes().RunFor(4s);
    Must("ben", "UPDATE gate SET n = 0 WHERE id = 40");
  }

  txn::TransactionCluster& nodes() { return cluster_.cluster(); }
  TableId IdOf(const std::string& name) {
    return TableId(std::stoul(Must("owner", "SELECT '" + name + "'::regclass::oid")));
  }
  std::string Must(const std::string& name, const std::string& text) {
    Client& client = cluster_.Run(name, text);
    EXPECT_EQ(client.status(), absl::OkStatus()) << text;
    return absl::StrJoin(client.TakeRows(), " ");
  }
  uint64_t Visits(const std::string& probe) {
    const auto& probes = nodes().universe().probes();
    return probes.contains(probe) ? probes.at(probe) : 0;
  }
  static runtime::Task<void> RunUnawaited(Client* client, std::string text) {
    co_await client->Run(std::move(text));
  }
  // Starts the text, and lets it run for `length`.
  void Start(const std::string& name, int node, const std::string& text, runtime::Duration length) {
    nodes().Begin(node, RunUnawaited(cluster_.client(name, node), text));
    nodes().RunFor(length);
  }
  absl::Status Finish(const std::string& name, runtime::Duration limit) {
    const Client* const client = cluster_.client(name);
    nodes().universe().RunUntil([client] { return !client->running(); }, limit);
    return client->running() ? absl::UnknownError("it still waits") : client->status();
  }

  // Ada holds a lock while Ben's statement begins. She then draws `value`, and commits at once.
  // Returns the two in the order of their values.
  std::string Race(const std::string& lock, const std::string& statement,
                   const std::string& value) {
    Must("ada", "DELETE FROM event");
    nodes().RunFor(1s);
    Must("ada", "BEGIN; " + lock);
    const uint64_t ahead = Visits("txn.read_ahead");
    Start("ben", follower_, statement, 3ms);
    EXPECT_GT(Visits("txn.read_ahead"), ahead) << statement;
    Must("ada", "INSERT INTO event VALUES (" + value + ", 'ada'); COMMIT");
    EXPECT_EQ(Finish("ben", 5s), absl::OkStatus()) << statement;
    return Must("ada", "SELECT who FROM event ORDER BY v");
  }

  static runtime::Task<bool> InjectInto(truetime::TrueTime* clock, truetime::Injection injection) {
    clock->Inject(injection);
    co_return true;
  }
  static runtime::Task<absl::Status> LockRange(txn::Transaction* transaction, txn::KeyRange range) {
    co_return (co_await transaction->Scan({.range = std::move(range)}, txn::LockMode::kExclusive))
        .status();
  }
  // Locks one range and then another, and ends.
  static runtime::Task<absl::Status> LockInTurn(txn::Gateway* gateway, txn::KeyRange first,
                                                txn::KeyRange second) {
    const std::unique_ptr<txn::Transaction> transaction =
        gateway->Begin({.patient_owner = [] { return std::string("a test"); }});
    CO_RETURN_IF_ERROR(co_await LockRange(transaction.get(), std::move(first)));
    co_return co_await LockRange(transaction.get(), std::move(second));
  }

  SqlCluster cluster_{
      1, {.universe = {.buggify = false}, .epsilon = 5ms}, nullptr, /*spread_tables=*/false};
  int leader_ = 0;
  int follower_ = 0;
};

TEST_F(LateLocksTest, AValueIsDrawnAfterTheLocksBeforeIt) {
  int id = 0;
  for (const char* const value : {"nextval('s')", "extract(epoch FROM clock_timestamp())",
                                  "isochron_row_id()", "pg_current_xact_id()::text::numeric"}) {
    for (const char* const statement : {
             "INSERT INTO event SELECT $v, 'ben' FROM (SELECT FROM gate WHERE id = $id FOR UPDATE) "
             "l",
             "INSERT INTO event SELECT $v, 'ben' FROM (SELECT FROM gate WHERE id = $id FOR SHARE) "
             "l",
             "WITH u AS (UPDATE gate SET n = 1 WHERE id = $id RETURNING $v AS v) "
             "INSERT INTO event SELECT v, 'ben' FROM u",
             "WITH d AS (DELETE FROM gate WHERE id = $id RETURNING id) "
             "INSERT INTO event SELECT $v, 'ben' FROM d",
         }) {
      const std::string row = absl::StrCat(++id);
      const std::string text = absl::StrReplaceAll(statement, {{"$v", value}, {"$id", row}});
      EXPECT_EQ(Race("SELECT FROM gate WHERE id = " + row + " FOR UPDATE", text, value), "ada ben")
          << text;
    }
  }
  EXPECT_EQ(Must("ada", "SELECT nextval('s')"), "9") << "no attempt has left a gap";
}

TEST_F(LateLocksTest, ATriggerReadsTheClockAfterTheLockOfItsRow) {
  EXPECT_EQ(Race("SELECT FROM stamped FOR UPDATE", "UPDATE stamped SET v = 0 WHERE id = 1",
                 "extract(epoch FROM clock_timestamp())"),
            "ada");
  EXPECT_EQ(Must("ada", "SELECT stamped.v > event.v FROM stamped, event"), "t");
}

TEST_F(LateLocksTest, AStatementThatDrawsBeforeItsLocksStillReadsAhead) {
  Must("owner",
       "CREATE TABLE child (id serial PRIMARY KEY, gate int REFERENCES gate, "
       "k int UNIQUE, at timestamptz DEFAULT clock_timestamp())");
  for (const char* const text :
       {"INSERT INTO child (gate, k) VALUES (1, 1), (2, 2)",
        "INSERT INTO child (gate) SELECT id FROM gate WHERE id = 3",
        "INSERT INTO child (k) VALUES (1) ON CONFLICT (k) DO UPDATE SET at = now()",
        "UPDATE gate SET n = random() * 9 WHERE id = 4"}) {
    nodes().RunFor(2s);
    const uint64_t ahead = Visits("txn.read_ahead");
    Must("ben", text);
    EXPECT_GT(Visits("txn.read_ahead"), ahead) << text;
    EXPECT_EQ(Visits("txn.drew_ahead_of_lock"), 0u) << text;
  }
}

TEST_F(LateLocksTest, AStatementReadsItsClockAfterTheCommitThatItFollows) {
  Must("owner",
       "CREATE TABLE item (id int PRIMARY KEY, was timestamptz, since timestamptz "
       "CHECK (since > was)); INSERT INTO item VALUES (1)");
  for (const auto& [node, offset] : {std::pair(leader_, 4ms), std::pair(4, -4ms)}) {
    truetime::TrueTime& clock = nodes().program(node)->truetime();
    truetime::Injection injection = clock.injection();
    injection.offset = offset;
    nodes().Await(node, InjectInto(&clock, injection));
  }
  nodes().RunFor(5s);
  const std::string update = "UPDATE item SET was = since, since = clock_timestamp() WHERE id = 1";
  const uint64_t followed = Visits("txn.read_proposed_commit");
  for (int round = 0; round < 5; ++round) {
    Start("ahead", leader_, update, 500us);
    Start("behind", 4, update, 0ms);
    EXPECT_EQ(Finish("ahead", 5s), absl::OkStatus());
    EXPECT_EQ(Finish("behind", 5s), absl::OkStatus());
  }
  EXPECT_GT(Visits("txn.read_proposed_commit"), followed);

  // The same holds for a row that both only lock.
  const std::string insert =
      "INSERT INTO event SELECT extract(epoch FROM clock_timestamp()), '$who' "
      "FROM (SELECT FROM gate WHERE id = 1 FOR UPDATE) l";
  Start("ahead", leader_, absl::StrReplaceAll(insert, {{"$who", "first"}}), 500us);
  Start("behind", 4, absl::StrReplaceAll(insert, {{"$who", "second"}}), 0ms);
  EXPECT_EQ(Finish("ahead", 5s), absl::OkStatus());
  EXPECT_EQ(Finish("behind", 5s), absl::OkStatus());
  EXPECT_EQ(Must("ada", "SELECT who FROM event ORDER BY v"), "first second");

  // It also holds if the first only shares the lock.
  Must("ada", "DELETE FROM event");
  nodes().RunFor(1s);
  Start("ahead", leader_,
        absl::StrReplaceAll(insert, {{"$who", "first"}, {"FOR UPDATE", "FOR SHARE"}}), 500us);
  Start("behind", 4, absl::StrReplaceAll(insert, {{"$who", "second"}}), 0ms);
  EXPECT_EQ(Finish("ahead", 5s), absl::OkStatus());
  EXPECT_EQ(Finish("behind", 5s), absl::OkStatus());
  EXPECT_EQ(Must("ada", "SELECT who FROM event ORDER BY v"), "first second");
}

TEST_F(LateLocksTest, ACommitLocksItsLocalReadsBeforeTheLedger) {
  Must("owner", "ALTER DATABASE isochron SET isochron.track_transactions = on");
  for (const char* const node : {"ada", "ben"}) Must(node, "SELECT pg_current_xact_id()");
  Must("owner", "ALTER TABLE gate SET (local_reads)");
  Must("ada", "SELECT FROM gate");
  Must("ada",
       "BEGIN; SELECT pg_current_xact_id(); SELECT n FROM gate WHERE id = 1; "
       "UPDATE gate SET n = 1 WHERE id = 2");
  ASSERT_GT(Visits("txn.promised_read"), 0u);
  Must("ben", "BEGIN; UPDATE gate SET n = 1 WHERE id = 1");
  Start("ada", follower_, "COMMIT", 1s);
  Start("ben", follower_, "SELECT pg_current_xact_id(); ROLLBACK", 0ms);
  EXPECT_EQ(Finish("ben", 1s), absl::OkStatus());
  EXPECT_EQ(Finish("ada", 5s), absl::OkStatus());
  EXPECT_EQ(Visits("txn.last_lock_given_up") + Visits("txn.deadlock"), 0u);
}

TEST_F(LateLocksTest, ADeadlockThroughAnInnerTransactionIsFound) {
  Must("owner", "ALTER DATABASE isochron SET isochron.track_transactions = on");
  const txn::KeyRange rows = storage::PrefixRange(IndexPrefix(IdOf("gate"), IndexId(1)));
  const txn::KeyRange ledger =
      txn::PointRange(SystemKey(SystemRows::kIdLedgers, kInitialDatabase.value()));
  const txn::KeyRange counter = TableRange(IdOf("s"));
  for (const auto& [call, keys] :
       {std::pair("pg_current_xact_id()", ledger), std::pair("nextval('s')", counter),
        std::pair("setval('s', 5)", counter)}) {
    Must("ada", "BEGIN; UPDATE gate SET n = n + 1 WHERE id = 1");
    nodes().RunFor(3s);
    const auto other = std::make_shared<std::optional<absl::Status>>();
    nodes().Begin(4, txn::KeepResult(LockInTurn(nodes().gateway(4), keys, rows), other));
    nodes().RunFor(100ms);
    Start("ada", follower_, absl::StrCat("SELECT ", call, "; COMMIT"), 0ms);
    ASSERT_EQ(Finish("ada", 500ms), absl::OkStatus()) << call;
    EXPECT_TRUE(txn::IsDeadlock(other->value_or(absl::OkStatus()))) << call;
  }
}

}  // namespace
}  // namespace sql
