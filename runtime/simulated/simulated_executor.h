// SimulatedExecutor: one event loop of a simulated node. The Scheduler runs it one item at a time.
//
// Order:       ready and posted work share one first-in, first-out queue.
// Time:        Now() is virtual time plus a per-node offset, so that code cannot mistake it for
//              another node's time or for true time. It does not drift. Clock code must read the
//              node's oscillator (ClockModel), which does. Like CLOCK_MONOTONIC, Now() does not
//              count the time for which the machine was suspended.
// CPU time:    a node's loop pays for its work (processor.h). Under a budget, ready work and due
//              timers wait until it has paid, and ReadyLast() gathers as on a real loop.
// Crash:       Crash() destroys the suspended tasks, and DropPosted() then discards the posted
//              work. The executor itself is destroyed with the incarnation.
#ifndef RUNTIME_SIMULATED_SIMULATED_EXECUTOR_H_
#define RUNTIME_SIMULATED_SIMULATED_EXECUTOR_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "runtime/base/random.h"
#include "runtime/simulated/recorder.h"
#include "runtime/tasks/borrow.h"
#include "runtime/tasks/executor.h"

namespace simulated {

class Processor;
class Scheduler;

class SimulatedExecutor final : public runtime::Executor, public runtime::Borrowable {
 public:
  // `id` identifies the executor in the hash. `start` is the value of Now() at virtual time zero.
  // Without a `processor`, its work is free.
  SimulatedExecutor(Scheduler* scheduler, NodeId node, uint64_t id, uint64_t seed, Duration start,
                    Processor* processor = nullptr);
  ~SimulatedExecutor() override;

  void ReadyLast(runtime::Runnable& runnable) override;
  void Post(absl::AnyInvocable<void()> work) override;
  bool TryBorrow(absl::FunctionRef<void()> work) override;
  MonotonicTime Now() override;

  NodeId node() const { return node_; }
  uint64_t id() const { return id_; }
  runtime::Random& random() { return random_; }
  // Returns the number of items that have run since the last call.
  int64_t TakeItemCount() { return std::exchange(items_, 0); }
  // The CPU time that this loop has paid.
  Duration used() const { return used_; }

  // Calls `work` as if this executor ran it.
  template <typename Work>
  void Do(Work work) {
    const RunningHere here(this);
    work();
  }
  // Calls `work` as if on a thread that belongs to no executor.
  template <typename Work>
  static void DoOutside(Work work) {
    const RunningHere here(nullptr);
    work();
  }

  // A paused executor runs nothing. Ready work and due timers accumulate.
  void SetPaused(bool paused);
  bool paused() const { return paused_; }
  // Pauses the executor and stops its time, so no timer becomes due. SetPaused(false) ends both.
  void Suspend();

  // Destroys all tasks; nothing that they make ready or post runs.
  void Crash();
  void DropPosted();

 private:
  friend class Scheduler;
  class Posted;

  void BecameReady() override;
  uint64_t TimerTie() override { return ties_.Next(); }

  bool has_work() const { return has_ready() || !gathering_.empty(); }
  bool has_budget() const;
  // The virtual time from which the budget lets this loop run. Requires has_budget().
  MonotonicTime FreeAt() const;
  bool can_run() const;
  // The virtual time of the next timer, or of work that waits for the budget. MonotonicTime::Max()
  // if there is none, or while paused.
  MonotonicTime NextDue() const;
  void RunNext();
  void FireDue();
  // Pays for `items`, and for what the node has counted since its last payment.
  void Pay(int items);

  Scheduler* const scheduler_;
  Processor* const processor_;
  const NodeId node_;
  const uint64_t id_;
  Duration start_;
  runtime::Random random_;
  // Breaks timer ties. A separate stream, so that timers do not change the program's random draws.
  runtime::Random ties_;
  int64_t items_ = 0;
  Duration used_{};
  MonotonicTime paid_at_;         // In virtual time.
  ReadyQueue gathering_;          // The work that ReadyLast() has deferred.
  MonotonicTime gathering_ends_;  // In virtual time.
  bool paused_ = false;
  std::optional<MonotonicTime> suspended_since_;  // In virtual time.
  size_t ready_position_ = kNotReady;             // The index in the scheduler's ready list.
  static constexpr size_t kNotReady = ~size_t{0};

  // The pending posted work, in order, and a free list of entries.
  struct PostedList;
  std::unique_ptr<PostedList> posted_;
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_SIMULATED_EXECUTOR_H_
