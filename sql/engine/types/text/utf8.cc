#include "sql/engine/types/text/utf8.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

bool Continues(char c) { return (static_cast<uint8_t>(c) & 0xC0) == 0x80; }

// Returns the byte length of a character that starts with `c`, or 0 for an invalid lead byte.
size_t LengthAfter(char c) {
  const auto byte = static_cast<uint8_t>(c);
  if (byte < 0x80) return 1;
  if (byte < 0xC2) return 0;
  if (byte < 0xE0) return 2;
  if (byte < 0xF0) return 3;
  return byte < 0xF5 ? 4 : 0;
}

// Whether `bytes` is the shortest encoding of one Unicode code point that is not a surrogate.
bool IsCharacter(absl::string_view bytes) {
  if (!std::all_of(bytes.begin() + 1, bytes.end(), Continues)) return false;
  const auto first = static_cast<uint8_t>(bytes[0]);
  const uint8_t second = bytes.size() > 1 ? static_cast<uint8_t>(bytes[1]) : 0;
  if (first == 0xE0) return second >= 0xA0;
  if (first == 0xED) return second < 0xA0;
  if (first == 0xF0) return second >= 0x90;
  if (first == 0xF4) return second < 0x90;
  return true;
}

// A fast path for ASCII: skips bytes, mostly eight at a time, up to a zero or one with a high bit.
size_t PlainBytes(absl::string_view text, size_t from) {
  constexpr uint64_t kOnes = 0x0101010101010101, kUpper = 0x8080808080808080;
  size_t at = from;
  for (; at + 8 <= text.size(); at += 8) {
    uint64_t word;
    std::memcpy(&word, text.data() + at, 8);
    if (((word | (word - kOnes)) & kUpper) != 0) break;
  }
  while (at < text.size() && static_cast<signed char>(text[at]) > 0) ++at;
  return at;
}

absl::Status InvalidSequence(absl::string_view bytes) {
  std::string shown;
  for (const char c : bytes) absl::StrAppendFormat(&shown, " 0x%02x", static_cast<uint8_t>(c));
  return SqlError(sqlstate::kInvalidEncoding,
                  absl::StrCat("invalid byte sequence for encoding \"UTF8\":", shown));
}

}  // namespace

absl::Status CheckText(absl::string_view text) {
  for (size_t at = PlainBytes(text, 0); at < text.size();) {
    const size_t length = LengthAfter(text[at]);
    const absl::string_view bytes = text.substr(at, std::max<size_t>(length, 1));
    if (text[at] == '\0' || length == 0 || bytes.size() < length || !IsCharacter(bytes)) {
      return InvalidSequence(bytes);
    }
    at = PlainBytes(text, at + length);
  }
  return absl::OkStatus();
}

size_t CharactersOf(absl::string_view text) {
  constexpr uint64_t kLowBits = 0x0101010101010101;
  size_t characters = text.size();
  // Most text is ASCII, and needs no counting.
  for (std::array<uint64_t, 4> words{}; text.size() >= sizeof(words);) {
    std::memcpy(words.data(), text.data(), sizeof(words));
    if (((words[0] | words[1] | words[2] | words[3]) >> 7 & kLowBits) != 0) break;
    text.remove_prefix(sizeof(words));
  }
  for (uint64_t word = 0; text.size() >= sizeof(word); text.remove_prefix(sizeof(word))) {
    std::memcpy(&word, text.data(), sizeof(word));
    // A byte continues a character if it starts with the bits 10. The product adds up the bytes.
    characters -= ((word >> 7) & ~(word >> 6) & kLowBits) * kLowBits >> 56;
  }
  return characters - std::count_if(text.begin(), text.end(), Continues);
}

size_t OffsetOf(absl::string_view text, size_t index) {
  if (index >= text.size()) return text.size();
  size_t at = 0;
  for (; index > 0 && at < text.size(); --index) {
    ++at;
    while (at < text.size() && Continues(text[at])) ++at;
  }
  return at;
}

void AppendCharacter(std::string* text, char32_t character) {
  const auto put = [text](char32_t byte) { text->push_back(static_cast<char>(byte)); };
  if (character < 0x80) return put(character);
  if (character < 0x800) {
    put(0xC0 | character >> 6);
  } else {
    if (character < 0x10000) {
      put(0xE0 | character >> 12);
    } else {
      put(0xF0 | character >> 18);
      put(0x80 | (character >> 12 & 0x3F));
    }
    put(0x80 | (character >> 6 & 0x3F));
  }
  put(0x80 | (character & 0x3F));
}

}  // namespace sql
