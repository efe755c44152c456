// Interrupt checks: how long synchronous work shares its loop and learns that it is cancelled.
//
//   for (const Row& row : rows) {
//     RETURN_IF_ERROR(runtime::CheckInterrupt());
//     ...
//   }
//
// Rule:        work whose length depends on its input checks at least once a millisecond. A check
//              costs 3 to 30 ns, so check once per row, or once per few thousand bytes.
// Turns:       on a session loop, a check may let the loop's other tasks run before it returns.
//              Treat it as a co_await: hold no mutex, and no iterator into state that other tasks
//              change. The work keeps its thread, so thread-local state is safe.
// Parallelism: *self-contained* work shares no mutable state with other tasks. At a check it may
//              leave the loop and continue in parallel with it. See SelfContained below and
//              CancelScope::MarkSelfContained().
// Concurrency: any thread. A check outside of any task or interruptible work returns OK.
#ifndef RUNTIME_TASKS_INTERRUPT_H_
#define RUNTIME_TASKS_INTERRUPT_H_

#include <cstdint>

#include "absl/status/status.h"

namespace runtime {

// Returns true if the running task is cancelled. The answer then stays true, so code that cannot
// return a status may stop early, provided that its caller checks before it uses the result.
bool Interrupted();

// The reason for the cancellation. Call it only after Interrupted() has returned true.
absl::Status InterruptReason();

inline absl::Status CheckInterrupt() {
  return Interrupted() ? InterruptReason() : absl::OkStatus();
}

namespace internal {
enum class Sharing : uint8_t { kAsScope, kNothing, kLoopState };
}  // namespace internal

// Marks a block without co_await as self-contained.
class SelfContained {
 public:
  SelfContained();
  ~SelfContained();
  SelfContained(const SelfContained&) = delete;
  SelfContained& operator=(const SelfContained&) = delete;

  // Leaves the loop now. Call it before a long library call, which makes no checks.
  void LeaveLoop() const;

 private:
  const internal::Sharing outer_;
};

// Marks a block without co_await, inside self-contained work, that uses the loop's state. If the
// work has left the loop, the constructor waits until it has the loop again.
class OnLoop {
 public:
  OnLoop();
  ~OnLoop();
  OnLoop(const OnLoop&) = delete;
  OnLoop& operator=(const OnLoop&) = delete;

 private:
  const internal::Sharing outer_;
};

}  // namespace runtime

#endif  // RUNTIME_TASKS_INTERRUPT_H_
