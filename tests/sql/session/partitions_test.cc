// Partitioned tables under concurrent writers, and what a statement costs among many partitions.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

// Runs a schema change while other nodes write rows that it must either see or refuse.
class PartitionRace {
 public:
  explicit PartitionRace(uint64_t seed) : cluster_(seed), random_(seed) {
    cluster_.client("writer", 2);
    Rows(
        "CREATE TABLE p (a int PRIMARY KEY) PARTITION BY RANGE (a);"
        "CREATE TABLE rest PARTITION OF p DEFAULT; INSERT INTO p VALUES (-1), (-2), (-3);"
        "CREATE TABLE t (a int PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3)");
    if (seed % 2 == 0) Rows("SET isochron.online_build_rows = 1");
  }

  std::vector<std::string> Rows(const std::string& text) {
    Client& client = cluster_.Run("owner", text);
    EXPECT_EQ(client.status(), absl::OkStatus()) << text;
    return client.TakeRows();
  }

  // Returns which of the two have committed.
  std::string Race(const std::string& change, const std::string& write) {
    cluster_.Begin("writer", absl::StrCat(Pause(), "BEGIN; ", write, ";", Pause(), "COMMIT"));
    Rows(Pause());
    const bool changed = cluster_.Run("owner", change).status().ok();
    EXPECT_TRUE(cluster_.Await("writer"));
    const bool written = cluster_.client("writer")->status().ok();
    return absl::StrCat(changed ? "changed" : "", written ? "written" : "");
  }

 private:
  std::string Pause() { return absl::StrCat("SELECT pg_sleep(", random_.Uniform(0, 80), "e-3);"); }

  SqlCluster cluster_;
  runtime::Random random_;
};

constexpr char kAttachT[] = "ALTER TABLE p ATTACH PARTITION t FOR VALUES FROM (0) TO (10)";
constexpr uint64_t kRaceSeeds = 16;

TEST(Partitions, AttachSeesEveryRowOutsideItsBound) {
  std::set<std::string> outcomes;
  for (uint64_t seed = 1; seed <= kRaceSeeds; ++seed) {
    PartitionRace race(seed);
    outcomes.insert(race.Race(kAttachT, "INSERT INTO t VALUES (50)"));
    EXPECT_THAT(race.Rows("SELECT a FROM p WHERE a + 0 = 50"), testing::IsEmpty()) << seed;
  }
  EXPECT_THAT(outcomes, testing::ElementsAre("changed", "written"));
}

TEST(Partitions, AttachLeavesNoRowInTheDefaultPartition) {
  for (uint64_t seed = 1; seed <= kRaceSeeds; ++seed) {
    PartitionRace race(seed);
    const std::string outcome = race.Race(kAttachT, "INSERT INTO p VALUES (5)");
    // A pruned scan finds the row only if it is in the right partition.
    EXPECT_EQ(race.Rows("SELECT a FROM p WHERE a = 5").size(),
              outcome.ends_with("written") ? 1U : 0U)
        << seed << outcome;
  }
}

TEST(Partitions, AWriterThroughTheParentFillsANewIndexOfAPartition) {
  for (uint64_t seed = 1; seed <= kRaceSeeds / 2; ++seed) {
    PartitionRace race(seed);
    race.Race("CREATE INDEX ON rest ((-a))", "INSERT INTO p VALUES (5)");
    race.Rows("INSERT INTO p VALUES (6)");
    EXPECT_EQ(race.Rows("SELECT a FROM p WHERE -a IN (-5, -6) ORDER BY a"),
              race.Rows("SELECT a FROM rest WHERE a > 0 ORDER BY a"))
        << seed;
  }
}

TEST(Partitions, AStatementReadsOnlyThePartitionsThatItNeeds) {
  SqlCluster cluster;
  std::string script = "CREATE TABLE p (a int PRIMARY KEY) PARTITION BY RANGE (a);";
  for (int i = 0; i < 40; ++i) {
    absl::StrAppend(&script, "CREATE TABLE p", i, " PARTITION OF p FOR VALUES FROM (", 10 * i,
                    ") TO (", 10 * i + 10, ");");
  }
  ASSERT_EQ(cluster.Run("a", script + "INSERT INTO p SELECT generate_series(0, 399)").status(),
            absl::OkStatus());
  const auto plan = [&cluster](const std::string& query) {
    return cluster.Run("a", "EXPLAIN (ANALYZE, TIMING OFF) " + query).TakeRows();
  };
  using testing::Contains;
  using testing::HasSubstr;
  EXPECT_THAT(plan("SELECT * FROM p WHERE a = 77"), Contains(HasSubstr("Partitions: 1 of 40")));
  EXPECT_THAT(plan("SELECT * FROM p WHERE a >= pg_backend_pid() * 0 + 385"),
              Contains(HasSubstr("Partitions: 2 of 40")));
  EXPECT_THAT(plan("SELECT * FROM p ORDER BY a DESC LIMIT 3"),
              Contains(HasSubstr("actual rows=0")).Times(39));
  // A lookup join chooses the partition for each row, so it does not wait for a lock in another.
  ASSERT_EQ(cluster.Run("b", "BEGIN; DELETE FROM p WHERE a < 70").status(), absl::OkStatus());
  EXPECT_THAT(plan("SELECT * FROM p WHERE a = (SELECT 77) FOR UPDATE"),
              Contains(HasSubstr("Lookup Join  (rows=1) (actual rows=1 loops=1)")));
}

}  // namespace
}  // namespace sql
