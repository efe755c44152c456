// libpq departs from RFC 4013 in two ways, and the server must agree with it. It checks for
// prohibited characters and mixed directions before it normalizes, not after. And it normalizes by
// a current version of Unicode, while the checks use version 3.2. ICU's own profile does neither.
#include "sql/engine/roles/saslprep.h"

#include <unicode/normalizer2.h>
#include <unicode/uniset.h>
#include <unicode/unistr.h>

#include <cstdint>

#include "runtime/base/check.h"

namespace sql {
namespace {

icu::UnicodeSet CharactersOf(const char* pattern) {
  UErrorCode error = U_ZERO_ERROR;
  icu::UnicodeSet set(icu::UnicodeString::fromUTF8(pattern), error);
  CHECK(U_SUCCESS(error) != 0) << u_errorName(error);
  set.freeze();
  return set;
}

// The tables of RFC 3454. The directions of a few characters have changed since Unicode 3.2.
struct StringPrepTables {
  // C.1.2
  icu::UnicodeSet spaces = CharactersOf(R"([\u00A0\u1680\u2000-\u200B\u202F\u205F\u3000])");
  // B.1
  icu::UnicodeSet dropped =
      CharactersOf(R"([\u00AD\u034F\u1806\u180B-\u180D\u200B-\u200D\u2060\uFE00-\uFE0F\uFEFF])");
  // A.1 and C.2 to C.9
  icu::UnicodeSet prohibited = CharactersOf(
      R"([[:^Age=3.2:][:Cc:][:Co:][:Cs:][:Noncharacter_Code_Point:]\u0340\u0341\u06DD\u070F\u180E)"
      R"(\u200C-\u200F\u2028-\u202E\u2060-\u2063\u206A-\u206F\u2FF0-\u2FFB\uFFF9-\uFFFD)"
      R"(\U0001D173-\U0001D17A\U000E0001\U000E0020-\U000E007F])");
  // D.1
  icu::UnicodeSet right_to_left = CharactersOf("[[:bc=R:][:bc=AL:]]");
  // D.2
  icu::UnicodeSet left_to_right = CharactersOf(
      R"([[[:bc=L:]\u17B4\u17B5\u1885\u1886\U0001D6DB\U0001D715\U0001D74F\U0001D789\U0001D7C3])"
      R"(-[\u0CBF\u0CC6\u1734\u2132\u2800-\u28FF\u302E\u302F]])");
};

bool IsAllowedPassword(const icu::UnicodeString& text, const StringPrepTables& tables) {
  if (text.length() == 0 || tables.prohibited.containsSome(text) != 0) return false;
  const icu::UnicodeSet& leftward = tables.right_to_left;
  if (leftward.containsNone(text) != 0) return true;
  return tables.left_to_right.containsNone(text) != 0 && leftward.contains(text.char32At(0)) != 0 &&
         leftward.contains(text.char32At(text.length() - 1)) != 0;
}

}  // namespace

std::string SaslPrep(absl::string_view password) {
  static const StringPrepTables* const tables = new StringPrepTables();
  std::string original(password);
  // Invalid UTF-8 becomes U+FFFD, which is prohibited.
  const icu::UnicodeString input = icu::UnicodeString::fromUTF8(original);
  icu::UnicodeString mapped;
  for (int32_t i = 0; i < input.length(); i = input.moveIndex32(i, 1)) {
    const UChar32 c = input.char32At(i);
    if (tables->spaces.contains(c) != 0) {
      mapped.append(u' ');
    } else if (tables->dropped.contains(c) == 0) {
      mapped.append(c);
    }
  }
  if (!IsAllowedPassword(mapped, *tables)) return original;
  UErrorCode error = U_ZERO_ERROR;
  const icu::Normalizer2* const nfkc = icu::Normalizer2::getNFKCInstance(error);
  CHECK(nfkc != nullptr) << u_errorName(error);
  std::string prepared;
  nfkc->normalize(mapped, error).toUTF8String(prepared);
  return U_SUCCESS(error) != 0 ? prepared : original;
}

}  // namespace sql
