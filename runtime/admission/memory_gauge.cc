#include "runtime/admission/memory_gauge.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"

namespace runtime {

MemoryMarks MemoryMarks::For(size_t limit, size_t own) {
  // The margin is for the program's file, the kernel, and what grows between two readings.
  constexpr size_t kMarginMax = size_t{1} << 30;
  const size_t margin = std::min(limit / 5, kMarginMax);
  const size_t exhausted = limit - margin;
  const size_t third = (exhausted - std::min(own, exhausted / 5 * 4)) / 3;
  return {.tight = exhausted - (2 * third),
          .full = exhausted - third,
          .exhausted = exhausted,
          .critical = exhausted + (margin / 4)};
}

size_t MemoryGauge::bytes_between_readings() const {
  constexpr size_t kStepMin = 256 << 10;
  constexpr size_t kStepMax = 16 << 20;
  constexpr size_t kThreadsAtOnce = 128;
  // Each statement that allocates must be noticed then.
  constexpr size_t kCriticalStep = 8 << 10;
  if (pressure() == MemoryPressure::kCritical) return kCriticalStep;
  const size_t room = marks_.tight - std::min<size_t>(used_, marks_.tight);
  return std::clamp(room / kThreadsAtOnce, kStepMin, kStepMax);
}

size_t MemoryGauge::Read() {
  const size_t used = Measure();
  used_ = used;
  MemoryPressure now = MemoryPressure::kNone;
  if (used >= marks_.tight) now = MemoryPressure::kTight;
  if (used >= marks_.full) now = MemoryPressure::kFull;
  if (used >= marks_.exhausted) now = MemoryPressure::kExhausted;
  if (used >= marks_.critical) now = MemoryPressure::kCritical;
  if (now != pressure()) pressure_ = now;  // Every statement reads it, on all cores.
  return used;
}

Task<absl::Status> MemoryGauge::Wait(MemoryPurpose purpose, std::function<bool()> has_room,
                                     MonotonicTime deadline) {
  constexpr Duration kPausePerWaiter = std::chrono::microseconds(500);
  constexpr Duration kPauseMax = std::chrono::milliseconds(500);
  std::atomic<int>* const waiters = &sums_[static_cast<size_t>(purpose)].waiting;
  ++*waiters;
  const absl::Cleanup leave = [waiters] { --*waiters; };
  while (true) {
    const Duration pause = std::min(waiters->load() * kPausePerWaiter, kPauseMax);
    CO_RETURN_IF_ERROR(co_await SleepUntil(std::min(Now() + pause, deadline)));
    if (has_room()) co_return absl::OkStatus();
    if (Now() >= deadline) co_return absl::ResourceExhaustedError("the node is out of memory");
  }
}

MemoryPressure ReadMemoryPressure() {
  if (MemoryGauge* const gauge = MemoryGauge::Current()) gauge->Read();
  return LastMemoryPressure();
}

// The claim is added before the sums are read, so two threads cannot both take the last room.
bool MemoryClaim::Try(MemoryGauge* gauge, MemoryPurpose purpose, size_t bytes) {
  Release();
  const size_t used = gauge->Read();
  sums_ = &gauge->sums_[static_cast<size_t>(purpose)];
  bytes_ = bytes;
  const int claims = ++sums_->claims;
  const size_t of_purpose = sums_->bytes += bytes;
  size_t all = 0;
  for (const MemoryGauge::Sums& sums : gauge->sums_) all += sums.bytes;
  const bool is_of_few = claims <= MemoryGauge::kFewClaims || purpose == MemoryPurpose::kValue;
  const bool granted = used + all <= gauge->marks_.full ||
                       (is_of_few && used + of_purpose <= gauge->marks_.exhausted) ||
                       (purpose == MemoryPurpose::kCommit && claims == 1);
  if (!granted) Release();
  return granted;
}

void MemoryClaim::Settle() {
  if (held()) sums_->bytes -= std::exchange(bytes_, 0);
}

void MemoryClaim::Release() {
  if (!held()) return;
  Settle();
  --std::exchange(sums_, nullptr)->claims;
}

}  // namespace runtime
