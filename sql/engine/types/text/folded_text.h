// The order of a type that IgnoresCase(): that of the texts in lower case, by their bytes.
#ifndef SQL_ENGINE_TYPES_TEXT_FOLDED_TEXT_H_
#define SQL_ENGINE_TYPES_TEXT_FOLDED_TEXT_H_

#include <string>

#include "absl/strings/string_view.h"

namespace sql {

// Returns the form in which values are hashed and indexed.
std::string FoldedText(absl::string_view text);
int CompareFolded(absl::string_view a, absl::string_view b);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TEXT_FOLDED_TEXT_H_
