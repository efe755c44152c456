// tsvector: a document as a sorted set of lexemes, each with its positions.
//
// A value is a string whose bytes sort as PostgreSQL sorts the values. Its format is under "Rows"
// in docs/formats.md.
#ifndef SQL_EXTENSIONS_SEARCH_TSVECTOR_H_
#define SQL_EXTENSIONS_SEARCH_TSVECTOR_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/types/datum.h"

namespace sql::search {

// These limits are PostgreSQL's, so that every value can be carried there.
inline constexpr size_t kLexemeBytesMax = 2046;
inline constexpr size_t kContentBytesMax = (1 << 20) - 1;  // It holds for a tsquery too.
inline constexpr int kPlaceMax = 16383;
inline constexpr size_t kPositionsMax = 256;

// A weight is an index of this string, so D is the lowest.
inline constexpr absl::string_view kWeightLetters = "DCBA";
// Accepts either case.
std::optional<int> WeightOfLetter(char letter);

struct Position {
  int place = 1;  // The number of the word in the document, from 1.
  int weight = 0;
};

struct Lexeme {
  std::string text;
  std::vector<Position> positions = {};
};

// Sorts the lexemes and merges equal ones. As in PostgreSQL, later places become kPlaceMax, and a
// lexeme keeps only its first positions. Fails with 54000 if the value is too large.
absl::StatusOr<Datum> MakeTsvector(std::vector<Lexeme> lexemes);

// A lexeme in a value, which must outlive it.
struct StoredLexeme {
  absl::string_view text;
  absl::string_view packed;  // Its positions.

  size_t size() const { return packed.size() / 2; }
  Position operator[](size_t index) const;
  Lexeme Copy() const;
};
using StoredLexemes = std::vector<StoredLexeme>;

StoredLexemes ReadTsvector(const Datum& value);
// Returns the lexeme that equals `text`, or with `prefix` all that start with it.
absl::Span<const StoredLexeme> FindLexemes(const StoredLexemes& lexemes, absl::string_view text,
                                           bool prefix);

absl::StatusOr<Datum> ParseTsvector(absl::string_view text);
void AppendTsvectorText(const Datum& value, std::string* out);

// Takes a quoted or bare lexeme from the front of `rest`, which is a part of the input `whole` of
// the type `type`. A bare one ends at a space, a colon or one of `delimiters`.
absl::StatusOr<std::string> TakeLexeme(absl::string_view type, absl::string_view whole,
                                       absl::string_view delimiters, absl::string_view* rest);
void AppendQuotedLexeme(absl::string_view text, std::string* out);

}  // namespace sql::search

#endif  // SQL_EXTENSIONS_SEARCH_TSVECTOR_H_
