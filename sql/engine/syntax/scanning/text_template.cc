#include "sql/engine/syntax/scanning/text_template.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/syntax/scanning/lexeme.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/text/utf8.h"

namespace sql::syntax {

namespace {

// A text with more is a bulk load, whose rows Parse() reads quickly (literal_rows.h).
constexpr size_t kTemplateLiteralsMax = 2000;

bool BeginsQuery(const Lexeme& first) {
  static constexpr const char* kWords[] = {"select", "insert", "update", "delete",
                                           "with",   "merge",  "values"};
  return first.text == "(" ||
         std::ranges::any_of(kWords, [&first](const char* word) { return first.IsWord(word); });
}

// Returns nullopt for a string with a prefix, in dollar quotes, or without an end.
std::optional<Datum> ValueOfString(std::string_view written) {
  if (written.front() != '\'') return std::nullopt;
  std::string content;
  for (size_t at = 1; at < written.size();) {
    const size_t quote = written.find('\'', at);
    if (quote == std::string_view::npos) break;
    const bool is_last = quote + 1 == written.size();
    content.append(written, at, quote - at + (is_last ? 0 : 1));
    if (is_last) return Datum(std::move(content));
    at = quote + 2;
  }
  return std::nullopt;
}

// Returns nullopt for a malformed number, and for the one integer whose digits alone are a bigint.
std::optional<Datum> ValueOfNumber(std::string_view written) {
  int64_t integer = 0;
  const auto [end, error] = std::from_chars(written.begin(), written.end(), integer);
  if (error == std::errc() && end == written.end())
    return integer == INT32_MIN ? std::nullopt : std::optional(Datum(integer));
  if (!absl::ascii_isdigit(written.back()) && written.back() != '.') return std::nullopt;
  absl::StatusOr<Datum> decimal = FromText(kNumericType, {written.data(), written.size()}, {});
  return decimal.ok() ? std::optional(*std::move(decimal)) : std::nullopt;
}

char LetterOfType(const Datum& value) {
  if (value.kind() != Datum::Kind::kInteger) return value.kind() == Datum::Kind::kText ? 's' : 'n';
  return value.integer() >= INT32_MIN && value.integer() <= INT32_MAX ? 'i' : 'b';
}

// A minus may change how the grammar reads the tokens around it, as in -1::text and a !=-1. It
// cannot where the number is a whole item of a list.
bool IsWholeItem(const Lexeme& last, std::string_view rest) {
  const size_t next = rest.find_first_not_of(' ');
  return (last.text == "(" || last.text == ",") && next != std::string_view::npos &&
         (rest[next] == ',' || rest[next] == ')');
}

// Whether the grammar has read the literal as the scanner has.
bool IsReadAs(const Literal& literal, std::string_view written, const Datum& value) {
  switch (literal.kind) {
    case Literal::Kind::kString:
      return value.kind() == Datum::Kind::kText && literal.text == value.text();
    case Literal::Kind::kInteger:
      return value.kind() == Datum::Kind::kInteger && literal.text == absl::StrCat(value.integer());
    case Literal::Kind::kNumber:
      return literal.text == written;
    default:
      return false;
  }
}

}  // namespace

std::optional<TextTemplate> TemplateOf(std::string_view text) {
  using enum Lexeme::Kind;
  TextTemplate made;
  ColumnNumbers column_numbers;
  Lexeme last;
  size_t copied = 0;  // The key has the text up to here.
  for (size_t at = 0; at < text.size();) {
    if (text[at] == ' ') {
      ++at;
      continue;
    }
    const Lexeme next = FirstLexeme(text.substr(at), last);
    const size_t start = std::exchange(at, at + next.text.size());
    if (next.kind == kBlank) continue;
    if (next.kind == kParameter || last.text == ";") return std::nullopt;
    if (last.kind == kBlank && !BeginsQuery(next)) return std::nullopt;
    const bool names_column = column_numbers.Pass(last, next);
    const Lexeme before = std::exchange(last, next);
    if (next.kind != kString && (next.kind != kNumber || names_column)) continue;
    std::optional<Datum> value =
        next.kind == kString ? ValueOfString(next.text) : ValueOfNumber(next.text);
    if (!value) continue;
    if (made.values.size() == kTemplateLiteralsMax) return std::nullopt;
    if (made.values.empty()) {
      made.key.reserve(text.size() + 16);
      made.values.reserve(8);
      made.places.reserve(8);
    }
    made.key.append(text, copied, start - copied);
    made.key += '\0';
    // Before the zero byte, it would look like the minus of -.5, which is no part of the value.
    if (next.text[0] == '-' && !IsWholeItem(before, text.substr(at))) made.key += '-';
    made.key += LetterOfType(*value);
    made.values.push_back(*std::move(value));
    made.places.push_back({start, next.text.size()});
    copied = at;
  }
  // A valid text has no zero byte, so a key cannot be mistaken for another.
  if (made.values.empty() || !CheckText({text.data(), text.size()}).ok()) return std::nullopt;
  made.key.append(text, copied);
  return made;
}

std::optional<Statement> TemplateSample::Parse(const std::string& text, const TextTemplate& made) {
  places_ = made.places;
  const auto spelling = [&](size_t number) {
    return std::string_view(text).substr(places_[number].start, places_[number].size);
  };
  std::vector<bool> varies(places_.size());
  const auto replace = [&](size_t start, Literal* literal) {
    const auto place = std::ranges::lower_bound(places_, start, {}, &TextTemplate::Place::start);
    if (place == places_.end() || place->start != start) return;
    const auto number = static_cast<size_t>(place - places_.begin());
    if (!IsReadAs(*literal, spelling(number), made.values[number])) return;
    varies[number] = true;
    *literal = {.kind = Literal::Kind::kPlaceholder, .text = absl::StrCat(number)};
  };
  absl::StatusOr<std::vector<Statement>> statements = ParseAndEditLiterals(text, replace);
  if (!statements.ok() || statements->size() != 1) return std::nullopt;
  for (size_t i = 0; i < varies.size(); ++i) {
    if (!varies[i]) fixed_.emplace_back(i, spelling(i));
  }
  Statement& statement = statements->front();
  bytes_before_ = static_cast<size_t>(statement.position);
  bytes_after_ = text.size() - bytes_before_ - statement.text.size();
  return std::move(statement);
}

bool TemplateSample::Fits(std::string_view text, const TextTemplate& made) const {
  return std::ranges::all_of(fixed_, [&](const auto& fixed) {
    const TextTemplate::Place& place = made.places[fixed.first];
    return text.substr(place.start, place.size) == fixed.second;
  });
}

std::string_view TemplateSample::StatementIn(std::string_view text) const {
  return text.substr(bytes_before_, text.size() - bytes_before_ - bytes_after_);
}

int TemplateSample::PositionIn(const TextTemplate& made, int position) const {
  const size_t offset = bytes_before_ + static_cast<size_t>(position);
  for (size_t i = 0; i < places_.size() && places_[i].start < offset; ++i)
    position += static_cast<int>(made.places[i].size) - static_cast<int>(places_[i].size);
  return position;
}

}  // namespace sql::syntax
