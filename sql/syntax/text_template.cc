#include "sql/syntax/text_template.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <initializer_list>

#include "absl/strings/str_cat.h"
#include "sql/syntax/lexeme.h"

namespace sql::syntax {

namespace {

constexpr size_t kTemplateBytesMax = 1000;
// With more digits, a literal may be a bigint.
constexpr size_t kIntegerDigitsMax = 9;

bool IsAnyWord(const Lexeme& lexeme, std::initializer_list<const char*> words) {
  return std::ranges::any_of(words, [&lexeme](const char* word) { return lexeme.IsWord(word); });
}

// Follows the lexemes of a statement, and knows where a parameter may stand for a constant.
class ValuePlaces {
 public:
  // Takes the next lexeme that is no blank.
  void Pass(const Lexeme& next) {
    const bool is_operator = next.kind == Lexeme::Kind::kSign &&
                             std::string_view("=<>!+-").find(next.text) != std::string_view::npos;
    const bool after_name =
        last_.kind == Lexeme::Kind::kWord || last_.kind == Lexeme::Kind::kQuotedName;
    after_operator_ = is_operator && (after_name || after_operator_);
    if (next.text == "(") ++depth_;
    if (next.text == ")") --depth_;
    if (next.kind == Lexeme::Kind::kWord) {
      if (depth_ == 0) in_values_ = next.IsWord("values");
      ends_between_ = in_between_ && next.IsWord("and");
      in_between_ = next.IsWord("between") || (in_between_ && !ends_between_);
    }
    last_ = next;
  }

  bool TakesValue() const {
    if (in_values_ && depth_ == 1 && (last_.text == "(" || last_.text == ",")) return true;
    return after_operator_ || last_.IsWord("between") || (ends_between_ && last_.IsWord("and"));
  }
  const Lexeme& last() const { return last_; }

 private:
  Lexeme last_;
  int depth_ = 0;
  bool in_values_ = false;
  bool after_operator_ = false;  // A name and an operator came last.
  bool in_between_ = false;      // BETWEEN has come, and its AND has not.
  bool ends_between_ = false;    // The last word was the AND of a BETWEEN.
};

// Replaces the constant, unless it is no small integer.
bool AddParameter(std::string_view constant, TextTemplate* result) {
  // A minus without a blank before it may be the end of an operator, as in `a !=-1`.
  const bool negative = constant.starts_with('-');
  if (negative && std::string_view(" (,").find(result->text.back()) == std::string_view::npos)
    return false;
  if (constant.size() > kIntegerDigitsMax + (negative ? 1 : 0)) return false;
  const char* const end = constant.end();
  if (std::from_chars(constant.begin(), end, result->values.emplace_back()).ptr != end)
    return false;
  absl::StrAppend(&result->text, "$", result->values.size());
  return true;
}

}  // namespace

std::optional<TextTemplate> TemplateOf(std::string_view text) {
  using enum Lexeme::Kind;
  if (text.size() > kTemplateBytesMax) return std::nullopt;
  TextTemplate result;
  ValuePlaces places;
  while (!text.empty()) {
    const Lexeme& last = places.last();
    const Lexeme next = FirstLexeme(text, last);
    text.remove_prefix(next.text.size());
    if (next.kind == kString || next.kind == kParameter) return std::nullopt;
    if (next.kind == kNumber && !last.IsWord("limit")) {
      if (!places.TakesValue() || !AddParameter(next.text, &result)) return std::nullopt;
    } else {
      result.text += next.text;
    }
    if (next.kind == kBlank) continue;
    if (last.kind == kBlank && !IsAnyWord(next, {"select", "insert", "update", "delete"}))
      return std::nullopt;
    // These clauses compare expressions with each other, and $1 differs from $2.
    if (IsAnyWord(next, {"group", "distinct", "conflict", "over"})) return std::nullopt;
    // A cast binds tighter than a minus, and only a parameter can have a subscript or a field.
    if (last.kind == kNumber && (next.text == ":" || next.text == "[" || next.text == "."))
      return std::nullopt;
    places.Pass(next);
  }
  if (result.values.empty()) return std::nullopt;
  return result;
}

}  // namespace sql::syntax
