// Operators of texts: ||, LIKE, ILIKE and regular expressions.
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/batches/function_loop.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/letters.h"
#include "sql/engine/expression/patterns/like.h"
#include "sql/engine/expression/patterns/regex.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

absl::StatusOr<std::string> ConcatenateTexts(const std::string& a, const std::string& b) {
  std::string result;
  RETURN_IF_ERROR(AppendLimited(&result, {a, b}));
  return result;
}
absl::StatusOr<std::string> ConcatenateValue(const Function& self, const Evaluation& in,
                                             const std::string& text, const Datum& value) {
  return ConcatenateTexts(text, TextOf(self.arguments[1], value, in));
}
absl::StatusOr<std::string> ConcatenateToValue(const Function& self, const Evaluation& in,
                                               const Datum& value, const std::string& text) {
  return ConcatenateTexts(TextOf(self.arguments[0], value, in), text);
}

template <bool kWanted, auto kMatches = MatchesLike>
absl::StatusOr<bool> Like(absl::string_view text, absl::string_view pattern) {
  ASSIGN_OR_RETURN(const bool matches, kMatches(text, pattern));
  return matches == kWanted;
}
template <bool kWanted>
std::optional<ColumnValues> LikeSplitPattern(const LoopCall& call) {
  const ColumnValues& column = *call.arguments[0];
  const ColumnValues& patterns = *call.arguments[1];
  if (column.form() != ColumnValues::Form::kTexts || patterns.form() != column.form() ||
      !patterns.is_constant()) {
    return std::nullopt;
  }
  const std::optional<SplitLikePattern> pattern = SplitLikePattern::Of(patterns.texts()[0]);
  if (!pattern) return std::nullopt;
  const TextColumnView texts = column.texts();
  RowFlags results(call.rows);
  for (size_t row = 0; row < call.rows; ++row) {
    if (row % kLoopRowsPerCheck == 0 && runtime::Interrupted()) return std::nullopt;
    results[row] = pattern->Matches(texts[row]) == kWanted ? 1 : 0;
  }
  return ColumnValues::OfBooleans(std::move(results));
}
template <bool kWanted>
absl::StatusOr<bool> LikeInAnyCase(const std::string& text, const std::string& pattern) {
  ASSIGN_OR_RETURN(const bool matches, MatchesLike(ToLower(text), ToLower(pattern)));
  return matches == kWanted;
}
template <bool kWanted, bool kAnyCase>
absl::StatusOr<bool> Matches(const std::string& text, const std::string& pattern) {
  ASSIGN_OR_RETURN(RegexMatcher matcher, RegexMatcher::Make(text, pattern, kAnyCase ? "i" : ""));
  ASSIGN_OR_RETURN(const bool matches, matcher.MatchesAnywhere());
  return matches == kWanted;
}
// Ignores the collation.
template <typename Order>
bool InByteOrder(const std::string& a, const std::string& b) {
  return Order()(a, b);
}
template <typename Order>
bool InByteOrderUnpadded(const std::string& a, const std::string& b) {
  return Order()(a.substr(0, a.find_last_not_of(' ') + 1),
                 b.substr(0, b.find_last_not_of(' ') + 1));
}
bool BeginsWith(const std::string& text, const std::string& prefix) {
  return text.compare(0, prefix.size(), prefix) == 0;
}

constexpr FunctionEntry kTextOperators[] = {
    {"||(text, text) text", Wrap<ConcatenateTexts>},
    {"||(bytea, bytea) bytea", Wrap<ConcatenateTexts>},
    {"||(text, V) text", Wrap<ConcatenateValue>, kWritesText},
    {"||(V, text) text", Wrap<ConcatenateToValue>, kWritesText},

    {"~~(text, text) bool", Wrap<Like<true>>, 0, runtime::Level::k1, &kLikeSupport},
    {"!~~(text, text) bool", Wrap<Like<false>>},
    {"~~(bpchar, text) bool", Wrap<Like<true>>},
    {"!~~(bpchar, text) bool", Wrap<Like<false>>},
    {"~~(bytea, bytea) bool", Wrap<Like<true, MatchesLikeBytes>>},
    {"!~~(bytea, bytea) bool", Wrap<Like<false, MatchesLikeBytes>>},
    {"~~*(text, text) bool", Wrap<LikeInAnyCase<true>>, 0, runtime::Level::k1,
     &kAnyCaseLikeSupport},
    {"!~~*(text, text) bool", Wrap<LikeInAnyCase<false>>},
    {"~~*(bpchar, text) bool", Wrap<LikeInAnyCase<true>>},
    {"!~~*(bpchar, text) bool", Wrap<LikeInAnyCase<false>>},

    {"~(text, text) bool", Wrap<Matches<true, false>>, 0, runtime::Level::k1, &kRegexSupport},
    {"!~(text, text) bool", Wrap<Matches<false, false>>},
    {"~(bpchar, text) bool", Wrap<Matches<true, false>>},
    {"!~(bpchar, text) bool", Wrap<Matches<false, false>>},
    {"~*(text, text) bool", Wrap<Matches<true, true>>, 0, runtime::Level::k1,
     &kAnyCaseRegexSupport},
    {"!~*(text, text) bool", Wrap<Matches<false, true>>},
    {"~*(bpchar, text) bool", Wrap<Matches<true, true>>},
    {"!~*(bpchar, text) bool", Wrap<Matches<false, true>>},
    {"~<~(text, text) bool", Wrap<InByteOrder<std::less<>>>, 0, runtime::Level::k3},
    {"~<=~(text, text) bool", Wrap<InByteOrder<std::less_equal<>>>, 0, runtime::Level::k3},
    {"~>~(text, text) bool", Wrap<InByteOrder<std::greater<>>>, 0, runtime::Level::k3},
    {"~>=~(text, text) bool", Wrap<InByteOrder<std::greater_equal<>>>, 0, runtime::Level::k3},
    {"~<~(bpchar, bpchar) bool", Wrap<InByteOrderUnpadded<std::less<>>>, 0, runtime::Level::k3},
    {"~<=~(bpchar, bpchar) bool", Wrap<InByteOrderUnpadded<std::less_equal<>>>, 0,
     runtime::Level::k3},
    {"~>~(bpchar, bpchar) bool", Wrap<InByteOrderUnpadded<std::greater<>>>, 0, runtime::Level::k3},
    {"~>=~(bpchar, bpchar) bool", Wrap<InByteOrderUnpadded<std::greater_equal<>>>, 0,
     runtime::Level::k3},
    {"^@(text, text) bool", Wrap<BeginsWith>, 0, runtime::Level::k1, &kStartsWithSupport},
};

constexpr LoopEntry kTextOperatorLoops[] = {
    Looped<Like<true>, LikeSplitPattern<true>>(),
    Looped<Like<false>, LikeSplitPattern<false>>(),
};

}  // namespace

FunctionEntries TextOperators() { return kTextOperators; }
LoopEntries TextOperatorLoops() { return kTextOperatorLoops; }

}  // namespace sql
