// Tests overload resolution, type inference for literals and parameters, and their error messages.
#include <gtest/gtest.h>

#include <string>

#include "sql/engine/expression/function.h"
#include "sql/engine/types/error.h"
#include "tests/sql/expression/sql_reader.h"

namespace sql {
namespace {

class ResolverTest : public testing::Test {
 protected:
  ErrorReport ErrorOf(const char* sql) {
    const absl::StatusOr<ExpressionPtr> expression = ReadSql(sql, &resolver_);
    EXPECT_FALSE(expression.ok()) << sql;
    return expression.ok() ? ErrorReport() : ReportOf(expression.status());
  }
  std::string TextOf(const char* sql) {
    const absl::StatusOr<ExpressionPtr> expression = ReadSql(sql, &resolver_);
    EXPECT_TRUE(expression.ok()) << sql << ": " << expression.status();
    return expression.ok() ? ToText(**expression) : "";
  }

  ParameterTypes parameters_;
  Resolver resolver_{&parameters_};
};

TEST_F(ResolverTest, SaysWhichOperatorIsMissing) {
  const ErrorReport error = ErrorOf("1 + 1 = 'a'::text");
  EXPECT_EQ(error.sqlstate, sqlstate::kUndefinedFunction);
  EXPECT_EQ(error.message, "operator does not exist: integer = text");
  EXPECT_EQ(error.hint,
            "No operator matches the given name and argument types. You might need to add explicit "
            "type casts.");
  EXPECT_EQ(error.position, 6);
  EXPECT_EQ(ErrorOf("- 'a'::text").message, "operator does not exist: - text");
}

TEST_F(ResolverTest, SaysWhichFunctionIsMissing) {
  const ErrorReport error = ErrorOf("upper(nosuch(1, 'a', 2.5::numeric(5, 2)))");
  EXPECT_EQ(error.sqlstate, sqlstate::kUndefinedFunction);
  EXPECT_EQ(error.message, "function nosuch(integer, unknown, numeric) does not exist");
  EXPECT_EQ(error.position, 6);
}

TEST_F(ResolverTest, ReportsAmbiguity) {
  const ErrorReport error = ErrorOf("- '1'");
  EXPECT_EQ(error.sqlstate, sqlstate::kAmbiguousFunction);
  EXPECT_EQ(error.message, "operator is not unique: - unknown");
}

TEST_F(ResolverTest, PointsToTheLiteralThatIsWrong) {
  const ErrorReport error = ErrorOf("1 + 2 * 'x'");
  EXPECT_EQ(error.sqlstate, sqlstate::kInvalidText);
  EXPECT_EQ(error.position, 8);
  EXPECT_EQ(ErrorOf("timestamptz '2024-13-01'").position, 12);
}

TEST_F(ResolverTest, GivesParametersTheTypeOfTheirFirstUse) {
  EXPECT_EQ(TextOf("$1 + 1"), "($1 + 1)");
  EXPECT_EQ(TextOf("$3 || 'a'"), "($3 || 'a'::text)");
  EXPECT_EQ(TextOf("$4::date"), "$4");
  ASSERT_EQ(parameters_.types.size(), 4u);
  EXPECT_EQ(parameters_.types[0], kIntegerType);
  EXPECT_EQ(parameters_.types[1], kUnknownType);
  EXPECT_EQ(parameters_.types[2], kTextType);
  EXPECT_EQ(parameters_.types[3], Type{TypeId::kDate});
  // Later uses of a parameter keep the type from its first use.
  EXPECT_EQ(TextOf("$1 = 1.5"), "(($1)::numeric = 1.5)");
  EXPECT_EQ(ErrorOf("$0").message, "there is no parameter $0");
}

TEST_F(ResolverTest, UsesTheTypeDeclaredByTheClient) {
  parameters_.types = {kBigintType};
  EXPECT_EQ(TextOf("$1 = 1"), "($1 = 1)");
  EXPECT_EQ(parameters_.types[0], kBigintType);
}

TEST_F(ResolverTest, OmitsColumnCastsThatKeepTheRepresentation) {
  // These casts compute nothing, so they must not hide the columns from the planner.
  const ExpressionPtr name = MakeColumnRef(Type{TypeId::kVarchar, false, 24}, 0, "name");
  const ExpressionPtr number = MakeColumnRef(kIntegerType, 1, "number");
  const auto left = [&](ExpressionPtr column, ExpressionPtr value) {
    const absl::StatusOr<ExpressionPtr> equal =
        resolver_.MakeOperator("=", {std::move(column), std::move(value)}, 0);
    EXPECT_TRUE(equal.ok()) << equal.status();
    EXPECT_EQ(As<Call>(*equal)->function->comparison, Comparison::kEqual);
    return As<Call>(*equal)->arguments[0];
  };
  EXPECT_NE(As<ColumnRef>(left(name, MakeConstant(kUnknownType, Datum("a")))), nullptr);
  EXPECT_NE(As<ColumnRef>(left(name, MakeConstant(kTextType, Datum("a")))), nullptr);
  EXPECT_NE(As<ColumnRef>(left(number, MakeConstant(kBigintType, Datum(int64_t{1})))), nullptr);
  EXPECT_EQ(As<ColumnRef>(left(number, MakeConstant(kDoubleType, Datum(1.0)))), nullptr);
}

TEST_F(ResolverTest, CastsByContext) {
  const auto can = [](TypeId from, TypeId to, CastContext context) {
    return Resolver::CanCast({from}, {to}, context);
  };
  EXPECT_TRUE(can(TypeId::kInteger, TypeId::kBigint, CastContext::kImplicit));
  EXPECT_FALSE(can(TypeId::kBigint, TypeId::kInteger, CastContext::kImplicit));
  EXPECT_TRUE(can(TypeId::kBigint, TypeId::kInteger, CastContext::kAssignment));
  EXPECT_FALSE(can(TypeId::kText, TypeId::kInteger, CastContext::kAssignment));
  EXPECT_TRUE(can(TypeId::kText, TypeId::kInteger, CastContext::kExplicit));
  EXPECT_TRUE(can(TypeId::kInteger, TypeId::kText, CastContext::kAssignment));
  EXPECT_FALSE(can(TypeId::kDate, TypeId::kInteger, CastContext::kExplicit));
  EXPECT_EQ(ErrorOf("date '2024-01-01'::integer").message, "cannot cast type date to integer");
}

TEST_F(ResolverTest, TruncatesLongValuesOnlyInExplicitCasts) {
  const Type type{TypeId::kVarchar, false, 4 + 2};
  const auto cast = [&](CastContext context) {
    return resolver_.Cast(MakeConstant(kUnknownType, Datum("abc")), type, context, 0);
  };
  EXPECT_EQ(ToText(**cast(CastContext::kExplicit)), "'ab'::character varying(2)");
  EXPECT_TRUE(HasState(cast(CastContext::kAssignment).status(), sqlstate::kStringTooLong));
}

TEST_F(ResolverTest, FindsTheCommonType) {
  const auto common = [&](std::vector<Type> types) -> std::string {
    std::vector<ExpressionPtr> values;
    for (const Type& type : types) values.push_back(MakeConstant(type, Datum()));
    const absl::StatusOr<Type> type = resolver_.CommonType(values, "UNION", 7);
    return type.ok() ? TypeName(*type) : ReportOf(type.status()).message;
  };
  EXPECT_EQ(common({kIntegerType, kNumericType}), "numeric");
  EXPECT_EQ(common({kUnknownType, kIntegerType}), "integer");
  EXPECT_EQ(common({kUnknownType, kUnknownType}), "text");
  EXPECT_EQ(common({{TypeId::kVarchar, false, 24}, {TypeId::kVarchar, false, 24}}),
            "character varying(20)");
  EXPECT_EQ(common({{TypeId::kVarchar, false, 24}, {TypeId::kVarchar, false, 14}}),
            "character varying");
  // coalesce(name, 'a text that is longer than the column')
  EXPECT_EQ(common({{TypeId::kVarchar, false, 24}, kUnknownType}), "character varying");
  EXPECT_EQ(common({kIntegerType, kTextType}), "UNION types integer and text cannot be matched");
}

}  // namespace
}  // namespace sql
