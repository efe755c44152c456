#include "sql/roles/saslprep.h"

#include <unicode/unistr.h>
#include <unicode/usprep.h>

#include <cstdint>

#include "runtime/check.h"

namespace sql {

std::string SaslPrep(absl::string_view password) {
  std::string original(password);
  // Invalid UTF-8 becomes U+FFFD, which SASLprep prohibits.
  const icu::UnicodeString input = icu::UnicodeString::fromUTF8(original);
  // libpq looks for prohibited characters before normalization, which would replace these two.
  if (input.indexOf(u'\u0340') >= 0 || input.indexOf(u'\u0341') >= 0) return original;

  UErrorCode error = U_ZERO_ERROR;
  const icu::LocalUStringPrepProfilePointer profile(
      usprep_openByType(USPREP_RFC4013_SASLPREP, &error));
  CHECK(profile.getAlias() != nullptr) << u_errorName(error);
  std::u16string output;
  const auto prepare = [&] {
    error = U_ZERO_ERROR;
    return usprep_prepare(profile.getAlias(), input.getBuffer(), input.length(), output.data(),
                          static_cast<int32_t>(output.size()), USPREP_DEFAULT, nullptr, &error);
  };
  output.resize(static_cast<size_t>(prepare()));  // The first call only computes the length.
  const int32_t length = prepare();
  if (U_FAILURE(error) != 0 || length == 0) return original;
  std::string prepared;
  icu::UnicodeString(output.data(), length).toUTF8String(prepared);
  return prepared;
}

}  // namespace sql
