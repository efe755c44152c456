// ReferenceError: how far chronyd's reference clocks may be from true time (TT-BOUND).
//
// An NTP server reports its own error, and chronyd includes it in its bound. A reference clock
// (`refclock`) reports none, so the operator states it, or names the file in which the device does.
#ifndef TRUETIME_REFERENCE_ERROR_H_
#define TRUETIME_REFERENCE_ERROR_H_

#include <optional>
#include <string>

#include "runtime/base/time.h"

namespace truetime {

// At most one field is set. With neither, ChronySource assumes a default and warns of it.
struct ReferenceError {
  std::optional<runtime::Duration> stated = std::nullopt;
  // Holds the device's current bound in nanoseconds, as Amazon's phc_error_bound does.
  std::optional<std::string> file = std::nullopt;
};

}  // namespace truetime

#endif  // TRUETIME_REFERENCE_ERROR_H_
