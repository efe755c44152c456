// Metaphone: a code for the sound of an English word. It equals that of PostgreSQL's fuzzystrmatch.
#ifndef SQL_EXTENSIONS_FUZZYSTRMATCH_METAPHONE_H_
#define SQL_EXTENSIONS_FUZZYSTRMATCH_METAPHONE_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace sql::metaphone {

// The text and the length are limited to 255 bytes.
absl::StatusOr<std::string> Encode(const std::string& text, int64_t length_max);
// The code in a database with the former results, where a T before CH and a Y after C are silent.
absl::StatusOr<std::string> FormerEncode(const std::string& text, int64_t length_max);

}  // namespace sql::metaphone

#endif  // SQL_EXTENSIONS_FUZZYSTRMATCH_METAPHONE_H_
