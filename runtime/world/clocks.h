// Clocks: the machine's clocks. None of them shows true time; truetime/ derives bounds from them.
#ifndef RUNTIME_WORLD_CLOCKS_H_
#define RUNTIME_WORLD_CLOCKS_H_

#include "runtime/base/time.h"

namespace runtime {

// Bounds on the total time that the machine has been suspended. They differ by the time it took to
// read the underlying clocks. If `at_least` exceeds an earlier `at_most`, the machine was certainly
// suspended in between, however briefly.
struct Suspensions {
  Duration at_least{};
  Duration at_most{};
};

// Reads the host's clocks, in nanoseconds. Thread-safe.
class Clocks {
 public:
  virtual ~Clocks() = default;

  // The undisciplined oscillator (CLOCK_MONOTONIC_RAW). It is never slewed or stepped, and it stops
  // while the machine is suspended. Its rate is within the oscillator's drift of true time.
  virtual MonotonicTime Raw() = 0;

  // The wall clock (CLOCK_REALTIME). Other processes may slew or step it at any time.
  virtual Timestamp Realtime() = 0;

  // How long the machine has been suspended since it booted: true time that Raw() has missed.
  virtual Suspensions Suspended() = 0;
};

}  // namespace runtime

#endif  // RUNTIME_WORLD_CLOCKS_H_
