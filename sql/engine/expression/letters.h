// Decoding, classification and case conversion of UTF-8 characters.
#ifndef SQL_ENGINE_EXPRESSION_LETTERS_H_
#define SQL_ENGINE_EXPRESSION_LETTERS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "sql/engine/types/text/utf8.h"

namespace sql {

// Returns the byte length of the character whose lead byte is `first`.
inline size_t CharacterBytes(char first) {
  const auto byte = static_cast<uint8_t>(first);
  return byte < 0x80 ? 1 : byte < 0xE0 ? 2 : byte < 0xF0 ? 3 : 4;
}

// The character at the beginning of `text`, which is not empty.
char32_t FirstCharacter(absl::string_view text);

// The character classes of regular expressions, such as [:alpha:].
enum class CharacterClass : uint8_t {
  kAlnum,
  kAlpha,
  kAscii,
  kBlank,
  kCntrl,
  kDigit,
  kGraph,
  kLower,
  kPrint,
  kPunct,
  kSpace,
  kUpper,
  kWord,
  kXdigit
};
std::optional<CharacterClass> FindCharacterClass(absl::string_view name);
bool IsOfClass(char32_t character, CharacterClass wanted);

char32_t LowerCharacter(char32_t character);
char32_t UpperCharacter(char32_t character);
std::string ToLower(absl::string_view text);
std::string ToUpper(absl::string_view text);
// Converts each word's first letter to upper case and the rest to lower case.
std::string ToTitle(absl::string_view text);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_LETTERS_H_
