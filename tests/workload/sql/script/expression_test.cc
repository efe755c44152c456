// The expressions and variables of pgbench scripts.
#include "workload/sql/script/expression.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <set>

#include "absl/strings/str_cat.h"

namespace workload::script {
namespace {

class Expressions : public testing::Test {
 protected:
  std::string Result(const std::string& text) {
    const absl::StatusOr<Expression> parsed = ParseExpression(text);
    const absl::StatusOr<Value> value = parsed.ok() ? Evaluate(*parsed, &scope_) : parsed.status();
    return value.ok() ? ToText(*value) : std::string(value.status().message());
  }

  Scope scope_{{{"n", "7"}, {"yes", "t"}, {"word", "abc"}, {"default_seed", "5"}},
               runtime::Random(1)};
};

TEST_F(Expressions, GiveTheResultsOfPgbench) {
  const std::pair<const char*, const char*> cases[] = {
      {"1 + 2 * :n - -3", "18"},
      {"-7 / 2", "-3"},
      {"-7 % 3", "-1"},
      {"7 / 2.", "3.5"},
      {".5e1 + 1E-1", "5.1"},
      {"1 | 2 & 4", "0"},
      {"1 << 2 + 1", "8"},
      {"-8 >> 1", "-4"},
      {"~ 1 + 1", "-3"},
      {"5 # 3", "6"},
      {"-9223372036854775808", "-9223372036854775808"},
      {"1 < 1.5 AND :yes", "true"},
      {"NOT 1 = 2", "true"},
      {"1 <> 1 or 2 != 2", "false"},
      {"2 >= 3 IS NOT TRUE", "true"},
      {"1 is true", "false"},
      {"null + 1 isnull", "true"},
      {"1 notnull", "true"},
      {"null or true", "NULL"},
      {"false or null", "NULL"},
      {"false and 1 / 0 = 1", "false"},
      {"case when 0 then 1 / 0 when :n then 2 end", "2"},
      {"case when null then 1 end", "NULL"},
      {"int(2.5) + int(3.7)", "6"},
      {"mod(7.6, 5)", "3"},
      {"abs(-2) + abs(-0.5)", "2.5"},
      {"greatest(1, 3, 2.5) / 2", "1.5"},
      {"least(5, 9) / 2", "2"},
      {"pow(2, 10) + power(4, 0.5)", "1026"},
      {"ln(exp(2)) * sqrt(double(2))", "2.82842712474619"},
      {"pi()", "3.14159265358979"},
      {"hash(:n)", "-1921849046510415148"},
      {"hash_murmur2(-3, 11)", "-1009284840064363823"},
      {"hash_fnv1a(-3, 11)", "-7537314043980463836"},
      {"random(4, 4)", "4"},
  };
  for (const auto& [text, expected] : cases) EXPECT_EQ(Result(text), expected) << text;
}

TEST_F(Expressions, NameTheirMistakes) {
  const std::pair<std::string, const char*> cases[] = {
      {"1 / 0", "division by zero"},
      {"1 % 0.2", "division by zero"},
      {"9223372036854775807 + 1", "out of range"},
      {"-9223372036854775808 / -1", "out of range"},
      {"9223372036854775808", "out of range"},
      {"int(1e30)", "out of range"},
      {"true + 1", "not a number"},
      {":word", "in :word"},
      {":N", ":N is not set"},
      {"n", "starts with a colon"},
      {"1 +", "ends too early"},
      {"1;", "unexpected ';'"},
      {"sin(1)", "no function"},
      {"random(1)", "number of arguments"},
      {"random(2, 1)", "is empty"},
      {"random(-1, 9223372036854775807)", "too large"},
      {"random_zipfian(1, 9, 1)", "1.001"},
      {"random_gaussian(1, 9, 1)", "at least 2"},
      {"permute(1, 0)", "above 0"},
      {std::string(100'000, '('), "too deep"}};
  for (const auto& [text, expected] : cases)
    EXPECT_THAT(Result(text), testing::HasSubstr(expected));
}

TEST_F(Expressions, DrawFromTheirDistributions) {
  constexpr int kDraws = 4000;
  const std::pair<const char*, std::function<double(int)>> weights[] = {
      {"random(1, 4)", [](int) { return 1.0; }},
      {"random_exponential(1, 4, 3)", [](int k) { return std::exp(-0.75 * k); }},
      {"random_gaussian(1, 4, 2)",
       [](int k) { return std::erf((k - 2) / std::sqrt(2)) - std::erf((k - 3) / std::sqrt(2)); }},
      {"random_zipfian(1, 4, 2.5)", [](int k) { return std::pow(k, -2.5); }}};
  for (const auto& [text, weight] : weights) {
    std::map<std::string, double> shares;
    for (int i = 0; i < kDraws; ++i) shares[Result(text)] += 1.0 / kDraws;
    EXPECT_EQ(shares.size(), 4u) << text;
    const double total = weight(1) + weight(2) + weight(3) + weight(4);
    for (int k = 1; k <= 4; ++k)
      EXPECT_NEAR(shares[absl::StrCat(k)], weight(k) / total, 0.025) << text;
  }
}

TEST_F(Expressions, PermuteEverySize) {
  for (int size = 1; size <= 40; ++size) {
    std::set<int> images;
    for (int i = 0; i < size; ++i)
      images.insert(std::stoi(Result(absl::StrCat("permute(", i, ",", size, ")"))));
    EXPECT_EQ(std::ssize(images), size);
    EXPECT_EQ(*images.rbegin(), size - 1);
  }
  EXPECT_NE(Result("permute(1, 1000000, 1)"), Result("permute(1, 1000000, 2)"));
}

TEST_F(Expressions, SubstituteOnlyKnownVariables) {
  EXPECT_EQ(Substitute(":n::n ':word' :nn '10:30' :", scope_.variables),
            "7::n 'abc' :nn '10:30' :");
}

}  // namespace
}  // namespace workload::script
