// No function builds a value of unbounded size, and no pattern takes unbounded time.
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "tests/sql/expression/sql_reader.h"

namespace sql {
namespace {

TEST(ValueLimit, AllowsTwoHundredMegabytes) {
  EXPECT_EQ(Answer("octet_length(repeat('x', 200000000) || 'y')"), "200000001");
}

TEST(ValueLimit, RefusesLargerValues) {
  for (const char* const call : {
           "repeat('x', 1000000000)",
           "lpad('x', 300000000)",
           "rpad('x', 100000000, '€')",
           "repeat('x', 140000000) || repeat('x', 140000000)",
           "concat_ws(repeat('x', 140000000), 1, 2, 3)",
           "replace(repeat('x', 1000), 'x', repeat('y', 1000000))",
           "regexp_replace(repeat('x', 1000), '', repeat('y', 1000000), 'g')",
           "format('%999999999s', 1)",
           "format('%*s', 2000000000, 1)",
           "array_fill(1, array[100000000])",
           "array_fill(repeat('x', 1000000), array[1000])",
           "array_fill(1e-16000, array[100000])",
           "array_replace(array_fill('x'::text, array[1000]), 'x', repeat('y', 1000000))",
           "array_to_string(array_fill(1, array[1000]), repeat('y', 1000000))",
           "array_fill('x'::text, array[1000])::char(1000000)[]",
           "to_char(1, repeat('9', 20000000))",
           "to_char(now(), repeat('J', 20000000))",
       }) {
    EXPECT_EQ(Answer(absl::StrCat(call, " is null")), "54000: requested length too large") << call;
  }
}

TEST(ValueLimit, AbridgesAnErrorThatQuotesAHugeValue) {
  const std::string error = Answer("repeat('é', 1000000)::int");
  EXPECT_LT(error.size(), 200000u);
  EXPECT_TRUE(error.starts_with("22P02") && error.ends_with("é..."));
}

TEST(ValueLimit, RefusesDeepJson) {
  EXPECT_EQ(Answer("length((repeat('[', 1000) || repeat(']', 1000))::jsonb::text)"), "2000");
  EXPECT_EQ(Answer("repeat('[', 100000)::json"), "54001: stack depth limit exceeded");
  EXPECT_EQ(Answer("repeat('(', 100000)::jsonpath"), "54001: jsonpath is too complex");
}

TEST(PatternLimit, NestedRepetitionsDoNotBacktrack) {
  EXPECT_EQ(Answer("repeat('a', 50000) ~ '^(a+)+b'"), "f");
  EXPECT_EQ(Answer("regexp_match(repeat('a', 20001), '(a|aa)*')"), "{a}");
}

TEST(PatternLimit, RefusesHugePatterns) {
  for (const char* const pattern :
       {"'((a{200}){200}){200}'", "repeat('(', 10000)", "repeat('a', 1000000)"}) {
    EXPECT_EQ(Answer(absl::StrCat("'a' ~ ", pattern)),
              "2201B: invalid regular expression: regular expression is too complex");
  }
}

TEST(PatternLimit, EndsExpensiveMatches) {
  const std::string refusal = "54001: pattern is too expensive to match against this text";
  EXPECT_EQ(Answer("regexp_count(repeat('a', 100000), 'a|a*b')"), refusal);
  EXPECT_EQ(Answer("regexp_count('aaa', 'a|a*b')"), "3");
  EXPECT_EQ(Answer("repeat('a', 100000) like '%' || repeat('_', 50000) || 'b'"), refusal);
}

TEST(PatternLimit, MatchesWithMoreStatesThanTheCacheHolds) {
  runtime::Random random(1);
  std::string text;
  for (int i = 0; i < 10000; ++i) text += random.Fraction() < 0.5 ? 'a' : 'b';
  EXPECT_EQ(Answer(absl::StrCat("substring('", text, "abbbbbbbbbbbbbbbbc', 'a[ab]{16}c')")),
            "abbbbbbbbbbbbbbbbc");
}

}  // namespace
}  // namespace sql
