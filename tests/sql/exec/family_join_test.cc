// Joins of interleaved tables at the shards give the results of the same tables without
// interleaving.
#include "sql/engine/plan/family_join.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "tests/sql/exec/statement_runner.h"

namespace sql {
namespace {

enum class FamilyForm : uint8_t { kSingly, kInBlocks, kPartlyOverwritten };

std::vector<Table> FamilyTables(bool interleaved) {
  std::vector<Table> tables = {
      MakeTable(1, "buyers",
                {MakeColumn("land", kTextType), MakeColumn("id", kIntegerType),
                 MakeColumn("note", kTextType), MakeColumn("rank", kIntegerType)},
                {1}),
      MakeTable(2, "sales",
                {MakeColumn("amount", kIntegerType), MakeColumn("buyer", kIntegerType),
                 MakeColumn("code", kTextType)},
                {1, 2}),
      MakeTable(3, "lines",
                {MakeColumn("buyer", kIntegerType), MakeColumn("code", kTextType),
                 MakeColumn("line", kIntegerType)},
                {0, 1, 2})};
  if (interleaved) {
    tables[1].interleave_in = TableId(1);
    tables[2].interleave_in = TableId(2);
  }
  return tables;
}

// Every ninth buyer is missing, and those above 300 have no sales. The first page ends among the
// many sales of buyer 100. Two buyers are very wide.
std::unique_ptr<StatementRunner> LoadFamilies(bool interleaved, FamilyForm form) {
  auto runner = std::make_unique<StatementRunner>(FamilyTables(interleaved));
  const auto run = [&](const char* statement) {
    const std::string result = runner->Run(statement);
    CHECK(result.starts_with("(")) << result;
  };
  run("insert into buyers select nullif('l' || k % 5, 'l4'), k, "
      "case when k in (7, 200) then repeat('x', 5000) else 'n' || k % 3 end, k / 40 "
      "from generate_series(1, 320) k where k % 9 > 0");
  run("insert into sales select nullif(k % 17, 3), k % 300 + 1, 'c' || k "
      "from generate_series(1, 1500) k");
  run("insert into sales select k % 7, 100, 'd' || k from generate_series(1, 400) k");
  run("insert into lines select k % 300 + 1, 'c' || k, n "
      "from generate_series(3, 1600, 5) k, generate_series(1, 2) n");
  if (form != FamilyForm::kSingly) runner->store().PutIntoBlocks(130);
  if (form != FamilyForm::kPartlyOverwritten) return runner;
  run("update buyers set rank = rank where id % 4 = 0");
  run("update sales set amount = amount where amount = 5");
  return runner;
}

class FamilyJoins : public testing::TestWithParam<FamilyForm> {
 protected:
  FamilyJoins() : runner_(LoadFamilies(true, GetParam())) {}

  // `@` stands for the buyers joined with their sales. Returns the bytes that left the shards.
  size_t Check(const std::string& pattern, const std::string& start = "") {
    static StatementRunner* const plain = LoadFamilies(false, FamilyForm::kSingly).release();
    const std::string query =
        absl::StrReplaceAll(pattern, {{"@", "buyers join sales on id = buyer"}});
    const std::string expected = plain->Run(query);
    EXPECT_THAT(expected, testing::StartsWith(start)) << query;
    EXPECT_EQ(testing::Value(expected, testing::ContainsRegex("^[0-9A-Z]{5} [a-z]{2}")),
              !start.empty())
        << query << ": " << expected;
    runner_->store().TakeProgramBytes();
    runner_->store().TakeCounts();
    EXPECT_EQ(runner_->Run(query), expected) << query;
    return runner_->store().TakeProgramBytes();
  }
  // For a query that ends with its aggregate.
  bool JoinsAtShards(const std::string& pattern) const {
    const PlannedStatement planned =
        runner_->PlanOf(absl::StrReplaceAll(pattern, {{"@", "buyers join sales on id = buyer"}}));
    const Plan* top = planned.plan.get();
    if (const auto* const project = std::get_if<ProjectPlan>(&top->node))
      top = project->input.get();
    const auto* const sums = std::get_if<AggregatePlan>(&top->node);
    if (sums == nullptr || !sums->at_shards) return false;
    if (const auto* const hash = std::get_if<HashJoinPlan>(&sums->input->node))
      return AsFamilyJoin(*hash).has_value();
    const auto* const merge = std::get_if<MergeJoinPlan>(&sums->input->node);
    return merge != nullptr && AsFamilyJoin(*merge).has_value();
  }
  // The join must pass the keys only once.
  void CheckOnePass(const std::string& pattern) {
    Check(pattern);
    EXPECT_LE(runner_->store().TakeCounts().rows, runner_->store().all().size() + 4) << pattern;
  }

  const std::unique_ptr<StatementRunner> runner_;
};

TEST_P(FamilyJoins, SumInOnePass) {
  for (const char* const query : {
           "select count(*), sum(amount), sum(rank) from @",
           "select count(*), max(land) from sales join buyers on buyer = id",
           "select land, sum(amount * rank), min(code) from @ group by 1 order by 1",
           "select id, count(*) from @ group by id order by 2 desc, 1 limit 30",
           "select length(note), amount, count(*) from @ group by note, 2 order by 1, 2, 3",
           "select count(*), sum(id) from @ and amount > rank",
           "select count(*), sum(line * amount) from sales join lines using (buyer, code)",
       }) {
    CheckOnePass(query);
  }
}

TEST_P(FamilyJoins, ApplyTheConditionsOfBothTables) {
  const std::string query = "select count(*), sum(amount), max(note) from @ where ";
  for (const char* const condition :
       {"land <> 'l0'", "land is null", "rank = 2", "rank > 99", "rank <> 2 and amount <> 5",
        "id > 100", "id <= 100", "id between 95 and 250 and buyer < 201", "id < 50 or id > 290",
        "id < 9 and buyer > 19"}) {
    Check(query + condition);
    EXPECT_TRUE(JoinsAtShards(query + condition)) << condition;
  }
  for (const char* const condition : {"buyer = 100", "buyer in (7, 9)", "10 / (rank + 1) > 2"}) {
    Check(query + condition);
    EXPECT_FALSE(JoinsAtShards(query + condition)) << condition;
  }
}

TEST_P(FamilyJoins, APageMayBeginAnywhere) {
  for (int first = 2; first < 100; first += 17)
    CheckOnePass(absl::StrCat("select count(*), sum(rank * amount) from @ where id > ", first));
  // The parent of a page's first rows is missing.
  runner_->Run("delete from buyers where id = 100");
  runner_->store().TakeCounts();
  EXPECT_EQ(runner_->Run("select count(*) from buyers join sales on id = buyer"), "1330");
  EXPECT_GT(runner_->store().TakeCounts().gets, 0U);
}

TEST_P(FamilyJoins, OtherJoinsKeepTheirMeaning) {
  for (const char* const query : {
           "select count(*), count(code) from buyers left join sales on id = buyer",
           "select count(*), count(id) from sales left join buyers on id = buyer",
           "select count(*) from buyers join sales on rank = buyer",
           "select count(*) from buyers join sales on id = amount",
           "select count(*) from sales join lines using (buyer)",
           "select count(*), sum(rank) from buyers join lines on id = buyer",
           ("select s, count(*) from @ join generate_series(1, 4) s on s = amount + rank "
            "group by 1 order by 1"),
       }) {
    Check(query);
  }
  Check("select sum(1 / (amount - rank)) from @", "22012");
}

TEST_P(FamilyJoins, FewBytesLeaveTheShards) {
  const size_t bytes = Check("select sum(amount * rank) from @ where id > 100");
  EXPECT_GT(bytes, 0U);
  EXPECT_LT(bytes, 200U);
}

TEST_P(FamilyJoins, CountTheRowsOfEachStep) {
  std::vector<StepFigures> figures;
  runner_->set_figures(&figures);
  const PlannedStatement planned =
      runner_->PlanOf("select count(*) from buyers join sales on id = buyer");
  EXPECT_EQ(runner_->Run(planned), "1735");
  std::vector<uint64_t> rows;
  rows.reserve(figures.size());
  for (const StepFigures& step : figures) rows.push_back(step.rows);
  EXPECT_THAT(rows, testing::IsSupersetOf({285U, 1900U, 1735U}));
}

INSTANTIATE_TEST_SUITE_P(Rows, FamilyJoins,
                         testing::Values(FamilyForm::kSingly, FamilyForm::kInBlocks,
                                         FamilyForm::kPartlyOverwritten));

}  // namespace
}  // namespace sql
