#include "runtime/real/process/process_memory.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <mutex>

#include "runtime/real/file_descriptor.h"
#include "runtime/real/threads/allocator.h"

namespace real {
namespace {

class ProcessMemory final : public runtime::MemoryGauge {
 public:
  using MemoryGauge::MemoryGauge;

 private:
  using Clock = std::chrono::steady_clock;

  // Pages that are given back must be cleared before their next use. So this happens only after
  // such growth, or such a time.
  static constexpr size_t kGrowthBetweenPurges = 4 << 20;
  static constexpr Clock::duration kTimeBetweenPurges = std::chrono::milliseconds(50);
  static constexpr Clock::duration kHugePagesPause = std::chrono::seconds(10);

  size_t Measure() override {
    const size_t resident = Resident();
    if (resident < marks().tight && !is_frugal_) return resident;
    const std::lock_guard lock(mutex_);
    const Clock::time_point now = Clock::now();
    if (resident < marks().tight) {
      if (now - purged_at_ > kHugePagesPause) SetFrugal(false);
      return resident;
    }
    SetFrugal(true);
    if (Resident() > after_purge_ + kGrowthBetweenPurges || now - purged_at_ > kTimeBetweenPurges ||
        after_purge_ < marks().tight) {
      ReturnFreedMemory();
      purged_at_ = Clock::now();
      after_purge_ = Resident();
    }
    return Resident();
  }

  void SetFrugal(bool frugal) {
    if (is_frugal_.exchange(frugal) != frugal && !lacks_huge_pages_)
      prctl(PR_SET_THP_DISABLE, frugal ? 1UL : 0UL, 0UL, 0UL, 0UL);
  }

  // Returns 0 on a system without /proc.
  size_t Resident() const {
    std::array<char, 128> text{};
    if (pread(statm_.number(), text.data(), text.size() - 1, 0) <= 0) return 0;
    std::array<size_t, 3> pages{};  // All, the resident ones, and those of files among them.
    char* next = text.data();
    for (size_t& count : pages) count = std::strtoull(next, &next, 10);
    return (pages[1] - std::min(pages[1], pages[2])) * page_bytes_;
  }

  const FileDescriptor statm_{open("/proc/self/statm", O_RDONLY | O_CLOEXEC)};
  const size_t page_bytes_ = static_cast<size_t>(sysconf(_SC_PAGESIZE));
  const bool lacks_huge_pages_ = prctl(PR_GET_THP_DISABLE, 0UL, 0UL, 0UL, 0UL) != 0;
  std::atomic<bool> is_frugal_ = false;
  std::mutex mutex_;  // It guards the members below, and changes of `is_frugal_`.
  Clock::time_point purged_at_;
  size_t after_purge_ = 0;
};

}  // namespace

void WatchProcessMemory(const runtime::MemoryMarks& marks) {
  // It is never destroyed, because threads may read it until the process ends.
  static auto* const gauge = new ProcessMemory(marks);
  runtime::MemoryGauge::Install(gauge);
}

}  // namespace real
