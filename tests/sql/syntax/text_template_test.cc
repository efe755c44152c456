#include "sql/syntax/text_template.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/syntax/fingerprint.h"

namespace sql::syntax {
namespace {

std::string TemplateAndValues(const std::string& text) {
  const std::optional<TextTemplate> made = TemplateOf(text);
  if (!made) return "none";
  const Fingerprint written = FingerprintOf(text, 0);
  const Fingerprint shared = FingerprintOf(made->text, static_cast<int>(made->values.size()));
  EXPECT_EQ(shared.id, written.id) << text;
  EXPECT_EQ(shared.text, written.text);
  return absl::StrCat(made->text, " | ", absl::StrJoin(made->values, " "));
}

TEST(TextTemplate, HasAParameterForEachInteger) {
  EXPECT_EQ(TemplateAndValues("UPDATE t1 SET n = n + -5 WHERE \"id\"=7;"),
            "UPDATE t1 SET n = n + $1 WHERE \"id\"=$2; | -5 7");
  EXPECT_EQ(TemplateAndValues("insert into t (a, b) values (1, now()), (-2, b-3)"),
            "insert into t (a, b) values ($1, now()), ($2, b-$3) | 1 -2 3");
  EXPECT_EQ(TemplateAndValues("SELECT a FROM t WHERE a BETWEEN 1 AND 9 AND b <> 999999999 LIMIT 3"),
            "SELECT a FROM t WHERE a BETWEEN $1 AND $2 AND b <> $3 LIMIT 3 | 1 9 999999999");
}

TEST(TextTemplate, IsNotMadeWhereAParameterWouldDiffer) {
  for (const char* text : {"SELECT a FROM t",
                           "SELECT 1",
                           "SET a = 1",
                           "EXPLAIN SELECT * FROM t WHERE a = 1",
                           "SELECT * FROM t WHERE 1 = 0",
                           "SELECT * FROM t WHERE a = 1 ORDER BY 1",
                           "SELECT * FROM t WHERE a = 1 AND 2",
                           "SELECT * FROM t WHERE a = 2147483648",
                           "SELECT * FROM t WHERE a = 1.0",
                           "SELECT * FROM t WHERE a = 1e3",
                           "SELECT * FROM t WHERE a = 1 AND b = 'x'",
                           "SELECT * FROM t WHERE a = 1 AND b = $1",
                           "SELECT * FROM t WHERE a = -1 ::text",
                           "SELECT * FROM t WHERE a = 1[b]",
                           "SELECT * FROM t WHERE a !=-1",
                           "SELECT * FROM t WHERE a between-1 AND 2",
                           "SELECT a + 1 FROM t GROUP BY a + 1",
                           "SELECT DISTINCT a + 1 FROM t ORDER BY a + 1",
                           "INSERT INTO t VALUES (1, a::numeric(5, 2))",
                           "INSERT INTO t VALUES (1) ON CONFLICT (a) WHERE b = 1 DO NOTHING"}) {
    EXPECT_EQ(TemplateAndValues(text), "none") << text;
  }
}

}  // namespace
}  // namespace sql::syntax
