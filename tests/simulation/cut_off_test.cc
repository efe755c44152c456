// What a region serves while it is cut off, and what the other side may change (SC-REGION).
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/tasks/run_on.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/session/session.h"
#include "sql/engine/types/error.h"
#include "tests/simulation/zoned_cluster.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

// Runs all statements in one session, and returns the SQLSTATEs of those that fail.
runtime::Task<std::string> ErrorsOf(sql::Database* database, std::vector<std::string> statements) {
  sql::Session session(database, {.user = "ada"});
  sql::FirstValue sink;
  std::string errors;
  for (const std::string& text : statements) {
    const absl::Status status = co_await session.Run(text, &sink);
    if (!status.ok()) absl::StrAppend(&errors, sql::ReportOf(status).sqlstate, ";");
  }
  co_return errors;
}

runtime::Task<void> StoreErrors(sql::Database* database, std::vector<std::string> statements,
                                std::string* errors) {
  runtime::Task<std::string> work = ErrorsOf(database, std::move(statements));
  *errors = co_await runtime::RunOn(database->loop(), std::move(work));
}

// Nodes 3 to 5 are in eu. The first shard has a replica in each region.
class CutOffRegion : public testing::Test {
 protected:
  CutOffRegion() {
    Must(1, "CREATE ROLE ada LOGIN SUPERUSER");
    Must(1, "CREATE TABLE visits (id serial PRIMARY KEY, code int UNIQUE) WITH (zones = 'eu')");
    Must(
        1,
        "CREATE TABLE users (region text, id int, PRIMARY KEY (region, id)) "
        "PARTITION BY LIST (region);"
        "CREATE TABLE users_eu PARTITION OF users FOR VALUES IN ('eu') WITH (zones = 'eu');"
        "CREATE TABLE users_asia PARTITION OF users FOR VALUES IN ('asia') WITH (local_reads = on);"
        "CREATE TABLE users_rest PARTITION OF users DEFAULT;"
        "CREATE UNIQUE INDEX ON users (id) WITH (across_partitions) WHERE id > 99;"
        "INSERT INTO users VALUES ('eu', 100), ('eu', 200);"
        "CREATE TABLE news (id int PRIMARY KEY);"
        "CREATE TABLE likes (id int PRIMARY KEY, news int REFERENCES news, stars int) "
        "WITH (zones = 'eu');"
        "CREATE TABLE replies (liked int REFERENCES likes ON DELETE CASCADE);"
        "CREATE TABLE cards (region text, owner int, FOREIGN KEY (region, owner) REFERENCES users)"
        "WITH (zones = 'eu');"
        "INSERT INTO news VALUES (1); INSERT INTO likes VALUES (1, 1, 0);"
        "CREATE SEQUENCE calls;"
        "CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';"
        "CREATE TRIGGER pass BEFORE INSERT ON users FOR EACH ROW EXECUTE FUNCTION pass();"
        "CREATE VIEW visited AS SELECT count(*) FROM visits;"
        "CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql AS 'SELECT 2 * $1'");
    // A shard whose replica is moving has four voters, and needs both sides for its majority.
    const std::string moves =
        "SELECT count(*) FROM isochron.operations WHERE began > now() - interval '10s'";
    for (int round = 0; round < 20 && (round == 0 || zones_.Ask(1, moves) != "0"); ++round) {
      zones_.universe().RunFor(10s);
    }
    EXPECT_EQ(zones_.Ask(1, "SELECT count(*) FROM isochron.placements WHERE unmet <> ''"), "0");
    const auto id = [](uint32_t number) { return runtime::NodeId(number); };
    zones_.universe().Partition({{id(1), id(2)}, {id(3), id(4), id(5)}});
    zones_.universe().RunFor(12s);
  }

  void Must(int node, const std::string& text) {
    EXPECT_EQ(zones_.Run(node, {text}).status, absl::OkStatus()) << text;
  }
  void ExpectNoTrip(int node, const std::vector<std::string>& statements) {
    const ZonedCluster::Answer answer =
        zones_.Run(node, statements, ZonedCluster::Protocol::kLogin);
    EXPECT_EQ(answer.status, absl::OkStatus()) << statements.back();
    EXPECT_EQ(zones_.TripsOf(answer), 0) << statements.back();
  }

  void ExpectRefusedAtOnce(const std::vector<std::string>& statements) {
    const ZonedCluster::Answer refused = zones_.Run(4, statements);
    EXPECT_TRUE(refused.status.message().find("is cut off") != std::string::npos)
        << statements.back() << ": " << refused.status;
    EXPECT_EQ(zones_.TripsOf(refused), 0) << statements.back();
  }

  ZonedCluster zones_{200ms, {"us", "asia", "eu", "eu", "eu"}};
};

TEST_F(CutOffRegion, ServesItsRowsForMinutes) {
  // A key across partitions finds a row at home, but takes no new value. The first partition is
  // outside, although it has a replica here.
  const std::string by_key = " ON CONFLICT (id) WHERE id > 99 ";
  for (const std::string level : {"SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"}) {
    ExpectNoTrip(
        4, {"SET isochron.isolation_levels = on", "BEGIN ISOLATION LEVEL " + level,
            "SELECT * FROM users WHERE id = 100 AND id > 99",
            "SELECT * FROM users WHERE id = 100 AND id > 99 FOR UPDATE",
            "INSERT INTO users VALUES ('eu', 100) ON CONFLICT DO NOTHING",
            "INSERT INTO users VALUES ('eu', 100)" + by_key + "DO UPDATE SET id = 100", "COMMIT"});
  }
  ExpectNoTrip(4, {"SELECT * FROM users WHERE id = 100 AND id > 99"});
  // Under a trigger, the keys of several rows are read ahead.
  const std::string insert_both = "INSERT INTO users VALUES ('eu', 100), ('eu', 200)";
  ExpectNoTrip(4, {insert_both + " ON CONFLICT DO NOTHING",
                   insert_both + by_key + "DO UPDATE SET id = excluded.id"});
  ExpectRefusedAtOnce({"INSERT INTO users VALUES ('eu', 100), ('eu', 101) ON CONFLICT DO NOTHING"});
  ExpectRefusedAtOnce({"INSERT INTO users VALUES ('eu', 101)" + by_key + "DO NOTHING"});
  ExpectRefusedAtOnce({"SELECT * FROM users WHERE id = 101 AND id > 99"});
  ExpectRefusedAtOnce({"INSERT INTO users VALUES ('eu', 101)"});
  ExpectNoTrip(4, {"DELETE FROM users WHERE id = 100 AND id > 99",
                   "DELETE FROM users WHERE id = 200 AND id > 99"});
  for (const int node : {3, 4, 5}) {
    const std::string id = std::to_string(node);
    ExpectNoTrip(node, {"INSERT INTO visits (code) VALUES (twice(" + id + "))"});
    ExpectNoTrip(node, {"BEGIN", "INSERT INTO users VALUES ('eu', " + id + ")",
                        "UPDATE users SET id = -id WHERE region = 'eu'", "COMMIT"});
    ExpectNoTrip(node, {"SELECT * FROM users WHERE region = 'eu'"});
    ExpectNoTrip(node, {"SET default_transaction_isolation = 'read committed'",
                        "SET isochron.read_staleness = '1s'", "SELECT * FROM visited"});
    zones_.universe().RunFor(40s);
  }
  EXPECT_EQ(zones_.Run(4, {"SELECT * FROM visited"}, ZonedCluster::Protocol::kExtended).value, "3");
  EXPECT_EQ(zones_.Ask(4, "INSERT INTO visits (code) VALUES (6)"), "23505");

  for (const char* text : {"SELECT * FROM news", "SELECT * FROM users", "DROP TABLE IF EXISTS t",
                           "INSERT INTO users VALUES ('us', 1)", "SELECT nextval('calls')",
                           "SELECT setval('calls', 7)", "SELECT pg_sequence_last_value('calls')",
                           "SELECT * FROM calls"}) {
    ExpectRefusedAtOnce({text});
  }
}

// The table likes is in eu. It refers to news, and replies refer to it. Both are outside.
TEST_F(CutOffRegion, RefusesOnlyWhatReachesOutside) {
  const std::string add_star = "UPDATE likes SET stars = stars + 1, news = news WHERE id = 1";
  ExpectNoTrip(3, {add_star});
  for (const std::string level : {"SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"}) {
    ExpectNoTrip(4, {"SET isochron.isolation_levels = on", "BEGIN ISOLATION LEVEL " + level,
                     add_star, "COMMIT"});
  }
  ExpectNoTrip(5, {"INSERT INTO likes VALUES (2, NULL, 0)", "DELETE FROM likes WHERE id = 3",
                   "INSERT INTO likes VALUES (1, 7) ON CONFLICT (id) DO UPDATE SET id = 1"});
  ExpectNoTrip(5, {"INSERT INTO users VALUES ('eu', 9)", "INSERT INTO cards VALUES ('eu', 9)"});
  EXPECT_EQ(zones_.Ask(4, "INSERT INTO cards VALUES ('eu', 8)"), "23503");

  for (const char* text :
       {"INSERT INTO likes VALUES (3, 1, 0)", "UPDATE likes SET news = 1 WHERE id = 2",
        "DELETE FROM likes WHERE id = 2", "UPDATE likes SET id = 3 WHERE id = 2",
        "INSERT INTO cards VALUES ('us', 1)",
        // These read no row outside, but rely on a definition that may have changed.
        "SELECT * FROM users_rest WHERE false",
        "UPDATE likes SET stars = 0 FROM news WHERE false"}) {
    ExpectRefusedAtOnce({text});
    ExpectRefusedAtOnce({"BEGIN", text});
  }

  // The other side may change those two tables, but not the foreign key of a kept one.
  Must(1, "ALTER TABLE news ADD title text; ALTER TABLE replies ADD body text");
  EXPECT_EQ(zones_.Ask(1, "DROP TABLE news CASCADE"), "57P03");
  ExpectNoTrip(3, {add_star});
  zones_.universe().Partition({});
  zones_.universe().RunFor(8s);
  EXPECT_EQ(zones_.Ask(4, "DELETE FROM likes WHERE id = 1 RETURNING stars"), "5");
}

TEST_F(CutOffRegion, CommitsAfterRollingBackARefusedStatement) {
  ServerNode* const node = FindServerNode(zones_.world(4));
  std::string errors;
  node->SpawnWhileOpen(
      StoreErrors(node->node()->front().session_databases().front(),
                  {"BEGIN", "UPDATE likes SET stars = 7", "SAVEPOINT s", "SELECT * FROM users",
                   "ROLLBACK TO s", "INSERT INTO users VALUES ('us', 1)", "ROLLBACK TO s",
                   "INSERT INTO likes VALUES (2, 1)", "ROLLBACK TO s", "COMMIT"},
                  &errors));
  ASSERT_TRUE(zones_.universe().RunUntil([&errors] { return !errors.empty(); }, 10s));
  EXPECT_EQ(errors, "57P03;57P03;57P03;");
  EXPECT_EQ(zones_.Ask(4, "SELECT stars FROM likes"), "7");
}

// The nodes take their catalog from the region's replica of the first shard, which has no leader.
TEST_F(CutOffRegion, ServesItsRowsAfterAPowerFailure) {
  for (const int node : {3, 4, 5}) zones_.world(node).Crash();
  for (const int node : {3, 4, 5}) zones_.world(node).Restart();
  zones_.universe().RunFor(15s);
  for (const int node : {3, 4, 5}) {
    const std::string code = std::to_string(node);
    EXPECT_EQ(zones_.Ask(node, "INSERT INTO visits (code) VALUES (" + code + ") RETURNING code"),
              code);
  }
}

TEST_F(CutOffRegion, HoldsUpOnlyChangesOfWhatItKeeps) {
  Must(1, "ALTER TABLE news ADD title text; CREATE TABLE more (id int); CREATE ROLE ben");
  for (const char* text :
       {"ALTER TABLE visits ALTER code SET DEFAULT 1", "DROP VIEW visited",
        "ALTER TABLE users ADD name text", "ALTER ROLE ada PASSWORD 'new'",
        "CREATE TABLE notes (visit int REFERENCES visits)",
        "CREATE SCHEMA ada; CREATE TABLE ada.visits (id int)",
        "CREATE FUNCTION twice(bigint) RETURNS int LANGUAGE sql AS 'SELECT 0'"}) {
    EXPECT_EQ(zones_.Ask(1, text), "57P03") << text;
  }
  ExpectNoTrip(3, {"INSERT INTO visits DEFAULT VALUES"});

  zones_.universe().Partition({});
  zones_.universe().RunFor(5s);
  Must(1, "ALTER TABLE visits ALTER code SET DEFAULT 1");
  EXPECT_EQ(zones_.Ask(4, "INSERT INTO visits DEFAULT VALUES RETURNING code"), "1");
  EXPECT_EQ(zones_.Ask(4, "SELECT count(title) FROM news"), "0");
}

TEST_F(CutOffRegion, CanBeGivenUp) {
  for (const int node : {3, 4, 5}) zones_.world(node).Crash();
  EXPECT_EQ(zones_.Ask(1, "SELECT isochron.give_up_region('us')"), "22023");
  Must(1, "SELECT isochron.give_up_region('eu')");
  Must(1, "ALTER ROLE ada PASSWORD 'new'; DROP VIEW visited");
}

}  // namespace
}  // namespace simulation
