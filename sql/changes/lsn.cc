#include "sql/changes/lsn.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "sql/types/error.h"

namespace sql::changes {

// The lower half has all its digits, so that positions compare correctly as texts.
std::string LsnText(Lsn lsn) { return absl::StrFormat("%X/%08X", lsn >> 32, lsn & UINT32_MAX); }

absl::StatusOr<Lsn> ParseLsn(const std::string& text) {
  const size_t slash = text.find('/');
  uint32_t high = 0;
  uint32_t low = 0;
  if (slash == std::string::npos || !absl::SimpleHexAtoi(text.substr(0, slash), &high) ||
      !absl::SimpleHexAtoi(text.substr(slash + 1), &low)) {
    return SqlError(sqlstate::kInvalidText,
                    absl::StrCat("invalid input syntax for type pg_lsn: \"", text, "\""));
  }
  return Lsn{high} << 32 | low;
}

}  // namespace sql::changes
