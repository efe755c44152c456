// Counts the round trips between regions of the shop in docs/develop/regions.md, whose rows are
// placed by region. The client is in eu.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/simulation/zoned_cluster.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

constexpr char kShopSchema[] = R"(
    CREATE TABLE products (id int PRIMARY KEY, name text)
      WITH (placement = 'everywhere', local_reads = on);
    CREATE TABLE customers (region text, id int, name text, PRIMARY KEY (region, id))
      PARTITION BY LIST (region);
    CREATE TABLE customers_us PARTITION OF customers FOR VALUES IN ('us')
      WITH (placement = 'everywhere');
    CREATE TABLE customers_eu PARTITION OF customers FOR VALUES IN ('eu') WITH (placement = 'eu');
    CREATE TABLE orders (region text, customer int, id uuid DEFAULT gen_random_uuid(),
      product int REFERENCES products, PRIMARY KEY (region, customer, id))
      WITH (interleave_in = 'customers');
    CREATE INDEX ON orders (region, customer, product) WITH (interleave_in = 'customers');
    CREATE SEQUENCE invoices)";

class ShopAcrossRegions : public testing::Test {
 protected:
  static constexpr int kNodeInEurope = 2;

  void Must(const std::string& text) {
    ASSERT_EQ(cluster_.Run(1, {text}).status, absl::OkStatus()) << text;
  }
  void Await(const std::string& text) {
    for (int tries = 0; tries < 60 && cluster_.Ask(1, text) != "t"; ++tries)
      cluster_.universe().RunFor(2s);
    ASSERT_EQ(cluster_.Ask(1, text), "t") << text;
  }
  void AwaitPlacements() {
    Await("SELECT bool_and(met) FROM isochron.named_placements");
    cluster_.universe().RunFor(5s);
  }
  // The first runs find the leaders and fill the caches.
  double Trips(const std::vector<std::string>& statements,
               ZonedCluster::Protocol protocol = ZonedCluster::Protocol::kSimple) {
    ZonedCluster::Answer answer;
    for (int run = 0; run < 3; ++run) {
      cluster_.universe().RunFor(300ms);
      answer = cluster_.Run(kNodeInEurope, statements, protocol);
      EXPECT_EQ(answer.status, absl::OkStatus()) << statements.back();
    }
    return cluster_.TripsOf(answer);
  }
  static std::string Read(const char* region) {
    return absl::StrCat("SELECT count(*) FROM customers c JOIN orders o ON o.customer = c.id ",
                        "WHERE c.id = 1 AND c.region = '", region, "' AND o.region = '", region,
                        "'");
  }
  static std::string Write(const char* region) {
    return absl::StrCat("INSERT INTO orders (region, customer, product) VALUES ('", region,
                        "', 1, 1)");
  }

  ZonedCluster cluster_{80ms, {"us", "eu", "asia", "us", "eu", "us", "eu"}};
};

TEST_F(ShopAcrossRegions, TakesTheRoundTripsOfTheManual) {
  Await("SELECT count(region) = 7 FROM isochron.nodes");
  Must("SELECT isochron.create_placement('everywhere', regions => 'us, eu, asia')");
  Must("SELECT isochron.create_placement('eu', regions => 'eu')");
  Must(kShopSchema);
  Must("INSERT INTO products VALUES (1, 'tea'); INSERT INTO customers VALUES ('us', 1), ('eu', 1)");
  Must("CREATE ROLE ada LOGIN SUPERUSER");
  AwaitPlacements();

  // Each partition has its voters in its own region.
  EXPECT_EQ(Trips({Read("eu")}), 0);
  EXPECT_EQ(Trips({Write("eu")}), 0);
  EXPECT_EQ(Trips({Read("us")}), 1);
  EXPECT_EQ(Trips({Write("us")}), 1);
  EXPECT_EQ(Trips({"SET isochron.read_staleness = '2s'", Read("us")}), 0);
  EXPECT_EQ(Trips({"SELECT name FROM products WHERE id = 1"}), 0);
  EXPECT_EQ(Trips({"SELECT 1"}, ZonedCluster::Protocol::kLogin), 0);
  EXPECT_EQ(Trips({"SELECT nextval('invoices')"}), 0);

  // Now each survives the loss of its region.
  Must("SELECT isochron.alter_placement('eu', regions => 'eu, us', witnesses => 'asia')");
  Must("SELECT isochron.alter_placement('everywhere', 'us, eu, asia', survive => 'region')");
  AwaitPlacements();
  EXPECT_EQ(Trips({Read("eu")}), 0);
  EXPECT_EQ(Trips({Write("eu")}), 1);
  EXPECT_EQ(Trips({Read("us")}), 1);
  EXPECT_EQ(Trips({Write("us")}), 2);
  EXPECT_EQ(Trips({"SET isochron.read_staleness = '2s'", Read("us")}), 0);
}

TEST(FamilyTest, CommitsInOneGroupUnlessAnIndexLiesElsewhere) {
  ZonedCluster cluster(4ms, {"us", "eu", "asia"});
  const auto groups_after = [&cluster](const char* change, int customer) {
    EXPECT_EQ(cluster.Run(1, {change}).status, absl::OkStatus()) << change;
    cluster.universe().RunFor(10s);
    return cluster
        .Run(1, {"SET isochron.keep_timeline = on", "BEGIN",
                 absl::StrCat("INSERT INTO customers VALUES (", customer, ")"),
                 absl::StrCat("INSERT INTO orders VALUES (", customer, ", 1, 'a')"), "COMMIT",
                 "SELECT count(DISTINCT shard) FROM isochron.timeline"})
        .value;
  };
  EXPECT_EQ(groups_after(R"(
      CREATE TABLE customers (id int PRIMARY KEY) WITH (split_at = '(10), (20)');
      CREATE TABLE orders (customer int REFERENCES customers, number int, code text,
        PRIMARY KEY (customer, number)) WITH (interleave_in = 'customers');
      CREATE UNIQUE INDEX ON orders (customer, code) WITH (interleave_in = 'customers'))",
                         11),
            "1");
  EXPECT_EQ(groups_after("CREATE INDEX ON orders (customer, code)", 12), "2");
}

// A transaction that draws an id under an explicit lock writes a mark (TX-REPLAY).
TEST(FamilyTest, TheMarkOfALockedParentAddsNoGroup) {
  ZonedCluster cluster(4ms, {"us", "eu", "asia"});
  ASSERT_EQ(cluster
                .Run(1, {R"(
      CREATE TABLE customers (id int PRIMARY KEY) WITH (split_at = '(10)');
      CREATE TABLE orders (customer int, number serial, PRIMARY KEY (customer, number))
        WITH (interleave_in = 'customers');
      INSERT INTO customers VALUES (11))"})
                .status,
            absl::OkStatus());
  cluster.universe().RunFor(10s);
  for (const std::string level : {"SERIALIZABLE", "READ COMMITTED"}) {
    const ZonedCluster::Answer groups = cluster.Run(
        1, {"SET isochron.keep_timeline = on", "SET isochron.isolation_levels = on",
            "BEGIN ISOLATION LEVEL " + level, "SELECT id FROM customers WHERE id = 11 FOR UPDATE",
            "INSERT INTO orders VALUES (11)", "COMMIT",
            "SELECT count(DISTINCT shard) FROM isochron.timeline"});
    EXPECT_EQ(groups.status, absl::OkStatus()) << level;
    EXPECT_EQ(groups.value, "1") << level;
  }
}

}  // namespace
}  // namespace simulation
