// The normalization forms of Unicode, from ICU.
#include <unicode/bytestream.h>
#include <unicode/normalizer2.h>

#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

absl::StatusOr<std::string> InNormalForm(const std::string& text, const std::string& written) {
  const std::string form = absl::AsciiStrToUpper(written);
  if (form != "NFC" && form != "NFD" && form != "NFKC" && form != "NFKD") {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("invalid normalization form: ", written));
  }
  UErrorCode error = U_ZERO_ERROR;
  const icu::Normalizer2* const normalizer =
      icu::Normalizer2::getInstance(nullptr, form[2] == 'K' ? "nfkc" : "nfc",
                                    form.back() == 'C' ? UNORM2_COMPOSE : UNORM2_DECOMPOSE, error);
  std::string normal;
  icu::StringByteSink<std::string> sink(&normal);
  if (normalizer != nullptr) normalizer->normalizeUTF8(0, text, sink, nullptr, error);
  if (U_FAILURE(error) != 0) {
    return SqlError(sqlstate::kLimitExceeded,
                    absl::StrCat("the text cannot be normalized: ", u_errorName(error)));
  }
  RETURN_IF_ERROR(CheckValueBytes(normal.size()));
  return normal;
}
absl::StatusOr<std::string> InNfc(const std::string& text) { return InNormalForm(text, "NFC"); }

absl::StatusOr<bool> IsInNormalForm(const std::string& text, const std::string& form) {
  ASSIGN_OR_RETURN(const std::string normal, InNormalForm(text, form));
  return normal == text;
}
absl::StatusOr<bool> IsInNfc(const std::string& text) { return IsInNormalForm(text, "NFC"); }

constexpr FunctionEntry kUnicodeFunctions[] = {
    {"normalize(text) text", Wrap<InNfc>, 0, runtime::Level::k2},
    {"normalize(text, text) text", Wrap<InNormalForm>, 0, runtime::Level::k2},
    {"is_normalized(text) bool", Wrap<IsInNfc>, 0, runtime::Level::k2},
    {"is_normalized(text, text) bool", Wrap<IsInNormalForm>, 0, runtime::Level::k2},
};

}  // namespace

FunctionEntries UnicodeFunctions() { return kUnicodeFunctions; }

}  // namespace sql
