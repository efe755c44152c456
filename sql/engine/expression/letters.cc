#include "sql/engine/expression/letters.h"

#include <locale.h>

#include <clocale>
#include <cwctype>

#include "absl/strings/ascii.h"
#include "runtime/base/check.h"

namespace sql {
namespace {

// Returns a Unicode locale that does not depend on the machine's language settings.
locale_t Unicode() {
  static const locale_t locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  CHECK(locale != nullptr) << "the C library has no locale C.UTF-8";
  return locale;
}

// Replaces each character c of `text` with map(c).
template <typename Map>
std::string Mapped(absl::string_view text, Map map) {
  std::string result;
  result.reserve(text.size());
  while (!text.empty()) {
    AppendCharacter(&result, map(FirstCharacter(text)));
    text.remove_prefix(std::min(text.size(), CharacterBytes(text[0])));
  }
  return result;
}

}  // namespace

char32_t LowerCharacter(char32_t character) {
  return character < 0x80 ? absl::ascii_tolower(static_cast<unsigned char>(character))
                          : towlower_l(character, Unicode());
}
char32_t UpperCharacter(char32_t character) {
  return character < 0x80 ? absl::ascii_toupper(static_cast<unsigned char>(character))
                          : towupper_l(character, Unicode());
}

std::optional<CharacterClass> FindCharacterClass(absl::string_view name) {
  // The names of the character classes, in the order of their enum.
  constexpr absl::string_view kNames[] = {"alnum", "alpha", "ascii", "blank", "cntrl",
                                          "digit", "graph", "lower", "print", "punct",
                                          "space", "upper", "word",  "xdigit"};
  for (size_t i = 0; i < std::size(kNames); ++i) {
    if (kNames[i] == name) return static_cast<CharacterClass>(i);
  }
  return std::nullopt;
}

bool IsOfClass(char32_t character, CharacterClass wanted) {
  switch (wanted) {
    case CharacterClass::kAlnum:
      return iswalnum_l(character, Unicode());
    case CharacterClass::kAlpha:
      return iswalpha_l(character, Unicode());
    case CharacterClass::kDigit:
      return iswdigit_l(character, Unicode());
    case CharacterClass::kGraph:
      return iswgraph_l(character, Unicode());
    case CharacterClass::kLower:
      return iswlower_l(character, Unicode());
    case CharacterClass::kPrint:
      return iswprint_l(character, Unicode());
    case CharacterClass::kPunct:
      return iswpunct_l(character, Unicode());
    case CharacterClass::kSpace:
      return iswspace_l(character, Unicode());
    case CharacterClass::kUpper:
      return iswupper_l(character, Unicode());
    case CharacterClass::kXdigit:
      return iswxdigit_l(character, Unicode());
    case CharacterClass::kAscii:
      return character < 0x80;
    case CharacterClass::kBlank:
      return character == ' ' || character == '\t';
    case CharacterClass::kCntrl:
      return character < 0x20 || (character >= 0x7F && character < 0xA0);
    case CharacterClass::kWord:
      return character == '_' || iswalnum_l(character, Unicode());
  }
  return false;
}

char32_t FirstCharacter(absl::string_view text) {
  const size_t bytes = std::min(CharacterBytes(text[0]), text.size());
  if (bytes == 1) return static_cast<uint8_t>(text[0]);
  char32_t character = static_cast<uint8_t>(text[0]) & (0x7F >> bytes);
  for (size_t i = 1; i < bytes; ++i) {
    character = character << 6 | (static_cast<uint8_t>(text[i]) & 0x3F);
  }
  return character;
}

std::string ToLower(absl::string_view text) { return Mapped(text, LowerCharacter); }

std::string ToUpper(absl::string_view text) { return Mapped(text, UpperCharacter); }

std::string ToTitle(absl::string_view text) {
  bool in_word = false;
  return Mapped(text, [&in_word](char32_t character) {
    const char32_t mapped = in_word ? LowerCharacter(character) : UpperCharacter(character);
    in_word = iswalnum_l(character, Unicode());
    return mapped;
  });
}

}  // namespace sql
