// Tests filters, grouping, windows, sorting, set operations and subqueries.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/sql/exec/statement_runner.h"

namespace sql {
namespace {

class Queries : public ::testing::Test {
 protected:
  Queries()
      : runner_({MakeTable(1, "pets",
                           {MakeColumn("id", kIntegerType), MakeColumn("kind", kTextType),
                            MakeColumn("age", kIntegerType)},
                           {0})}) {
    runner_.Run(
        "insert into pets values (1, 'cat', 3), (2, 'dog', 5), (3, 'cat', 7), "
        "(4, null, 5), (5, 'dog', null), (6, 'cat', 3)");
  }

  void Expect(const std::vector<std::pair<const char*, const char*>>& cases) {
    for (const auto& [statement, rows] : cases)
      EXPECT_EQ(runner_.Run(statement), rows) << statement;
  }

  StatementRunner runner_;
};

TEST_F(Queries, Group) {
  Expect({
      {"select count(*), count(age), sum(age), min(kind) from pets", "6 5 23 cat"},
      {"select count(*), sum(age) from pets where id > 100", "0 null"},
      {"select kind, count(*) from pets where id > 100 group by kind", ""},
      {"select kind, count(*), max(age) from pets group by kind order by kind",
       "cat 3 7; dog 2 5; null 1 5"},
      {"select kind from pets group by kind having count(*) > 2", "cat"},
      {"select count(distinct age), sum(distinct age) from pets", "3 15"},
      {"select count(*) filter (where age > 3), count(*) from pets", "3 6"},
      {"select string_agg(kind, '-' order by id desc) from pets", "cat-dog-cat-dog-cat"},
      {"select string_agg(distinct kind, '-' order by kind desc) from pets", "dog-cat"},
      {"select array_agg(age order by age, id) from pets", "{3,3,5,5,7,NULL}"},
      // Grouping by the primary key makes the input arrive sorted.
      {"select id, count(*) from pets where id < 4 group by id", "1 1; 2 1; 3 1"},
  });
}

TEST_F(Queries, SortedGroupsAreAggregatedOneAtATime) {
  runner_.Run("insert into pets select n, 'fish', n from generate_series(100, 5000) as n");
  runner_.set_memory_max(1 << 19);
  EXPECT_EQ(runner_.Run("select sum(c) from (select id, count(*) as c from pets group by id) as g"),
            "4907");
}

TEST_F(Queries, Windows) {
  Expect({
      {"select id, row_number() over (order by id desc) from pets where id < 4", "3 1; 2 2; 1 3"},
      {"select id, rank() over (order by age), dense_rank() over (order by age) from pets "
       "where age is not null order by id",
       "1 1 1; 2 3 2; 3 5 3; 4 3 2; 6 1 1"},
      {"select id, sum(age) over (partition by kind order by id) from pets where kind = 'cat'",
       "1 3; 3 10; 6 13"},
      {"select id, sum(age) over (order by age) from pets where kind = 'cat' order by id",
       "1 6; 3 13; 6 6"},
      {"select id, count(*) over () from pets where id < 3", "1 2; 2 2"},
      {"select id, lag(id) over (order by id), lead(id, 2, 0) over (order by id) from pets "
       "where id < 4",
       "1 null 3; 2 1 0; 3 2 0"},
      {"select id, first_value(id) over (partition by kind order by age desc) from pets "
       "where kind = 'cat' order by id",
       "1 3; 3 3; 6 3"},
  });
}

TEST_F(Queries, Sort) {
  Expect({
      {"select id from pets order by age desc, id", "5; 3; 2; 4; 1; 6"},
      {"select id from pets order by age desc nulls last, id desc limit 3", "3; 4; 2"},
      {"select id from pets order by -age limit 2 offset 1", "2; 4"},
      {"select distinct kind from pets order by kind", "cat; dog; null"},
      {"select distinct on (kind) kind, id from pets order by kind, age desc",
       "cat 3; dog 5; null 4"},
  });
  // Insert more rows than a sort with LIMIT keeps in memory.
  runner_.Run(
      "insert into pets select n, 'fish', (n * 7919) % 10007 from "
      "generate_series(100, 6000) as n");
  runner_.set_memory_max(1 << 19);
  EXPECT_EQ(runner_.Run("select age from pets where kind = 'fish' order by age limit 4"),
            "4; 5; 6; 7");
}

TEST_F(Queries, Sets) {
  Expect({
      {"select 1 union all select 1", "1; 1"},
      {"select 1 union select 1", "1"},
      {"select age from pets intersect select 3", "3"},
      {"select age from pets intersect all select age from pets where id in (1, 6, 5)",
       "3; null; 3"},
      {"select age from pets except select 5", "3; 7; null"},
      {"select age from pets except all select 5", "3; 7; 5; null; 3"},
  });
}

TEST_F(Queries, Subqueries) {
  Expect({
      {"select (select max(age) from pets)", "7"},
      {"select (select age from pets where id = 100)", "null"},
      {"select (select id from pets)",
       "21000 more than one row returned by a subquery used as an expression"},
      {"select exists (select 1 from pets where age > 6), exists (select 1 from pets where age > "
       "7)",
       "t f"},
      {"select array(select id from pets where kind = 'dog')", "{2,5}"},
      {"select id from pets as p where age = (select max(age) from pets where kind = p.kind)",
       "2; 3"},
      {"select id from pets where kind in (select kind from pets where id = 2)", "2; 5"},
      {"select id from pets where kind not in (select 'dog')", "1; 3; 6"},
      {"select k, o from (values (1), (2)) as v (k), lateral (select v.k * 10 as o) as l",
       "1 10; 2 20"},
      {"select k, id from (values ('dog'), ('fish')) as v (k) left join lateral (select id from "
       "pets "
       "where kind = k order by id desc limit 1) as l on true",
       "dog 5; fish null"},
  });
}

TEST_F(Queries, FunctionsInFrom) {
  Expect({
      {"select * from generate_series(1, 3)", "1; 2; 3"},
      {"select * from generate_series(3, 1, -2)", "3; 1"},
      {"select * from generate_series(3, 1)", ""},
      {"select * from generate_series(1, 2, 0)", "22023 step size cannot equal zero"},
      {"select * from generate_series(9223372036854775806, 9223372036854775807)",
       "9223372036854775806; 9223372036854775807"},
      {"select * from generate_series(1.5, 2.7, 0.5)", "1.5; 2.0; 2.5"},
      {"select * from generate_series(timestamp '2024-01-31', '2024-04-01', '1 month')",
       "2024-01-31 00:00:00; 2024-02-29 00:00:00; 2024-03-29 00:00:00"},
      {"select * from unnest(array[4, 5], array['a']) as u (n, t)", "4 a; 5 null"},
      {"select * from unnest(array['x', 'y']) with ordinality", "x 1; y 2"},
  });
}

TEST_F(Queries, MemoryUseIsBounded) {
  runner_.Run("insert into pets select n, 'fish', n from generate_series(100, 5000) as n");
  runner_.set_memory_max(1 << 16);
  const char* const statements[] = {
      "select * from pets order by age",
      "select age, count(*) from pets group by age",
      "select array_agg(kind) from pets",
      "select a.id from pets as a join pets as b on a.age = b.age",
      "select distinct age from pets",
      "update pets set age = age + 1",
  };
  for (const char* const statement : statements) {
    EXPECT_THAT(runner_.Run(statement), ::testing::StartsWith("53200 out of memory")) << statement;
  }
}

TEST_F(Queries, StatisticsCountTheRowsOfEachStep) {
  std::vector<StepFigures> figures;
  runner_.set_figures(&figures);
  const PlannedStatement planned = runner_.PlanOf("select id from pets where age > 3 limit 2");
  EXPECT_EQ(runner_.Run(planned), "2; 3");
  ASSERT_EQ(figures.size(), planned.steps);
  EXPECT_EQ(figures[planned.plan->step].rows, 2);
}

}  // namespace
}  // namespace sql
