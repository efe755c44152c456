// Tests that all join algorithms return the rows that SQL specifies.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "runtime/base/random.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "tests/sql/exec/plan_builder.h"
#include "tests/sql/exec/statement_runner.h"

namespace sql {
namespace {

constexpr JoinKind kAllKinds[] = {JoinKind::kInner,   JoinKind::kLeft, JoinKind::kRight,
                                  JoinKind::kFull,    JoinKind::kSemi, JoinKind::kAnti,
                                  JoinKind::kNullAnti};

std::vector<Type> TypesOfJoin(JoinKind kind) {
  const bool left_only =
      kind == JoinKind::kSemi || kind == JoinKind::kAnti || kind == JoinKind::kNullAnti;
  return std::vector<Type>(left_only ? 2 : 4, kIntegerType);
}

// Joins two-column inputs on their first columns. `condition` applies to the joined row.
PlanPtr HashJoin(JoinKind kind, PlanPtr left, PlanPtr right, ExpressionPtr condition) {
  HashJoinPlan join{.kind = kind,
                    .left = std::move(left),
                    .right = std::move(right),
                    .left_keys = {Slot(0)},
                    .right_keys = {Slot(0)},
                    .condition = std::move(condition)};
  return MakePlan(std::move(join), TypesOfJoin(kind));
}

PlanPtr NestedLoop(JoinKind kind, PlanPtr left, PlanPtr right, ExpressionPtr condition) {
  ExpressionPtr equal = MakeOperation("=", Slot(0), Slot(2));
  NestedLoopPlan join{.kind = kind,
                      .left = std::move(left),
                      .right = std::move(right),
                      .condition = condition == nullptr
                                       ? std::move(equal)
                                       : MakeAnd({std::move(equal), std::move(condition)})};
  return MakePlan(std::move(join), TypesOfJoin(kind));
}

PlanPtr SortedByFirst(PlanPtr input) {
  return MakePlan(SortPlan{.input = std::move(input), .keys = {{Slot(0), {}}}},
                  {kIntegerType, kIntegerType});
}

PlanPtr MergeJoin(JoinKind kind, PlanPtr left, PlanPtr right, ExpressionPtr condition) {
  MergeJoinPlan join{.kind = kind,
                     .left = SortedByFirst(std::move(left)),
                     .right = SortedByFirst(std::move(right)),
                     .left_keys = {Slot(0)},
                     .right_keys = {Slot(0)},
                     .condition = std::move(condition)};
  return MakePlan(std::move(join), TypesOfJoin(kind));
}

// Sorts the rows, so that results can be compared regardless of order.
std::string Sorted(const std::string& rows) {
  std::vector<std::string> lines = absl::StrSplit(rows, "; ");
  std::sort(lines.begin(), lines.end());
  return absl::StrJoin(lines, "; ");
}

Row Pair(std::optional<int64_t> a, int64_t b) { return {a ? Datum(*a) : Datum(), Datum(b)}; }

TEST(Joins, ReturnTheRightRowsForEachKind) {
  const PlanPtr left = MakeValues({Pair(1, 10), Pair(2, 20), Pair(std::nullopt, 30)}, 2);
  const PlanPtr right = MakeValues({Pair(2, 21), Pair(2, 22), Pair(3, 31)}, 2);
  const std::pair<JoinKind, std::string> cases[] = {
      {JoinKind::kInner, "2 20 2 21; 2 20 2 22"},
      {JoinKind::kLeft, "1 10 null null; 2 20 2 21; 2 20 2 22; null 30 null null"},
      {JoinKind::kRight, "2 20 2 21; 2 20 2 22; null null 3 31"},
      {JoinKind::kFull, "1 10 null null; 2 20 2 21; 2 20 2 22; null 30 null null; null null 3 31"},
      {JoinKind::kSemi, "2 20"},
      {JoinKind::kAnti, "1 10; null 30"},
      {JoinKind::kNullAnti, "1 10"},
  };
  StatementRunner runner({});
  for (const auto& [kind, rows] : cases) {
    EXPECT_EQ(Sorted(runner.Run(HashJoin(kind, left, right, nullptr))), rows);
    EXPECT_EQ(Sorted(runner.Run(NestedLoop(kind, left, right, nullptr))), rows);
  }
}

TEST(Joins, NotInIsTrueForAnEmptySetAndNeverWithANull) {
  StatementRunner runner({});
  const PlanPtr left = MakeValues({Pair(1, 10), Pair(std::nullopt, 20)}, 2);
  const PlanPtr nothing = MakeValues({}, 2);
  const PlanPtr null = MakeValues({Pair(5, 0), Pair(std::nullopt, 0)}, 2);
  for (const auto join : {HashJoin, NestedLoop}) {
    EXPECT_EQ(runner.Run(join(JoinKind::kNullAnti, left, nothing, nullptr)), "1 10; null 20");
    EXPECT_EQ(runner.Run(join(JoinKind::kNullAnti, left, null, nullptr)), "");
  }
}

std::vector<Row> RandomRows(runtime::Random* random, int64_t count) {
  std::vector<Row> rows;
  for (int64_t i = 0; i < count; ++i) {
    const int64_t key = random->Uniform(0, 12);
    rows.push_back(Pair(key == 0 ? std::nullopt : std::optional(key), random->Uniform(0, 5)));
  }
  return rows;
}

TEST(Joins, AllAlgorithmsReturnTheSameRows) {
  StatementRunner runner({});
  runtime::Random random(1);
  for (int i = 0; i < 60; ++i) {
    // Every tenth join is large enough to exceed one batch.
    const int64_t size = i % 10 == 0 ? 150 : 12;
    const PlanPtr left = MakeValues(RandomRows(&random, random.Uniform(0, size)), 2);
    const PlanPtr right = MakeValues(RandomRows(&random, random.Uniform(0, size)), 2);
    const ExpressionPtr condition = i % 2 == 0 ? nullptr : MakeOperation("<", Slot(1), Slot(3));
    for (const JoinKind kind : kAllKinds) {
      // Skip NOT IN with an extra condition: a nested loop cannot separate it from the comparison.
      if (kind == JoinKind::kNullAnti && condition != nullptr) continue;
      const std::string rows = Sorted(runner.Run(NestedLoop(kind, left, right, condition)));
      ASSERT_EQ(Sorted(runner.Run(HashJoin(kind, left, right, condition))), rows);
      if (kind != JoinKind::kInner && kind != JoinKind::kLeft) continue;
      ASSERT_EQ(Sorted(runner.Run(MergeJoin(kind, left, right, condition))), rows);
    }
  }
}

// --- Lookups ---

class LookupJoins : public ::testing::Test {
 protected:
  LookupJoins() : runner_({MakeItems()}) {}

  static Table MakeItems() {
    Table items = MakeTable(1, "items",
                            {MakeColumn("id", kIntegerType), MakeColumn("owner", kIntegerType),
                             MakeColumn("price", kIntegerType)},
                            {0});
    items.indexes.push_back(MakeIndex(2, "items_owner", false, {1}));
    return items;
  }

  const Table& items() const { return *runner_.tables()->FindTable("", "items"); }

  void Insert(const std::vector<Row>& rows) {
    InsertPlan insert{.table = &items(),
                      .rules = *RulesOf(*runner_.tables(), items()),
                      .input = MakeValues(rows, 3)};
    runner_.Run(MakePlan(std::move(insert), {}));
  }

  // Looks up items whose first column in `index` equals the left row's first column.
  PlanPtr Lookup(JoinKind kind, PlanPtr left, size_t index, std::vector<size_t> columns) const {
    LookupJoinPlan join{.kind = kind,
                        .left = std::move(left),
                        .right = {.table = &items(),
                                  .index = &items().indexes[index],
                                  .columns = std::move(columns),
                                  .spans = {{.prefix = {Slot(0)}}}}};
    return MakePlan(std::move(join), TypesOfJoin(kind));
  }

  StatementRunner runner_;
};

TEST_F(LookupJoins, ReadManyKeysInOneCall) {
  std::vector<Row> items;
  std::vector<Row> left;
  for (int64_t i = 0; i < 500; ++i) items.push_back({Datum(2 * i), Datum(i), Datum(i)});
  for (int64_t i = 0; i < 900; ++i) left.push_back(Pair(i % 300, i));
  Insert(items);
  runner_.store().TakeCounts();
  runner_.Run(Lookup(JoinKind::kInner, MakeValues(left, 2), 0, {0, 2}));
  const MemoryRows::Counts counts = runner_.store().TakeCounts();
  EXPECT_EQ(counts.gets, 1);
  EXPECT_EQ(counts.scans, 0);
  EXPECT_EQ(counts.rows, 150) << "each row once";
}

TEST_F(LookupJoins, AgreeWithHashJoins) {
  runtime::Random random(2);
  std::vector<Row> items;
  std::vector<Row> by_owner;
  for (int64_t id = 0; id < 400; ++id) {
    Row pair = RandomRows(&random, 1)[0];
    items.push_back({Datum(id), pair[0], pair[1]});
    by_owner.push_back(std::move(pair));
  }
  Insert(items);
  for (int i = 0; i < 20; ++i) {
    const PlanPtr left = MakeValues(RandomRows(&random, 40), 2);
    for (const JoinKind kind :
         {JoinKind::kInner, JoinKind::kLeft, JoinKind::kSemi, JoinKind::kAnti}) {
      ASSERT_EQ(Sorted(runner_.Run(Lookup(kind, left, 1, {1, 2}))),
                Sorted(runner_.Run(HashJoin(kind, left, MakeValues(by_owner, 2), nullptr))));
    }
  }
}

TEST_F(LookupJoins, ContinueThroughLongRanges) {
  std::vector<Row> items;
  for (int64_t id = 0; id < 6000; ++id) items.push_back({Datum(id), Datum(id % 3), Datum(id)});
  Insert(items);
  const std::vector<Row> left = {Pair(2, 0), Pair(0, 1)};
  std::vector<std::string> expected;
  for (const int64_t owner : {2, 0}) {
    for (int64_t id = owner; id < 6000; id += 3) {
      expected.push_back(absl::StrCat(owner, " ", owner == 2 ? 0 : 1, " ", owner, " ", id));
    }
  }
  EXPECT_EQ(runner_.Run(Lookup(JoinKind::kInner, MakeValues(left, 2), 1, {1, 0})),
            absl::StrJoin(expected, "; "));
}

TEST_F(LookupJoins, KeepTheOrderOfTheLeftRows) {
  Insert({{Datum(int64_t{1}), Datum(int64_t{7}), Datum(int64_t{70})},
          {Datum(int64_t{2}), Datum(int64_t{8}), Datum(int64_t{80})}});
  const PlanPtr left = MakeValues({Pair(8, 0), Pair(9, 1), Pair(7, 2), Pair(8, 3)}, 2);
  EXPECT_EQ(runner_.Run(Lookup(JoinKind::kLeft, left, 1, {1, 2})),
            "8 0 8 80; 9 1 null null; 7 2 7 70; 8 3 8 80");
}

}  // namespace
}  // namespace sql
