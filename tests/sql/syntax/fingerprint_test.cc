#include "sql/engine/syntax/scanning/fingerprint.h"

#include <gtest/gtest.h>

#include <string>

namespace sql::syntax {
namespace {

TEST(Fingerprint, HidesEveryKindOfConstant) {
  EXPECT_EQ(FingerprintOf(R"(SELECT 1.5e-3, 'it''s', E'\'', $a$ $$ $a$, x'1f', $1)", 1).text,
            "SELECT $2, $3, $4, $5, $6, $1");
  EXPECT_EQ(FingerprintOf("ALTER ROLE a /* x /* ' */ */ PASSWORD 'p\\' -- q", 0).text,
            "ALTER ROLE a PASSWORD $1");
  EXPECT_EQ(FingerprintOf(R"(SELECT t1."a'1", b-1, c + -1 ORDER BY 1, 2 LIMIT 3)", 0).text,
            R"(SELECT t1."a'1", b-$1, c + $2 ORDER BY 1, 2 LIMIT $3)");
}

TEST(Fingerprint, DependsOnlyOnTheShape) {
  const auto id = [](const std::string& text) { return FingerprintOf(text, 0).id; };
  EXPECT_EQ(id("SELECT a FROM t WHERE b = 1"), id("select A\nfrom T where b=-20 -- why"));
  EXPECT_NE(id("SELECT a b"), id("SELECT ab"));
  EXPECT_NE(id("SELECT \"a\""), id("SELECT \"A\""));
  EXPECT_NE(id("SELECT a - 1"), id("SELECT a + 1"));
  std::string wide = "SELECT a";
  while (wide.size() < 2 * Fingerprint::kTextMax) wide += ", a";
  EXPECT_NE(id(wide + " FROM t"), id(wide + " FROM u"));
  EXPECT_TRUE(FingerprintOf(wide, 0).text.ends_with(" ..."));
}

}  // namespace
}  // namespace sql::syntax
