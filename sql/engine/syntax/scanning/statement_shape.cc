#include "sql/engine/syntax/scanning/statement_shape.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/syntax/scanning/tokens.h"

namespace sql::syntax {
namespace {

// The scanner gives no reliable end for a name with Unicode escapes, so that is hidden too.
constexpr std::array kTokensOfValues = {
    PG_QUERY__TOKEN__ICONST,  PG_QUERY__TOKEN__FCONST,  PG_QUERY__TOKEN__SCONST,
    PG_QUERY__TOKEN__USCONST, PG_QUERY__TOKEN__BCONST,  PG_QUERY__TOKEN__XCONST,
    PG_QUERY__TOKEN__TRUE_P,  PG_QUERY__TOKEN__FALSE_P, PG_QUERY__TOKEN__UIDENT};

std::string ShapeOfInvalidText(const std::string& text) {
  const std::string word(text.begin(), std::ranges::find_if_not(text, absl::ascii_isalpha));
  const absl::StatusOr<std::vector<SourceToken>> tokens = Tokenize(word);
  const bool is_keyword = tokens.ok() && !tokens->empty() &&
                          tokens->front().keyword != PG_QUERY__KEYWORD_KIND__NO_KEYWORD;
  return is_keyword ? word + " ..." : "...";
}

// Finds the values of settings, which need no quotes. They follow the = or TO after a SET.
class SettingValueFinder {
 public:
  // Call it with each token, in order.
  bool IsInValue(PgQuery__Token token) {
    if (token == PG_QUERY__TOKEN__ASCII_59) *this = {};  // A semicolon.
    if (in_value_) return true;
    in_value_ = in_set_ && (token == PG_QUERY__TOKEN__ASCII_61 || token == PG_QUERY__TOKEN__TO);
    in_update_ = in_update_ || token == PG_QUERY__TOKEN__UPDATE;
    in_set_ = in_set_ || (token == PG_QUERY__TOKEN__SET && !in_update_);
    return false;
  }

 private:
  bool in_update_ = false;
  bool in_set_ = false;
  bool in_value_ = false;
};

}  // namespace

std::string ShapeOfStatements(const std::string& text) {
  const absl::StatusOr<std::vector<SourceToken>> tokens = Tokenize(text);
  if (!tokens.ok() || !Parse(text).ok()) return ShapeOfInvalidText(text);
  std::string shape;
  SettingValueFinder settings;
  size_t last_end = 0;
  for (const SourceToken& token : *tokens) {
    if (token.begin > last_end && !shape.empty()) shape += ' ';
    last_end = token.end;
    if (settings.IsInValue(token.kind) || std::ranges::count(kTokensOfValues, token.kind) > 0) {
      shape += '?';
    } else {
      shape.append(text, token.begin, token.end - token.begin);
    }
  }
  return shape;
}

}  // namespace sql::syntax
