// Compares the values and scales of Decimal results with those of PostgreSQL 15.
#include "sql/engine/types/numbers/decimal.h"

#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tests/sql/types/reading.h"

namespace sql {
namespace {

Decimal Number(absl::string_view text) {
  const absl::StatusOr<Decimal> number = Decimal::FromText(text);
  EXPECT_TRUE(number.ok()) << number.status();
  return number.value_or(Decimal());
}

std::string Text(const absl::StatusOr<Decimal>& number) {
  return number.ok() ? number->ToText() : Shown(number.status());
}

TEST(DecimalTest, Arithmetic) {
  const std::map<std::string, absl::StatusOr<Decimal> (*)(const Decimal&, const Decimal&)>
      operators = {{"+", Decimal::Add},
                   {"-", Decimal::Subtract},
                   {"*", Decimal::Multiply},
                   {"/", Decimal::Divide},
                   {"%", Decimal::Remainder}};
  const std::array<std::string, 4> rows[] = {
      {"+", "1.50", "2", "3.50"},
      {"+", "99999999999999999999999999999999999999", "1",
       "100000000000000000000000000000000000000"},
      {"+", "inf", "-inf", "NaN"},
      {"-", "0.1", "0.10", "0.00"},
      {"-", "1", "NaN", "NaN"},
      {"*", "1.50", "2.0", "3.000"},
      {"*", "12345678901234567890.5", "98765432109876543210.5",
       "1219326311370217952293019356616819082450.25"},
      {"*", "0", "inf", "NaN"},
      {"/", "1", "3", "0.33333333333333333333"},
      {"/", "10", "4", "2.5000000000000000"},
      {"/", "1", "30000", "0.000033333333333333333333"},
      {"/", "12345", "0.001", "12345000.000000000000"},
      {"/", "-7.00", "2", "-3.5000000000000000"},
      {"/", "0", "5", "0.00000000000000000000"},
      {"/", "1", "0", "22012: division by zero"},
      {"/", "inf", "0", "22012: division by zero"},
      {"/", "1", "inf", "0"},
      {"%", "7.5", "2", "1.5"},
      {"%", "-7", "2.00", "-1.00"},
      {"%", "7", "0", "22012: division by zero"},
      {"%", "5", "inf", "5"},
  };
  for (const auto& [name, a, b, shown] : rows) {
    EXPECT_EQ(Text(operators.at(name)(Number(a), Number(b))), shown) << a << name << b;
  }
}

TEST(DecimalTest, Rounds) {
  EXPECT_EQ(Number("2.5").Rounded(0).ToText(), "3");
  EXPECT_EQ(Number("-2.5").Rounded(0).ToText(), "-3");
  EXPECT_EQ(Number("1234.5678").Rounded(2).ToText(), "1234.57");
  EXPECT_EQ(Number("1250").Rounded(-2).ToText(), "1300");
  EXPECT_EQ(Number("1").Rounded(3).ToText(), "1.000");
  EXPECT_EQ(Number("-2.99").Truncated(0).ToText(), "-2");
  EXPECT_EQ(Number("1299").Truncated(-2).ToText(), "1200");
  EXPECT_EQ(Number("-2.01").Floor().ToText(), "-3");
  EXPECT_EQ(Number("-2.00").Floor().ToText(), "-2");
  EXPECT_EQ(Number("2.01").Ceiling().ToText(), "3");
  EXPECT_EQ(Number("1.500").Trimmed().ToText(), "1.5");
  EXPECT_EQ(Number("100").Trimmed().ToText(), "100");
}

TEST(DecimalTest, BecomesAnInteger) {
  const auto shown = [](absl::string_view number, TypeId type) {
    const absl::StatusOr<int64_t> integer = Number(number).ToInteger(type);
    return integer.ok() ? std::to_string(*integer) : Shown(integer.status());
  };
  EXPECT_EQ(shown("9223372036854775807.4", TypeId::kBigint), "9223372036854775807");
  EXPECT_EQ(shown("9223372036854775807.5", TypeId::kBigint), "22003: bigint out of range");
  EXPECT_EQ(shown("-2147483648.4", TypeId::kInteger), "-2147483648");
  EXPECT_EQ(shown("-32768.5", TypeId::kSmallint), "22003: smallint out of range");
  EXPECT_EQ(shown("NaN", TypeId::kInteger), "0A000: cannot convert NaN to integer");
}

TEST(DecimalTest, BecomesADouble) {
  EXPECT_EQ(Number("0.1").ToDouble(), 0.1);
  EXPECT_EQ(Number("123456789012345678901234567890").ToDouble(), 123456789012345678901234567890.0);
  EXPECT_EQ(Decimal::FromDouble(0.1).ToText(), "0.1");
  EXPECT_EQ(Decimal::FromDouble(1.0 / 3).ToText(), "0.333333333333333");
  EXPECT_EQ(Decimal::FromDouble(1e20).ToText(), "100000000000000000000");
}

// The key encoding represents a numeric by its digits and scale.
TEST(DecimalTest, IsMadeOfDigitsAndScale) {
  const Decimal number = Number("-1.50");
  EXPECT_EQ(number.digits(), "150");
  EXPECT_EQ(number.scale(), 2);
  EXPECT_EQ(Text(Decimal::FromDigits(true, "150", 2)), "-1.50");
  EXPECT_EQ(Text(Decimal::FromDigits(false, "15", -3)), "15000");
  EXPECT_EQ(Text(Decimal::FromDigits(false, "", 2)), "0.00");
  EXPECT_EQ(Text(Decimal::FromDigits(false, std::string(50, '7'), 20)),
            std::string(30, '7') + "." + std::string(20, '7'));
  EXPECT_EQ(Text(Decimal::FromDigits(false, "1", 16384)), "22003: value overflows numeric format");
}

// Results must stay correct where the digits no longer fit in a machine integer.
TEST(DecimalTest, SmallAndLargeRepresentationsAgree) {
  const Decimal one(int64_t{1});
  for (const char* text : {"170141183460469231731687303715884105727",
                           "99999999999999999999999999999999999999", "9223372036854775807"}) {
    const Decimal number = Number(text);
    const Decimal more = Decimal::Add(number, one).value();
    EXPECT_EQ(Decimal::Subtract(more, one)->ToText(), text);
    EXPECT_LT(Decimal::Compare(number, more), 0);
    EXPECT_EQ(Decimal::Divide(Decimal::Multiply(more, more).value(), more).value(), more);
    EXPECT_EQ(Decimal::Add(more.Negated(), one)->ToText(), std::string("-") + text);
    EXPECT_EQ(Decimal::Subtract(more, one)->Hash(), number.Hash());
  }
}

TEST(DecimalTest, ProductsAroundTheLimitOfTheSmallRepresentation) {
  const Decimal two_to_the_64 = Number("18446744073709551616");
  for (const auto& [factor, product] :
       {std::pair{"9223372036854775807", "170141183460469231713240559642174554112"},
        std::pair{"9223372036854775808", "170141183460469231731687303715884105728"},
        std::pair{"18446744073709551616", "340282366920938463463374607431768211456"}}) {
    const Decimal number = Number(factor);
    EXPECT_EQ(Text(Decimal::Multiply(number, two_to_the_64)), product);
    EXPECT_EQ(Text(Decimal::Multiply(number.Negated(), two_to_the_64.Negated())), product);
    EXPECT_EQ(Text(Decimal::Multiply(number.Negated(), two_to_the_64)), std::string("-") + product);
    EXPECT_EQ(Text(Decimal::Multiply(number, two_to_the_64.Negated())), std::string("-") + product);
  }
}

TEST(DecimalTest, TooLargeIsAnError) {
  const Decimal large = Number("9e131071");
  EXPECT_EQ(Text(Decimal::Add(large, large)), "22003: value overflows numeric format");
  EXPECT_EQ(Text(Decimal::Multiply(large, large)), "22003: value overflows numeric format");
}

}  // namespace
}  // namespace sql
