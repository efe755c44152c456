// Tests that an evaluation stops only at the steps that it reaches, and goes on from there.
#include "sql/engine/expression/evaluator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/types/format.h"
#include "tests/runtime/inline_executor.h"

namespace sql {
namespace {

using ::testing::ElementsAre;

// Each subquery takes a second, and returns its argument plus its number.
class SlowSubqueries final : public Subqueries {
 public:
  const Datum* Find(const SubqueryExpression&, const Row&) override { return nullptr; }
  runtime::Task<absl::StatusOr<Datum>> Run(const SubqueryExpression* subquery,
                                           Row arguments) override {
    runs.push_back(subquery->number);
    (co_await runtime::SleepFor(std::chrono::seconds(1))).IgnoreError();
    co_return Datum(arguments[0].integer() + static_cast<int64_t>(subquery->number));
  }

  std::vector<size_t> runs;
};

runtime::Task<> FinishUnder(runtime::CancelScope* cancel, Evaluator* evaluator) {
  co_await runtime::Under(cancel, evaluator->Finish());
}

class EvaluatorTest : public testing::Test {
 protected:
  static ExpressionPtr Number(int64_t value) { return MakeConstant(kIntegerType, Datum(value)); }
  static ExpressionPtr Subquery(size_t number, const ExpressionPtr& argument) {
    return MakeExpression(kIntegerType, SubqueryExpression{number, {argument}});
  }
  ExpressionPtr Operator(const char* name, const ExpressionPtr& a, const ExpressionPtr& b) {
    return *resolver_.MakeOperator(name, {a, b}, -1);
  }

  // Returns the value as text, after "waited: " if the evaluation has stopped.
  std::string ValueOf(const ExpressionPtr& expression, int64_t column) {
    const Row row = {Datum(column)};
    Evaluator evaluator(*expression, {.row = &row, .subqueries = &subqueries_});
    const bool waits = !evaluator.Run();
    if (waits) {
      executor_.Do([&] { scope_.Spawn(FinishUnder(&cancel_, &evaluator)); });
      executor_.RunFor(std::chrono::seconds(100));
    }
    const absl::StatusOr<Datum> value = evaluator.TakeValue();
    if (!value.ok()) return std::string(value.status().message());
    return (waits ? "waited: " : "") + ToText(expression->type, *value, {});
  }

  const ExpressionPtr column_ = MakeColumnRef(kIntegerType, 0, "x");
  ParameterTypes parameters_;
  Resolver resolver_{&parameters_};
  SlowSubqueries subqueries_;
  runtime::InlineExecutor executor_;
  runtime::CancelScope cancel_;
  runtime::TaskScope scope_{executor_};
};

TEST_F(EvaluatorTest, KeepsItsIntermediateValuesWhileItWaits) {
  const ExpressionPtr left =
      Operator("+", Operator("*", column_, Number(10)), Subquery(1, column_));
  EXPECT_EQ(ValueOf(Operator("-", left, Subquery(2, Subquery(3, column_))), 5), "waited: 46");
  EXPECT_THAT(subqueries_.runs, ElementsAre(1, 3, 2));
}

TEST_F(EvaluatorTest, WaitsOnlyForAStepThatItReaches) {
  const ExpressionPtr condition =
      MakeAnd({Operator(">", column_, Number(0)), Operator("=", Subquery(1, column_), Number(2))});
  EXPECT_EQ(ValueOf(condition, 0), "f");
  EXPECT_EQ(ValueOf(condition, 1), "waited: t");
  EXPECT_THAT(subqueries_.runs, ElementsAre(1));
}

TEST_F(EvaluatorTest, GoesOnWithinALoopOverElements) {
  const ExpressionPtr array = *resolver_.MakeArray({column_, Number(7)}, -1);
  const auto body = [](const ExpressionPtr& element) { return Subquery(1, element); };
  EXPECT_EQ(ValueOf(*AppliedToElements(array, body), 3), "waited: {4,8}");
}

TEST_F(EvaluatorTest, ComputesASharedOperandOnce) {
  ExpressionPtr doubled = Subquery(1, column_);
  for (int depth = 0; depth < 30; ++depth) {
    doubled =
        *Applied(doubled, [&](const ExpressionPtr& value) { return Operator("+", value, value); });
  }
  EXPECT_EQ(ValueOf(doubled, 0), "waited: 1073741824");
  EXPECT_THAT(subqueries_.runs, ElementsAre(1));
  EXPECT_LT(ProgramOf(*doubled).steps.size(), 100);
  EXPECT_LT(ToText(*doubled).size(), 2000);
}

TEST_F(EvaluatorTest, StopsAtTheNextStepWhenItIsCancelled) {
  cancel_.Cancel();
  EXPECT_EQ(ValueOf(Subquery(2, Subquery(1, column_)), 0), "cancelled");
  EXPECT_THAT(subqueries_.runs, ElementsAre(1));
}

TEST(ArrayCache, SortsAnArrayThatIsSearchedOften) {
  Array numbers;
  for (int64_t i = 1000; i > 0; --i) numbers.elements.emplace_back(2 * i);
  const Datum array(numbers);
  ArrayCache cache;
  int scans = 0;
  while (scans < 100 && cache.Search(1, kIntegerType, array) == nullptr) ++scans;
  EXPECT_EQ(scans, 9);
  const SortedElements* const sorted = cache.Search(1, kIntegerType, array);
  ASSERT_NE(sorted, nullptr);
  EXPECT_TRUE(sorted->Contains(Datum(int64_t{500})));
  EXPECT_FALSE(sorted->Contains(Datum(int64_t{501})));
  EXPECT_EQ(cache.Search(1, kIntegerType, Datum(numbers)), nullptr);  // This is another array.
}

}  // namespace
}  // namespace sql
