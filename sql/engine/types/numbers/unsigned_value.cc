#include "sql/engine/types/numbers/unsigned_value.h"

#include <charconv>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/utf8.h"

namespace sql {
namespace {

bool ParseHalfOfLsn(absl::string_view digits, uint32_t* half) {
  const char* const end = digits.data() + digits.size();
  return !digits.empty() && digits.size() <= 8 &&
         std::from_chars(digits.data(), end, *half, 16).ptr == end;
}

}  // namespace

// The positions of a change stream have all their digits, so that they also compare correctly as
// texts. They stand for the years 1988 to 2116, and no log of PostgreSQL gets that far.
std::string LsnText(uint64_t lsn) {
  const bool is_position = lsn >= uint64_t{1} << 60 && lsn < kUnsignedBias;
  return absl::StrFormat("%X/%0*X", lsn >> 32, is_position ? 8 : 1, lsn & UINT32_MAX);
}

absl::StatusOr<uint64_t> ParseLsn(absl::string_view text) {
  const size_t slash = text.find('/');
  uint32_t high = 0;
  uint32_t low = 0;
  if (slash != absl::string_view::npos && ParseHalfOfLsn(text.substr(0, slash), &high) &&
      ParseHalfOfLsn(text.substr(slash + 1), &low)) {
    return uint64_t{high} << 32 | low;
  }
  RETURN_IF_ERROR(CheckText(text));
  return SqlError(sqlstate::kInvalidText,
                  absl::StrCat("invalid input syntax for type pg_lsn: \"", text, "\""));
}

// PostgreSQL 15 accepts every text, and reads as much of it as is a number in C.
absl::StatusOr<uint64_t> ParseXid8(absl::string_view text) {
  RETURN_IF_ERROR(CheckText(text));
  return uint64_t{std::strtoull(std::string(text).c_str(), nullptr, 0)};
}

}  // namespace sql
