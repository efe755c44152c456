// Counts the round trips for a table with local_reads (docs/develop/placements.md).
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/simulation/zoned_cluster.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

// Node 2 leads the prices, and node 1 the orders. A commit needs one trip for its majority.
class LocalReadTrips : public testing::Test {
 protected:
  LocalReadTrips() {
    zones_.CreateTable("prices (id int PRIMARY KEY, name text UNIQUE, price int)", 2);
    zones_.CreateTable("orders (id int PRIMARY KEY, item int REFERENCES prices, price int)", 1);
    Trips(1, {"INSERT INTO prices SELECT i, 'item ' || i, 10 FROM generate_series(1, 20) i"});
    Trips(1, {"ALTER TABLE prices SET (local_reads = on)"});
    zones_.AwaitLeaders();
    Trips(1, {"INSERT INTO orders VALUES (0, 1, 10)"});  // The gateway learns who leads.
  }

  double Trips(int node, std::vector<std::string> statements) {
    const ZonedCluster::Answer answer = zones_.Run(node, std::move(statements));
    EXPECT_EQ(answer.status, absl::OkStatus());
    return zones_.TripsOf(answer);
  }

  ZonedCluster zones_{80ms};
};

TEST_F(LocalReadTrips, ReadsTakeNoTrip) {
  for (int run = 1; run <= 5; ++run) {
    zones_.universe().RunFor(130ms);
    for (const int node : {1, 3}) {
      EXPECT_EQ(Trips(node, {"SELECT price FROM prices WHERE id = 3"}), 0);
      EXPECT_EQ(Trips(node, {"SELECT price FROM prices WHERE name = 'item 3'"}), 0);
      EXPECT_EQ(Trips(node, {"BEGIN", "SELECT sum(price) FROM prices", "COMMIT"}), 0);
    }
    EXPECT_EQ(Trips(1, {absl::StrCat("INSERT INTO orders VALUES (", run, ", 3, 10)")}), 1);
    EXPECT_EQ(Trips(1, {"BEGIN", "SELECT price FROM prices WHERE id = 4",
                        absl::StrCat("INSERT INTO orders VALUES (-", run, ", 4, 10)"), "COMMIT"}),
              1);
  }
  EXPECT_EQ(zones_.Ask(1, "INSERT INTO orders VALUES (99, 99, 10)"), "23503");
  EXPECT_EQ(zones_.Ask(1, "DELETE FROM prices WHERE id = 3"), "23503");

  // A locking clause takes its lock at the leader, but does not wait for the promise to pass.
  for (const std::string mode : {"KEY SHARE", "SHARE", "UPDATE"}) {
    EXPECT_EQ(Trips(1, {"BEGIN", "SELECT price FROM prices WHERE id = 3 FOR " + mode}), 1) << mode;
    zones_.universe().RunFor(100ms);  // The lock is released.
  }

  // A write waits for the promise: a trip and 50 to 150 ms. Then every replica has it.
  const double write = Trips(2, {"UPDATE prices SET price = 11 WHERE id = 3"});
  EXPECT_GE(write, 1.5);
  EXPECT_LE(write, 3);
  for (const int node : {1, 3}) {
    const ZonedCluster::Answer read = zones_.Run(node, {"SELECT price FROM prices WHERE id = 3"});
    EXPECT_EQ(read.value, "11");
    EXPECT_EQ(zones_.TripsOf(read), 0);
  }
}

TEST_F(LocalReadTrips, OffIsKeptUntilItIsReset) {
  const std::string options = "SELECT reloptions FROM pg_class WHERE relname = 'prices'";
  Trips(1, {"ALTER TABLE prices SET (local_reads = off)"});
  EXPECT_EQ(zones_.Ask(3, options), "{local_reads=off}");
  Trips(1, {"ALTER TABLE prices RESET (local_reads)"});
  EXPECT_EQ(zones_.Ask(3, options), "NULL");
}

TEST_F(LocalReadTrips, TheTimelineSaysWhyACommitLocksItsReads) {
  const auto reason = [this](const std::string& write) {
    return zones_
        .Run(1, {"SET isochron.keep_timeline = on", "BEGIN",
                 "SELECT price FROM prices WHERE id = 4", write, "COMMIT",
                 "SELECT max(detail) FROM isochron.timeline WHERE detail LIKE 'locks%'"})
        .value;
  };
  EXPECT_EQ(reason("INSERT INTO orders VALUES (1, 4, 10)"), "NULL");
  EXPECT_EQ(reason("UPDATE prices SET price = 11 WHERE id = 3"),
            "locks the rows of local reads, because the transaction writes such a table");
}

TEST_F(LocalReadTrips, TheParameterCanBeTurnedOff) {
  const std::string options = "SELECT reloptions FROM pg_class WHERE relname = 'prices'";
  EXPECT_EQ(zones_.Ask(1, options), "{local_reads=on}");
  EXPECT_EQ(zones_.Ask(1, "ALTER TABLE prices SET (local_reads = sometimes)"), "22023");
  EXPECT_EQ(zones_.Ask(1,
                       "CREATE TABLE parts (id int, n int, PRIMARY KEY (id, n)) "
                       "WITH (interleave_in = 'prices', local_reads)"),
            "42809");
  Trips(1, {"ALTER TABLE prices RESET (local_reads)"});
  zones_.universe().RunFor(2s);
  EXPECT_EQ(zones_.Ask(1, options), "NULL");
  EXPECT_EQ(Trips(1, {"SELECT price FROM prices WHERE id = 3"}), 1);
  EXPECT_EQ(Trips(2, {"UPDATE prices SET price = 11 WHERE id = 3"}), 1);
}

}  // namespace
}  // namespace simulation
