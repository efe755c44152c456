// Runs each file in tests/sql/logic as a test on a simulated cluster. With ISOCHRON_REWRITE set,
// the files are overwritten with the actual output; review the diff.
// All files run a second time through templates, and some with cursors that have run before, or on
// partitioned tables, and on parents of empty children.
#include <gtest/gtest.h>

#include <istream>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "tests/sql/session/logic_story.h"
#include "tests/told_file.h"

namespace sql {
namespace {

class LogicTest : public testing::TestWithParam<std::string> {};

TEST_P(LogicTest, MatchesTheExpectedOutput) {
  const std::string path = std::string(ISOCHRON_LOGIC_FOLDER) + "/" + GetParam() + ".slt";
  SqlCluster cluster;
  LogicStory story(&cluster);
  tests::TellAgain(path, [&](std::istream& file) { return story.Retell(file); });
}

std::vector<std::string> Files() { return absl::StrSplit(ISOCHRON_LOGIC, ' '); }

INSTANTIATE_TEST_SUITE_P(Files, LogicTest, testing::ValuesIn(Files()),
                         [](const auto& test) { return test.param; });

class TemplateLogicTest : public testing::TestWithParam<std::string> {};

TEST_P(TemplateLogicTest, MatchesTheOutputOfTheTexts) {
  const std::string path = std::string(ISOCHRON_LOGIC_FOLDER) + "/" + GetParam() + ".slt";
  tests::TellAgain(path, [](std::istream& original) {
    std::stringstream file;
    file << original.rdbuf();
    SqlCluster cluster;
    cluster.UseTemplatesAtOnce();
    EXPECT_EQ(LogicStory(&cluster).Retell(file), file.str());
    return file.str();
  });
}

INSTANTIATE_TEST_SUITE_P(Files, TemplateLogicTest, testing::ValuesIn(Files()),
                         [](const auto& test) { return test.param; });

class KeptCursorsLogicTest : public testing::TestWithParam<std::string> {};

TEST_P(KeptCursorsLogicTest, MatchesTheOutputOfFirstRuns) {
  const std::string path = std::string(ISOCHRON_LOGIC_FOLDER) + "/" + GetParam() + ".slt";
  tests::TellAgain(path, [](std::istream& original) {
    std::stringstream file;
    file << original.rdbuf();
    SqlCluster cluster;
    cluster.UseCursorsAgain();
    EXPECT_EQ(LogicStory(&cluster).Retell(file), file.str());
    EXPECT_GT(cluster.runs_with_kept_cursors(), 0);
    return file.str();
  });
}

// These files show no effect that a rollback leaves, such as that of nextval().
INSTANTIATE_TEST_SUITE_P(
    Files, KeptCursorsLogicTest,
    testing::Values("aggregates", "changed_twice", "citext", "collations", "computed_indexes",
                    "deferred_constraints", "exclusion_constraints", "expressions", "grouping",
                    "index_methods", "insert", "joins", "locking_cursors", "nested_exists", "nulls",
                    "ordered_sets", "query_levels", "returning", "routine_effects", "row_security",
                    "select", "set_returning", "sets", "subqueries", "ties", "unasked_rows",
                    "untouched_columns", "update_delete", "upsert_outcome", "view_writes",
                    "whole_rows", "with_changes"),
    [](const auto& test) { return test.param; });

// Returns what follows the columns of CREATE TABLE to partition it by its first column. Returns
// nothing if a key may lack that column.
std::string PartitionsFor(const std::string& table, const std::string& columns) {
  const std::string first = columns.substr(0, columns.find(','));
  const std::string rest = columns.substr(first.size());
  const std::vector<std::string> words = absl::StrSplit(first, ' ');
  const auto has_key = [&rest](const char* word) { return absl::StrContains(rest, word); };
  if (words.size() < 2 || words[0] == "LIKE" || has_key("PRIMARY KEY") || has_key("UNIQUE") ||
      has_key("EXCLUDE")) {
    return "";
  }
  return absl::Substitute(" PARTITION BY RANGE ($1); CREATE TABLE $0_leaf PARTITION OF $0 DEFAULT",
                          table, words[0]);
}

std::string ChildFor(const std::string& table, const std::string& /*columns*/) {
  return absl::Substitute("; CREATE TABLE $0_leaf () INHERITS ($0)", table);
}

using TableEnding = std::string (*)(const std::string& table, const std::string& columns);

std::string WithTableEndings(std::string text, TableEnding ending) {
  const std::string create = "CREATE TABLE ";
  for (size_t at = text.find(create); at != std::string::npos; at = text.find(create, at)) {
    at += create.size();
    const size_t open = text.find(' ', at) + 1;
    if (text[open] != '(') continue;
    size_t end = open + 1;
    for (int depth = 1; depth > 0; ++end) depth += text[end] == '(' ? 1 : text[end] == ')' ? -1 : 0;
    if (text[end] != ';' && text.compare(end, 2, "\n\n") != 0) continue;
    text.insert(end, ending(text.substr(at, open - 1 - at), text.substr(open + 1, end - open - 2)));
  }
  return text;
}

// An error or a trigger may name the partition in place of the table.
std::string WithoutMessages(const std::string& text) {
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  for (std::string& line : lines) {
    if (absl::StartsWith(line, "statement error ") || absl::StartsWith(line, "copy error "))
      line = line.substr(0, line.find("error ") + std::string_view("error 23505").size());
  }
  return absl::StrReplaceAll(absl::StrJoin(lines, "\n"), {{"_leaf", ""}});
}

void ExpectOutputOfPlainTables(const std::string& name, TableEnding ending) {
  const std::string path = std::string(ISOCHRON_LOGIC_FOLDER) + "/" + name + ".slt";
  tests::TellAgain(path, [ending](std::istream& original) {
    std::stringstream plain;
    plain << original.rdbuf();
    std::stringstream file(WithTableEndings(plain.str(), ending));
    EXPECT_NE(file.str(), plain.str());
    SqlCluster cluster;
    const std::string told = LogicStory(&cluster).Retell(file);
    EXPECT_EQ(WithoutMessages(told), WithoutMessages(file.str()));
    return plain.str();
  });
}

class InheritedLogicTest : public testing::TestWithParam<std::string> {};

TEST_P(InheritedLogicTest, MatchesTheOutputForPlainTables) {
  ExpectOutputOfPlainTables(GetParam(), ChildFor);
}

INSTANTIATE_TEST_SUITE_P(Writes, InheritedLogicTest,
                         testing::Values("changed_twice", "deferred_constraints",
                                         "foreign_key_writes", "merge", "row_by_row",
                                         "trigger_order", "update_delete", "view_writes",
                                         "with_changes"),
                         [](const auto& test) { return test.param; });

class PartitionedLogicTest : public testing::TestWithParam<std::string> {};

TEST_P(PartitionedLogicTest, MatchesTheOutputForPlainTables) {
  ExpectOutputOfPlainTables(GetParam(), PartitionsFor);
}

INSTANTIATE_TEST_SUITE_P(Writes, PartitionedLogicTest,
                         testing::Values("changed_twice", "deferred_constraints",
                                         "foreign_key_writes", "identity", "insert", "merge",
                                         "row_by_row", "row_security", "trigger_order",
                                         "update_delete", "upsert_outcome", "view_writes",
                                         "with_changes"),
                         [](const auto& test) { return test.param; });

}  // namespace
}  // namespace sql
