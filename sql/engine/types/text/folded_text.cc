#include "sql/engine/types/text/folded_text.h"

#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include <cstdint>

#include "absl/strings/ascii.h"
#include "sql/engine/types/text/utf8.h"

namespace sql {
namespace {

// Removes the first character of `text`, which is not empty, and returns it in lower case.
char32_t TakeInLowerCase(absl::string_view* text) {
  const auto* const bytes = reinterpret_cast<const uint8_t*>(text->data());
  size_t taken = 0;
  UChar32 character = 0;
  // NOLINTNEXTLINE(bugprone-inc-dec-in-conditions): the macro is ICU's.
  U8_NEXT_OR_FFFD(bytes, taken, text->size(), character);
  text->remove_prefix(taken);
  return taken == 1 ? absl::ascii_tolower(bytes[0]) : u_tolower(character);
}

}  // namespace

std::string FoldedText(absl::string_view text) {
  std::string folded;
  folded.reserve(text.size());
  while (!text.empty()) AppendCharacter(&folded, TakeInLowerCase(&text));
  return folded;
}

int CompareFolded(absl::string_view a, absl::string_view b) {
  while (!a.empty() && !b.empty()) {
    const char32_t left = TakeInLowerCase(&a), right = TakeInLowerCase(&b);
    if (left != right) return left < right ? -1 : 1;
  }
  return b.empty() - a.empty();
}

}  // namespace sql
