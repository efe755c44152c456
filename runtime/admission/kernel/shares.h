// Shares: how much processor time reports and jobs may use, and how long they rest after using it.
//
// Each lower class earns time at the rate of its *share*, and rests when it has spent more. A share
// falls while too few cores are idle, and rises otherwise. The idle cores are those of the machine,
// so this also covers the work that a class causes elsewhere: in the store, or in other processes.
//
// Guarantees:  a class gives up no more than the higher ones claim, so it has no limit on a node
//              without short work, however busy the machine is. It keeps at least its kFloor. No
//              rest is longer than kRestMax, or than kRestPerWork times the work before it.
// Concurrency: a pure kernel. Its owner serialises the calls.
#ifndef RUNTIME_ADMISSION_KERNEL_SHARES_H_
#define RUNTIME_ADMISSION_KERNEL_SHARES_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "runtime/admission/kernel/priority.h"
#include "runtime/base/time.h"
#include "runtime/metrics/processor_time.h"

namespace runtime {

class Shares {
 public:
  // The least share of each class, as a part of the node's cores.
  static constexpr ByPriority<double> kFloor{{1, 0.05, 0.03}};
  static constexpr Duration kRestMax = std::chrono::seconds(2);
  static constexpr int kRestPerWork = 100;

  Shares(ProcessorTime time, MonotonicTime now) : reading_(std::move(time)), read_at_(now) {}

  // The system counts idle time in hundredths of a second, so shorter periods would be noise.
  bool WantsReading(MonotonicTime now) const {
    return now - read_at_ >= std::chrono::milliseconds(100);
  }
  // Adjusts the shares. `short_work` counts the short statements, reads and commits since the last
  // reading. Requires WantsReading().
  void Read(ProcessorTime time, uint64_t short_work, MonotonicTime now);

  // Counts work that has just ended, and returns the rest that must follow. Short work has none.
  Duration Spend(Priority priority, Duration work, MonotonicTime now);

 private:
  using Seconds = std::chrono::duration<double>;
  struct Class {
    std::optional<double> share;  // In cores. Absent while the class has no limit.
    Seconds saved{};              // It is negative after the class has spent more than it earned.
    Seconds worked{};             // Since the last reading.
    MonotonicTime earned_until;
  };

  ProcessorTime reading_;
  MonotonicTime read_at_;
  ByPriority<Class> classes_;
};

}  // namespace runtime

#endif  // RUNTIME_ADMISSION_KERNEL_SHARES_H_
