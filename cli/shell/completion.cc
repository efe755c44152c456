#include "cli/shell/completion.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace cli {

namespace {

using Words = std::vector<std::string>;

constexpr char kStatementWords[] =
    "ALTER BEGIN COMMENT COMMIT COPY CREATE DECLARE DELETE DROP EXECUTE EXPLAIN FETCH INSERT MERGE "
    "PREPARE REFRESH RESET ROLLBACK SAVEPOINT SELECT SET SHOW TABLE TRUNCATE UPDATE VALUES WITH";
constexpr char kObjectWords[] =
    "COLUMN CONSTRAINT DATABASE DOMAIN EXTENSION INDEX MATERIALIZED ROLE SCHEMA SEQUENCE TABLE "
    "TEMPORARY TYPE UNIQUE VIEW";
constexpr char kClauseWords[] =
    "AND AS ASC BETWEEN BY CASE CHECK CONFLICT DEFAULT DESC DISTINCT ELSE END EXISTS FOR FROM "
    "GROUP HAVING IN INNER INTO IS JOIN KEY LEFT LIKE LIMIT NOT NULL OFFSET ON OR ORDER PRIMARY "
    "REFERENCES RETURNING SELECT SET THEN UNION UNIQUE UPDATE USING VALUES WHEN WHERE";

Words WordsOf(absl::string_view text) {
  return absl::StrSplit(text, absl::ByAnyChar(" \t\n(),=<>+*/|;"), absl::SkipEmpty());
}

bool IsOneOf(absl::string_view word, absl::string_view list) {
  return std::ranges::any_of(
      WordsOf(list), [word](const std::string& one) { return absl::EqualsIgnoreCase(word, one); });
}

// Returns the columns of the tables that the statement names. After "t.", only those of the table
// or alias t are returned.
Words ColumnsInScope(const Words& statement, const std::string& word, const KnownNames& names) {
  const std::string qualifier = word.substr(0, word.rfind('.') + 1);
  Words columns;
  for (size_t i = 0; i < statement.size(); ++i) {
    auto table = names.tables.find(statement[i]);
    if (table == names.tables.end()) table = names.tables.find(absl::AsciiStrToLower(statement[i]));
    if (table == names.tables.end()) continue;
    const size_t alias =
        i + 1 < statement.size() && IsOneOf(statement[i + 1], "AS") ? i + 2 : i + 1;
    const auto qualifies = [&](size_t at) {
      return at < statement.size() && statement[at] + "." == qualifier;
    };
    if (!qualifier.empty() && !qualifies(i) && !qualifies(alias)) continue;
    for (const std::string& column : table->second) columns.push_back(qualifier + column);
  }
  return columns;
}

}  // namespace

std::vector<std::string> CompleteSql(absl::string_view before, const std::string& word,
                                     absl::string_view after, const KnownNames& names) {
  before.remove_prefix(before.rfind(';') + 1);
  const Words earlier = WordsOf(before);
  std::set<std::string> found;
  const auto offer = [&](const Words& candidates) {
    for (const std::string& candidate : candidates) {
      if (absl::StartsWithIgnoreCase(candidate, word)) found.insert(candidate);
    }
  };
  // Keywords follow the case of what has been typed.
  const auto offer_keywords = [&](const std::string& list) {
    offer(WordsOf(absl::ascii_islower(word[0]) ? absl::AsciiStrToLower(list) : list));
  };
  if (earlier.empty() || IsOneOf(earlier.back(), "EXPLAIN ANALYZE")) {
    offer_keywords(absl::StrCat(kStatementWords, " ANALYZE"));
  } else if (IsOneOf(earlier.back(), "CREATE ALTER DROP")) {
    offer_keywords(kObjectWords);
  } else if (earlier.size() == 1 && IsOneOf(earlier[0], "SET SHOW RESET")) {
    offer(names.settings);
  } else if (IsOneOf(earlier.back(), "FROM JOIN INTO UPDATE TABLE VIEW TRUNCATE COPY REFERENCES")) {
    for (const auto& [table, columns] : names.tables) {
      // The many system catalogs appear only on request.
      const bool system = table.starts_with("pg_") || table.starts_with("information_schema.");
      if (!system || word.size() >= 3) offer({table});
    }
  } else {
    offer(ColumnsInScope(WordsOf(absl::StrCat(before, " ", after)), word, names));
    if (!word.empty()) offer_keywords(kClauseWords);
  }
  return {found.begin(), found.end()};
}

}  // namespace cli
