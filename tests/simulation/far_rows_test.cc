// Counts the round trips of lookups, blocks, serial keys and advisory locks whose rows are in other
// regions (docs/develop/regions.md). The client is in eu.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sql/engine/types/error.h"
#include "tests/simulation/zoned_cluster.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

// The partitions are read in the order asia, eu, us. Person n has the address "n@shop".
constexpr char kPeopleSchema[] = R"(
    CREATE TABLE people (region text, id int, email text, cents int DEFAULT 0,
      PRIMARY KEY (region, id)) PARTITION BY LIST (region);
    CREATE TABLE people_asia PARTITION OF people FOR VALUES IN ('asia') WITH (placement = 'asia');
    CREATE TABLE people_eu PARTITION OF people FOR VALUES IN ('eu') WITH (placement = 'eu');
    CREATE TABLE people_us PARTITION OF people FOR VALUES IN ('us') WITH (placement = 'us');
    CREATE UNIQUE INDEX ON people (email, region);
    CREATE TABLE directory (id int PRIMARY KEY, region text)
      WITH (placement = 'everywhere', local_reads = on);
    CREATE TABLE tickets (id serial PRIMARY KEY) WITH (placement = 'us');
    CREATE SEQUENCE calls)";

class FarRows : public testing::Test {
 protected:
  static constexpr int kClient = 2;

  FarRows() {
    Await("SELECT count(region) = 7 FROM isochron.nodes");
    Must("SELECT isochron.create_placement('us', regions => 'us')");
    Must("SELECT isochron.create_placement('eu', regions => 'eu')");
    Must("SELECT isochron.create_placement('asia', 'asia, us, eu', survive => 'region')");
    Must("SELECT isochron.create_placement('everywhere', regions => 'us, eu, asia')");
    Must(kPeopleSchema);
    Must("INSERT INTO directory VALUES (1, 'asia'), (2, 'eu'), (3, 'us'), (4, 'us'), (5, 'us')");
    Must("INSERT INTO people SELECT region, id, id || '@shop' FROM directory");
    Await("SELECT bool_and(met) FROM isochron.named_placements");
    // The master balances once it knows the loads. A move would add a round trip to a statement.
    cluster_.universe().RunFor(30s);
  }

  void Must(const std::string& text) {
    EXPECT_EQ(cluster_.Run(1, {text}).status, absl::OkStatus()) << text;
  }
  void Await(const std::string& text) {
    for (int tries = 0; tries < 60 && cluster_.Ask(1, text) != "t"; ++tries)
      cluster_.universe().RunFor(2s);
    EXPECT_EQ(cluster_.Ask(1, text), "t") << text;
  }
  // Returns the last value and the trips, such as "3 in 1". The first runs find the leaders.
  std::string Measure(const std::vector<std::string>& statements, int runs = 3) {
    ZonedCluster::Answer answer;
    for (int run = 0; run < runs; ++run) {
      cluster_.universe().RunFor(300ms);
      answer = cluster_.Run(kClient, statements);
      EXPECT_EQ(answer.status, absl::OkStatus()) << statements.back();
    }
    return absl::StrCat(answer.value, " in ", cluster_.TripsOf(answer));
  }

  void ExpectPartitionsAskedAtOnce();
  void ExpectOnlyNeededPartitionsAsked();
  void ExpectSearchesToEndAtHome();
  void ExpectUpsertsToFindEachConflict();
  void ExpectQuickFirstValues();
  void ExpectShortBlocks();
  void ExpectNoLostUpdate();

  ZonedCluster cluster_{80ms, {"us", "eu", "asia", "us", "eu", "us", "eu"}};
};

void FarRows::ExpectPartitionsAskedAtOnce() {
  const std::pair<const char*, const char*> lookups[] = {
      {"SELECT email FROM people WHERE id = 2", "2@shop in 1"},
      {"SELECT email FROM people WHERE id = 3", "3@shop in 1"},
      {"SELECT email FROM people WHERE id = 3 AND region IN ('asia', 'us')", "3@shop in 1"},
      {"SELECT id FROM people WHERE email = '3@shop'", "3 in 1"},
      // The index lacks this column, so the row is a second read.
      {"SELECT cents FROM people WHERE email = '3@shop'", "0 in 2"},
      {"SELECT string_agg(id::text, '') FROM people", "12345 in 1"},
      {"SELECT id FROM people ORDER BY email DESC LIMIT 2", "4 in 1"},
      {"SELECT sum(p.id) FROM (VALUES ('asia', 1), ('us', 4)) v (region, id) "
       "JOIN people p USING (region, id)",
       "5 in 1"},
  };
  for (const auto& [text, expected] : lookups) {
    EXPECT_EQ(Measure({text}), expected) << text;
    for (const char* level : {"SERIALIZABLE", "READ COMMITTED"}) {
      EXPECT_EQ(Measure({"SET isochron.isolation_levels = on",
                         absl::StrCat("BEGIN ISOLATION LEVEL ", level), text, "COMMIT"},
                        1),
                expected)
          << level << ": " << text;
    }
  }
  const std::string by_directory = "SELECT email FROM directory JOIN people USING (region, id) ";
  EXPECT_EQ(Measure({by_directory + "WHERE id = 2"}), "2@shop in 0");
  EXPECT_EQ(Measure({by_directory + "WHERE id = 3"}), "3@shop in 1");

  // Own writes are seen, and each volatile call is made once.
  EXPECT_EQ(
      cluster_
          .Run(kClient,
               {"BEGIN", "DELETE FROM people WHERE id = 4", "INSERT INTO people VALUES ('us', 6)",
                "SELECT string_agg(id || ':' || nextval('calls'), ' ') FROM people", "ROLLBACK"})
          .value,
      "1:1 2:2 3:3 5:4 6:5");
}

// A block has locked a row of the last partition, and never ends.
void FarRows::ExpectOnlyNeededPartitionsAsked() {
  cluster_.KeepBusy(1,
                    "BEGIN; UPDATE people SET cents = 1 WHERE region = 'us' AND id = 5; "
                    "SELECT pg_sleep(100)");
  cluster_.universe().RunFor(1s);
  const auto run = [this](const char* text) {
    return cluster_.Run(kClient, {"SET lock_timeout = '1s'", "BEGIN", text, "ROLLBACK"});
  };
  EXPECT_FALSE(run("SELECT cents FROM people").status.ok());
  EXPECT_EQ(run("SELECT id + cents FROM people LIMIT 2").value, "2");
  EXPECT_EQ(run("SELECT EXISTS (SELECT FROM people WHERE id + cents = 2)").value, "t");
}

std::string RowInAmerica(int id) { return absl::StrCat(" WHERE region = 'us' AND id = ", id); }
std::string AddCent(int id) { return "UPDATE people SET cents = cents + 1" + RowInAmerica(id); }

void FarRows::ExpectShortBlocks() {
  // The blocks below run only once, so the client's node must know the schema and the leader.
  EXPECT_EQ(Measure({"BEGIN", "SELECT cents FROM people" + RowInAmerica(5), "COMMIT"}), "0 in 1");
  const auto block = [this](const std::string& read) {
    return Measure({"BEGIN", read, AddCent(3), AddCent(4), "COMMIT"}, 1);
  };
  EXPECT_EQ(block("SELECT cents FROM people" + RowInAmerica(3)), "0 in 3");
  EXPECT_EQ(block("SELECT cents FROM people" + RowInAmerica(3) + " FOR UPDATE"), "1 in 3");
  EXPECT_EQ(block("SELECT sum(cents) FROM people WHERE region = 'us' AND id IN (3, 4)"), "4 in 2");
  EXPECT_EQ(block("SELECT cents FROM people" + RowInAmerica(5)), "0 in 4");
  // A locking clause takes its lock at once.
  const std::string read = "SELECT cents FROM people" + RowInAmerica(3);
  EXPECT_EQ(Measure({"BEGIN", read, read + " FOR NO KEY UPDATE", "ROLLBACK"}, 1), "4 in 2");
  // The row is not written, so a commit leaves the mark of its lock.
  EXPECT_EQ(Measure({"BEGIN", read, read + " FOR NO KEY UPDATE", "COMMIT"}, 1), "4 in 3");
  EXPECT_EQ(Measure({"BEGIN", read, "SAVEPOINT s", AddCent(3), AddCent(3), "ROLLBACK TO s",
                     AddCent(3), read, "COMMIT"},
                    1),
            "5 in 2");
}

// Blocks in two regions read a row and then change it. Each commit also adds a ticket.
void FarRows::ExpectNoLostUpdate() {
  const std::string surplus =
      absl::StrCat("SELECT cents - (SELECT count(*) FROM tickets) FROM people", RowInAmerica(3));
  const std::string before = cluster_.Ask(1, surplus);
  const int tickets = std::stoi(cluster_.Ask(1, "SELECT count(*) FROM tickets"));
  for (const int node : {2, 3, 5}) {
    cluster_.KeepBusy(node, absl::StrCat("BEGIN; SELECT cents FROM people", RowInAmerica(3), ";",
                                         AddCent(3), "; INSERT INTO tickets DEFAULT VALUES; END"));
  }
  cluster_.universe().RunFor(5s);
  EXPECT_EQ(cluster_.Ask(1, surplus), before);
  EXPECT_GT(std::stoi(cluster_.Ask(1, "SELECT count(*) FROM tickets")), tickets + 3);
}

void FarRows::ExpectSearchesToEndAtHome() {
  // The asian partition has a replica at home, and a snapshot's wait for that one varies. So it
  // keeps only its leader.
  Must("SELECT isochron.alter_placement('asia', voters => 'asia', survive => 'nothing')");
  Await("SELECT bool_and(met) FROM isochron.named_placements");
  Must(R"(CREATE UNIQUE INDEX by_id ON people (id) WITH (across_partitions);
          CREATE UNIQUE INDEX by_email ON people (email) WITH (across_partitions))");
  cluster_.universe().RunFor(5s);
  const std::pair<const char*, const char*> lookups[] = {
      {"SELECT email FROM people WHERE id = 2", "2@shop in 0"},
      {"SELECT cents FROM people WHERE email = '2@shop'", "0 in 0"},
      {"SELECT email FROM people WHERE id = 3", "3@shop in 1"},
      {"SELECT email FROM people WHERE id = 9", " in 1"},
      {"SELECT id FROM people WHERE email = '3@shop' ORDER BY id LIMIT 1", "3 in 1"},
      {"SELECT cents FROM people WHERE email = '3@shop'", "0 in 2"},
      // The row at home is not the wanted one, as if a policy hid it.
      {"SELECT email FROM people WHERE id = 2 AND cents > 0", " in 1"},
  };
  for (const auto& [text, expected] : lookups) {
    EXPECT_EQ(Measure({text}), expected) << text;
    for (const char* level : {"SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"}) {
      EXPECT_EQ(Measure({"SET isochron.isolation_levels = on",
                         absl::StrCat("BEGIN ISOLATION LEVEL ", level), text, "COMMIT"},
                        1),
                expected)
          << level << ": " << text;
    }
  }
  EXPECT_EQ(Measure({"SET isochron.disabled_rewrites = home_first", lookups[0].first}, 1),
            "2@shop in 1");
  EXPECT_EQ(Measure({"UPDATE people SET cents = 0 WHERE email = '2@shop' RETURNING id"}), "2 in 0");
  // An upsert ends at home too, and otherwise finds its row in another region.
  const auto upsert = [this](const char* values, const char* arbiter) {
    return Measure({"BEGIN", absl::StrCat("INSERT INTO people VALUES ", values, " ON CONFLICT ",
                                          arbiter, " DO UPDATE SET cents = 0 RETURNING id")},
                   1);
  };
  EXPECT_EQ(upsert("('eu', 9, '2@shop')", "(email)"), "2 in 0");
  EXPECT_EQ(upsert("('eu', 2, '9@shop')", "(region, id)"), "2 in 0");
  EXPECT_EQ(upsert("('eu', 9, '9@shop')", "(email)"), "9 in 1");
  EXPECT_EQ(upsert("('eu', 9, '3@shop')", "(email)"), "3 in 2");
  // One trip asks the other partitions for both keys.
  EXPECT_EQ(Measure({"BEGIN", "INSERT INTO people VALUES ('eu', 7, '7@shop') RETURNING id"}, 1),
            "7 in 1");
  EXPECT_EQ(Measure({"INSERT INTO people VALUES ('eu', 8, '8@shop') RETURNING id"}, 1), "8 in 2");
  Must("DELETE FROM people WHERE id = 8");
  ExpectUpsertsToFindEachConflict();
  Must(R"(CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
          CREATE TRIGGER pass BEFORE INSERT ON people FOR EACH ROW EXECUTE FUNCTION pass())");
  ExpectUpsertsToFindEachConflict();
  Must("DROP TRIGGER pass ON people; DROP INDEX by_id, by_email");
}

// A conflict at home on one key must not hide what another region has under another key.
void FarRows::ExpectUpsertsToFindEachConflict() {
  const std::pair<const char*, const char*> upserts[] = {
      {"('eu', 2, '3@shop') ON CONFLICT DO NOTHING", "none"},
      {"('eu', 3, '2@shop') ON CONFLICT (email) DO NOTHING", "none"},
      {"('eu', 2, '3@shop') ON CONFLICT (email) DO UPDATE SET cents = 1", "3"},
      {"('eu', 3, '2@shop') ON CONFLICT (email) DO UPDATE SET cents = 1", "2"},
      {"('eu', 3, '2@shop') ON CONFLICT (email) DO UPDATE SET id = excluded.id", "23505"},
      {"('eu', 3, '9@shop') ON CONFLICT (email) DO NOTHING", "23505"},
      {"('eu', 9, '2@shop') ON CONFLICT (email) DO UPDATE SET region = 'us'", "0A000"},
      {"('eu', 7, '2@shop'), ('eu', 8, '3@shop'), ('eu', 9, '9@shop'), ('us', 6, '9@shop') "
       "ON CONFLICT DO NOTHING",
       "9"},
      {"('eu', 7, '2@shop'), ('eu', 8, '3@shop'), ('eu', 9, '9@shop') "
       "ON CONFLICT (email) DO UPDATE SET cents = 1",
       "2 3 9"},
      {"('eu', 7, '2@shop'), ('us', 8, '2@shop') ON CONFLICT (email) DO UPDATE SET cents = 1",
       "21000"},
  };
  for (const char* level : {"SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"}) {
    for (const auto& [upsert, expected] : upserts) {
      const ZonedCluster::Answer answer = cluster_.Run(
          kClient,
          {"SET isochron.isolation_levels = on", absl::StrCat("BEGIN ISOLATION LEVEL ", level),
           absl::StrCat("WITH written AS (INSERT INTO people VALUES ", upsert, " RETURNING id) ",
                        "SELECT coalesce(string_agg(id::text, ' '), 'none') FROM written")});
      EXPECT_EQ(
          answer.status.ok() ? answer.value : std::string(sql::ReportOf(answer.status).sqlstate),
          expected)
          << level << ": " << upsert;
    }
  }
}

TEST_F(FarRows, PartitionsAreAskedAtOnce) {
  ExpectPartitionsAskedAtOnce();
  ExpectSearchesToEndAtHome();
  ExpectOnlyNeededPartitionsAsked();
}

// The counters are in us, and the client's node has never used them.
void FarRows::ExpectQuickFirstValues() {
  Must("CREATE TABLE ids (a serial, b serial, c serial) WITH (placement = 'us')");
  Await("SELECT bool_and(met) FROM isochron.named_placements");
  cluster_.universe().RunFor(5s);
  const auto first = [this](const std::string& column) {
    const std::string next = absl::StrCat("SELECT nextval('ids_", column, "_seq')");
    return Measure({"BEGIN", next, next, "COMMIT"}, 1);
  };
  EXPECT_EQ(first("a"), "2 in 1");
  // A node beside the leader, and then one in a third region, holds values.
  EXPECT_EQ(cluster_.Ask(1, "SELECT nextval('ids_b_seq')"), "1");
  EXPECT_EQ(first("b"), "3 in 1");
  EXPECT_EQ(cluster_.Ask(3, "SELECT nextval('ids_c_seq')"), "1");
  EXPECT_EQ(first("c"), "3 in 2");
  // setval() recalls a block that the leader has reserved for another node.
  Must("SELECT setval('ids_a_seq', 100)");
  EXPECT_EQ(first("a"), "102 in 1");
}

TEST_F(FarRows, WritesTakeTheRoundTripsOfTheManual) {
  // The client's node has never used this table, and a node in us holds a block of its keys.
  Must("INSERT INTO tickets DEFAULT VALUES");
  EXPECT_EQ(Measure({"INSERT INTO tickets DEFAULT VALUES RETURNING id"}, 1), "2 in 1");
  EXPECT_EQ(Measure({"INSERT INTO tickets DEFAULT VALUES", "SELECT lastval()"}, 1), "3 in 1");
  ExpectShortBlocks();
  ExpectQuickFirstValues();
  ExpectNoLostUpdate();
}

TEST_F(FarRows, AreSummedAtTheirShardsAfterTheFirstPage) {
  Must("INSERT INTO people SELECT 'us', id, id, 2 FROM generate_series(6, 3305) id");
  Must("ANALYZE people");
  EXPECT_EQ(Measure({"SELECT sum(cents + 1) FROM people"}), "9905 in 3");
}

}  // namespace
}  // namespace simulation
