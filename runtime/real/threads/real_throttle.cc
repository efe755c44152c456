#include "runtime/real/threads/real_throttle.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <fstream>
#include <optional>
#include <string>

#include "runtime/real/threads/container_limits.h"
#include "runtime/real/threads/cores.h"

namespace real {
namespace {

// Returns the sum over all cores. Some sandboxes hide the file, or fill it with zeros.
std::optional<runtime::Duration> ReadIdleTime() {
  std::ifstream file("/proc/stat");
  std::string name;
  std::array<int64_t, 5> ticks{};  // User, nice, system, idle, and idle with I/O in progress.
  file >> name;
  for (int64_t& one : ticks) file >> one;
  if (!file || ticks[3] == 0) return std::nullopt;
  return runtime::Duration(std::chrono::seconds(1)) / sysconf(_SC_CLK_TCK) * (ticks[3] + ticks[4]);
}

}  // namespace

runtime::Duration ReadClock(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

RealThrottle::RealThrottle(runtime::Metrics* metrics)
    : Throttle(CoreCount()),
      shares_(ReadProcessorTime(), runtime::MonotonicTime(ReadClock(CLOCK_MONOTONIC).count())) {
  for (const runtime::Priority priority : {runtime::Priority::kReport, runtime::Priority::kJob}) {
    const runtime::MetricLabels labels{{"priority", runtime::kPriorityNames[priority]}};
    worked_[priority] = &metrics->GetCounter("isochron_admission_work_seconds_total",
                                             "Processor time charged to reports and jobs", labels);
    rested_[priority] =
        &metrics->GetCounter("isochron_admission_rest_seconds_total",
                             "Rests that the node asked of reports and jobs", labels);
  }
}

runtime::Duration RealThrottle::Spend(runtime::Priority priority, runtime::Duration work,
                                      runtime::MonotonicTime now) {
  if (priority == runtime::Priority::kShort) return {};
  MutexLock lock(&mutex_);
  if (shares_.WantsReading(now)) shares_.Read(Measure(), TakeShortWork(), now);
  const runtime::Duration rest = shares_.Spend(priority, work, now);
  lock.Unlock();
  worked_[priority]->Add(std::chrono::duration<double>(work).count());
  rested_[priority]->Add(std::chrono::duration<double>(rest).count());
  return rest;
}

runtime::ProcessorTime RealThrottle::ReadProcessorTime() {
  const MutexLock lock(&mutex_);
  return Measure();
}

bool RealThrottle::IsSaturated() {
  const MutexLock lock(&mutex_);
  const runtime::MonotonicTime now(ReadClock(CLOCK_MONOTONIC).count());
  if (saturation_.WantsReading(now))
    saturation_.Read(UsableCores(), ReadClock(CLOCK_PROCESS_CPUTIME_ID), now);
  return saturation_.is_saturated();
}

runtime::ProcessorTime RealThrottle::Measure() {
  return {
      .cores = UsableCores(), .used = ReadClock(CLOCK_PROCESS_CPUTIME_ID), .idle = ReadIdleTime()};
}

double RealThrottle::UsableCores() {
  // The quota of a running container can be changed.
  if (const runtime::Duration now = ReadClock(CLOCK_MONOTONIC); now >= quota_expires_) {
    quota_expires_ = now + std::chrono::seconds(10);
    millicores_ = ReadContainerLimits().millicores.value_or(UINT64_MAX);
  }
  return std::min<double>(CoreCount(), static_cast<double>(millicores_) / 1000);
}

}  // namespace real
