#include "sql/engine/syntax/conversion/literal_rows.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/syntax/conversion/convert.h"

namespace sql::syntax {
namespace {

class LiteralRowReader {
 public:
  explicit LiteralRowReader(absl::string_view text) : text_(text) {}

  LiteralRows Read() {
    LiteralRows found;
    SkipSpace();
    origin_ = at_;
    if (!absl::EqualsIgnoreCase(TakeWord(), "insert") || !SkipThroughValues()) return found;
    do {
      std::optional<Expressions> row = TakeRow(found.rows.empty() ? 0 : found.rows.back().size());
      if (!row) break;
      if (found.rows.empty()) found.start = at_;
      found.end = at_;
      found.rows.push_back(*std::move(row));
    } while (TakeSign(','));
    return found;
  }

 private:
  char Peek() const { return at_ < text_.size() ? text_[at_] : '\0'; }
  void SkipSpace() {
    while (Peek() == ' ' || Peek() == '\n' || Peek() == '\t' || Peek() == '\r') ++at_;
  }
  bool TakeSign(char sign) {
    SkipSpace();
    if (Peek() != sign) return false;
    ++at_;
    return true;
  }
  absl::string_view TakeWord() {
    const size_t start = at_;
    while (absl::ascii_isalnum(static_cast<unsigned char>(Peek())) || Peek() == '_') ++at_;
    return text_.substr(start, at_ - start);
  }
  size_t SkipDigits() {
    const size_t start = at_;
    while (absl::ascii_isdigit(static_cast<unsigned char>(Peek()))) ++at_;
    return at_ - start;
  }

  // Passes names and lists of names.
  bool SkipThroughValues() {
    while (true) {
      if (TakeSign('"')) {
        if (!TakeQuoted('"')) return false;
      } else if (!TakeSign('(') && !TakeSign(')') && !TakeSign(',') && !TakeSign('.')) {
        const absl::string_view word = TakeWord();
        if (word.empty()) return false;
        if (absl::EqualsIgnoreCase(word, "values")) return true;
      }
    }
  }

  std::optional<Expressions> TakeRow(size_t expected) {
    if (!TakeSign('(')) return std::nullopt;
    Expressions row;
    row.reserve(expected);
    do {
      SkipSpace();
      const auto position = static_cast<int>(at_ - origin_);
      std::optional<Literal> literal = TakeLiteral();
      if (!literal) return std::nullopt;
      row.push_back(MakeExpression(*std::move(literal), position));
    } while (TakeSign(','));
    if (!TakeSign(')')) return std::nullopt;
    return row;
  }

  std::optional<Literal> TakeLiteral() {
    if (TakeSign('\'')) {
      std::optional<std::string> text = TakeQuoted('\'');
      if (!text) return std::nullopt;
      return Literal{.kind = Literal::Kind::kString, .text = *std::move(text)};
    }
    if (!absl::ascii_isalpha(static_cast<unsigned char>(Peek()))) return TakeNumber();
    std::string word = absl::AsciiStrToLower(TakeWord());
    if (word == "null") return Literal();
    if (word != "true" && word != "false") return std::nullopt;
    return Literal{.kind = Literal::Kind::kBoolean, .text = std::move(word)};
  }

  // The opening quote has been taken.
  std::optional<std::string> TakeQuoted(char quote) {
    std::string content;
    while (true) {
      const size_t end = text_.find(quote, at_);
      if (end == absl::string_view::npos) return std::nullopt;
      content.append(text_.data() + at_, end - at_);
      at_ = end + 1;
      if (Peek() != quote) return content;
      content.push_back(text_[at_++]);
    }
  }

  std::optional<Literal> TakeNumber() {
    const size_t start = at_;
    const bool negative = TakeSign('-');
    const size_t digits = SkipDigits();
    if (digits == 0) return std::nullopt;
    int32_t magnitude = 0;
    if (Peek() == '.') {
      ++at_;
      SkipDigits();
    } else if (absl::SimpleAtoi(text_.substr(at_ - digits, digits), &magnitude)) {
      return Literal{.kind = Literal::Kind::kInteger,
                     .text = absl::StrCat(negative ? -magnitude : magnitude)};
    }
    return Literal{.kind = Literal::Kind::kNumber,
                   .text = std::string(text_.substr(start, at_ - start))};
  }

  const absl::string_view text_;
  size_t at_ = 0;
  size_t origin_ = 0;
};

}  // namespace

LiteralRows ReadLiteralRows(absl::string_view text) { return LiteralRowReader(text).Read(); }

}  // namespace sql::syntax
