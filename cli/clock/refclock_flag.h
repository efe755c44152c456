// The flag --refclock-error, which `isochron start` and `isochron truetime` share.
#ifndef CLI_CLOCK_REFCLOCK_FLAG_H_
#define CLI_CLOCK_REFCLOCK_FLAG_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "cli/common/parse.h"
#include "truetime/reference_error.h"

namespace cli {

inline constexpr const char* kRefclockErrorHelp =
    "Worst error of chronyd's reference clock, such as 1ms, or the absolute path of a file that "
    "has it in nanoseconds (default: 10ms, with a warning)";

inline absl::StatusOr<truetime::ReferenceError> ParseRefclockError(const std::string& text) {
  if (text.empty()) return truetime::ReferenceError{};
  if (text.starts_with('/')) return truetime::ReferenceError{.file = text};
  const absl::StatusOr<runtime::Duration> stated = ParseDuration(text);
  if (stated.ok()) return truetime::ReferenceError{.stated = *stated};
  return absl::InvalidArgumentError(absl::StrCat(
      "--refclock-error takes a duration or an absolute path, and ", stated.status().message()));
}

}  // namespace cli

#endif  // CLI_CLOCK_REFCLOCK_FLAG_H_
