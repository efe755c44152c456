#include "sql/engine/syntax/scanning/keywords.h"

#include <pg_query.h>

#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "runtime/base/check.h"
#include "sql/engine/syntax/scanning/tokens.h"

namespace sql::syntax {
namespace {

KeywordUse UseOf(PgQuery__KeywordKind kind) {
  switch (kind) {
    case PG_QUERY__KEYWORD_KIND__COL_NAME_KEYWORD:
      return KeywordUse::kColumnName;
    case PG_QUERY__KEYWORD_KIND__TYPE_FUNC_NAME_KEYWORD:
      return KeywordUse::kTypeOrFunctionName;
    case PG_QUERY__KEYWORD_KIND__RESERVED_KEYWORD:
      return KeywordUse::kNoName;
    default:
      return KeywordUse::kAnyName;
  }
}

// The library has no list of keywords. But each has a token of its name, sometimes with the suffix
// "_P", and the scanner tells which of these names are keywords.
std::map<std::string, KeywordUse, std::less<>> ScanTokenNames() {
  std::string text;
  const ProtobufCEnumDescriptor& names = pg_query__token__descriptor;
  for (const ProtobufCEnumValue& token : absl::MakeSpan(names.values, names.n_values)) {
    absl::StrAppend(&text, absl::AsciiStrToLower(absl::StripSuffix(token.name, "_P")), " ");
  }
  const absl::StatusOr<std::vector<SourceToken>> tokens = Tokenize(text);
  CHECK(tokens.ok()) << "the scanner rejects the names of its tokens";
  std::map<std::string, KeywordUse, std::less<>> keywords;
  for (const SourceToken& token : *tokens) {
    if (token.keyword == PG_QUERY__KEYWORD_KIND__NO_KEYWORD) continue;
    keywords.emplace(text.substr(token.begin, token.end - token.begin), UseOf(token.keyword));
  }
  return keywords;
}

}  // namespace

const std::map<std::string, KeywordUse, std::less<>>& Keywords() {
  static const auto* const keywords = new auto(ScanTokenNames());
  return *keywords;
}

bool CanBeBareLabel(const std::string& keyword) {
  // A postfix operator such as ISNULL parses too, so look for the label in the tree.
  const PgQueryParseResult parsed = pg_query_parse(absl::StrCat("SELECT 1 ", keyword).c_str());
  const bool is_label =
      parsed.error == nullptr &&
      absl::StrContains(parsed.parse_tree, absl::StrCat(R"("name":")", keyword, "\""));
  pg_query_free_parse_result(parsed);
  return is_label;
}

}  // namespace sql::syntax
