// Whether a document matches a tsquery.
#ifndef SQL_EXTENSIONS_SEARCH_MATCHING_H_
#define SQL_EXTENSIONS_SEARCH_MATCHING_H_

#include <cstddef>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sql/extensions/search/tsquery.h"
#include "sql/extensions/search/tsvector.h"

namespace sql::search {

enum class Presence : uint8_t { kAbsent, kPresent, kWithoutPositions };

// Looks for the query's lexeme number `item`. Unless `places` is null, it appends the places of all
// occurrences, in any order.
using FindItem = absl::FunctionRef<Presence(size_t item, std::vector<int>* places)>;

// An empty query matches nothing, and a phrase does not match a lexeme without positions. The
// result is meaningless if the task was cancelled.
bool Matches(const Query& query, FindItem find);
bool Matches(const Query& query, const StoredLexemes& document);

// One occurrence of the query's lexeme number `item`.
struct Occurrence {
  size_t item = 0;
  int place = 0;
};
// Matches a document that has only these occurrences.
bool Matches(const Query& query, absl::Span<const Occurrence> document);

}  // namespace sql::search

#endif  // SQL_EXTENSIONS_SEARCH_MATCHING_H_
