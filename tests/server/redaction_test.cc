// Tests what `isochron debug` may show of a log, a message and a statement.
#include "server/debug/redaction.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/metrics/log.h"
#include "sql/engine/syntax/scanning/statement_shape.h"

namespace server {
namespace {

constexpr char kLoggedAt[] = "2027-01-05T09:15:00.000001Z ";

// Returns the redacted line from its event on.
std::string Redacted(const char* event, std::initializer_list<runtime::LogField> fields) {
  const std::string start = absl::StrCat(kLoggedAt, "info ");
  const std::string line =
      RedactedLog(kLoggedAt + runtime::FormatLogLine(runtime::Severity::kInfo, event, fields));
  EXPECT_TRUE(line.starts_with(start) && line.ends_with('\n')) << line;
  return line.substr(start.size(), line.size() - start.size() - 1);
}

TEST(RedactionTest, AStatementKeepsOnlyItsShape) {
  const std::pair<const char*, const char*> cases[] = {
      {"UPDATE t SET a = b, \"C\" = 'x' WHERE id = -12.5e3 AND c = $1",
       "UPDATE t SET a = b, \"C\" = ? WHERE id = -? AND c = $1"},
      // The scanner reports no end for a string with Unicode escapes, so a blank follows it.
      {"SELECT /* x */ B'01', X'ff', U&'x', $a$x$a$, true -- x", "SELECT ?, ?, ? , ?, ?"},
      {"SELECT E'a'\n'b\\' x'", "SELECT ?"},
      {"DO $$BEGIN RAISE 'x'; END$$", "DO ?"},
      {"SET app.token = word; SET a.b TO \"x\"; SELECT a",
       "SET app.token = ?; SET a.b TO ?; SELECT a"},
      {"ALTER ROLE r SET app.token = word", "ALTER ROLE r SET app.token = ?"},
      {"ALTER ROLE r PASSWORD 'x'", "ALTER ROLE r PASSWORD ?"},
      {"ALTER ROLE r PASSWORD word", "ALTER ..."},
      {"INSERT INTO t VALUES ('O'Brien', 'two words')", "INSERT ..."},
      {"word", "..."},
      {"", ""}};
  for (const auto& [text, shape] : cases) EXPECT_EQ(sql::syntax::ShapeOfStatements(text), shape);
}

TEST(RedactionTest, AMessageLosesQuotationsAndConnectionStrings) {
  const std::pair<const char*, const char*> cases[] = {
      {"the node's disk is full", "the node's disk is full"},
      {R"(the keys from "a\"b" to before "c" are damaged)", "the keys from <hidden> are damaged"},
      {R"(key "a\"b)", "key <hidden>"},
      {"'it's' is no number", "<hidden> is no number"},
      {"cannot reach postgres://u:p@h/d today", "cannot reach <hidden>"},
      {"cannot reach host=h password=p", "cannot reach <hidden>"}};
  for (const auto& [text, redacted] : cases) EXPECT_EQ(RedactedMessage(text), redacted);
}

TEST(RedactionTest, ALogShowsOnlyListedFields) {
  EXPECT_EQ(Redacted("paxos.store_damaged", {{"group", 3}, {"what", "key \"a b=c\" is bad"}}),
            "paxos.store_damaged group=3 what=\"key <hidden> is bad\"");
  EXPECT_EQ(Redacted("sql.statement",
                     {{"user", "ada"}, {"statement", "SELECT 7"}, {"parameters", "$1 = 8"}}),
            "sql.statement user=ada statement=\"SELECT ?\" parameters=<hidden>");
  EXPECT_EQ(Redacted("sql.new_event", {{"job", 4}, {"message", 7}}),
            "sql.new_event job=4 message=<hidden>");
  EXPECT_EQ(Redacted("server.reloaded", {}), "server.reloaded");
}

TEST(RedactionTest, AForeignOrCutLineIsHidden) {
  EXPECT_EQ(RedactedLog("  --join a:1 --join-secret word\nword\n"), "<hidden>\n<hidden>\n");
  const std::string start = absl::StrCat(kLoggedAt, "info log.state ");
  EXPECT_EQ(RedactedLog(start + "reason=\"cut\\"), start + "reason=<hidden>\n");
  EXPECT_EQ(RedactedLog(start + "two words"), start + "<hidden>\n");
}

}  // namespace
}  // namespace server
