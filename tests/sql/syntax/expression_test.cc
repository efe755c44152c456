#include <gtest/gtest.h>

#include "sql/engine/syntax/parse.h"
#include "tests/sql/syntax/print.h"

namespace sql::syntax {
namespace {

struct ExpressionCase {
  const char* text;
  const char* printed;
};

class ExpressionTest : public testing::TestWithParam<ExpressionCase> {};

TEST_P(ExpressionTest, ParsesToTheExpectedTree) {
  const absl::StatusOr<ExpressionPtr> expression = ParseExpression(GetParam().text);
  ASSERT_TRUE(expression.ok()) << GetParam().text << ": " << expression.status();
  EXPECT_EQ(Print(*expression), GetParam().printed) << GetParam().text;
}

INSTANTIATE_TEST_SUITE_P(
    Literals, ExpressionTest,
    testing::Values(ExpressionCase{"1", "1"}, ExpressionCase{"-7", "-7"},
                    ExpressionCase{"2147483648", "2147483648"}, ExpressionCase{"1.50", "1.50"},
                    ExpressionCase{"'it''s'", "'it's'"}, ExpressionCase{"E'a\\n'", "'a\n'"},
                    ExpressionCase{"B'101'", "b101"}, ExpressionCase{"null", "null"},
                    ExpressionCase{"true", "true"}, ExpressionCase{"false", "false"},
                    ExpressionCase{"$2", "$2"}));

INSTANTIATE_TEST_SUITE_P(
    Operators, ExpressionTest,
    testing::Values(ExpressionCase{"a + b * 2", "(+ a (* b 2))"}, ExpressionCase{"-a", "(- a)"},
                    ExpressionCase{"a || 'x'", "(|| a 'x')"},
                    ExpressionCase{"a operator(pg_catalog.~) 'x'", "(~ a 'x')"},
                    ExpressionCase{"a and b and not c or d", "(or (and a b (not c)) d)"},
                    ExpressionCase{"a like 'x%'", "(~~ a 'x%')"},
                    ExpressionCase{"a not ilike 'x'", "(!~~* a 'x')"},
                    ExpressionCase{"a like 'x' escape '!'",
                                   "(~~ a pg_catalog.like_escape('x' '!'))"},
                    ExpressionCase{"a between 1 and 2", "(and (>= a 1) (<= a 2))"},
                    ExpressionCase{"a not between 1 and 2", "(or (< a 1) (> a 2))"},
                    ExpressionCase{"a between symmetric 1 and 2",
                                   "(or (and (>= a 1) (<= a 2)) (and (>= a 2) (<= a 1)))"},
                    ExpressionCase{"a in (1, 2)", "(in a [1 2])"},
                    ExpressionCase{"a not in (1)", "(not-in a [1])"},
                    ExpressionCase{"a = any ($1)", "(= any a $1)"},
                    ExpressionCase{"a <> all (b)", "(<> all a b)"},
                    ExpressionCase{"a is null", "(is-null a)"},
                    ExpressionCase{"a is not null", "(is-not-null a)"},
                    ExpressionCase{"a is not true", "(is-not-true a)"},
                    ExpressionCase{"a is unknown", "(is-unknown a)"},
                    ExpressionCase{"a is distinct from b", "(distinct a b)"},
                    ExpressionCase{"a is not distinct from b", "(not-distinct a b)"},
                    ExpressionCase{"(a, b) < (1, 2)", "(< (row a b) (row 1 2))"}));

INSTANTIATE_TEST_SUITE_P(
    Calls, ExpressionTest,
    testing::Values(
        ExpressionCase{"now()", "now()"},
        ExpressionCase{"pg_catalog.length(t.a)", "pg_catalog.length(t.a)"},
        ExpressionCase{"count(*)", "count(*)"},
        ExpressionCase{"count(distinct a)", "count(distinct a)"},
        ExpressionCase{"sum(a) filter (where b)", "sum(a) filter b"},
        ExpressionCase{"array_agg(a order by b desc nulls last)", "array_agg(a order b-_)"},
        ExpressionCase{"row_number() over (partition by a order by b)", "row_number() over [a][b]"},
        ExpressionCase{"extract(year from a)", "pg_catalog.extract('year' a)"},
        ExpressionCase{"a at time zone 'UTC'", "pg_catalog.timezone('UTC' a)"},
        ExpressionCase{"coalesce(a, 1)", "(coalesce a 1)"},
        ExpressionCase{"greatest(a, b)", "(greatest a b)"},
        ExpressionCase{"nullif(a, '')", "(nullif a '')"},
        ExpressionCase{"current_timestamp", "current_timestamp"},
        ExpressionCase{"current_timestamp(3)", "current_timestamp(3)"},
        ExpressionCase{"user", "user"}));

INSTANTIATE_TEST_SUITE_P(
    Others, ExpressionTest,
    testing::Values(ExpressionCase{"a::int", "(cast a pg_catalog.int4)"},
                    ExpressionCase{"cast(a as varchar(20))", "(cast a pg_catalog.varchar(20))"},
                    ExpressionCase{"a::numeric(10,2)", "(cast a pg_catalog.numeric(10 2))"},
                    ExpressionCase{"'{1}'::int[]", "(cast '{1}' pg_catalog.int4[])"},
                    ExpressionCase{"date '2024-01-01'", "(cast '2024-01-01' date)"},
                    ExpressionCase{"a collate \"C\"", "(collate a C)"},
                    ExpressionCase{"case when a then 1 end", "(case a:1)"},
                    ExpressionCase{"case a when 1 then 2 else 3 end", "(case a 1:2 else:3)"},
                    ExpressionCase{"(array[1, 2])[1]", "(array 1 2)[1]"},
                    ExpressionCase{"row(1)", "(row 1)"},
                    ExpressionCase{"(select 1)", "(query {select 1})"},
                    ExpressionCase{"exists (select from t)", "(exists {select from t})"},
                    ExpressionCase{"a in (select b from t)", "(any a = {select b from t})"},
                    ExpressionCase{"a not in (select 1)", "(not (any a = {select 1}))"},
                    ExpressionCase{"a > all (select 1)", "(all a > {select 1})"},
                    ExpressionCase{"array(select 1)", "(array {select 1})"}));

TEST(ParseExpression, TakesNothingButAnExpression) {
  for (const char* text : {"", "1; drop table t", "1, 2", "1 +"}) {
    EXPECT_FALSE(ParseExpression(text).ok()) << text;
  }
}

TEST(ParseExpression, HasPositionsInItsOwnText) {
  const absl::StatusOr<ExpressionPtr> expression = ParseExpression("12 + b");
  ASSERT_TRUE(expression.ok());
  const auto& plus = std::get<Operator>((*expression)->node);
  EXPECT_EQ(plus.left->position, 0);
  EXPECT_EQ(plus.right->position, 5);
}

}  // namespace
}  // namespace sql::syntax
