// The padding of char(n), which comparisons, hashes and stored rows leave out.
#ifndef SQL_ENGINE_TYPES_TEXT_BLANKS_H_
#define SQL_ENGINE_TYPES_TEXT_BLANKS_H_

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"

namespace sql {

inline absl::string_view WithoutBlanks(absl::string_view text) {
  constexpr absl::string_view kWordOfBlanks = "        ";
  while (absl::EndsWith(text, kWordOfBlanks)) text.remove_suffix(kWordOfBlanks.size());
  while (!text.empty() && text.back() == ' ') text.remove_suffix(1);
  return text;
}

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TEXT_BLANKS_H_
