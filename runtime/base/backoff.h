// Backoff: the pauses between the tries of one loop. Each is twice the one before, up to a limit.
//
//   for (runtime::Backoff backoff(kPauseMin, kPauseMax); !(co_await Try()).ok();) {
//     CO_RETURN_IF_ERROR(co_await runtime::SleepFor(backoff.Next()));
//   }
//
// It only computes. The caller waits, so it chooses what else may end the wait.
#ifndef RUNTIME_BASE_BACKOFF_H_
#define RUNTIME_BASE_BACKOFF_H_

#include <algorithm>
#include <utility>

#include "runtime/base/random.h"
#include "runtime/base/time.h"

namespace runtime {

class Backoff {
 public:
  Backoff(Duration first, Duration longest) : first_(first), longest_(longest), pause_(first) {}

  // Returns the next pause.
  Duration Next() { return std::exchange(pause_, pause_ > longest_ / 2 ? longest_ : 2 * pause_); }
  // Returns a random pause between half of Next() and all of it, so that callers who have failed
  // together do not try again together. It draws one number.
  Duration NextWithJitter(Random& random) {
    const Duration pause = Next();
    return random.Uniform(pause / 2, pause);
  }

  // Starts again with the first pause.
  void Reset() { pause_ = first_; }
  // Shortens the next pause to at most `pause`. Later ones grow from there.
  void ShortenTo(Duration pause) { pause_ = std::min(pause_, pause); }

 private:
  Duration first_;
  Duration longest_;
  Duration pause_;
};

}  // namespace runtime

#endif  // RUNTIME_BASE_BACKOFF_H_
