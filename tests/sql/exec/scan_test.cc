// Tests scans: their rows, their order and how much they read from the store.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/sql/exec/statement_runner.h"

namespace sql {
namespace {

using Counts = MemoryRows::Counts;

class Scans : public ::testing::Test {
 protected:
  Scans() : runner_({MakeReadings()}) {
    runner_.Run(
        "insert into readings select n, n % 10, n * 2, 'r' || n from "
        "generate_series(1, 3000) as n");
    runner_.store().TakeCounts();
  }

  static Table MakeReadings() {
    Table table = MakeTable(1, "readings",
                            {MakeColumn("id", kIntegerType), MakeColumn("sensor", kIntegerType),
                             MakeColumn("value", kIntegerType), MakeColumn("note", kTextType)},
                            {0});
    table.indexes.push_back(MakeIndex(2, "readings_sensor", false, {1, 2}));
    table.indexes.push_back(MakeIndex(3, "readings_value", true, {2}));
    return table;
  }

  // Returns the statement's result and sets `*counts` to its store accesses.
  std::string Run(const std::string& statement, Counts* counts) {
    std::string rows = runner_.Run(statement);
    *counts = runner_.store().TakeCounts();
    return rows;
  }

  StatementRunner runner_;
  Counts counts_;
};

TEST_F(Scans, AskForKeysInOneCall) {
  EXPECT_EQ(Run("select note from readings where id = 7", &counts_), "r7");
  EXPECT_EQ(counts_, (Counts{.gets = 1, .rows = 1}));
  EXPECT_EQ(Run("select id from readings where id in (9, 3, 9, null, 5000, 6)", &counts_),
            "3; 6; 9");
  EXPECT_EQ(counts_, (Counts{.gets = 1, .rows = 3}));
  EXPECT_EQ(Run("select id from readings where id = null", &counts_), "");
  EXPECT_EQ(counts_, Counts{});
}

TEST_F(Scans, FollowAUniqueIndexToItsRow) {
  EXPECT_EQ(Run("select note from readings where value = 84", &counts_), "r42");
  EXPECT_EQ(counts_, (Counts{.gets = 2, .rows = 2}));
  EXPECT_EQ(Run("select id from readings where value = 84", &counts_), "42");
  EXPECT_EQ(counts_, (Counts{.gets = 1, .rows = 1})) << "the entry has the key";
}

TEST_F(Scans, ReadNoMoreThanTheLimitWants) {
  EXPECT_EQ(Run("select id from readings order by id limit 1", &counts_), "1");
  EXPECT_EQ(counts_, (Counts{.scans = 1, .rows = 1}));
  EXPECT_EQ(Run("select id from readings order by id desc limit 2 offset 1", &counts_),
            "2999; 2998");
  EXPECT_EQ(counts_, (Counts{.scans = 1, .rows = 3}));
  EXPECT_EQ(Run("select id from readings limit 0", &counts_), "");
  EXPECT_EQ(counts_, Counts{});
}

TEST_F(Scans, ContinueWhenTheFilterDropsRows) {
  EXPECT_EQ(Run("select id from readings where note like '%99' order by id limit 2", &counts_),
            "99; 199");
  EXPECT_LT(counts_.rows, 1000);
  EXPECT_EQ(Run("select count(*) from readings where note like '%99'", &counts_), "30");
  EXPECT_EQ(counts_.rows, 3000);
}

TEST_F(Scans, ReadPartsOfAnIndex) {
  const std::pair<const char*, const char*> cases[] = {
      {"select id from readings where sensor = 3 and value < 40 order by value", "3; 13"},
      {"select id from readings where sensor = 3 and value >= 26 and value < 66", "13; 23"},
      {"select id from readings where id between 2999 and 4000", "2999; 3000"},
      {"select id from readings where id > 5 and id < 3", ""},
      {"select id from readings where id > 2998 and id <= null", ""},
      {"select count(*) from readings where sensor in (1, 2)", "600"},
  };
  for (const auto& [statement, rows] : cases) {
    EXPECT_EQ(Run(statement, &counts_), rows) << statement;
    EXPECT_LT(counts_.rows, 700) << statement;
  }
}

TEST_F(Scans, LimitMustNotBeNegative) {
  EXPECT_EQ(runner_.Run("select id from readings limit -1"), "2201W LIMIT must not be negative");
  EXPECT_EQ(runner_.Run("select id from readings offset -1"), "2201X OFFSET must not be negative");
}

}  // namespace
}  // namespace sql
