// Keeps timestamps from going back when a cluster takes over the data of another one.
//
// With --time cluster, two clusters have two times. Rows hold the first cluster's time in their row
// ids and commit timestamps, so the second cluster must pass that time before it writes.
#ifndef TRUETIME_FOREIGN_TIME_H_
#define TRUETIME_FOREIGN_TIME_H_

#include <chrono>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/format.h"
#include "runtime/tasks/task.h"
#include "truetime/truetime.h"

namespace truetime {

// A cluster that is further behind does not wait, because its clients need the data.
inline constexpr Duration kForeignTimeWaitMax = std::chrono::seconds(30);

// After this, a commit has a timestamp above `time`, unless that is too far ahead.
inline runtime::Task<absl::Status> WaitForForeignTime(TrueTime* truetime, Timestamp time) {
  const Timestamp latest = truetime->Now().latest;
  if (time < latest || time - latest > kForeignTimeWaitMax) co_return absl::OkStatus();
  co_return co_await truetime->WaitUntilAfter(time);
}

// Returns a warning to append to a job's result, or "" unless `time` is still ahead.
inline std::string WarningOfForeignTime(const TrueTime& truetime, Timestamp time) {
  const Timestamp latest = truetime.Now().latest;
  if (time <= latest) return "";
  return absl::StrCat("; this cluster's time is ", runtime::FormatDuration(time - latest),
                      " behind the data, so timestamps go back and new row ids may collide with "
                      "old ones: correct the clocks before clients write");
}

}  // namespace truetime

#endif  // TRUETIME_FOREIGN_TIME_H_
