// Compares aggregates over columns with accumulators that get one row after the other.
#include "sql/engine/expression/batches/group_states.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "sql/engine/expression/batches/simd_loops.h"
#include "sql/engine/expression/function_library.h"
#include "tests/sql/expression/column_drawer.h"
#include "tests/trials.h"

namespace sql {
namespace {

// All aggregates with loops, and some without.
std::vector<const Function*> DrawnAggregates() {
  std::vector<const Function*> aggregates;
  for (const char* name : {"count", "sum", "avg", "min", "max", "bool_and", "bool_or", "bit_xor",
                           "string_agg", "array_agg", "var_pop"}) {
    for (const Function* const aggregate : CoreFunctions().Named("pg_catalog", name)) {
      if (aggregate->name == "count" || std::ranges::all_of(aggregate->arguments, IsDrawnType))
        aggregates.push_back(aggregate);
    }
  }
  return aggregates;
}

std::string ShownResult(const absl::StatusOr<Datum>& result) {
  return result.ok() ? Exactly(*result) : result.status().ToString();
}

class GroupStatesWalk {
 public:
  GroupStatesWalk(const Function* aggregate, uint64_t seed)
      : aggregate_(*aggregate), draw_(seed), states_(GroupStates::Of(aggregate)) {}

  // Returns false after a row has failed.
  bool AddBatch() {
    states_->Grow(states_->size() + 1 + draw_.Below(3));
    while (model_.size() < states_->size()) model_.push_back(aggregate_.accumulate());
    const size_t size = draw_.RowCount();
    std::vector<Row> values;
    std::vector<ColumnValuesPtr> columns;
    for (const Type& argument : aggregate_.arguments) {
      const Type type = IsDrawnType(argument) ? argument : draw_.OneOf(DrawnTypes());
      columns.push_back(draw_.Hold(type, values.emplace_back(draw_.Values(type, size))));
    }
    const bool has_one_group = draw_.Chance(0.5);
    std::vector<uint32_t> groups(draw_.Chance(0.8) ? size : draw_.Below(size));
    for (uint32_t& group : groups) group = has_one_group ? 0 : draw_.Below(model_.size());
    const AddedRows added = has_one_group ? states_->AddColumnsTo(0, columns, groups.size())
                                          : states_->AddColumns(columns, groups);
    AddedRows expected;
    for (; expected.rows < groups.size(); ++expected.rows) {
      Row arguments;
      for (const Row& column : values) arguments.push_back(column[expected.rows]);
      expected.error = model_[groups[expected.rows]]->Add(arguments);
      if (!expected.error.ok()) break;
    }
    EXPECT_EQ(added.rows, expected.rows);
    EXPECT_EQ(added.error, expected.error);
    return expected.error.ok();
  }

  // Adds the state of the last group to the first. Returns false if that fails.
  bool MergeGroups() {
    if (states_->saved_values(0) == 0) return true;
    Row saved, expected;
    states_->Save(model_.size() - 1, &saved);
    model_.back()->Save(&expected);
    EXPECT_EQ(Exactly(saved), Exactly(expected));
    const absl::Status merged = model_[0]->Merge(expected);
    EXPECT_EQ(states_->Merge(0, saved), merged);
    return merged.ok();
  }

  void CompareResults() {
    size_t bytes = 0;
    for (const auto& state : model_) bytes += state->bytes();
    EXPECT_GE(states_->bytes(), bytes);
    EXPECT_LE(states_->bytes(), bytes + (model_.size() * sizeof(void*)));
    for (size_t group = 0; group < model_.size(); ++group)
      EXPECT_EQ(ShownResult(states_->Finish(group)), ShownResult(model_[group]->Finish()));
  }

 private:
  const Function& aggregate_;
  ColumnDrawer draw_;
  const std::unique_ptr<GroupStates> states_;
  std::vector<std::unique_ptr<Accumulator>> model_;
};

TEST(GroupStatesTest, EndAsIfTheyHadGotSingleRows) {
  for (const Function* const aggregate : DrawnAggregates()) {
    const bool of_numerics = aggregate->arguments == std::vector{kNumericType};
    for (uint64_t seed = 1; seed <= tests::Trials(of_numerics ? 100 : 20); ++seed) {
      SCOPED_TRACE(testing::Message() << aggregate->name << aggregate->oid << ", seed " << seed);
      std::optional<simd::BasicInstructionsOnly> basic;
      if (seed % 2 == 0) basic.emplace();
      GroupStatesWalk walk(aggregate, seed);
      if (walk.AddBatch() && walk.AddBatch() && walk.MergeGroups() && walk.AddBatch())
        walk.CompareResults();
      if (HasFailure()) return;
    }
  }
}

TEST(GroupStatesTest, EachAggregateWithLoopsHasACase) {
  const std::vector<const Function*> drawn = DrawnAggregates();
  for (const PackedStatesEntry& entry : PackedAggregates()) {
    const auto has_body = [&entry](const Function* aggregate) {
      return std::get<AggregateBody>(aggregate->body) == entry.body;
    };
    EXPECT_TRUE(std::ranges::any_of(drawn, has_body)) << &entry - PackedAggregates().data();
  }
}

TEST(GroupStatesTest, SumNumericsBeyond64Bits) {
  const auto sums = CoreFunctions().Named("pg_catalog", "sum");
  const auto states = GroupStates::Of(*std::ranges::find_if(
      sums, [](const Function* sum) { return sum->arguments[0] == kNumericType; }));
  states->Grow(2);
  const ColumnValuesPtr values =
      ShareColumn(ColumnValues::OfDecimals(std::vector<int64_t>(1000, INT64_MIN), 2));
  EXPECT_EQ(states->AddColumnsTo(0, {values}, 1000).rows, 1000);
  EXPECT_EQ(states->AddColumns({values}, std::vector<uint32_t>(1000, 1)).rows, 1000);
  EXPECT_EQ(ShownResult(states->Finish(0)), "numeric -92233720368547758080.00");
  EXPECT_EQ(ShownResult(states->Finish(1)), "numeric -92233720368547758080.00");
}

}  // namespace
}  // namespace sql
