// RealThrottle: the Throttle of a real node. It measures the processors, and asks Shares for rests.
//
// It has no thread or timer. The work of a lower class takes a reading when the last one is old.
//
// Owner:       the RealWorld.
// Concurrency: any thread.
#ifndef RUNTIME_REAL_THREADS_REAL_THROTTLE_H_
#define RUNTIME_REAL_THREADS_REAL_THROTTLE_H_

#include <time.h>

#include <cstdint>

#include "absl/base/thread_annotations.h"
#include "runtime/admission/kernel/saturation.h"
#include "runtime/admission/kernel/shares.h"
#include "runtime/admission/throttle.h"
#include "runtime/metrics/metrics.h"
#include "runtime/metrics/processor_time.h"
#include "runtime/real/threads/mutex.h"

namespace real {

runtime::Duration ReadClock(clockid_t clock);

class RealThrottle final : public runtime::Throttle {
 public:
  // `metrics` must outlive this object.
  explicit RealThrottle(runtime::Metrics* metrics);

  runtime::Duration Spend(runtime::Priority priority, runtime::Duration work,
                          runtime::MonotonicTime now) override;
  runtime::Duration ThreadTime() override { return ReadClock(CLOCK_THREAD_CPUTIME_ID); }

  // The result lacks the times of the loops.
  runtime::ProcessorTime ReadProcessorTime();

 private:
  bool IsSaturated() override;
  runtime::ProcessorTime Measure() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  double UsableCores() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Mutex mutex_;
  uint64_t millicores_ ABSL_GUARDED_BY(mutex_) = 0;            // The CPU quota, as last read.
  runtime::Duration quota_expires_ ABSL_GUARDED_BY(mutex_){};  // On the monotonic clock.
  runtime::Shares shares_ ABSL_GUARDED_BY(mutex_);
  runtime::Saturation saturation_ ABSL_GUARDED_BY(mutex_);
  runtime::ByPriority<runtime::Counter*> worked_;
  runtime::ByPriority<runtime::Counter*> rested_;
};

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_REAL_THROTTLE_H_
