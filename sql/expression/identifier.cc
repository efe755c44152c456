#include "sql/expression/identifier.h"

#include <algorithm>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "sql/types/error.h"

namespace sql {
namespace {

// PostgreSQL's keywords that are reserved in at least some contexts (pg_get_keywords()).
constexpr char kKeywords[] =
    "all analyse analyze and any array as asc asymmetric authorization between bigint binary "
    "bit boolean both case cast char character check coalesce collate collation column "
    "concurrently constraint create cross current_catalog current_date current_role "
    "current_schema current_time current_timestamp current_user dec decimal default "
    "deferrable desc distinct do else end except exists extract false fetch float for "
    "foreign freeze from full grant greatest group grouping having ilike in initially inner "
    "inout int integer intersect interval into is isnull join lateral leading least left "
    "like limit localtime localtimestamp national natural nchar none normalize not notnull "
    "null nullif numeric offset on only or order out outer overlaps overlay placing position "
    "precision primary real references returning right row select session_user setof similar "
    "smallint some substring symmetric table tablesample then time timestamp to trailing "
    "treat trim true union unique user using values varchar variadic verbose when where "
    "window with xmlattributes xmlconcat xmlelement xmlexists xmlforest xmlnamespaces "
    "xmlparse xmlpi xmlroot xmlserialize xmltable";

bool IsKeyword(absl::string_view name) {
  static const absl::flat_hash_set<absl::string_view> keywords =
      absl::StrSplit(kKeywords, ' ', absl::SkipEmpty());
  return keywords.contains(name);
}

bool IsPlain(char c) {
  return absl::ascii_islower(static_cast<unsigned char>(c)) ||
         absl::ascii_isdigit(static_cast<unsigned char>(c)) || c == '_';
}

}  // namespace

std::string QuoteIdentifier(absl::string_view name) {
  const bool plain = !name.empty() && std::all_of(name.begin(), name.end(), IsPlain) &&
                     !absl::ascii_isdigit(static_cast<unsigned char>(name[0]));
  if (plain && !IsKeyword(name)) return std::string(name);
  return absl::StrCat("\"", absl::StrReplaceAll(name, {{"\"", "\"\""}}), "\"");
}

std::string QuoteLiteral(absl::string_view text) {
  const std::string quoted =
      absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "''"}, {"\\", "\\\\"}}), "'");
  return absl::StrContains(text, '\\') ? absl::StrCat("E", quoted) : quoted;
}

absl::StatusOr<std::vector<std::string>> SplitIdentifiers(absl::string_view text) {
  const auto refuse = [&] { return SqlError("42602", "invalid name syntax"); };
  std::vector<std::string> parts;
  absl::string_view rest = absl::StripAsciiWhitespace(text);
  while (true) {
    std::string part;
    if (absl::ConsumePrefix(&rest, "\"")) {
      while (true) {
        const size_t quote = rest.find('"');
        if (quote == rest.npos) return refuse();
        absl::StrAppend(&part, rest.substr(0, quote));
        rest.remove_prefix(quote + 1);
        if (!absl::ConsumePrefix(&rest, "\"")) break;
        part += '"';
      }
    } else {
      const size_t end = std::min(rest.find_first_of(".\" "), rest.size());
      part = absl::AsciiStrToLower(rest.substr(0, end));
      rest.remove_prefix(end);
    }
    if (part.empty()) return refuse();
    parts.push_back(std::move(part));
    if (rest.empty()) return parts;
    if (!absl::ConsumePrefix(&rest, ".")) return refuse();
  }
}

}  // namespace sql
