// Tests the steps that pass batches by column: their rows, errors and counts are those of steps
// that take one row after the other, and they do little work for each row.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "runtime/base/random.h"
#include "runtime/simulated/memory_scratch.h"
#include "sql/engine/exec/spill/workspace.h"
#include "tests/sql/exec/plan_builder.h"
#include "tests/sql/exec/statement_runner.h"
#include "tests/sql/exec/work_meter.h"

namespace sql {
namespace {

std::vector<std::string> LinesInAnyOrder(const std::string& rows) {
  std::vector<std::string> lines = absl::StrSplit(rows, "; ");
  std::ranges::sort(lines);
  return lines;
}

// --- Hash joins against nested loops ---

// Each row has a key and a value. With `skewed`, half of the rows have the key 1.
PlanPtr DrawJoinInput(runtime::Random* random, int64_t keys, int64_t step, bool skewed) {
  std::vector<Row> rows(static_cast<size_t>(random->Uniform(0, 130)));
  for (Row& row : rows) {
    const int64_t key = skewed && random->Uniform(0, 1) == 0 ? 1 : random->Uniform(0, keys);
    row = {key == 0 ? Datum() : Datum(key * step), Datum(random->Uniform(0, 40))};
  }
  return MakeValues(rows, 2);
}

void ExpectLikeNestedLoop(JoinKind kind, const PlanPtr& left, const PlanPtr& right,
                          const ExpressionPtr& condition) {
  const std::vector<Type> types(kind == JoinKind::kSemi || kind == JoinKind::kAnti ? 2 : 4,
                                kIntegerType);
  ExpressionPtr all = MakeOperation("=", Slot(0), Slot(2));
  if (condition != nullptr) all = MakeAnd({all, condition});
  const PlanPtr hashed =
      MakePlan(HashJoinPlan{kind, left, right, {Slot(0)}, {Slot(0)}, condition}, types);
  StatementRunner runner({});
  const std::string expected = runner.Run(MakePlan(NestedLoopPlan{kind, left, right, all}, types));
  ASSERT_EQ(runner.Run(hashed), expected);
  simulated::MemoryScratch scratch;
  Workspace workspace(1 << 20, &scratch);
  runner.set_limits({.workspace = &workspace, .work_mem = 500});
  if (kind == JoinKind::kRight || kind == JoinKind::kFull) {
    ASSERT_EQ(LinesInAnyOrder(runner.Run(hashed)), LinesInAnyOrder(expected));
  } else {
    ASSERT_EQ(runner.Run(hashed), expected);
  }
}

TEST(HashJoinByColumn, GivesTheRowsAndErrorsOfANestedLoop) {
  const auto number = [](int64_t value) { return MakeConstant(kIntegerType, Datum(value)); };
  const ExpressionPtr sum = MakeOperation("+", Slot(1), Slot(3));
  const ExpressionPtr conditions[] = {
      nullptr, MakeOperation("<", sum, number(20)),
      // It fails for a few pairs, which a semi join often does not reach.
      MakeOperation("<", MakeOperation("/", number(100), MakeOperation("-", sum, number(77))),
                    number(-1))};
  runtime::Random random(1);
  for (int i = 0; i < 24; ++i) {
    // Keys that are far apart need a hash table instead of an array.
    const int64_t step = random.Uniform(0, 1) == 0 ? 1 : 1000;
    const int64_t keys = random.Uniform(0, 1) == 0 ? 8 : 3000;
    const PlanPtr left = DrawJoinInput(&random, keys, step, random.Uniform(0, 1) == 0);
    const PlanPtr right = DrawJoinInput(&random, keys, step, random.Uniform(0, 1) == 0);
    for (const JoinKind kind : {JoinKind::kInner, JoinKind::kLeft, JoinKind::kRight,
                                JoinKind::kFull, JoinKind::kSemi, JoinKind::kAnti}) {
      SCOPED_TRACE(absl::StrCat(i, ", kind ", static_cast<int>(kind)));
      ExpectLikeNestedLoop(kind, left, right, conditions[i % 3]);
    }
  }
}

// --- Long pipelines ---

class ColumnSteps : public testing::Test {
 protected:
  ColumnSteps()
      : runner_({MakeTable(1, "big",
                           {MakeColumn("id", kIntegerType), MakeColumn("a", kIntegerType),
                            MakeColumn("n", kNumericType), MakeColumn("t", kTextType)},
                           {0})}) {
    runner_.set_scans_by_column(true);
    UseWorkMem(4 << 20);
  }

  void Fill(int rows) {
    runner_.Run(absl::StrCat("insert into big select i, nullif(i * 7919 % ", rows,
                             ", 7), i % 50 * 0.25, 'row ' || i % 900 from generate_series(1, ",
                             rows, ") i"));
  }
  void UseWorkMem(size_t bytes) {
    runner_.set_limits({.workspace = &workspace_, .work_mem = bytes});
  }

  simulated::MemoryScratch scratch_;
  Workspace workspace_{1 << 30, &scratch_, /*cores=*/2};
  StatementRunner runner_;
};

// In each query, @ is a zero. The oracle has one that waits, which keeps the step on rows.
TEST_F(ColumnSteps, GiveTheRowsAndErrorsOfStepsByRow) {
  Fill(5000);
  for (const char* const query : {
           "select id + @, t || n from (table big offset 3) s where a % 3 = @",
           "select 10 / (id - 4000 + @), t::int from (table big offset 0) s where id > 3999",
           "select t, count(*), sum(n + @), min(a) filter (where id > 9) from "
           "(table big offset 0) s group by t order by t",
           "select a / 2, sum(id + @), array_agg(t) from (table big offset 0) s group by 1 order "
           "by 1",
           "select sum(1 / (id - 4001 + @)), max((case id when 4000 then t end)::int) from "
           "(table big offset 0) s",
           "select x.id, y.n from big x left join big y on x.a = y.a + 1 and x.n < y.n + @ order "
           "by 1",
           "select id from big x where exists (select from big y where x.t = y.t and x.n = y.n "
           "and y.id > x.id + @) order by id",
           "select sum(a + @) from (select a from big union all select id from big offset 0) s",
       }) {
    SCOPED_TRACE(query);
    UseWorkMem(4 << 20);
    const std::string expected = runner_.Run(absl::StrReplaceAll(query, {{"@", "(select 0)"}}));
    EXPECT_THAT(expected, testing::Not(testing::StartsWith("42")));
    for (const size_t work_mem : {4 << 20, 30'000}) {
      UseWorkMem(work_mem);
      EXPECT_EQ(runner_.Run(absl::StrReplaceAll(query, {{"@", "0"}})), expected) << work_mem;
    }
  }
}

TEST_F(ColumnSteps, CountThePairsThatAJoinByRowWouldTest) {
  Fill(1200);
  const auto removed = [this](const char* query, const char* zero) {
    std::vector<StepFigures> figures;
    runner_.set_figures(&figures);
    runner_.Run(absl::StrReplaceAll(query, {{"@", zero}}));
    runner_.set_figures(nullptr);
    uint64_t total = 0;
    for (const StepFigures& step : figures) total += step.removed;
    return total;
  };
  for (const char* const query : {
           "select x.id from big x left join big y on x.t = y.t and x.a < y.a + @",
           "select id from big x where not exists (select from big y where x.n = y.n and x.a < y.a "
           "+ @)",
       }) {
    const uint64_t by_batch = removed(query, "0");
    EXPECT_GT(by_batch, 500U) << query;
    EXPECT_EQ(removed(query, "(select 0)"), by_batch) << query;
  }
}

TEST_F(ColumnSteps, IgnoreTheErrorOfARowThatTheyDoNotReach) {
  Fill(5000);
  EXPECT_THAT(runner_.Run("select (case id when 3000 then t else '1' end)::int from (table big "
                          "offset 0) s where 1 / (id - 3001) < 5"),
              testing::StartsWith("22P02"));
  EXPECT_EQ(runner_.Run("select count(*) from (select 1 / (id - 4500) from (table big offset 0) s "
                        "limit 3000) l"),
            "3000");
}

// A step that works by row checks for an interrupt at each row.
TEST_F(ColumnSteps, WorkForEachBatchAndNotForEachRow) {
  constexpr int kRows = 12'000;
  Fill(kRows);
  const auto checks = [this](const char* query) {
    const WorkMeter meter;
    runner_.Run(query);
    return meter.work().checks;
  };
  const uint64_t scan = checks("select sum(id + a + n) from (table big offset 0) s");
  EXPECT_LT(checks("select sum(id) from (select id from big order by a, id offset 1) s"),
            scan + (kRows / 2));
  EXPECT_LT(checks("select sum(y.n + x.id) from big x full join big y on x.a = y.a + 1"),
            (2 * scan) + (kRows / 2));
}

// The keys are too far apart for an array, and the probes are long enough for several cores.
TEST_F(ColumnSteps, JoinManyRowsWithinWorkMemOrInPartitions) {
  constexpr char kJoin[] =
      "select count(*), count(y), sum(x - y) from generate_series(1, 70000) x full join "
      "generate_series(2, 140000, 2) y on x * 100 = y * 100 and x + y > 8";
  EXPECT_EQ(runner_.Run(kJoin), "105002 70000 0");
  EXPECT_EQ(scratch_.files_created(), 0U);
  UseWorkMem(200'000);
  EXPECT_EQ(runner_.Run(kJoin), "105002 70000 0");
  EXPECT_EQ(scratch_.files_created(), 1U);
}

TEST_F(ColumnSteps, JoinMoreRowsOfOneKeyThanFitInMemory) {
  Workspace small(1 << 20, &scratch_);
  runner_.set_limits({.workspace = &small, .work_mem = 50'000});
  EXPECT_EQ(
      runner_.Run("select count(*), count(t) from generate_series(0, 2) x left join (select i * "
                  "0 k, repeat('x', 1000) || i t from generate_series(1, 5000) i) s on x = k"),
      "5002 5000");
}

}  // namespace
}  // namespace sql
