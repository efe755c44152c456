// Keys across partitions under concurrent writers and schema changes (SC-ACROSS).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "runtime/base/random.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr char kAddKeyAcross[] = "CREATE UNIQUE INDEX ON p (v) WITH (across_partitions)";
constexpr char kValuesTwice[] = "SELECT v FROM p GROUP BY v HAVING count(*) > 1";

// The table p has the partitions p1 and p2, and t can become a third.
class KeyRace {
 public:
  explicit KeyRace(uint64_t seed) : cluster_(seed), random_(seed) {
    cluster_.client("rival", 2);
    Rows(R"(CREATE TABLE p (k int, id int, v int, PRIMARY KEY (k, id)) PARTITION BY LIST (k);
            CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
            CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2);
            CREATE TABLE t (LIKE p); INSERT INTO t VALUES (3, 5, 5);
            INSERT INTO p VALUES (1, 1, 1), (1, 2, 2), (2, 3, 3), (2, 4, 4))");
    if (seed % 4 != 0) Rows("SET isochron.online_build_rows = 1");
  }

  SqlCluster& cluster() { return cluster_; }
  std::vector<std::string> Rows(const std::string& text, const std::string& name = "owner") {
    Client& client = cluster_.Run(name, text);
    EXPECT_EQ(client.status(), absl::OkStatus()) << text;
    return client.TakeRows();
  }
  // Returns who has committed. Each may fail only for a duplicate or a conflict.
  std::string Race(const std::string& first, const std::string& second, int pause_max) {
    cluster_.Begin("rival", absl::StrCat(Pause(pause_max), second, ";", Pause(20)));
    Rows(Pause(20));
    const bool own = Succeeded(cluster_.Run("owner", first).status());
    EXPECT_TRUE(cluster_.Await("rival"));
    const bool other = Succeeded(cluster_.client("rival")->status());
    return absl::StrCat(own ? "first" : "", other ? "second" : "");
  }

 private:
  static bool Succeeded(const absl::Status& status) {
    if (!status.ok()) EXPECT_THAT(ReportOf(status).sqlstate, testing::AnyOf("23505", "40001"));
    return status.ok();
  }
  std::string Pause(int milliseconds_max) {
    return absl::StrCat("SELECT pg_sleep(", random_.Uniform(0, milliseconds_max), "e-3);");
  }

  SqlCluster cluster_;
  runtime::Random random_;
};

TEST(AcrossPartitions, OneOfTwoWritersGetsAValueAtEachLevel) {
  for (const std::string timing : {"", "DEFERRABLE INITIALLY DEFERRED"}) {
    KeyRace race(1);
    race.Rows("ALTER TABLE p ADD UNIQUE (v) WITH (across_partitions) " + timing);
    std::set<std::string> outcomes;
    int value = 10;
    for (const char* level : {"serializable", "repeatable read", "read committed"}) {
      for (const char* name : {"owner", "rival"}) {
        race.Rows(absl::StrCat("SET isochron.isolation_levels = on; ",
                               "SET default_transaction_isolation = '", level, "'"),
                  name);
      }
      for (int round = 0; round < 6; ++round, ++value) {
        const std::string rest = absl::Substitute(", $0, $0); SELECT pg_sleep(0.05)", value);
        outcomes.insert(race.Race("INSERT INTO p VALUES (1" + rest,
                                  "INSERT INTO p2 VALUES (2" + rest, /*pause_max=*/200));
      }
    }
    EXPECT_THAT(outcomes, ElementsAre("first", "second")) << timing;
    EXPECT_THAT(race.Rows(kValuesTwice), IsEmpty()) << timing;
  }
}

TEST(AcrossPartitions, ABuildSeesEveryDuplicate) {
  std::set<std::string> outcomes;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    KeyRace race(seed);
    const char* const write =
        seed % 2 == 0 ? "INSERT INTO p1 VALUES (1, 9, 3)" : "UPDATE p2 SET v = 1 WHERE id = 4";
    outcomes.insert(race.Race(kAddKeyAcross, write, /*pause_max=*/400));
  }
  EXPECT_THAT(outcomes, ElementsAre("first", "second"));
}

TEST(AcrossPartitions, ABuildTakesNoMovedRowForADuplicate) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    KeyRace race(seed);
    race.cluster().Begin("rival", R"(DO 'BEGIN FOR i IN 1..30 LOOP
        UPDATE p SET k = 3 - k WHERE id = 1 + i % 4; COMMIT; END LOOP; END')");
    race.Rows(kAddKeyAcross);
    EXPECT_TRUE(race.cluster().Await("rival"));
    EXPECT_THAT(race.Rows("SELECT * FROM isochron.check()"), IsEmpty()) << seed;
  }
}

TEST(AcrossPartitions, AttachSeesTheWritersOfOtherPartitions) {
  std::set<std::string> outcomes;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    KeyRace race(seed);
    race.Rows(kAddKeyAcross);
    outcomes.insert(race.Race("ALTER TABLE p ATTACH PARTITION t FOR VALUES IN (3)",
                              "INSERT INTO p1 VALUES (1, 9, 5)", /*pause_max=*/200));
  }
  EXPECT_THAT(outcomes, ElementsAre("first", "second"));
}

TEST(AcrossPartitions, AnOpenWriterMeetsANewPartition) {
  KeyRace race(1);
  race.Rows(kAddKeyAcross);
  race.Rows("BEGIN; INSERT INTO p1 VALUES (1, 8, 8)", "rival");
  race.Rows("CREATE TABLE p4 PARTITION OF p FOR VALUES IN (4)");
  race.Rows("INSERT INTO p VALUES (4, 9, 9)");
  EXPECT_FALSE(race.cluster().Run("rival", "INSERT INTO p1 VALUES (1, 9, 9); END").status().ok());
  EXPECT_THAT(race.Rows(kValuesTwice), IsEmpty());
}

TEST(AcrossPartitions, ARebuildFindsTheDuplicatesOfAReplacedFunction) {
  KeyRace race(1);
  const std::string define =
      "CREATE OR REPLACE FUNCTION f(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS ";
  race.Rows(define + "'BEGIN RETURN n; END'");
  race.Rows("CREATE UNIQUE INDEX by_f ON p (f(v)) WITH (across_partitions)");
  race.Rows(define + "'BEGIN RETURN CASE n WHEN 3 THEN 1 ELSE n END; END'");
  EXPECT_EQ(ReportOf(race.cluster().Run("owner", "REINDEX TABLE p2").status()).message,
            "could not create unique index \"by_f\"");
}

TEST(AcrossPartitions, TheRefusalNamesTheKey) {
  KeyRace race(1);
  EXPECT_THAT(ReportOf(race.cluster().Run("owner", "ALTER TABLE p ADD UNIQUE (v)").status()).hint,
              HasSubstr("WITH (across_partitions = true)"));
}

TEST(AcrossPartitions, TheKeyWaitsForLevel3) {
  KeyRace race(1);
  race.cluster().cluster().world(1).level().Set(runtime::Level::k2);
  EXPECT_THAT(ReportOf(race.cluster().Run("owner", kAddKeyAcross).status()).message,
              HasSubstr("a key across partitions needs level 3"));
}

}  // namespace
}  // namespace sql
