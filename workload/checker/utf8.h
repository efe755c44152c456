// UTF-8 validation and encoding, for parsing histories.
#ifndef WORKLOAD_CHECKER_UTF8_H_
#define WORKLOAD_CHECKER_UTF8_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace checker {

// The offset of the first byte that is not part of a well-formed character, or npos.
size_t FindInvalidUtf8(absl::string_view text);

// Appends the encoding of a code point. Returns false and appends nothing if it is a surrogate or
// out of range.
bool AppendUtf8(uint32_t code, std::string* out);

}  // namespace checker

#endif  // WORKLOAD_CHECKER_UTF8_H_
