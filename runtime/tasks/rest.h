// RestAfter: the pause between two periodic scans of a node's groups or shards. There may be
// thousands, mostly idle, so the pause grows with the scan time to keep the CPU cost negligible.
//
//   Duration rest = kLookEvery;
//   while ((co_await runtime::SleepFor(rest)).ok()) {
//     const MonotonicTime begin = runtime::Now();
//     ... scan ...
//     rest = runtime::RestAfter(begin, kLookEvery);
//     ... do the work that the scan found ...
//   }
#ifndef RUNTIME_TASKS_REST_H_
#define RUNTIME_TASKS_REST_H_

#include <algorithm>

#include "runtime/base/time.h"
#include "runtime/tasks/executor.h"

namespace runtime {

// Returns 500 times the duration of the scan that started at `begin`, but no less than `least`.
inline Duration RestAfter(MonotonicTime begin, Duration least) {
  constexpr int kTimesAsLong = 500;
  return std::max(least, kTimesAsLong * (Now() - begin));
}

}  // namespace runtime

#endif  // RUNTIME_TASKS_REST_H_
