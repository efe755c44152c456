#include "runtime/real/threads/cores.h"

#include <sched.h>

#include <algorithm>
#include <cstdint>
#include <thread>
#include <utility>

#include "runtime/real/threads/container_limits.h"

namespace real {
namespace {

int AllowedCores() {
  cpu_set_t allowed;
  if (sched_getaffinity(0, sizeof(allowed), &allowed) == 0) return CPU_COUNT(&allowed);
  return static_cast<int>(std::max(1u, std::thread::hardware_concurrency()));
}

}  // namespace

int CoreCount() {
  static const uint64_t quota = ReadContainerLimits().cores.value_or(UINT64_MAX);
  return static_cast<int>(std::min(static_cast<uint64_t>(AllowedCores()), quota));
}

void Cores::Claim::TakeTurn() {
  Release();
  const MutexLock lock(&cores_.mutex_);
  if (cores_.free_ > 0) {
    --cores_.free_;
    granted_ = true;
    return;
  }
  cores_.waiting_.push_back(this);
  while (!granted_ && !cancelled()) changed_.Wait(&cores_.mutex_);
  if (!granted_) std::erase(cores_.waiting_, this);
}

void Cores::Claim::Release() {
  if (!std::exchange(granted_, false)) return;
  const MutexLock lock(&cores_.mutex_);
  if (cores_.waiting_.empty()) {
    ++cores_.free_;
    return;
  }
  Claim* const next = cores_.waiting_.front();
  cores_.waiting_.pop_front();
  next->granted_ = true;
  next->changed_.NotifyOne();
}

void Cores::Claim::Cancel() {
  const MutexLock lock(&cores_.mutex_);
  cancelled_.store(true, std::memory_order_relaxed);
  changed_.NotifyOne();
}

}  // namespace real
