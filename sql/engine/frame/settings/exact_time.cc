#include "sql/engine/frame/settings/exact_time.h"

#include <algorithm>
#include <limits>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"

namespace sql {
namespace {

constexpr int64_t kSecond = 1'000'000'000;
// The seconds from the Unix epoch (1970) to PostgreSQL's epoch (2000).
constexpr int64_t kEpoch = 946'684'800;

}  // namespace

int64_t ToTimestamptz(runtime::Timestamp timestamp) {
  const int64_t nanoseconds = timestamp.nanoseconds();
  const int64_t microseconds = nanoseconds / 1000 - (nanoseconds % 1000 < 0 ? 1 : 0);
  return microseconds - kEpoch * 1'000'000;
}

absl::StatusOr<runtime::Timestamp> ParseExactTime(absl::string_view text) {
  // Parse the fraction here, because timestamptz keeps only six digits.
  std::string whole(text);
  int64_t fraction = 0;
  if (const size_t point = text.find('.'); point != absl::string_view::npos) {
    const size_t end = std::min(text.size(), text.find_first_not_of("0123456789", point + 1));
    std::string digits(text.substr(point + 1, end - point - 1));
    digits.resize(9, '0');
    if (!absl::SimpleAtoi(digits, &fraction)) fraction = 0;
    whole.erase(point, end - point);
  }
  ASSIGN_OR_RETURN(const Datum moment, FromText({TypeId::kTimestamptz}, whole, {}));
  const int64_t seconds = moment.integer() / 1'000'000 + kEpoch;
  if (seconds < 0 || seconds >= std::numeric_limits<int64_t>::max() / kSecond) {
    return SqlError(sqlstate::kDatetimeOverflow,
                    absl::StrCat("timestamp out of range: \"", text, "\""));
  }
  return runtime::Timestamp(seconds * kSecond + fraction);
}

std::string ExactText(runtime::Timestamp timestamp) {
  const int64_t fraction = timestamp.nanoseconds() % kSecond;
  const int64_t second = ToTimestamptz(timestamp - runtime::Duration(fraction));
  const std::string text = ToText({TypeId::kTimestamptz}, Datum(second), {});
  const size_t zone = text.rfind('+');
  return absl::StrFormat("%s.%09d%s", text.substr(0, zone), fraction, text.substr(zone));
}

}  // namespace sql
