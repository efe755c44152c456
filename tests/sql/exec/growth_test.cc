// For each kind of plan step, ten times the input costs about ten times the work. The work includes
// parsing and planning.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <ostream>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/simulated/memory_scratch.h"
#include "sql/engine/catalog/builtins/builtins.h"
#include "sql/engine/exec/spill/workspace.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/explain/explain.h"
#include "sql/engine/plan/system_view.h"
#include "sql/engine/plan/write/reference_planner.h"
#include "sql/engine/syntax/parse.h"
#include "tests/sql/exec/statement_runner.h"
#include "tests/sql/exec/work_meter.h"

namespace sql {
namespace {

template <typename Step, size_t Index = 0>
constexpr size_t KindOfStep() {
  if constexpr (std::is_same_v<Step, std::variant_alternative_t<Index, Plan::Node>>) {
    return Index;
  } else {
    return KindOfStep<Step, Index + 1>();
  }
}

// In a statement, @ is the size. The text between << and >> is repeated as many times, with # for
// the number of the repetition and ^ for the number before. The parameter $1 is a JSON array of as
// many objects.
struct GrowthCase {
  size_t step;  // The plan must have a step of this kind.
  const char* name;
  const char* statement;
  int size = 200;
};

void PrintTo(const GrowthCase& growth, std::ostream* out) { *out << growth.name; }

constexpr GrowthCase kGrowthCases[] = {
    {KindOfStep<ValuesPlan>(), "Values", "select sum(a) from (values (0)<<, (#)>>) v (a)"},
    {KindOfStep<ScanPlan>(), "Scan", "select * from items"},
    {KindOfStep<ScanPlan>(), "ListOfKeys", "select * from items where id in (0<<, #>>)"},
    {KindOfStep<ScanPlan>(), "ListOfValues", "select * from items where n in (0<<, #>>)"},
    {KindOfStep<ScanPlan>(), "ArrayOfValues", "select * from items where n = any ('{0<<,#>>}')"},
    {KindOfStep<SystemViewPlan>(), "SystemView",
     "select (select count(*) from listing l where l.id = items.n) from items"},
    {KindOfStep<FunctionScanPlan>(), "Series", "select * from generate_series(1, @)"},
    {KindOfStep<FunctionScanPlan>(), "Unnest", "select unnest(array_agg(id)) from items"},
    {KindOfStep<FilterPlan>(), "Filter", "select * from generate_series(1, @) g where g % 2 = 0"},
    {KindOfStep<ProjectPlan>(), "ManyColumns", "select 0<<, a + #>> from (values (1), (2)) v (a)",
     100},
    {KindOfStep<ProjectPlan>(), "Subscripts",
     "select a[id], $1::jsonb -> id from items, (select array_agg(n) a from items) whole"},
    {KindOfStep<SortPlan>(), "Sort", "select * from items order by -n"},
    {KindOfStep<SortPlan>(), "SortBesideDocument",
     "select d -> 0, e from (select $1::jsonb d offset 0) o, jsonb_array_elements(d) e order by e"},
    {KindOfStep<LimitPlan>(), "Limit", "select * from items order by -n limit @ / 2 offset @ / 4"},
    {KindOfStep<LimitPlan>(), "Ties",
     "select * from items order by n / @ fetch first row with ties"},
    {KindOfStep<LockRowsPlan>(), "LockRows", "select * from items for update skip locked"},
    {KindOfStep<DistinctPlan>(), "Distinct", "select distinct n from items", 300},
    {KindOfStep<AggregatePlan>(), "Groups", "select count(distinct id) from items group by n / 2",
     1000},
    {KindOfStep<AggregatePlan>(), "GroupsByDocument",
     "select count(*) from (select $1::jsonb d offset 0) o, jsonb_array_elements(d) group by d"},
    {KindOfStep<AggregatePlan>(), "Collecting",
     "select string_agg(n::text, ',' order by n), array_agg(n), jsonb_agg(n) from items"},
    {KindOfStep<AggregatePlan>(), "GroupingSets",
     "select sum(id) from items group by cube (n / 2, id)"},
    {KindOfStep<AggregatePlan>(), "OrderedSets",
     "select percentile_cont(0.5) within group (order by n), mode() within group (order by n), "
     "dense_rank(@) within group (order by n) from items"},
    {KindOfStep<WindowPlan>(), "Ranks",
     "select rank() over w, lag(id, @ / 2) over w from items "
     "window w as (order by n / (@ / 4))"},
    {KindOfStep<WindowPlan>(), "MovingFrame",
     "select sum(n) over w, max(n) over w, stddev(n) over w, avg(n::float8) over w from items "
     "window w as (order by n rows @ / 4 preceding)"},
    {KindOfStep<WindowPlan>(), "ShrinkingFrame",
     "select min(n) filter (where id > 5) over (order by n rows between current row and unbounded "
     "following) from items"},
    {KindOfStep<WindowPlan>(), "RangeFrame",
     "select sum(n) over (order by n range @ / 4 preceding exclude current row) from items"},
    {KindOfStep<WindowPlan>(), "GroupsFrame",
     "select sum(n) over w, last_value(n) over w from items window w as (order by n / (@ / 8) "
     "groups between 2 preceding and 1 following exclude ties)"},
    {KindOfStep<AppendPlan>(), "ManyInputs", "select 0<< union all select #>>", 30},
    {KindOfStep<AppendPlan>(), "MergedInputs",
     "select id from items union all select id from items order by id"},
    {KindOfStep<SetOperationPlan>(), "Except",
     "select n / 2 from items except all select id from items"},
    {KindOfStep<HashJoinPlan>(), "HashJoin",
     "select * from items a full join items b on a.n = b.n"},
    {KindOfStep<HashJoinPlan>(), "NotIn",
     "select * from items where n not in (select -n from items)"},
    {KindOfStep<MergeJoinPlan>(), "MergeJoin",
     "select * from items a join items b using (id) order by id"},
    {KindOfStep<NestedLoopPlan>(), "NestedLoopBesideDocument",
     "select d -> id from items left join (select $1::jsonb d offset 0) o on d -> id is not null"},
    {KindOfStep<LookupJoinPlan>(), "LookupJoin",
     "select * from generate_series(1, @) g join items on id = g"},
    {KindOfStep<SubqueryPlan>(), "Subquery",
     "select (select id from items b where b.n = a.id) from items a"},
    {KindOfStep<SubqueryPlan>(), "UncorrelatedInnerSubquery",
     "select (select (select max(n) from items) + a.id) from items a"},
    {KindOfStep<LateralJoinPlan>(), "ElementsOfDocument",
     "select sum((e ->> 'a')::int) from (select $1::jsonb d offset 0) o, jsonb_array_elements(d) "
     "e"},
    {KindOfStep<LateralJoinPlan>(), "LookupsInSubquery",
     "select * from generate_series(1, @) g join (table items union all table items) u on id = g"},
    {KindOfStep<RecursionPlan>(), "Recursion",
     "with recursive r (i) as (select 1 union select i + 1 from r where i < @) table r"},
    {KindOfStep<WorkingTablePlan>(), "WalkOverDocument",
     "with recursive r (i, d) as (select 0, $1::jsonb union all select i + 1, d from r "
     "where d -> i is not null) select max(i) from r"},
    {KindOfStep<CommonTablePlan>(), "ChainOfQueries",
     "with s0 as (select 1 n)<<, s# as (select a.n from s^ a, s^ b)>> table s@", 10},
    {KindOfStep<CommonTablePlan>(), "SearchOfSharedQuery",
     "with c as (table items) select (select id from c b where b.n = a.id) from c a"},
    {KindOfStep<WithPlan>(), "ChainOfCorrelatedQueries",
     "select (with s0 as (select v.n)<<, s# as (select a.n from s^ a, s^ b)>> table s@) "
     "from (values (1), (2)) v (n)",
     10},
    {KindOfStep<InsertPlan>(), "Insert", "insert into parts values (0, 1)<<, (-#, #)>>"},
    {KindOfStep<InsertPlan>(), "Upsert",
     "insert into items select g * 2, 0 from generate_series(1, @) g on conflict (id) "
     "do update set id = -excluded.id"},
    {KindOfStep<UpdatePlan>(), "CascadingUpdate", "update items set id = id + 1"},
    {KindOfStep<DeletePlan>(), "CascadingDelete", "delete from items"},
    {KindOfStep<MergePlan>(), "Merge",
     "merge into items using generate_series(2, 2 * @, 2) g on id = g "
     "when matched and g % 4 = 0 then delete when matched then update set id = -g "
     "when not matched then insert values (g, g)"},
};

std::vector<Table> GrowthTables() {
  const Table items =
      MakeTable(1, "items", {MakeColumn("id", kIntegerType), MakeColumn("n", kIntegerType)}, {0});
  Table parts = MakeTable(2, "parts",
                          {MakeColumn("id", kIntegerType), MakeColumn("item", kIntegerType)}, {0});
  parts.indexes.push_back(MakeIndex(2, "parts_item", false, {1}));
  parts.foreign_keys.push_back({.name = "parts_item_fkey",
                                .columns = {parts.columns[1].id},
                                .referenced_table = items.id,
                                .referenced_columns = {items.columns[0].id},
                                .on_update = ForeignKey::Action::kCascade,
                                .on_delete = ForeignKey::Action::kCascade});
  Table listing = MakeTable(3, "listing", items.columns, {0});
  listing.kind = Table::Kind::kSystemView;
  listing.indexes.clear();
  return {items, parts, listing};
}

std::string StatementOfSize(const std::string& pattern, int size) {
  std::string text = absl::StrReplaceAll(pattern, {{"@", absl::StrCat(size)}});
  const size_t begin = text.find("<<");
  if (begin == std::string::npos) return text;
  const size_t end = text.find(">>", begin);
  const std::string part = text.substr(begin + 2, end - begin - 2);
  std::string parts;
  for (int i = 1; i <= size; ++i)
    parts += absl::StrReplaceAll(part, {{"#", absl::StrCat(i)}, {"^", absl::StrCat(i - 1)}});
  return text.replace(begin, end + 2 - begin, parts);
}

class GrowthTest : public testing::TestWithParam<GrowthCase> {
 protected:
  static CountedWork WorkAt(int size, size_t work_mem) {
    simulated::MemoryScratch scratch;
    Workspace workspace(size_t{1} << 30, &scratch);
    const SystemView listing{};
    const Builtins builtins{.view_records = {{TableId(3), &listing}}};
    StatementRunner runner(GrowthTables(), &builtins);
    runner.set_limits({.workspace = &workspace, .work_mem = work_mem});
    const std::string statement = StatementOfSize(GetParam().statement, size);
    runner.Run(StatementOfSize("insert into items select g, g from generate_series(1, @) g", size));
    if (GetParam().step >= KindOfStep<InsertPlan>()) runner.Run("insert into parts table items");
    runner.set_view_rows(*runner.Rows(runner.PlanOf("table items"), {}));
    const Row document =
        runner.Rows(runner.PlanOf("select jsonb_agg(jsonb_build_object('a', id)) from items"), {})
            ->front();

    WorkMeter meter;
    const PlannedStatement planned = runner.PlanOf(statement);
    EXPECT_EQ(runner.Rows(planned, document).status(), absl::OkStatus());
    const CountedWork work = meter.work();

    std::set<size_t> steps;
    Explain(planned, [&](const ExplainedStep& step) {
      if (step.plan != nullptr && !step.is_fallback) steps.insert(step.plan->node.index());
      return StepNumbers();
    });
    EXPECT_TRUE(steps.contains(GetParam().step)) << "the plan lacks the step";
    return work;
  }

  static void ExpectLinear(size_t work_mem) {
    // This leaves room for a sort's logarithm and for arrays that double. A square would give 100.
    constexpr uint64_t kFactorMax = 25;
    const CountedWork small = WorkAt(GetParam().size, work_mem);
    const CountedWork large = WorkAt(10 * GetParam().size, work_mem);
    EXPECT_LE(large.checks, kFactorMax * std::max<uint64_t>(small.checks, GetParam().size));
    EXPECT_LE(large.allocated_bytes, kFactorMax * small.allocated_bytes);
    EXPECT_GT(large.allocated_bytes, small.allocated_bytes) << "the size has no effect";
  }
};

TEST_P(GrowthTest, IsLinearInMemory) { ExpectLinear(size_t{64} << 20); }
// Both sizes spill.
TEST_P(GrowthTest, IsLinearOnDisk) { ExpectLinear(size_t{8} << 10); }

INSTANTIATE_TEST_SUITE_P(Steps, GrowthTest, testing::ValuesIn(kGrowthCases),
                         [](const auto& test) { return test.param.name; });

// Reports an interrupt from a given check on.
class LateInterrupt final : public runtime::Pacer {
 public:
  explicit LateInterrupt(int checks) : checks_left_(checks) {}
  ~LateInterrupt() = default;

  bool Interrupted() override { return checks_left_-- <= 0; }
  absl::Status Reason() override { return absl::CancelledError("interrupted"); }
  int checks_since() const { return -checks_left_; }

 private:
  int checks_left_;
};

// Views and NOT MATERIALIZED queries that each use the one before twice do grow exponentially.
TEST(ExponentialPlan, StopsSoonAfterAnInterrupt) {
  const StatementRunner runner(GrowthTables());
  const auto parsed = syntax::Parse(
      StatementOfSize("with s0 as not materialized (table items)<<, s# as not materialized "
                      "(select a.id, b.n from s^ a join s^ b on a.n = b.id)>> table s@",
                      5));
  ASSERT_TRUE(parsed.ok());
  int stops = 0;
  for (int checks = 0;; checks += 1 + checks / 4, ++stops) {
    LateInterrupt interrupt(checks);
    const absl::Status status = PlanStatement(parsed->front(), runner.tables(), {}).status();
    if (status.ok()) break;
    EXPECT_EQ(status.message(), "interrupted") << checks;
    EXPECT_LT(interrupt.checks_since(), 32) << checks;
  }
  EXPECT_GT(stops, 20);
}

// A kept plan serves all sessions, and after some checks the planner stops early without an error.
TEST(ForeignKeyPlan, IsNotKeptAfterAnInterrupt) {
  const StatementRunner runner(GrowthTables());
  const Catalog& catalog = runner.catalog();
  const BoundReference& reference =
      RulesOf(catalog, *catalog.FindTable(TableId(1))).value()->children.at(0);
  int checks = 0;
  for (;; ++checks) {
    LateInterrupt interrupt(checks);
    const absl::Status status = PlanChildSearch(catalog, reference).status();
    if (interrupt.checks_since() <= 0) break;
    ASSERT_EQ(status.message(), "interrupted") << checks;
    ASSERT_EQ(reference.search, nullptr) << checks;
  }
  EXPECT_GT(checks, 0);
  EXPECT_NE(reference.search, nullptr);
}

constexpr bool EachStepHasAGrowthCase() {
  for (size_t step = 0; step < std::variant_size_v<Plan::Node>; ++step) {
    if (std::ranges::count(kGrowthCases, step, &GrowthCase::step) == 0) return false;
  }
  return true;
}
static_assert(EachStepHasAGrowthCase(), "a new kind of plan step needs a case in kGrowthCases");

}  // namespace
}  // namespace sql
