// Text is UTF-8. Lengths and positions of SQL count characters, not bytes.
#ifndef SQL_ENGINE_TYPES_TEXT_UTF8_H_
#define SQL_ENGINE_TYPES_TEXT_UTF8_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace sql {

// Fails with 22021 for invalid UTF-8 or a zero byte. All text from a client is checked here once.
absl::Status CheckText(absl::string_view text);

// Counts the characters of text that has passed CheckText().
size_t CharactersOf(absl::string_view text);
// Returns the byte offset of character `index`, or the text's size if the text is too short.
size_t OffsetOf(absl::string_view text, size_t index);

void AppendCharacter(std::string* text, char32_t character);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TEXT_UTF8_H_
