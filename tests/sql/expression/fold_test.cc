// Tests that folding evaluates constant expressions and nothing else.
#include <gtest/gtest.h>

#include <string>

#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/program.h"
#include "tests/sql/expression/sql_reader.h"

namespace sql {
namespace {

ExpressionPtr Read(const char* sql) {
  static auto* const parameters = new ParameterTypes{{kIntegerType, kTextType}};
  Resolver resolver(parameters);
  const absl::StatusOr<ExpressionPtr> expression = ReadSql(sql, &resolver);
  EXPECT_TRUE(expression.ok()) << sql << ": " << expression.status();
  return *expression;
}

std::string Folded(const char* sql) { return ToText(*Fold(Read(sql))); }

TEST(Fold, EvaluatesConstants) {
  EXPECT_EQ(Folded("1 + 2 * 3"), "7");
  EXPECT_EQ(Folded("$1 + (2 + 3)"), "($1 + 5)");
  EXPECT_EQ(Folded("array[1, 1 + 1]"), "'{1,2}'::integer[]");
  EXPECT_EQ(Folded("coalesce(null, $1, 5)"), "COALESCE($1, 5)");
  EXPECT_EQ(Folded("coalesce(1 + 1, $1)"), "2");
}

TEST(Fold, DefersErrorsToExecution) { EXPECT_EQ(Folded("1 / 0"), "(1 / 0)"); }

TEST(Fold, ShortCircuitsOnConstantOperands) {
  EXPECT_EQ(Folded("$1 = 1 and 1 = 1"), "($1 = 1)");
  EXPECT_EQ(Folded("$1 = 1 and 1 = 2"), "false");
  EXPECT_EQ(Folded("$1 = 1 or 1 = 1"), "true");
  EXPECT_EQ(Folded("$1 + null"), "NULL::integer");
}

TEST(Fold, SkipsSessionDependentExpressions) {
  EXPECT_EQ(Folded("now()"), "now()");
  EXPECT_EQ(Folded("random()"), "random()");
  // A time without a zone, or relative to now, depends on the session.
  EXPECT_EQ(Folded("timestamptz '2024-01-01 00:00'"),
            "('2024-01-01 00:00'::text)::timestamp with time zone");
  EXPECT_EQ(Folded("date 'today'"), "('today'::text)::date");
  EXPECT_EQ(Folded("timestamptz '2024-01-01 00:00+01'"),
            "'2023-12-31 23:00:00+00'::timestamp with time zone");
}

TEST(FoldForRun, KnowsSessionAndParameters) {
  const TestSession session;
  const Row parameters = {Datum(int64_t{5}), Datum("a")};
  const Evaluation in{.parameters = &parameters, .session = &session};
  EXPECT_EQ(ToText(*FoldForRun(Read("$1 + 1"), in)), "6");
  EXPECT_EQ(ToText(*FoldForRun(Read("date(now())"), in)), "'2024-02-29'::date");
  EXPECT_EQ(ToText(*FoldForRun(Read("random() > 2"), in)), "(random() > 2)");
}

TEST(Fold, SearchesLongLists) {
  ParameterTypes parameters;
  Resolver resolver(&parameters);
  const ExpressionPtr column = MakeColumnRef(kIntegerType, 0, "x");
  std::vector<ExpressionPtr> values;
  for (int64_t i = 20; i > 0; i -= 2) values.push_back(MakeConstant(kIntegerType, Datum(i)));
  values.push_back(MakeConstant(kUnknownType, Datum()));
  const ExpressionPtr in = Fold(*resolver.MakeIn(column, values, 0));
  ASSERT_EQ(ProgramOf(*in).sorted.size(), 1);
  const auto holds = [&](int64_t value) {
    const Row row = {Datum(value)};
    return *Evaluate(*in, {.row = &row});
  };
  EXPECT_TRUE(holds(4).boolean());
  EXPECT_TRUE(holds(5).is_null());  // A list with a null gives null when nothing matches.
}

}  // namespace
}  // namespace sql
