// A broken invariant ends its statement only. Tests break one by running a plan with a parameter
// of the wrong type, which a session never does.
#include "sql/engine/types/internal_error.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "sql/engine/types/error.h"
#include "tests/sql/exec/statement_runner.h"
#include "tests/sql/no_internal_errors.h"

namespace sql {
namespace {

class InternalErrors : public testing::Test {
 protected:
  InternalErrors()
      : runner_({MakeTable(1, "t", {MakeColumn("id", kIntegerType), MakeColumn("v", kIntegerType)},
                           {0})}) {
    runner_.Run("insert into t values (1, 10), (2, 20), (3, null)");
    runner_.store().TakeCounts();
  }

  StatementRunner runner_;
};

TEST_F(InternalErrors, EndTheStatementAndWriteNothing) {
  for (const char* const statement : {
           "select $1::int",
           "select $1::int + 1",
           "select * from t where id = $1",
           "select * from t where id > $1",
           "select * from t where v = $1",
           "select sum(coalesce(v, $1)) from t",
           "select count(distinct coalesce(v, $1)) from t",
           "select count(*) from t group by coalesce(v, $1)",
           "select id from t order by coalesce(v, $1)",
           "select distinct on (coalesce(v, $1)) id from t",
           "select id from t except select $1::int",
           "select id from t limit $1",
           "select ntile($1) over () from t",
           "select generate_series(1, $1)",
           "select unnest($1::int[])",
           "select 1 from t a join t b on coalesce(a.v, $1) = b.v",
           "select 1 from t a join t b on coalesce(a.v, $1) = b.id where a.id = 3",
           "with recursive r(n) as (select $1::int union select n from r) select 1 from r",
           "insert into t values (4, 40), (5, $1)",
           "insert into t values (null, $1)",
           "insert into t values ($1, 1) on conflict do nothing",
           "insert into t values (1, 1) on conflict (id) do update set v = $1",
           "update t set v = coalesce(v, $1)",
           "delete from t where v <> $1",
       }) {
    SCOPED_TRACE(statement);
    EXPECT_THAT(runner_.Run(statement, {Datum("text")}), testing::StartsWith("XX000 internal"));
    EXPECT_GT(TakeInternalErrors(), 0u);
    EXPECT_THAT(runner_.Run(statement), testing::StartsWith("XX000 internal")) << "no parameter";
    TakeInternalErrors();
    EXPECT_EQ(runner_.store().TakeCounts().writes, 0u);
    EXPECT_EQ(runner_.Run("select sum(v) from t"), "30");
  }
}

TEST_F(InternalErrors, CarryTheStackOfTheFirstFault) {
  const absl::Status error = Guarded([] {
    EXPECT_EQ(Datum("text").integer(), 0);
    EXPECT_TRUE(Datum().array().elements.empty());
  });
  EXPECT_EQ(ReportOf(error).message, "internal error: a value has an unexpected type");
  EXPECT_THAT(ReportOf(error).detail, testing::HasSubstr("TestBody"));
  EXPECT_EQ(TakeInternalErrors(), 1u);
}

TEST(InternalErrorsDeathTest, StopTheProcessOutsideOfAStatement) {
  EXPECT_DEATH(Datum("text").integer(), "a value has an unexpected type");
}

}  // namespace
}  // namespace sql
