// Tests that steps which spill to a temporary file behave like those that stay in memory.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/simulated/memory_scratch.h"
#include "sql/engine/exec/spill/workspace.h"
#include "tests/sql/exec/statement_runner.h"

namespace sql {

namespace {

// Two inputs with duplicates and nulls in both key columns. A third of b's rows share one key.
constexpr char kSpillInputs[] =
    "with recursive a as (select i, nullif(i * 7919 % 1301, 5) x, nullif(i % 3, 2) y, "
    "md5((i % 900)::text) t from generate_series(1, 2200) i), "
    "b as (select i, case when i % 3 = 0 then 7 else nullif(i * 31 % 1709, 9) end x, "
    "nullif(i % 4, 3) y from generate_series(1, 2100) i) ";

struct SpillCase {
  const char* query;
  bool same_order = true;  // Whether spilling must keep the order of the rows.
};
constexpr SpillCase kSpillCases[] = {
    {"select * from a order by x desc, y nulls first"},
    {"select * from a order by t limit 1500"},
    {"select i, length(v) from (select i, repeat(t, 999) v from a limit 300) s order by v"},
    {"select distinct x, y from a"},
    {"select distinct on (x) x, i from a order by x, t"},
    {"select x, y, count(*), max(t), array_agg(i) from a group by x, y", false},
    {"select count(distinct t), string_agg(distinct t, '' order by t desc) from a"},
    {"select x, count(distinct y), array_agg(i order by t, i) from a group by x", false},
    {"select x, sum(distinct y) from (select * from b order by x offset 0) s group by x", false},
    {"select * from a join b using (x)"},
    {"select * from a left join b on a.x = b.x and a.y = b.y and a.i < b.i"},
    {"select * from a full join b using (x, y)", false},
    {"select * from a where exists (select from b where a.x = b.x)"},
    {"select * from a where not exists (select from b where a.x = b.x and a.i > b.i)"},
    {"select i from a where x not in (select x from b where x is not null)"},
    {"select i from a where i < 60 and (x, y) not in (select x, y from b where x > 0)"},
    {"select count(*), sum(b.i) from (select * from a limit 9) s left join b on s.x < b.x"},
    {"select x, y from a intersect select x, y from b"},
    {"select x, y from a intersect all select x, y from b"},
    {"select x, y from a except select x, y from b"},
    {"select x, y from b except all select x, y from a"},
    {"select i, rank() over (partition by y order by x), lag(t, 700) over (order by i), "
     "sum(i) over (partition by y order by t), first_value(i) over (partition by x) from a"},
    {", r as (select i, 0 n from a union all select i + 1, n + 1 from r where n < 3) table r"},
};

TEST(Spilling, GivesTheSameResultsWithAnyWorkMem) {
  StatementRunner runner({});
  for (const SpillCase& test : kSpillCases) {
    SCOPED_TRACE(test.query);
    const auto run = [&] {
      std::vector<std::string> rows =
          absl::StrSplit(runner.Run(absl::StrCat(kSpillInputs, test.query)), "; ");
      if (!test.same_order) std::ranges::sort(rows);
      return rows;
    };
    runner.set_memory_max(64 << 20);
    const std::vector<std::string> expected = run();
    // The smallest value forces several merge passes and several levels of partitions.
    for (const size_t work_mem : {500, 30'000}) {
      simulated::MemoryScratch scratch;
      Workspace workspace(1 << 20, &scratch);
      runner.set_limits({.workspace = &workspace, .work_mem = work_mem});
      EXPECT_EQ(run(), expected) << work_mem;
      EXPECT_EQ(scratch.files_created(), 1u) << work_mem;
      EXPECT_TRUE(workspace.Reserve(1 << 20)) << "the statement has released its memory";
    }
  }
}

TEST(Spilling, EndsTheStatementWhenTheDiskIsFull) {
  StatementRunner runner({});
  simulated::MemoryScratch scratch(100);
  Workspace workspace(1 << 20, &scratch);
  runner.set_limits({.workspace = &workspace, .work_mem = 500});
  for (const SpillCase& test : kSpillCases) {
    EXPECT_EQ(runner.Run(absl::StrCat(kSpillInputs, test.query)),
              "53100 could not write to temporary file: No space left on device")
        << test.query;
  }
}

TEST(Spilling, KeepsWithinTheNodesTotalWhateverWorkMemIs) {
  StatementRunner runner({});
  simulated::MemoryScratch scratch;
  Workspace workspace(2 << 20, &scratch);
  runner.set_limits({.workspace = &workspace, .work_mem = 1 << 30});
  EXPECT_EQ(runner.Run("select i from generate_series(1, 40000) i order by -i offset 39999"), "1");
  EXPECT_EQ(runner.Run("select count(distinct i) from generate_series(1, 40000) i"), "40000");
  EXPECT_THAT(runner.Run("select array_agg(i) from generate_series(1, 100000) i"),
              testing::StartsWith("53200"));
}

}  // namespace

}  // namespace sql
