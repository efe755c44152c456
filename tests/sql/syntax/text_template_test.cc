#include "sql/engine/syntax/scanning/text_template.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "absl/strings/str_replace.h"
#include "sql/engine/syntax/scanning/fingerprint.h"

namespace sql::syntax {
namespace {

std::string ShownKey(const std::string& text) {
  const std::optional<TextTemplate> made = TemplateOf(text);
  return made ? absl::StrReplaceAll(made->key, {{std::string(1, '\0'), "?"}}) : "none";
}

// Whether the tree of the first text serves the second.
bool SharesTree(const std::string& first, const std::string& second) {
  const std::optional<TextTemplate> of_first = TemplateOf(first);
  const std::optional<TextTemplate> of_second = TemplateOf(second);
  if (!of_first || !of_second || of_first->key != of_second->key) return false;
  EXPECT_EQ(FingerprintOf(first, 0).id, FingerprintOf(second, 0).id) << first;
  EXPECT_EQ(FingerprintOf(first, 0).text, FingerprintOf(second, 0).text);
  TemplateSample sample;
  return sample.Parse(first, *of_first) && sample.Fits(second, *of_second);
}

TEST(TextTemplate, HasTheTypeOfEachLiteralInItsKey) {
  EXPECT_EQ(ShownKey("UPDATE t1 SET n = n + -5, s = 'it''s' WHERE \"1\"=2147483648;"),
            "UPDATE t1 SET n = n + ?-i, s = ?s WHERE \"1\"=?b;");
  EXPECT_EQ(
      ShownKey("insert into t values (1.5, -2, 1e3, 99999999999999999999, date '2020-01-02')"),
      "insert into t values (?n, ?i, ?n, ?n, date ?s)");
  EXPECT_EQ(ShownKey("SELECT 1 /* 2 */, E'3', $$4$$, b'1', -2147483648 ORDER BY 1, 2 LIMIT 5"),
            "SELECT ?i /* 2 */, E'3', $$4$$, b'1', -2147483648 ORDER BY 1, 2 LIMIT ?i");
  const Row values = TemplateOf("SELECT '', '''', 'a''''b', -7")->values;
  EXPECT_EQ(values[0].text() + "|" + values[1].text() + "|" + values[2].text(), "|'|a''b");
  EXPECT_EQ(values[3].integer(), -7);
}

TEST(TextTemplate, IsOnlyForOneQueryWithLiterals) {
  for (const std::string& text :
       {"SELECT a FROM t", "SET a = 1", "EXPLAIN SELECT 1", "SELECT 1, $1", "SELECT 1; SELECT 2",
        "SELECT 'open", "SELECT 'open''", "SELECT 1e", "SELECT 1..2", "SELECT '\xff'"}) {
    EXPECT_EQ(ShownKey(text), "none") << text;
  }
  EXPECT_EQ(ShownKey(std::string("SELECT 1, \0i", 12)), "none");
}

TEST(TextTemplate, ServesTextsThatTheGrammarReadsAlike) {
  EXPECT_TRUE(SharesTree("SELECT 1, 'a' WHERE b IN (1, -2)", "SELECT 22, '' WHERE b IN (-3, 4)"));
  EXPECT_TRUE(SharesTree("SELECT 'a'::char(2), -1.5", "SELECT 'b'::char(2), -2e3"));
  EXPECT_TRUE(SharesTree("SELECT interval '1' day", "SELECT interval '2' day"));
  EXPECT_FALSE(SharesTree("SELECT 'a'::char(2)", "SELECT 'a'::char(3)"));
  EXPECT_FALSE(SharesTree("SELECT a::float(5)", "SELECT a::float(50)"));
  EXPECT_FALSE(SharesTree("SELECT 1::text", "SELECT -1::text"));
  EXPECT_FALSE(SharesTree("SELECT -1::text", "SELECT -2::text"));
  EXPECT_FALSE(SharesTree("SELECT -0.5", "SELECT -.5"));
  EXPECT_FALSE(SharesTree("SELECT -(1)", "SELECT -(2)"));
  EXPECT_FALSE(SharesTree("SELECT a !=-1", "SELECT a !=-2"));
  EXPECT_FALSE(SharesTree("SELECT 'a'\n'b'", "SELECT 'c'\n'b'"));
  EXPECT_FALSE(SharesTree("SELECT 'a'\n''", "SELECT 'a'\n'b'"));
  EXPECT_FALSE(SharesTree("SELECT U&'a'", "SELECT U&'\\0062'"));
}

TEST(TextTemplate, FindsTheStatementAndItsPositionsInAnotherText) {
  const std::string first = " /* c */ SELECT 1, 'a', x ; -- end";
  const std::string second = " /* c */ SELECT 1000, 'abc', x ; -- end";
  TemplateSample sample;
  const std::string statement = sample.Parse(first, *TemplateOf(first))->text;
  const std::string_view other = sample.StatementIn(second);
  EXPECT_EQ(other, "SELECT 1000, 'abc', x");
  for (const char sign : {'S', '1', '\'', 'x'}) {
    EXPECT_EQ(sample.PositionIn(*TemplateOf(second), static_cast<int>(statement.find(sign))),
              static_cast<int>(other.find(sign)));
  }
}

}  // namespace
}  // namespace sql::syntax
