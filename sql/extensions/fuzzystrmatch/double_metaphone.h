// Lawrence Philips's Double Metaphone: two codes for the sound of a name, of up to four letters.
// They equal those of PostgreSQL's fuzzystrmatch.
#ifndef SQL_EXTENSIONS_FUZZYSTRMATCH_DOUBLE_METAPHONE_H_
#define SQL_EXTENSIONS_FUZZYSTRMATCH_DOUBLE_METAPHONE_H_

#include <string>

#include "absl/status/statusor.h"

namespace sql::double_metaphone {

// These fail only if the statement is interrupted.
absl::StatusOr<std::string> Primary(const std::string& text);
absl::StatusOr<std::string> Alternate(const std::string& text);

}  // namespace sql::double_metaphone

#endif  // SQL_EXTENSIONS_FUZZYSTRMATCH_DOUBLE_METAPHONE_H_
