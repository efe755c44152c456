// Counts the log entries of a transaction over four tables, on complete simulated nodes (SH-JOIN).
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/simulation/zoned_cluster.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

class JoinsTest : public testing::Test {
 protected:
  static constexpr int kCounted = 20;

  // A table with settings of its own lies between any two of the four. So each of them starts in
  // another shard, no two of those touch, and the first also has the catalog.
  void SetUp() override {
    for (const char* const table : {"branches", "tellers", "accounts", "history"}) {
      Do({absl::StrCat("CREATE TABLE ", table, " (id int PRIMARY KEY, n int, filler text)"),
          absl::StrCat("INSERT INTO ", table, " VALUES (0, 0)"),
          absl::StrCat("CREATE TABLE behind_", table,
                       " (id int PRIMARY KEY) WITH (max_shard_size = '1GB')")});
    }
    cluster_.universe().RunFor(10s);
    ASSERT_EQ(Count("shards"), 4);
  }

  void Do(std::vector<std::string> texts) {
    const absl::Status status = cluster_.Run(1, std::move(texts)).status;
    ASSERT_TRUE(status.ok()) << status;
  }
  // The rows of a view that have one of the four tables.
  int Count(const char* view) {
    return std::stoi(cluster_.Ask(
        1, absl::StrCat("SELECT count(*) FROM isochron.", view,
                        " WHERE tables ~ '(^|, )(branches|tellers|accounts|history)'")));
  }
  // Runs five transactions a second.
  void Load(int transactions) {
    for (int i = 0; i < transactions; ++i) {
      Do({"BEGIN", "UPDATE accounts SET n = n + 1 WHERE id = 0",
          "UPDATE accounts SET n = n + 1 WHERE id = 1000", "SELECT n FROM accounts WHERE id = 0",
          "UPDATE tellers SET n = n + 1 WHERE id = 0", "UPDATE branches SET n = n + 1 WHERE id = 0",
          absl::StrCat("INSERT INTO history VALUES (", ++done_, ", 1)"), "COMMIT"});
      cluster_.universe().RunFor(200ms);
    }
  }
  // The entries that kCounted transactions add to all logs but that of the first shard, which has
  // work of its own.
  int Entries() {
    const auto chosen = [this] {
      return std::stoi(cluster_.Ask(1,
                                    "SELECT sum(chosen) FROM (SELECT max(chosen) AS chosen FROM "
                                    "isochron.groups WHERE shard > 1 GROUP BY shard) s"));
    };
    const int before = chosen();
    Load(kCounted);
    return chosen() - before;
  }

  ZonedCluster cluster_{1ms, shardmaster::Rules{.bytes_max = 100'000, .bytes_min = 1'000}};
  int done_ = 0;
};

TEST_F(JoinsTest, FourTablesCommitWithOneEntryAlsoAfterTheyHaveGrown) {
  EXPECT_GE(Entries(), 3 * kCounted);
  Load(125);
  ASSERT_EQ(Count("shards"), 1) << cluster_.Ask(
      1, "SELECT string_agg(what, '; ') FROM isochron.operations");
  EXPECT_EQ(Count("ranges"), 4);
  EXPECT_EQ(cluster_.Ask(1, "SELECT tables FROM isochron.shards WHERE shard = 1"), "");
  EXPECT_EQ(Entries(), kCounted);

  Do({"INSERT INTO accounts SELECT i, 0, repeat('x', 300) FROM generate_series(1, 1000) i"});
  Load(100);
  EXPECT_EQ(Count("shards"), 1);
  EXPECT_EQ(Count("ranges"), 7);
  EXPECT_EQ(Entries(), kCounted);
  EXPECT_EQ(cluster_.Ask(2, "SELECT count(*) FROM accounts"), "1001");
  EXPECT_EQ(cluster_.Ask(3, "SELECT n FROM branches"), absl::StrCat(done_));

  // What a user splits commits in two phases from then on.
  Do({"SELECT isochron.split_at('accounts', '500')"});
  Load(75);
  EXPECT_GE(Count("shards"), 2);
  EXPECT_GE(Entries(), 2 * kCounted);
}

}  // namespace
}  // namespace simulation
