// Saturation: tells whether a node has just now used nearly all the processor time that it can get.
//
// The time that it uses beyond kBusy of its cores fills a small bucket, and using less empties it.
// So work that is held back only while the bucket is not empty leaves the cores that busy.
//
// Guarantee:   a node that falls idle is no longer saturated after kMemory.
// Concurrency: a pure kernel. Its owner serialises the calls.
#ifndef RUNTIME_ADMISSION_KERNEL_SATURATION_H_
#define RUNTIME_ADMISSION_KERNEL_SATURATION_H_

#include <algorithm>
#include <chrono>
#include <utility>

#include "runtime/base/time.h"

namespace runtime {

class Saturation {
 public:
  static constexpr double kBusy = 0.95;
  // The system adds up the time of running threads only every few milliseconds.
  static constexpr Duration kMemory = std::chrono::milliseconds(20);

  bool WantsReading(MonotonicTime now) const {
    return now - read_at_ >= std::chrono::milliseconds(1);
  }
  // `used` is all the processor time that the node has used so far.
  void Read(double cores, Duration used, MonotonicTime now) {
    const Seconds passed = now - std::exchange(read_at_, now);
    const Seconds added = used - std::exchange(used_, used);
    excess_ = std::clamp<Seconds>(excess_ + added - (kBusy * cores * passed), Seconds(0),
                                  kBusy * cores * kMemory);
  }
  bool is_saturated() const { return excess_ > Seconds(0); }

 private:
  using Seconds = std::chrono::duration<double>;

  MonotonicTime read_at_;
  Duration used_{};
  Seconds excess_{};
};

}  // namespace runtime

#endif  // RUNTIME_ADMISSION_KERNEL_SATURATION_H_
