#include <gtest/gtest.h>

#include "sql/engine/syntax/parse.h"
#include "tests/sql/syntax/print.h"

namespace sql::syntax {
namespace {

struct QueryCase {
  const char* text;
  const char* printed;
};

class QueryTest : public testing::TestWithParam<QueryCase> {};

TEST_P(QueryTest, ParsesToTheExpectedTree) {
  const absl::StatusOr<std::vector<Statement>> statements = Parse(GetParam().text);
  ASSERT_TRUE(statements.ok()) << GetParam().text << ": " << statements.status();
  ASSERT_EQ(statements->size(), 1u);
  EXPECT_EQ(Print(std::get<Select>(statements->front().node)), GetParam().printed);
}

INSTANTIATE_TEST_SUITE_P(
    Clauses, QueryTest,
    testing::Values(
        QueryCase{"select 1", "select 1"},
        QueryCase{"select a as x, t.*, * from t", "select a as x t.* * from t"},
        QueryCase{"select distinct a from t", "select distinct[] a from t"},
        QueryCase{"select distinct on (a, b) a from t", "select distinct[a b] a from t"},
        QueryCase{"select a, count(*) from t where b > 1 group by a having count(*) > 2",
                  "select a count(*) from t where (> b 1) group a having (> count(*) 2)"},
        QueryCase{"select a from t order by 1 desc, b nulls first limit 3 offset $1",
                  "select a from t order 1- b^ limit 3 offset $1"},
        QueryCase{"select a from t limit all", "select a from t limit null"},
        QueryCase{"select a from t for update", "select a from t for update"},
        QueryCase{"select a from t for key share", "select a from t for key share"},
        QueryCase{"select sum(a) over w from t window w as (order by b)",
                  "select sum(a) over [][b] from t"},
        QueryCase{"values (1, 'a'), (2, default)", "values [1 'a'] [2 default]"},
        QueryCase{"table t", "select * from t"}));

INSTANTIATE_TEST_SUITE_P(
    From, QueryTest,
    testing::Values(
        QueryCase{"select 1 from public.t as x(a, b), u", "select 1 from public.t as x(a b), u"},
        QueryCase{"select 1 from t join u on t.a = u.a",
                  "select 1 from (inner t u on (= t.a u.a))"},
        QueryCase{"select 1 from t left join u using (a, b)", "select 1 from (left t u using a b)"},
        QueryCase{"select 1 from t cross join u natural full join v",
                  "select 1 from (natural full (cross t u) v)"},
        QueryCase{"select 1 from (select 2) as s(a)", "select 1 from {select 2} as s(a)"},
        QueryCase{"select 1 from t, lateral (select t.a) s",
                  "select 1 from t, lateral {select t.a} as s"},
        QueryCase{"select i from generate_series(1, 3) with ordinality as g(i, n)",
                  "select i from generate_series(1 3) ordinality as g(i n)"}));

INSTANTIATE_TEST_SUITE_P(
    Several, QueryTest,
    testing::Values(QueryCase{"select 1 union all select 2 union select 3 order by 1",
                              "{{select 1} union-all {select 2}} union {select 3} order 1"},
                    QueryCase{"select 1 except (select 2 limit 1)",
                              "{select 1} except {select 2 limit 1}"},
                    QueryCase{"with a(x) as (select 1), b as (values (2)) select * from a, b",
                              "with a(x) {select 1} with b {values [2]} select * from a, b"}));

}  // namespace
}  // namespace sql::syntax
