// The order of citext: that of the texts in lower case, by their bytes.
#ifndef SQL_TYPES_TEXT_FOLDED_TEXT_H_
#define SQL_TYPES_TEXT_FOLDED_TEXT_H_

#include <string>

#include "absl/strings/string_view.h"

namespace sql {

// Returns the form in which values are hashed and indexed.
std::string FoldCitext(absl::string_view text);
int CompareCitext(absl::string_view a, absl::string_view b);

}  // namespace sql

#endif  // SQL_TYPES_TEXT_FOLDED_TEXT_H_
