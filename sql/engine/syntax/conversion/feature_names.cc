#include "sql/engine/syntax/conversion/feature_names.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace sql::syntax {
namespace {

// Words between CREATE and the kind of object that are not part of the statement's name.
constexpr absl::string_view kCreateModifiers[] = {"OR",      "REPLACE",    "TEMP",      "TEMPORARY",
                                                  "GLOBAL",  "LOCAL",      "UNLOGGED",  "RECURSIVE",
                                                  "TRUSTED", "PROCEDURAL", "CONSTRAINT"};

// A name does not end with one of these words.
constexpr absl::string_view kContinuedWords[] = {
    "CREATE",   "ALTER",   "DROP",  "IMPORT",       "REFRESH", "SECURITY",
    "REASSIGN", "COMMENT", "ON",    "MATERIALIZED", "FOREIGN", "DATA",
    "TEXT",     "SEARCH",  "EVENT", "ACCESS",       "DEFAULT", "LARGE"};

// Kinds of objects whose first word is a kind of object too.
constexpr absl::string_view kCompoundKinds[] = {"OPERATOR CLASS", "OPERATOR FAMILY",
                                                "USER MAPPING"};

constexpr std::pair<PgQuery__AlterTableType, absl::string_view> kAlterActions[] = {
    {PG_QUERY__ALTER_TABLE_TYPE__AT_AlterColumnGenericOptions, "COLUMN ... OPTIONS"},
    {PG_QUERY__ALTER_TABLE_TYPE__AT_EnableRule, "TABLE ... ENABLE RULE"},
    {PG_QUERY__ALTER_TABLE_TYPE__AT_EnableAlwaysRule, "TABLE ... ENABLE RULE"},
    {PG_QUERY__ALTER_TABLE_TYPE__AT_EnableReplicaRule, "TABLE ... ENABLE RULE"},
    {PG_QUERY__ALTER_TABLE_TYPE__AT_DisableRule, "TABLE ... DISABLE RULE"},
    {PG_QUERY__ALTER_TABLE_TYPE__AT_AddOf, "TABLE ... OF"},
    {PG_QUERY__ALTER_TABLE_TYPE__AT_DropOf, "TABLE ... NOT OF"},
    {PG_QUERY__ALTER_TABLE_TYPE__AT_GenericOptions, "TABLE ... OPTIONS"},
};

}  // namespace

std::string FeatureOf(absl::string_view text) {
  std::string name;
  std::string last;
  for (const absl::string_view written :
       absl::StrSplit(text, absl::ByAnyChar(" \t\r\n(;\"'$"), absl::SkipEmpty())) {
    std::string word = absl::AsciiStrToUpper(written);
    if (name == "CREATE" && absl::c_linear_search(kCreateModifiers, word)) continue;
    if (!name.empty() && !absl::c_linear_search(kContinuedWords, last) &&
        !absl::c_linear_search(kCompoundKinds, absl::StrCat(last, " ", word))) {
      break;
    }
    absl::StrAppend(&name, name.empty() ? "" : " ", word);
    last = std::move(word);
  }
  return name;
}

std::string FeatureOf(const PgQuery__Node& statement, absl::string_view text) {
  const bool moves_all = statement.node_case == PG_QUERY__NODE__NODE_ALTER_TABLE_MOVE_ALL_STMT;
  return FeatureOf(text) + (moves_all ? " ALL IN TABLESPACE" : "");
}

std::string FeatureOf(PgQuery__AlterTableType action) {
  for (const auto& [known, name] : kAlterActions) {
    if (known == action) return absl::StrCat("ALTER ", name);
  }
  return "this form of ALTER TABLE";
}

}  // namespace sql::syntax
