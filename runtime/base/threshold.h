// Threshold: a size at which code takes another path, and which the simulator can draw small.
//
//   constexpr runtime::Threshold kKeysPerRequest{4096, 1};  // 4096, or in the simulator from 1 up.
//   if (keys.size() > kKeysPerRequest) ...
//
// Workloads seldom reach a limit that is chosen for production, so the code behind it would seldom
// run. A threshold needs no World, so kernels may have them too.
//
// Guarantee:   it has its usual value, except on a thread with a SmallThresholds. There it has one
//              value for all nodes, which follows from the seed and its two numbers.
// Concurrency: any thread.
#ifndef RUNTIME_BASE_THRESHOLD_H_
#define RUNTIME_BASE_THRESHOLD_H_

#include <cstddef>
#include <cstdint>

namespace runtime {

// While it exists, some of this thread's thresholds are small. The seed decides which.
class SmallThresholds {
 public:
  explicit SmallThresholds(uint64_t seed) { seed_ = seed | 1; }
  ~SmallThresholds() { seed_ = 0; }
  SmallThresholds(const SmallThresholds&) = delete;
  SmallThresholds& operator=(const SmallThresholds&) = delete;

 private:
  friend class Threshold;
  static inline constinit thread_local uint64_t seed_ = 0;
};

class Threshold {
 public:
  // The code must be correct with any value from `least` to `usual`.
  constexpr Threshold(size_t usual, size_t least) : usual_(usual), least_(least) {}

  // Returns a threshold that is always `factor` times this one.
  constexpr Threshold Times(size_t factor) const {
    Threshold multiple = *this;
    multiple.factor_ *= factor;
    return multiple;
  }

  operator size_t() const {  // NOLINT(google-explicit-constructor)
    const uint64_t seed = SmallThresholds::seed_;
    return factor_ * (seed == 0 ? usual_ : Draw(seed, usual_, least_));
  }

 private:
  // A small threshold may close the path to another, so seeds differ in how many are small.
  static size_t Draw(uint64_t seed, size_t usual, size_t least) {
    constexpr uint64_t kOdd = 0x9e37'79b9'7f4a'7c15;
    uint64_t bits = (seed + usual) * kOdd;
    bits = ((bits ^ (bits >> 32)) + least) * kOdd;
    bits = (bits ^ (bits >> 32)) * kOdd;
    const uint64_t small_of_eight = 2 + ((seed >> 1) % 4);
    if (bits >> 61 >= small_of_eight) return usual;
    const size_t drawn = least << (((bits >> 59) % 4) % 3);
    return drawn < usual ? drawn : least;
  }

  size_t usual_;
  size_t least_;
  size_t factor_ = 1;
};

}  // namespace runtime

#endif  // RUNTIME_BASE_THRESHOLD_H_
