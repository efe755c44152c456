// Conversions for commit timestamps, which have nanoseconds where SQL has only microseconds.
#ifndef SQL_ENGINE_FRAME_SETTINGS_EXACT_TIME_H_
#define SQL_ENGINE_FRAME_SETTINGS_EXACT_TIME_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"

namespace sql {

// Converts to a timestamptz value, rounding down.
int64_t ToTimestamptz(runtime::Timestamp timestamp);

// Parses timestamptz input with up to nine fractional digits. It inverts ExactText() exactly.
absl::StatusOr<runtime::Timestamp> ParseExactTime(absl::string_view text);
// Formats a timestamp like "2024-01-02 03:04:05.123456789+00".
std::string ExactText(runtime::Timestamp timestamp);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SETTINGS_EXACT_TIME_H_
