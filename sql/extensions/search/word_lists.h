// The data of the dictionaries: stop words, and the plain forms of accented characters.
#ifndef SQL_EXTENSIONS_SEARCH_WORD_LISTS_H_
#define SQL_EXTENSIONS_SEARCH_WORD_LISTS_H_

#include <string>

#include "absl/strings/string_view.h"

namespace sql::search {

// `word` is in lower case.
bool IsStopWord(absl::string_view language, absl::string_view word);

// Also writes ligatures and typographic signs in ASCII.
std::string WithoutAccents(absl::string_view text);

}  // namespace sql::search

#endif  // SQL_EXTENSIONS_SEARCH_WORD_LISTS_H_
