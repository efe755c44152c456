// Tests named placements in SQL, on complete simulated nodes (SH-PLACE).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "sql/engine/types/error.h"
#include "tests/simulation/zoned_cluster.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

class NamedPlacements : public testing::Test {
 protected:
  NamedPlacements() {
    Await("SELECT count(region) FROM isochron.nodes", "3");
    for (const std::string region : {"us", "eu", "asia"}) {
      Must(absl::StrCat("SELECT isochron.create_placement('", region, "', '", region,
                        "', survive => 'nothing')"));
    }
  }

  std::string Ask(const std::string& text) { return cluster_.Ask(1, text); }
  void Must(const std::string& text) {
    EXPECT_EQ(cluster_.Run(1, {text}).status, absl::OkStatus()) << text;
  }
  void Await(const std::string& text, const std::string& wanted) {
    for (int tries = 0; tries < 60 && Ask(text) != wanted; ++tries) cluster_.universe().RunFor(2s);
    ASSERT_EQ(Ask(text), wanted) << text;
  }
  void AwaitMet() { Await("SELECT max(unmet) FROM isochron.named_placements", "NULL"); }
  // Returns the nodes of the table's shards, in key order.
  std::string NodesOf(const std::string& table) {
    return Ask(absl::StrCat("SELECT string_agg(ARRAY(SELECT unnest(nodes) ORDER BY 1)::text, ' ') ",
                            "FROM isochron.shards WHERE '", table,
                            "' = ANY (string_to_array(tables, ', '))"));
  }

  ZonedCluster cluster_{4ms, {"us", "eu", "asia"}};
};

TEST_F(NamedPlacements, AreTransactionalAndCannotBeDroppedInUse) {
  Must(
      "BEGIN; SELECT isochron.create_placement('p', 'us, eu', witnesses => 'asia');"
      "CREATE TABLE t (id int PRIMARY KEY, v int) WITH (placement = 'p'); ROLLBACK");
  EXPECT_EQ(Ask("CREATE TABLE t (id int) WITH (placement = 'p')"), "42704");
  EXPECT_EQ(Ask("SELECT isochron.alter_placement('p', 'us', 'nothing')"), "42704");
  EXPECT_EQ(Ask("SELECT isochron.create_placement('eu', 'us', 'nothing')"), "42710");
  EXPECT_EQ(Ask("SELECT isochron.create_placement('p', 'us')"), "22023");
  EXPECT_EQ(Ask("SELECT isochron.create_placement(NULL, 'us', 'nothing')"), "22023");
  EXPECT_EQ(Ask("SELECT isochron.alter_placement('us', 'us', 'nothing', witnesses => NULL)"),
            "voters us=1; leaders us; survives nothing");

  Must(
      "CREATE TABLE t (id int PRIMARY KEY, v int) WITH (placement = 'eu');"
      "CREATE INDEX i ON t (v) WITH (placement = 'eu'); ALTER TABLE t RENAME TO u");
  Must("ALTER DATABASE isochron SET isochron.placement = 'eu'");
  EXPECT_EQ(Ask("SELECT array_to_string(used_by, ', ') FROM isochron.named_placements "
                "WHERE name = 'eu'"),
            "database isochron, table public.u, index public.i");
  for (const char* reset : {"ALTER DATABASE isochron RESET isochron.placement",
                            "ALTER INDEX i RESET (placement)", "ALTER TABLE u RESET (placement)"}) {
    EXPECT_EQ(Ask("SELECT isochron.drop_placement('eu')"), "2BP01") << reset;
    Must(reset);
  }
  Must("SELECT isochron.drop_placement('eu')");
  EXPECT_EQ(Ask("SELECT isochron.drop_placement('eu')"), "42704");

  // A drop does not commit beside a transaction that begins to use the placement.
  cluster_.KeepBusy(2, "BEGIN; ALTER TABLE u SET (placement = 'asia'); SELECT pg_sleep(2); COMMIT");
  cluster_.universe().RunFor(1s);
  const bool dropped = cluster_.Run(1, {"SELECT isochron.drop_placement('asia')"}).status.ok();
  cluster_.universe().RunFor(3s);
  EXPECT_EQ(Ask("SELECT count(voters) || ' ' || count(*) FROM isochron.named_placements"),
            dropped ? "1 1" : "2 2");
}

TEST_F(NamedPlacements, WrongUsesAreRefused) {
  Must(
      "CREATE TABLE t (id int PRIMARY KEY) WITH (placement = 'eu');"
      "CREATE TABLE c (id int PRIMARY KEY) WITH (interleave_in = 't')");
  EXPECT_THAT(sql::ReportOf(cluster_.Run(1, {"SELECT isochron.add_placement('p')"}).status).hint,
              testing::HasSubstr("has the functions alter_placement, audit_between, await_job, "));
  EXPECT_EQ(Ask("ALTER TABLE c SET (placement = 'us')"), "42809");
  EXPECT_EQ(Ask("ALTER INDEX t_pkey SET (placement = 'us')"), "42809");
  EXPECT_EQ(Ask("ALTER TABLE t SET (leader_zone = 'us')"), "22023");
  EXPECT_EQ(Ask("ALTER DATABASE isochron SET isochron.placement = 'mars'"), "42704");
  EXPECT_EQ(Ask("ALTER ROLE ALL SET isochron.placement = 'us'"), "55P02");
  EXPECT_EQ(Ask("SET isochron.placement = 'us'"), "55P02");
  EXPECT_EQ(Ask("BEGIN READ ONLY; SELECT isochron.drop_placement('us')"), "25006");

  Must("CREATE ROLE ada LOGIN SUPERUSER; CREATE ROLE bob NOSUPERUSER");
  Must("GRANT SELECT ON t TO bob; ALTER TABLE c OWNER TO bob");
  EXPECT_EQ(Ask("SET ROLE bob; SELECT isochron.drop_placement('us')"), "42501");
  EXPECT_EQ(Ask("SET ROLE bob; ALTER TABLE t SET (placement = 'us')"), "42501");
  EXPECT_EQ(Ask("SET ROLE bob; ALTER DATABASE isochron SET isochron.placement = 'us'"), "42501");
  Must("ALTER TABLE t OWNER TO bob; SET ROLE bob; ALTER TABLE t SET (placement = 'us')");
}

TEST_F(NamedPlacements, AreInheritedAndOutliveARewrite) {
  Must("ALTER DATABASE isochron SET isochron.placement = 'us'");
  Must(R"(CREATE TABLE plain (id serial PRIMARY KEY, v int);
          CREATE TABLE beside (id int PRIMARY KEY);
          CREATE INDEX ON plain (v) WITH (placement = 'asia');
          CREATE TABLE parts (k int PRIMARY KEY) PARTITION BY LIST (k) WITH (placement = 'eu');
          CREATE TABLE one PARTITION OF parts FOR VALUES IN (1);
          CREATE TABLE two PARTITION OF parts FOR VALUES IN (2) WITH (placement = 'asia');
          INSERT INTO plain (v) VALUES (7); INSERT INTO parts VALUES (1), (2))");
  AwaitMet();
  EXPECT_EQ(NodesOf("plain"), "{1} {3} {1}");
  EXPECT_EQ(NodesOf("one"), "{2}");
  EXPECT_EQ(NodesOf("two"), "{3}");
  EXPECT_EQ(Ask("SELECT placement FROM isochron.placements WHERE tables LIKE '%beside%'"), "us");

  Must(
      "TRUNCATE two; ALTER TABLE plain ALTER v TYPE bigint; ALTER TABLE parts DETACH PARTITION "
      "one");
  Must("SELECT isochron.alter_placement('asia', 'asia, eu', witnesses => 'us')");
  AwaitMet();
  EXPECT_EQ(NodesOf("one"), "{1}");
  EXPECT_EQ(
      Ask("SELECT leader || ' ' || witnesses::text FROM isochron.shards WHERE tables = 'two'"),
      "3 {1}");
  EXPECT_EQ(Ask("SELECT count(*) FROM isochron.placements WHERE placement = 'asia'"), "2");
  EXPECT_EQ(Ask("SELECT id FROM plain WHERE v = 7"), "1");
}

}  // namespace
}  // namespace simulation
