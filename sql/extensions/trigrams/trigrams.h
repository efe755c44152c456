// Trigrams, as pg_trgm defines them: the groups of three consecutive characters in each word, in
// lower case. A word is a run of letters and digits, with two spaces before it and one after it.
#ifndef SQL_EXTENSIONS_TRIGRAMS_TRIGRAMS_H_
#define SQL_EXTENSIONS_TRIGRAMS_TRIGRAMS_H_

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/terms/value_terms.h"

namespace sql {

struct Trigram {
  // Three bytes, the first one highest: the characters, or their checksum if they need more bytes.
  uint32_t code = 0;
  bool starts_word = false;
  bool ends_word = false;
};

// Lists the trigrams in the order of the text.
std::vector<Trigram> TrigramsOf(absl::string_view text);
// Returns their sorted, distinct codes. It stops early at an interrupt (runtime/tasks/interrupt.h).
std::vector<uint32_t> TrigramSetOf(absl::string_view text);

Terms TermsOfTrigrams(size_t column, const Type& type, const Datum& value);
PatternQueries TrigramQueries();
// Finds the texts that have at least the share `threshold` of the trigrams of `request.value`.
// No other text can be that similar to it.
TermQuery QuerySimilar(const TermRequest& request, double threshold);

}  // namespace sql

#endif  // SQL_EXTENSIONS_TRIGRAMS_TRIGRAMS_H_
