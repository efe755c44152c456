#include "runtime/real/threads/cores.h"

#include <sched.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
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

void Cores::Claim::TakeTurn(runtime::Priority priority) {
  const MutexLock lock(&cores_.mutex_);
  // The claim competes for the core that it had, or a lower class would get every other turn.
  if (std::exchange(granted_, false)) ++cores_.free_;
  cores_.waiting_[priority].push_back(this);
  cores_.GrantFreeCore();
  while (!granted_ && !cancelled()) changed_.Wait(&cores_.mutex_);
  if (!granted_) std::erase(cores_.waiting_[priority], this);
}

void Cores::Claim::Rest(runtime::Duration length) {
  Release();
  const auto end = std::chrono::steady_clock::now() + length;
  const MutexLock lock(&cores_.mutex_);
  while (!cancelled() && changed_.WaitUntil(&cores_.mutex_, end)) continue;
}

void Cores::Claim::Release() {
  if (!std::exchange(granted_, false)) return;
  const MutexLock lock(&cores_.mutex_);
  ++cores_.free_;
  cores_.GrantFreeCore();
}

void Cores::GrantFreeCore() {
  if (free_ == 0) return;
  const std::optional<runtime::Priority> priority = turns_.Next(waiting_);
  if (!priority) return;
  Claim* const next = waiting_[*priority].front();
  waiting_[*priority].pop_front();
  --free_;
  next->granted_ = true;
  next->changed_.NotifyOne();
}

void Cores::Claim::Cancel() {
  const MutexLock lock(&cores_.mutex_);
  cancelled_.store(true, std::memory_order_relaxed);
  changed_.NotifyOne();
}

}  // namespace real
