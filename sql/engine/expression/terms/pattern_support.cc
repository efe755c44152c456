// How indexes serve LIKE, regular expressions and the equality of texts.
#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "sql/engine/expression/patterns/regex_pattern.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {
namespace {

// Only the extension that registers the queries has indexes that can ask for one.
template <IndexSupport::MakeQuery PatternQueries::* kQuery>
absl::StatusOr<TermQuery> QueryPattern(const TermRequest& request) {
  return (RecordsOfExtensions<PatternQueries>().at(0).*kQuery)(request);
}

std::string PrefixOfLike(const std::string& pattern) {
  std::string prefix;
  for (size_t i = 0; i < pattern.size() && pattern[i] != '%' && pattern[i] != '_'; ++i) {
    if (pattern[i] == '\\') ++i;
    if (i < pattern.size()) prefix += pattern[i];
  }
  return prefix;
}

// It knows only ^ and the plain characters after it. A quantifier may take the last one back.
std::string PrefixOfRegex(const std::string& pattern) {
  if (!pattern.starts_with('^') || pattern.find('|') != std::string::npos) return {};
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains(" !\"%&',-/:;<=>@_", c);
  };
  const auto end = std::find_if_not(pattern.begin() + 1, pattern.end(), is_plain);
  std::string prefix(pattern.begin() + 1, end);
  // A comment in parentheses may stand between a character and its quantifier.
  if (end != pattern.end() && absl::StrContains("*?{(", *end) && !prefix.empty()) prefix.pop_back();
  // The operator reports a bad pattern when it tests a row, so the index must not spare it all.
  return regex::ParsePattern(pattern, "").ok() ? prefix : std::string();
}

std::string WholeText(const std::string& text) { return text; }

}  // namespace

const IndexSupport kLikeSupport{
    .terms = kTrigramTerms, .left = QueryPattern<&PatternQueries::like>, .prefix = PrefixOfLike};
const IndexSupport kAnyCaseLikeSupport{kTrigramTerms, QueryPattern<&PatternQueries::like>};
const IndexSupport kRegexSupport{
    .terms = kTrigramTerms, .left = QueryPattern<&PatternQueries::regex>, .prefix = PrefixOfRegex};
const IndexSupport kAnyCaseRegexSupport{kTrigramTerms,
                                        QueryPattern<&PatternQueries::any_case_regex>};
const IndexSupport kStartsWithSupport{.prefix = WholeText};
const IndexSupport kTextsEqualSupport{kTrigramTerms, QueryPattern<&PatternQueries::equal>,
                                      QueryPattern<&PatternQueries::equal>, nullptr,
                                      &kComparisonSupport};

}  // namespace sql
