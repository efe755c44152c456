// MemoryGauge: measures the memory of the process against its limit.
// MemoryClaim: memory that some work is about to use, and that the gauge cannot see yet.
//
// The gauge counts no holders. Whatever holds memory raises the pressure, and the code that can do
// with less asks for it. Only the work of clients ever waits or is refused.
//
// Place:       a real node's process has one gauge. Without one, as in the simulator, the pressure
//              is always kNone and nothing is claimed.
// Concurrency: any thread. A claim has one user at a time.
#ifndef RUNTIME_ADMISSION_MEMORY_GAUGE_H_
#define RUNTIME_ADMISSION_MEMORY_GAUGE_H_

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"

namespace runtime {

enum class MemoryPressure : uint8_t {
  kNone,
  kTight,      // Buffers spill early, and scans read less ahead.
  kFull,       // Large work waits.
  kExhausted,  // All new statements wait, and those that go on allocating fail.
  kCritical,   // All running statements fail, and large reads wait.
};

// The use of memory at which each pressure begins.
struct MemoryMarks {
  // `own` is what the caches and the stores may take. The sessions share the rest of `limit`.
  static MemoryMarks For(size_t limit, size_t own);

  size_t tight = 0;
  size_t full = 0;
  size_t exhausted = 0;
  size_t critical = 0;
};

// Work claims for these purposes in this order. Each has its own places, so work that has one claim
// never waits for the next behind work that waits for the same.
enum class MemoryPurpose : uint8_t { kMessage, kStatement, kValue, kCommit };

class MemoryGauge {
 public:
  // This number of claims of one purpose are granted until memory is exhausted, so that a few
  // sessions never wait for each other.
  static constexpr int kFewClaims = 4;
  // How long work waits for memory, unless a setting says otherwise.
  static constexpr Duration kPatience = std::chrono::seconds(30);

  explicit MemoryGauge(MemoryMarks marks) : marks_(marks) {}
  virtual ~MemoryGauge() = default;
  MemoryGauge(const MemoryGauge&) = delete;
  MemoryGauge& operator=(const MemoryGauge&) = delete;

  // The gauge of this process, or null.
  static MemoryGauge* Current() { return current_.load(std::memory_order_acquire); }
  // `gauge` may be null. It must outlive all work that may use it.
  static void Install(MemoryGauge* gauge) { current_.store(gauge, std::memory_order_release); }

  const MemoryMarks& marks() const { return marks_; }
  // These two follow from the last reading.
  MemoryPressure pressure() const { return pressure_.load(std::memory_order_relaxed); }
  // How much one thread may allocate before it must read the gauge again.
  size_t bytes_between_readings() const;
  // Measures, and returns the bytes in use. It may block briefly while memory is tight, so a shard
  // loop calls it only for large work.
  size_t Read();

  int waiting(MemoryPurpose purpose) const { return sums_[static_cast<size_t>(purpose)].waiting; }
  // Pauses, and then asks `has_room`, until that is true. Fails with RESOURCE_EXHAUSTED at the
  // deadline. The pauses grow with the number of waiters, and all have the same chance.
  Task<absl::Status> Wait(MemoryPurpose purpose, std::function<bool()> has_room,
                          MonotonicTime deadline);

 protected:
  virtual size_t Measure() = 0;

 private:
  friend class MemoryClaim;

  struct Sums {
    std::atomic<int> claims = 0;
    std::atomic<size_t> bytes = 0;
    std::atomic<int> waiting = 0;
  };

  static inline constinit std::atomic<MemoryGauge*> current_ = nullptr;

  const MemoryMarks marks_;
  std::atomic<size_t> used_ = 0;
  std::atomic<MemoryPressure> pressure_ = MemoryPressure::kNone;
  std::array<Sums, 4> sums_;  // By purpose.
};

// The pressure at the last reading. It costs two loads.
inline MemoryPressure LastMemoryPressure() {
  const MemoryGauge* const gauge = MemoryGauge::Current();
  return gauge != nullptr ? gauge->pressure() : MemoryPressure::kNone;
}
inline bool IsMemoryTight() { return LastMemoryPressure() >= MemoryPressure::kTight; }
// The pressure at a new reading. See MemoryGauge::Read().
MemoryPressure ReadMemoryPressure();

class MemoryClaim {
 public:
  MemoryClaim() = default;
  ~MemoryClaim() { Release(); }
  MemoryClaim(const MemoryClaim&) = delete;
  MemoryClaim& operator=(const MemoryClaim&) = delete;

  // Replaces what it holds. A claim is granted if all claims fit below the mark `full`. One of few
  // is granted if those of its purpose fit below `exhausted`, and values always count as few. One
  // commit is granted in any case, because it frees memory.
  [[nodiscard]] bool Try(MemoryGauge* gauge, MemoryPurpose purpose, size_t bytes);
  // Gives back the bytes, because the gauge now sees what the work uses. It keeps its place.
  void Settle();
  void Release();
  bool held() const { return sums_ != nullptr; }

 private:
  MemoryGauge::Sums* sums_ = nullptr;
  size_t bytes_ = 0;
};

}  // namespace runtime

#endif  // RUNTIME_ADMISSION_MEMORY_GAUGE_H_
