// Compares the evaluation of batches with the row evaluator.
#include "sql/engine/expression/batches/batch_expressions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/expression/array_search.h"
#include "sql/engine/expression/batches/batch_run.h"
#include "sql/engine/expression/batches/function_loop.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/patterns/like.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "tests/runtime/inline_executor.h"
#include "tests/sql/expression/column_drawer.h"
#include "tests/sql/expression/sql_reader.h"
#include "tests/trials.h"

namespace sql {
namespace {

using DrawnFunctions = std::vector<const Function*>;

// The functions on drawn types that have a loop, and some that have none.
const DrawnFunctions& FunctionsToDraw() {
  static const auto* const functions = [] {
    DrawnFunctions all(CoreFunctions().operators().begin(), CoreFunctions().operators().end());
    std::ranges::copy(CoreFunctions().numbered(), std::back_inserter(all));
    for (const Type& from : DrawnTypes()) {
      for (const Type& to : DrawnTypes()) all.push_back(FindCast(from, to).function);
    }
    const std::set<std::string> others = {"upper", "greatest", "round", "sqrt", "date_trunc"};
    std::erase_if(all, [&](const Function* one) {
      return one == nullptr || !IsDrawnType(one->result) ||
             !std::ranges::all_of(one->arguments, IsDrawnType) ||
             (FindLoop(*one) == nullptr && !others.contains(one->name));
    });
    return new DrawnFunctions(std::move(all));
  }();
  return *functions;
}

bool NamesTimeField(const Function& function) {
  return function.name == "extract" || function.name.starts_with("date_");
}

Datum DrawTimeField(ColumnDrawer* draw) {
  constexpr const char* kFields[] = {"year",  "year",   "month", "dow",      "hour",
                                     "epoch", "second", "week",  "timezone", "julian"};
  return Datum(draw->OneOf(kFields));
}

// Draws expressions over rows that have two columns of each drawn type. The parameters and the
// variables have the same types.
class ExpressionDrawer {
 public:
  explicit ExpressionDrawer(ColumnDrawer* draw) : draw_(*draw) {}

  static size_t Width() { return 2 * DrawnTypes().size(); }
  static const Type& TypeAt(size_t slot) { return DrawnTypes()[slot / 2]; }
  Type AnyType() { return draw_.Chance(0.25) ? kNumericType : draw_.OneOf(DrawnTypes()); }

  ExpressionPtr Draw(const Type& type, int depth) {
    if (depth == 0 || draw_.Chance(0.1)) return Leaf(type, /*is_fixed=*/draw_.Chance(0.25));
    if (type == kBooleanType && draw_.Chance(0.5)) return Condition(depth - 1);
    if (type.id == TypeId::kBpchar || type.id == TypeId::kInterval || draw_.Chance(0.25))
      return Choice(type, depth - 1);
    const Function* const function =
        Choose([&](const Function& one) { return one.result == type; });
    Call call{.function = function, .arguments = {}};
    for (const Type& argument : function->arguments)
      call.arguments.push_back(Draw(argument, depth - 1));
    if (NamesTimeField(*function))
      call.arguments[0] = MakeConstant(kTextType, DrawTimeField(&draw_));
    return MakeExpression(type, std::move(call), draw_.Chance(0.2) ? depth : -1);
  }

 private:
  template <typename Test>
  const Function* Choose(const Test& fits) {
    while (true) {
      const Function* const function = draw_.OneOf(FunctionsToDraw());
      if (fits(*function)) return function;
    }
  }

  ExpressionPtr Leaf(const Type& type, bool is_fixed) {
    const size_t slot =
        (2 * (std::ranges::find(DrawnTypes(), type) - DrawnTypes().begin())) + draw_.Below(2);
    if (is_fixed && draw_.Chance(0.8)) return MakeConstant(type, draw_.Value(type));
    if (is_fixed && draw_.Chance(0.5)) return MakeExpression(type, ParameterRef{slot});
    if (is_fixed) return MakeExpression(type, VariableRef{slot});
    for (const ExpressionPtr& operand : operands_) {
      if (operand->type == type && draw_.Chance(0.7)) return operand;
    }
    return MakeColumnRef(type, slot, "c" + std::to_string(slot));
  }

  std::vector<ExpressionPtr> Several(const Type& type, int depth) {
    std::vector<ExpressionPtr> parts(2 + draw_.Below(2));
    for (ExpressionPtr& part : parts) part = Draw(type, depth);
    return parts;
  }

  ExpressionPtr Choice(const Type& type, int depth) {
    if (draw_.Chance(0.3)) return MakeExpression(type, CoalesceExpression{Several(type, depth)});
    if (draw_.Chance(0.6)) {
      CaseExpression choice{.whens = {}, .otherwise = Draw(type, depth)};
      choice.whens.resize(1 + draw_.Below(2));
      for (auto& when : choice.whens) when = {Draw(kBooleanType, depth), Draw(type, depth)};
      return MakeExpression(type, std::move(choice));
    }
    LetExpression let{.id = NewExpressionId(),
                      .operand = Draw(draw_.Chance(0.7) ? type : AnyType(), depth)};
    operands_.push_back(MakeExpression(let.operand->type, OperandRef{let.id}));
    let.body = Draw(type, depth);
    operands_.pop_back();
    return MakeExpression(type, std::move(let));
  }

  ExpressionPtr Condition(int depth) {
    const auto boolean = [](Expression::Node node) {
      return MakeExpression(kBooleanType, std::move(node));
    };
    const size_t kind = draw_.Below(8);
    if (kind <= 1) return boolean(AndExpression{Several(kBooleanType, depth)});
    if (kind == 2) return boolean(OrExpression{Several(kBooleanType, depth)});
    if (kind == 3) return boolean(NotExpression{Draw(kBooleanType, depth)});
    if (kind == 4) return boolean(IsNullExpression{Draw(AnyType(), depth)});
    const Type type = AnyType();
    const bool is_in = kind <= 6;
    const Function* const function = Choose([&](const Function& one) {
      return one.comparison != Comparison::kNone && one.arguments[0] == type &&
             (!is_in || one.comparison == Comparison::kEqual);
    });
    const Type& element = function->arguments[1];
    std::vector<ExpressionPtr> values(draw_.Below(14));
    for (ExpressionPtr& value : values) value = Leaf(element, /*is_fixed=*/true);
    if (draw_.Chance(0.3)) values = Several(element, std::min(depth, 1));
    if (is_in) return boolean(InExpression{function, Draw(type, depth), values});
    ExpressionPtr array = Fold(MakeExpression(ArrayTypeOf(element), ArrayExpression{values}));
    if (draw_.Chance(0.05)) array = MakeConstant(array->type, Datum());
    const bool all = (function->comparison == Comparison::kNotEqual) == draw_.Chance(0.8);
    return boolean(ArrayComparisonExpression{function, all, Draw(type, depth), array});
  }

  ColumnDrawer& draw_;
  std::vector<ExpressionPtr> operands_;  // The shared operands in scope.
};

// A batch, the same as rows, and all else that expressions read.
class DrawnBatch {
 public:
  // Only the columns in `slots` have values.
  DrawnBatch(ColumnDrawer* draw, const std::vector<size_t>& slots, const SessionFacts* session)
      : rows_(draw->RowCount(), Row(ExpressionDrawer::Width())),
        batch_{.size = rows_.size(), .selected = draw->SomeRows(rows_.size())},
        in_{.parameters = &fixed_, .variables = &fixed_, .session = session} {
    if (draw->Chance(0.5)) in_.arrays = &arrays_;
    batch_.columns.resize(ExpressionDrawer::Width());
    for (size_t slot = 0; slot < ExpressionDrawer::Width(); ++slot)
      fixed_.push_back(draw->Value(ExpressionDrawer::TypeAt(slot)));
    for (const size_t slot : slots) {
      const Row values = draw->Values(ExpressionDrawer::TypeAt(slot), rows_.size());
      for (size_t row = 0; row < rows_.size(); ++row) rows_[row][slot] = values[row];
      batch_.columns[slot] = draw->Hold(ExpressionDrawer::TypeAt(slot), values);
    }
  }

  // These two return whether a row fails.
  bool CompareFilter(const ExpressionPtr& condition, const BatchFilter& filter) const {
    absl::Status error;
    Selection before_error, kept, failed;
    for (const uint32_t row : batch_.selected) {
      const absl::StatusOr<bool> holds = Holds(*condition, OnRow(row));
      error.Update(holds.status());
      if (error.ok() && *holds) before_error.push_back(row);
      if (holds.value_or(true)) kept.push_back(row);
      if (!holds.ok()) failed.push_back(row);
    }
    ColumnBatch strict = batch_, lenient = batch_;
    EXPECT_EQ(filter.Narrow(in_, &strict), error);
    EXPECT_EQ(strict.selected, before_error);
    const simd::BasicInstructionsOnly basic;
    EXPECT_EQ(filter.NarrowDespiteErrors(in_, &lenient), failed);
    EXPECT_EQ(lenient.selected, kept);
    return !error.ok();
  }
  bool CompareValues(const std::vector<ExpressionPtr>& list,
                     const BatchProjection& projection) const {
    absl::Status error;
    std::vector<Row> expected(list.size());
    for (size_t i = 0; i < batch_.selected.size() && error.ok(); ++i) {
      RowEvaluator evaluator(&list, OnRow(batch_.selected[i]));
      EXPECT_TRUE(evaluator.Run());
      const absl::StatusOr<Row> values = evaluator.TakeRow();
      error = values.status();
      for (size_t k = 0; k < list.size() && error.ok(); ++k) expected[k].push_back((*values)[k]);
    }
    std::optional<simd::BasicInstructionsOnly> basic;
    for (int round = 0; round < 2; ++round, basic.emplace()) {
      const ComputedColumns computed = projection.Compute(in_, batch_, batch_.selected);
      EXPECT_EQ(computed.error, error);
      EXPECT_EQ(computed.rows, expected[0].size());
      for (size_t k = 0; k < list.size(); ++k)
        EXPECT_EQ(Exactly(*computed.columns[k]), Exactly(expected[k]));
    }
    return !error.ok();
  }

 private:
  Evaluation OnRow(size_t row) const {
    Evaluation in = in_;
    in.row = &rows_[row];
    return in;
  }

  std::vector<Row> rows_;
  ColumnBatch batch_;
  Row fixed_;
  ArrayCache arrays_;
  Evaluation in_;
};

class BatchExpressionsTest : public testing::Test {
 protected:
  BatchExpressionsTest() { session_.set_zone(&zone_); }
  ~BatchExpressionsTest() override { EXPECT_EQ(InternalErrorCount(), internal_errors_); }

  // $1, $2 and so on stand for the columns.
  static ExpressionPtr OnColumns(absl::string_view text, std::vector<Type> types) {
    ParameterTypes parameters{std::move(types)};
    Resolver resolver(&parameters);
    return Fold(Rewrite(*ReadSql(text, &resolver), [](const ExpressionPtr& part) {
      const auto* const parameter = As<ParameterRef>(part);
      return parameter != nullptr ? MakeColumnRef(part->type, parameter->index, "c") : nullptr;
    }));
  }
  static ColumnBatch OfIntegers(std::vector<int64_t> values) {
    const size_t size = values.size();
    return ColumnBatch::Of({ShareColumn(ColumnValues::OfIntegers(std::move(values)))}, size);
  }
  uint64_t RowsEvaluatedSingly() const { return BatchRowsEvaluatedSingly() - singly_; }

  const TimeZone zone_ = *TimeZone::Find("Europe/Berlin");
  TestSession session_;

 private:
  const uint64_t internal_errors_ = InternalErrorCount();
  const uint64_t singly_ = BatchRowsEvaluatedSingly();
};

TEST_F(BatchExpressionsTest, AgreeWithTheRowEvaluator) {
  const uint64_t trials = tests::Trials(1200);
  uint64_t failures = 0, by_loops = 0;
  for (uint64_t seed = 1; seed <= trials && !HasFailure(); ++seed) {
    ColumnDrawer draw(seed);
    ExpressionDrawer expressions(&draw);
    const int depth = 1 + static_cast<int>(draw.Below(3));
    const uint64_t singly = RowsEvaluatedSingly();
    std::vector<ExpressionPtr> list = {
        expressions.Draw(seed % 2 == 0 ? kBooleanType : expressions.AnyType(), depth)};
    SCOPED_TRACE(testing::Message() << "seed " << seed << ": " << ToText(*list[0]));
    if (seed % 4 == 0) {
      const BatchFilter filter(list[0]);
      failures += DrawnBatch(&draw, filter.slots(), &session_).CompareFilter(list[0], filter);
    } else {
      if (draw.Chance(0.2)) list.push_back(expressions.Draw(expressions.AnyType(), 1));
      const BatchProjection projection(list);
      failures += DrawnBatch(&draw, projection.slots(), &session_).CompareValues(list, projection);
    }
    by_loops += RowsEvaluatedSingly() == singly;
  }
  EXPECT_GT(failures, trials / 50);
  EXPECT_GT(by_loops, trials / 2);
}

// Runs the loop on drawn arguments. Returns false if it declines them.
bool CompareLoopWithBody(const Function& function, ColumnDrawer* draw, const Evaluation& in) {
  const size_t rows = draw->Chance(0.5) ? 1 + draw->Below(3) : draw->RowCount();
  std::vector<ColumnValuesPtr> columns;
  Call call{.function = &function, .arguments = {}};
  for (const Type& type : function.arguments) {
    Row values = draw->Values(type, rows);
    if (draw->Chance(0.3)) values.assign(rows, Datum(values[0]));
    if (columns.empty() && NamesTimeField(function)) values.assign(rows, DrawTimeField(draw));
    call.arguments.push_back(MakeColumnRef(type, columns.size(), "c"));
    columns.push_back(draw->Hold(type, values));
  }
  std::optional<ColumnValues> results = FindLoop(function)({function, in, columns, rows});
  if (!results) return false;
  results->SetNulls(NullsInAny(columns));
  const ExpressionPtr expression = MakeExpression(function.result, std::move(call));
  std::vector<std::string> expected;
  for (const Row& row : ColumnBatch::Of(columns, rows).ToRows()) {
    const absl::StatusOr<Datum> value = Evaluate(*expression, {.row = &row, .session = in.session});
    expected.push_back(value.ok() ? Exactly(*value) : value.status().ToString());
  }
  EXPECT_EQ(Exactly(*results), expected) << ToText(*expression);
  return true;
}

TEST_F(BatchExpressionsTest, EachLoopHasCasesAndAgreesWithItsBody) {
  for (const LoopEntry& entry : AllLoops()) {
    DrawnFunctions functions = FunctionsToDraw();
    std::erase_if(functions, [&](const Function* one) { return one->plain() != entry.body; });
    ASSERT_FALSE(functions.empty()) << "loop " << &entry - AllLoops().data() << " has no case";
    int accepted = 0;
    for (uint64_t seed = 1; seed <= 90 && !HasFailure(); ++seed) {
      SCOPED_TRACE(seed);
      ColumnDrawer draw(seed + (90 * (&entry - AllLoops().data())));
      std::optional<simd::BasicInstructionsOnly> basic;
      if (seed % 2 == 0) basic.emplace();
      accepted += CompareLoopWithBody(*draw.OneOf(functions), &draw, {.session = &session_});
    }
    ASSERT_GE(accepted, 10) << functions[0]->name;
  }
}

TEST_F(BatchExpressionsTest, ComparisonsAgreeWithTheirBody) {
  uint64_t seed = 0;
  for (const Function* const function : FunctionsToDraw()) {
    if (function->comparison == Comparison::kNone) continue;
    for (int left = function->arguments[0] == kNumericType ? 100 : 8; left > 0; --left) {
      SCOPED_TRACE(++seed);
      ColumnDrawer draw(seed);
      std::optional<simd::BasicInstructionsOnly> basic;
      if (seed % 2 == 0) basic.emplace();
      ASSERT_TRUE(CompareLoopWithBody(*function, &draw, {}));
    }
  }
}

TEST(SplitLikePatternTest, AgreesWithTheGeneralMatcher) {
  ColumnDrawer draw(1);
  const auto draw_text = [&draw](size_t bytes_max, absl::string_view letters) {
    std::string text(draw.Below(bytes_max + 1), ' ');
    for (char& letter : text) letter = draw.OneOf(letters);
    return text;
  };
  for (uint64_t trial = 0; trial < tests::Trials(20'000); ++trial) {
    const std::string text = draw_text(draw.Chance(0.3) ? 4 : 70, "abc");
    const std::string any = draw.Chance(0.7) ? "%" : "";
    const std::string pattern = absl::StrCat(any, draw_text(7, "abc%"), any);
    ASSERT_EQ(SplitLikePattern::Of(pattern)->Matches(text), *MatchesLike(text, pattern))
        << text << " like " << pattern;
  }
}

TEST_F(BatchExpressionsTest, ReportsNeedNoRowEvaluator) {
  const std::vector<Type> types = {kNumericType, {TypeId::kDate}, {TypeId::kBpchar}, kIntegerType};
  std::vector<Row> rows = {Row(types.size())};
  for (int64_t i = 0; i < 30; ++i)
    rows.push_back(
        {Datum(Decimal::FromScaled(i * 1000, 2)), Datum(i), Datum("13-MAIL   "), Datum(i)});
  const ColumnBatch batch = ColumnBatch::OfRows(rows, types.size());
  for (const char* text : {
           "$1 * (1 - $1) * (1 + $1) - $1 * $4",
           "$2 <= date '2000-02-01' - interval '9 days'",
           "$1 >= 0.05 and $1 <= 100 / 7.0 and $1 < 24",
           "$3 in ('MAIL', 'SHIP') or $3 <> 'AIR' or $3 < 'B'",
           "$3 like 'PROMO%' or not $3 like '%special%requests%' or $3 like '1_-%'",
           "substring($3, 1, 2) in ('13', '17')",
           "extract('year', $2)",
           "$4 in (3, 9, 14, 19, 23, 36, 45, 49, 50) or $4 in ($4 + 1, 5) or $4 is null",
           "$4 <> 0 and 100 / $4 > 3",
           "coalesce($1, 0, 1 / ($4 - $4))::float8 * 2",
       }) {
    const BatchProjection projection({OnColumns(text, types)});
    EXPECT_EQ(projection.Compute({}, batch, batch.selected).rows, rows.size()) << text;
    ASSERT_EQ(RowsEvaluatedSingly(), 0) << text;
  }
}

TEST_F(BatchExpressionsTest, ComputeAnEntryOfADictionaryOnceAndOnlyIfItIsUsed) {
  const ColumnValuesPtr entries = ShareColumn(ColumnValues::OfTexts({"1", "x", "3"}, nullptr));
  ColumnBatch batch =
      ColumnBatch::Of({ShareColumn(ColumnValues::OfCodes(entries, {0, 2, 2, 0, 1, 2, 0}))}, 7);
  batch.selected = {0, 1, 2, 3, 5, 6};
  EXPECT_TRUE(BatchFilter(OnColumns("$1::int4 > 2", {kTextType})).Narrow({}, &batch).ok());
  EXPECT_THAT(batch.selected, testing::ElementsAre(1, 2, 5));
  EXPECT_EQ(RowsEvaluatedSingly(), 2);
}

TEST_F(BatchExpressionsTest, ReturnLargeValuesInSeveralCalls) {
  constexpr int64_t kBytes = kBatchValueBytesMax * 3 / 5;
  const BatchProjection projection({OnColumns("repeat('x', $1)", {kIntegerType})});
  const ColumnBatch batch = OfIntegers({kBytes, kBytes, 1, 2});
  const ComputedColumns first = projection.Compute({}, batch, batch.selected);
  EXPECT_TRUE(first.error.ok());
  EXPECT_EQ(first.rows, 2);
  EXPECT_THAT(Exactly(*projection.Compute({}, batch, {2, 3}).columns[0]),
              testing::ElementsAre("'x'", "'xx'"));
}

TEST_F(BatchExpressionsTest, KeepTheBudgetOfOneRow) {
  constexpr size_t kBytes = 4 << 20;
  const ColumnBatch batch =
      ColumnBatch::OfRows({{Datum("x")}, {Datum(std::string(kBytes, 'x'))}}, 1);
  const BatchProjection projection(
      std::vector((ValueBudget::kBytesMax / kBytes) + 1, MakeColumnRef(kTextType, 0, "c")));
  const ComputedColumns computed = projection.Compute({}, batch, batch.selected);
  EXPECT_EQ(computed.rows, 1);
  EXPECT_EQ(computed.error, ValueBudget::Exceeded());
}

TEST_F(BatchExpressionsTest, RunDeepExpressions) {
  std::string text = "$1";
  for (int i = 0; i < 200; ++i) text += " + $1";
  const ColumnBatch batch = OfIntegers({1, 2});
  const BatchProjection projection({OnColumns(text, {kIntegerType})});
  EXPECT_THAT(Exactly(*projection.Compute({}, batch, batch.selected).columns[0]),
              testing::ElementsAre("201", "402"));
}

TEST_F(BatchExpressionsTest, CallAVolatileFunctionOnceForEachRow) {
  const ExpressionPtr sum = OnColumns("isochron_row_id() + $1", {kBigintType});
  EXPECT_FALSE(RunsByBatch(*sum));
  EXPECT_FALSE(RunsByBatch(*MakeExpression(kBigintType, SubqueryExpression{1, {}})));
  EXPECT_TRUE(RunsByBatch(*OnColumns("now() > $1", {{TypeId::kDate}})));
  const ColumnBatch batch = OfIntegers({10, 20});
  const ComputedColumns computed =
      BatchProjection({sum}).Compute({.session = &session_}, batch, batch.selected);
  EXPECT_THAT(Exactly(*computed.columns[0]), testing::ElementsAre("11", "22"));
}

runtime::Task<> NarrowBatch(const BatchFilter* filter, ColumnBatch* batch, absl::Status* status) {
  *status = filter->Narrow({}, batch);
  co_return;
}
runtime::Task<> RunUnderScope(runtime::CancelScope* cancel, runtime::Task<> task) {
  co_await runtime::Under(cancel, std::move(task));
}

TEST_F(BatchExpressionsTest, ObeyCancellation) {
  const BatchFilter filter(OnColumns("$1 > 0", {kIntegerType}));
  ColumnBatch batch = OfIntegers({1, 2});
  absl::Status status;
  runtime::InlineExecutor executor;
  runtime::CancelScope cancel;
  runtime::TaskScope scope(executor);
  cancel.Cancel();
  executor.Do([&] { scope.Spawn(RunUnderScope(&cancel, NarrowBatch(&filter, &batch, &status))); });
  executor.RunFor(std::chrono::seconds(1));
  EXPECT_TRUE(absl::IsCancelled(status)) << status;
  EXPECT_TRUE(batch.selected.empty());
}

}  // namespace
}  // namespace sql
