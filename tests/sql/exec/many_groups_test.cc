// Aggregates and DISTINCT with many keys: by column, at the shards and in temporary files.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/simulated/memory_scratch.h"
#include "sql/engine/exec/column_keys.h"
#include "sql/engine/exec/key_table.h"
#include "sql/engine/exec/spill/workspace.h"
#include "tests/sql/exec/statement_runner.h"

namespace sql {
namespace {

class ManyGroups : public testing::Test {
 protected:
  void Load(int rows) {
    rows_ = absl::StrCat("(select k / 3 o, k id, nullif(k * 7919 % 9001, 7) a, 't' || k % 7001 t ",
                         "from generate_series(1, ", rows, ") k)");
    ASSERT_EQ(runner_.Run("insert into lines " + rows_), absl::StrCat("(", rows, ")"));
  }
  // Compares the query on the table, with little memory and with much, with the query on computed
  // rows. `@` stands for either.
  void Check(const std::string& query) {
    runner_.set_memory_max(64 << 20);
    const std::string expected = runner_.Run(absl::StrReplaceAll(query, {{"@", rows_}}));
    EXPECT_THAT(expected, testing::Not(testing::ContainsRegex("^[0-9A-Z]{5} [a-z]{2}")));
    for (const size_t work_mem : {4'000, 100'000, 32'000'000}) {
      runner_.set_limits({.workspace = &workspace_, .work_mem = work_mem});
      EXPECT_EQ(runner_.Run(absl::StrReplaceAll(query, {{"@", "lines"}})), expected) << query;
      EXPECT_EQ(workspace_.reserved(), 0U);
    }
  }
  void CheckInAnyOrder(const std::string& query) {
    Check("select count(*), sum(hashtext(g::text)) from (" + query + ") g");
  }

  std::string rows_;
  simulated::MemoryScratch scratch_;
  Workspace workspace_{64 << 20, &scratch_};
  StatementRunner runner_{{MakeTable(1, "lines",
                                     {MakeColumn("o", kIntegerType), MakeColumn("id", kIntegerType),
                                      MakeColumn("a", kIntegerType), MakeColumn("t", kTextType)},
                                     {0, 1})}};
};

TEST_F(ManyGroups, HaveTheResultsOfSingleRows) {
  Load(10'000);
  for (const char* const query : {
           "select a, count(*), avg(id), max(t) filter (where o > 9) from @ r group by a",
           "select t, a % 2, array_agg(id) from @ r group by 1, 2 having count(*) > 1",
           "select o, sum(a), count(distinct a / 4000), string_agg(t, '' order by a) from @ r "
           "group by o",
           "select a % 3, count(distinct t), sum(distinct a) filter (where o > 9) from @ r group "
           "by 1",
           "select a from @ r union select -o from @ r",
       }) {
    CheckInAnyOrder(query);
  }
  Check("select distinct t from @ r");
  Check("select distinct on (a / 2) id from @ r");
  Check("select o, sum(a) from @ r group by o having sum(a) > 23000 order by o");
  runner_.set_scans_by_column(false);
  CheckInAnyOrder("select a, count(*), avg(id), max(t) from @ r group by a");
}

TEST_F(ManyGroups, AreNotSummedAtTheShardsInVain) {
  Load(50'000);
  CheckInAnyOrder("select id % 30000, count(*), avg(a) from @ r group by 1");
  runner_.store().TakeProgramBytes();
  std::string sums = "0";
  for (int i = 1; i <= 10; ++i) absl::StrAppend(&sums, " + sum(id + ", i, ")");
  EXPECT_EQ(runner_.Run("select min(s) from (select " + sums + " s from lines group by id) g"),
            "65");
  // A group takes about 50 bytes, and a row three.
  EXPECT_LT(runner_.store().TakeProgramBytes(), 50'000U * 35);
}

TEST_F(ManyGroups, SpillIfAJoinAtTheShardsMakesTooMany) {
  Load(60);
  runner_.set_limits({.workspace = &workspace_, .work_mem = 4 << 20});
  EXPECT_EQ(runner_.Run("select count(*), sum(n) from (select count(*) n from lines join "
                        "generate_series(1, 200) s on o / 100 = s / 1000 "
                        "group by repeat('w', 6000) || id, s) g"),
            "12000 12000");
}

TEST_F(ManyGroups, OfAUnionAreSummedAtTheShards) {
  Load(5000);
  const std::string query =
      "select a % 3, count(*), sum(id) from (select a, id from @ r union all select 1, 2 union all "
      "select o, -a from @ r where id > 9) u group by 1 order by 1";
  Check(query);
  runner_.store().TakeProgramBytes();
  runner_.Run(absl::StrReplaceAll(query, {{"@", "lines"}}));
  EXPECT_LT(runner_.store().TakeProgramBytes(), 1000U);
}

TEST(ColumnKeyTables, TellKeysWithTheSameTagApart) {
  std::map<size_t, int64_t> by_tag;
  std::vector<int64_t> twins;
  for (int64_t key = 0; twins.empty(); ++key) {
    const auto [known, is_new] = by_tag.emplace(HashOfKey({kBigintType}, {Datum(key)}) >> 32, key);
    if (!is_new) twins = {known->second, key, key, known->second};
  }
  const std::vector<ColumnValuesPtr> keys = {ShareColumn(ColumnValues::OfIntegers(twins))};
  ColumnKeys table({kBigintType});
  EXPECT_THAT(table.Add(keys, 4), testing::ElementsAre(0, 1, 1, 0));
  EXPECT_THAT(table.Find(keys, 4), testing::ElementsAre(0, 1, 1, 0));
  table.Clear();
  EXPECT_EQ(table.Add({Datum(twins[1])}), 0U);
  EXPECT_EQ(table.Find({Datum(twins[0])}), ColumnKeys::kAbsent);
  EXPECT_THAT(table.Add(keys, 4), testing::ElementsAre(1, 0, 0, 1));
}

}  // namespace
}  // namespace sql
