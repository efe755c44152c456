// Compares the results of aggregates with those of PostgreSQL 15.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "tests/sql/expression/sql_reader.h"

namespace sql {
namespace {

struct AggregateQuestion {
  const char* aggregate;
  const char* type;
  std::vector<const char*> values;
  const char* answer;
  const char* answer_type;
};

const std::vector<AggregateQuestion>& Questions() {
  static const auto* const questions = new std::vector<AggregateQuestion>{
      {"count", "integer", {"1", "null", "3"}, "2", "bigint"},
      {"sum", "integer", {"2147483647", "1"}, "2147483648", "bigint"},
      {"sum", "smallint", {"1", "2"}, "3", "bigint"},
      {"sum",
       "bigint",
       {"9223372036854775807", "9223372036854775807", "5"},
       "18446744073709551619",
       "numeric"},
      {"sum",
       "bigint",
       {"-9223372036854775807", "-9223372036854775807"},
       "-18446744073709551614",
       "numeric"},
      {"sum", "numeric", {"1.50", "2.5"}, "4.00", "numeric"},
      {"sum", "real", {"1.1", "2.2"}, "3.3000002", "real"},
      {"sum", "float8", {"0.1", "0.2"}, "0.30000000000000004", "double precision"},
      {"sum", "interval", {"1 day", "02:00"}, "1 day 02:00:00", "interval"},
      {"sum", "integer", {"null"}, "NULL", "bigint"},
      {"sum", "integer", {}, "NULL", "bigint"},
      {"avg", "integer", {"1", "2", "2"}, "1.6666666666666667", "numeric"},
      {"avg",
       "bigint",
       {"9223372036854775807", "9223372036854775807"},
       "9223372036854775807",
       "numeric"},
      {"avg", "numeric", {"1.50", "2"}, "1.7500000000000000", "numeric"},
      {"avg", "float8", {"1", "2"}, "1.5", "double precision"},
      {"avg", "interval", {"1 day", "2 days"}, "1 day 12:00:00", "interval"},
      {"avg", "integer", {}, "NULL", "numeric"},
      {"min", "text", {"b", "a", "null"}, "a", "text"},
      {"max", "text", {"b", "a"}, "b", "text"},
      {"max", "integer", {"1", "3", "2"}, "3", "integer"},
      {"min", "date", {"2024-01-02", "2023-01-02"}, "2023-01-02", "date"},
      {"max", "numeric", {"1", "NaN"}, "NaN", "numeric"},
      {"max", "boolean", {"true"}, "42883: function max(boolean) does not exist", ""},
      {"bool_and", "boolean", {"true", "null", "false"}, "f", "boolean"},
      {"bool_or", "boolean", {"false", "null"}, "f", "boolean"},
      {"every", "boolean", {"true"}, "t", "boolean"},
      {"bit_or", "integer", {"1", "4"}, "5", "integer"},
      {"bit_and", "integer", {"7", "5"}, "5", "integer"},
      {"array_agg", "integer", {"1", "null", "2"}, "{1,NULL,2}", "integer[]"},
      {"array_agg", "text", {}, "NULL", "text[]"},
      {"variance", "integer", {"1", "2", "3", "4"}, "1.6666666666666667", "numeric"},
      {"stddev", "integer", {"1", "2", "3", "4"}, "1.2909944487358056", "numeric"},
      {"stddev", "numeric", {"1.5", "2.5"}, "0.70710678118654752440", "numeric"},
      {"stddev_pop", "float8", {"1", "2", "3", "4"}, "1.118033988749895", "double precision"},
      {"var_pop", "numeric", {"1", "2", "3", "4"}, "1.2500000000000000", "numeric"},
      {"var_samp", "float8", {"1", "2", "4"}, "2.3333333333333335", "double precision"},
      {"variance", "integer", {"1"}, "NULL", "numeric"},
      {"stddev_pop", "integer", {"5"}, "0", "numeric"},
      {"stddev", "bigint", {"7", "7"}, "0", "numeric"},
  };
  return *questions;
}

struct Result {
  std::string text;
  std::string type;
};

absl::StatusOr<Result> Aggregated(const AggregateQuestion& question) {
  const Type type{*FindType(question.type)};
  ParameterTypes parameters;
  Resolver resolver(&parameters);
  ASSIGN_OR_RETURN(const Resolver::AggregateCall call,
                   resolver.MakeAggregate(resolver.BuiltIn(question.aggregate),
                                          {MakeColumnRef(type, 0, "x")}, 0));
  const std::unique_ptr<Accumulator> accumulator = call.aggregate->accumulate();
  for (const char* const text : question.values) {
    Row row(1);
    if (std::string(text) != "null") {
      ASSIGN_OR_RETURN(row[0], FromText(type, text, FormatOptions()));
    }
    ASSIGN_OR_RETURN(const Datum argument, Evaluate(*call.arguments[0], {.row = &row}));
    RETURN_IF_ERROR(accumulator->Add({&argument, 1}));
  }
  ASSIGN_OR_RETURN(const Datum result, accumulator->Finish());
  const Type& result_type = call.aggregate->result;
  return Result{result.is_null() ? "NULL" : ToText(result_type, result, FormatOptions()),
                TypeName(result_type)};
}

TEST(Aggregates, AnswerAsPostgresql) {
  for (const AggregateQuestion& question : Questions()) {
    const absl::StatusOr<Result> result = Aggregated(question);
    const std::string call = absl::StrCat(question.aggregate, "(", question.type, ")");
    if (!result.ok()) {
      const ErrorReport report = ReportOf(result.status());
      EXPECT_EQ(absl::StrCat(report.sqlstate, ": ", report.message), question.answer) << call;
      continue;
    }
    EXPECT_EQ(result->text, question.answer) << call;
    EXPECT_EQ(result->type, question.answer_type) << call;
  }
}

TEST(Aggregates, KeepAccumulatingAfterAResult) {
  // A window aggregate calls Finish() after every row.
  for (const Function* const aggregate : CoreFunctions().Named("pg_catalog", "sum")) {
    if (aggregate->arguments[0].id != TypeId::kInteger) continue;
    const std::unique_ptr<Accumulator> sum = aggregate->accumulate();
    for (const int64_t expected : {1, 3, 6}) {
      const Datum value((expected + 1) / 2);
      ASSERT_TRUE(sum->Add({&value, 1}).ok());
      EXPECT_EQ(sum->Finish()->integer(), expected);
    }
  }
}

TEST(Aggregates, TakeSeveralArguments) {
  ParameterTypes parameters;
  Resolver resolver(&parameters);
  const absl::StatusOr<Resolver::AggregateCall> call = resolver.MakeAggregate(
      resolver.BuiltIn("string_agg"),
      {MakeColumnRef(kTextType, 0, "x"), MakeConstant(kUnknownType, Datum(", "))}, 0);
  ASSERT_TRUE(call.ok()) << call.status();
  const std::unique_ptr<Accumulator> joined = call->aggregate->accumulate();
  for (const Datum& value : {Datum("a"), Datum(), Datum("b")}) {
    const Row arguments = {value, Datum(", ")};
    ASSERT_TRUE(joined->Add(arguments).ok());
  }
  EXPECT_EQ(joined->Finish()->text(), "a, b");
}

TEST(Aggregates, CountRowsOrValues) {
  ParameterTypes parameters;
  Resolver resolver(&parameters);
  EXPECT_TRUE(resolver.BuiltIn("count").are_aggregates());
  EXPECT_FALSE(resolver.BuiltIn("lower").are_aggregates());
  const absl::StatusOr<Resolver::AggregateCall> call =
      resolver.MakeAggregate(resolver.BuiltIn("count"), {}, 0);
  ASSERT_TRUE(call.ok());
  const std::unique_ptr<Accumulator> count = call->aggregate->accumulate();
  EXPECT_EQ(count->Finish()->integer(), 0);
  ASSERT_TRUE(count->Add({}).ok());
  EXPECT_EQ(count->Finish()->integer(), 1);
}

}  // namespace
}  // namespace sql
