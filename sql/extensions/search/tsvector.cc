#include "sql/extensions/search/tsvector.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/utf8.h"

namespace sql::search {
namespace {

// The value starts with its size in PostgreSQL and the number of lexemes, which sort first there.
constexpr size_t kHeadBytes = 8;
// The byte before a lexeme.
constexpr char kWithPositions = 0, kWithoutPositions = 1;

void AppendBigEndian(size_t value, int bytes, std::string* out) {
  while (bytes-- > 0) out->push_back(static_cast<char>(value >> (8 * bytes)));
}

void NormalizePositions(std::vector<Position>* positions) {
  for (Position& position : *positions) position.place = std::min(position.place, kPlaceMax);
  std::ranges::sort(*positions, [](Position a, Position b) {
    return std::tie(a.place, b.weight) < std::tie(b.place, a.weight);
  });
  positions->erase(std::ranges::unique(*positions, {}, &Position::place).begin(), positions->end());
  if (positions->size() > kPositionsMax) positions->resize(kPositionsMax);
}

std::vector<Lexeme> Merged(std::vector<Lexeme> lexemes) {
  std::ranges::sort(lexemes, {}, &Lexeme::text);
  std::vector<Lexeme> merged;
  for (Lexeme& lexeme : lexemes) {
    if (merged.empty() || merged.back().text != lexeme.text) {
      merged.push_back(std::move(lexeme));
    } else {
      std::vector<Position>& positions = merged.back().positions;
      positions.insert(positions.end(), lexeme.positions.begin(), lexeme.positions.end());
    }
  }
  return merged;
}

absl::Status BadInput(absl::string_view problem, absl::string_view whole) {
  return SqlError(sqlstate::kSyntaxError, absl::StrCat(problem, ": \"", whole, "\""));
}

// Takes a list such as 1,5A.
absl::StatusOr<std::vector<Position>> TakePositions(absl::string_view whole,
                                                    absl::string_view* rest) {
  std::vector<Position> positions;
  do {
    if (rest->empty() || !absl::ascii_isdigit(rest->front()))
      return BadInput("syntax error in tsvector", whole);
    Position& position = positions.emplace_back(Position{.place = 0});
    for (; !rest->empty() && absl::ascii_isdigit(rest->front()); rest->remove_prefix(1))
      position.place = std::min(10 * position.place + (rest->front() - '0'), kPlaceMax);
    if (position.place == 0) return BadInput("wrong position info in tsvector", whole);
    for (; !rest->empty() && rest->front() != ',' && !absl::ascii_isspace(rest->front());
         rest->remove_prefix(1)) {
      if (absl::ascii_isdigit(rest->front())) continue;
      const std::optional<int> weight = WeightOfLetter(rest->front() == '*' ? 'A' : rest->front());
      if (!weight || position.weight != 0) return BadInput("syntax error in tsvector", whole);
      position.weight = *weight;
    }
  } while (absl::ConsumePrefix(rest, ","));
  return positions;
}

}  // namespace

std::optional<int> WeightOfLetter(char letter) {
  const size_t weight = kWeightLetters.find(absl::ascii_toupper(letter));
  return weight == kWeightLetters.npos ? std::nullopt : std::optional(static_cast<int>(weight));
}

absl::StatusOr<Datum> MakeTsvector(std::vector<Lexeme> lexemes) {
  lexemes = Merged(std::move(lexemes));
  std::string body;
  size_t content = 0;  // PostgreSQL aligns each list of positions to two bytes.
  for (Lexeme& lexeme : lexemes) {
    if (lexeme.text.size() > kLexemeBytesMax) {
      return SqlError(sqlstate::kLimitExceeded,
                      absl::StrCat("word is too long (", lexeme.text.size(), " bytes, max ",
                                   kLexemeBytesMax, " bytes)"));
    }
    NormalizePositions(&lexeme.positions);
    body.push_back(lexeme.positions.empty() ? kWithoutPositions : kWithPositions);
    body.append(lexeme.text).push_back('\0');
    content += lexeme.text.size();
    if (lexeme.positions.empty()) continue;
    content += content % 2 + 2 + 2 * lexeme.positions.size();
    AppendBigEndian(kPositionsMax - lexeme.positions.size(), 1, &body);
    for (const Position position : lexeme.positions)
      AppendBigEndian(~static_cast<size_t>(position.place << 2 | position.weight), 2, &body);
  }
  if (content > kContentBytesMax) {
    return SqlError(sqlstate::kLimitExceeded,
                    absl::StrCat("string is too long for tsvector (", content, " bytes, max ",
                                 kContentBytesMax, " bytes)"));
  }
  std::string value;
  AppendBigEndian(content + 4 * lexemes.size(), 4, &value);
  AppendBigEndian(lexemes.size(), 4, &value);
  return Datum(value + body);
}

Position StoredLexeme::operator[](size_t index) const {
  const int bits =
      static_cast<uint8_t>(~packed[2 * index]) << 8 | static_cast<uint8_t>(~packed[2 * index + 1]);
  return {.place = bits >> 2, .weight = bits & 3};
}

Lexeme StoredLexeme::Copy() const {
  Lexeme copy{std::string(text)};
  for (size_t i = 0; i < size(); ++i) copy.positions.push_back((*this)[i]);
  return copy;
}

StoredLexemes ReadTsvector(const Datum& value) {
  absl::string_view rest = value.text();
  const auto take = [&rest](size_t bytes) {
    const absl::string_view taken = rest.substr(0, bytes);
    rest.remove_prefix(taken.size());
    return taken;
  };
  take(kHeadBytes);
  StoredLexemes lexemes;
  lexemes.reserve(rest.size() / 8);
  while (!rest.empty()) {
    const bool has_positions = take(1).front() == kWithPositions;
    StoredLexeme& lexeme = lexemes.emplace_back();
    lexeme.text = take(rest.find('\0'));
    take(1);
    if (has_positions && !rest.empty())
      lexeme.packed = take(2 * (kPositionsMax - static_cast<uint8_t>(take(1).front())));
  }
  return lexemes;
}

absl::Span<const StoredLexeme> FindLexemes(const StoredLexemes& lexemes, absl::string_view text,
                                           bool prefix) {
  const auto first = std::ranges::lower_bound(lexemes, text, {}, &StoredLexeme::text);
  const auto end = std::find_if(first, lexemes.end(), [&](const StoredLexeme& lexeme) {
    return prefix ? !absl::StartsWith(lexeme.text, text) : lexeme.text != text;
  });
  return absl::MakeConstSpan(lexemes).subspan(first - lexemes.begin(), end - first);
}

absl::StatusOr<std::string> TakeLexeme(absl::string_view type, absl::string_view whole,
                                       absl::string_view delimiters, absl::string_view* rest) {
  const bool quoted = absl::ConsumePrefix(rest, "'");
  bool closed = false;
  std::string text;
  for (; !rest->empty(); rest->remove_prefix(1)) {
    const char next = rest->front();
    if (quoted && absl::ConsumePrefix(rest, "'")) {
      closed = !absl::StartsWith(*rest, "'");
      if (closed) break;
    } else if (absl::ConsumePrefix(rest, "\\")) {
      if (rest->empty()) return BadInput("there is no escaped character", whole);
    } else if (!quoted && (absl::ascii_isspace(next) || absl::StrContains(delimiters, next) ||
                           (next == ':' && !text.empty()))) {
      break;
    }
    text.push_back(rest->front());
  }
  if (text.empty() || quoted != closed)
    return BadInput(absl::StrCat("syntax error in ", type), whole);
  return text;
}

void AppendQuotedLexeme(absl::string_view text, std::string* out) {
  out->push_back('\'');
  for (const char byte : text) out->append(byte == '\'' || byte == '\\' ? 2 : 1, byte);
  out->push_back('\'');
}

absl::StatusOr<Datum> ParseTsvector(absl::string_view text) {
  RETURN_IF_ERROR(CheckText(text));
  std::vector<Lexeme> lexemes;
  size_t bytes = 0;
  for (absl::string_view rest = text; !(rest = absl::StripLeadingAsciiWhitespace(rest)).empty();) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    Lexeme& lexeme = lexemes.emplace_back();
    ASSIGN_OR_RETURN(lexeme.text, TakeLexeme("tsvector", text, "", &rest));
    if (absl::ConsumePrefix(&rest, ":")) {
      ASSIGN_OR_RETURN(lexeme.positions, TakePositions(text, &rest));
    }
    bytes += lexeme.text.size();
    if (bytes > kContentBytesMax + kLexemeBytesMax)
      return SqlError(sqlstate::kLimitExceeded, "string is too long for tsvector");
  }
  return MakeTsvector(std::move(lexemes));
}

void AppendTsvectorText(const Datum& value, std::string* out) {
  absl::string_view separator;
  for (const StoredLexeme& lexeme : ReadTsvector(value)) {
    absl::StrAppend(out, std::exchange(separator, " "));
    AppendQuotedLexeme(lexeme.text, out);
    for (size_t i = 0; i < lexeme.size(); ++i) {
      absl::StrAppend(out, i == 0 ? ":" : ",", lexeme[i].place);
      if (lexeme[i].weight != 0) out->push_back(kWeightLetters[lexeme[i].weight]);
    }
  }
}

}  // namespace sql::search
