// Scheduler: chooses and runs the events of a universe, one at a time.
//
// Rule:        while any executor has ready work and the CPU time for it, a random one of them runs
//              one item. Otherwise time jumps to the next timer, scheduled event or end of a wait
//              for CPU time, and one event that is due then runs. The seed determines all random
//              choices.
// Concurrency: one thread. Step() does not nest.
#ifndef RUNTIME_SIMULATED_SCHEDULER_H_
#define RUNTIME_SIMULATED_SCHEDULER_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "runtime/base/random.h"
#include "runtime/simulated/recorder.h"

namespace simulated {

class SimulatedExecutor;

class Scheduler {
 public:
  Scheduler(uint64_t seed, Recorder* recorder) : random_(seed), recorder_(*recorder) {}
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  MonotonicTime now() const { return recorder_.now(); }
  Recorder& recorder() { return recorder_; }

  // Runs `event` after `delay`, outside all executors. The event must check that its target node is
  // still alive.
  void After(Duration delay, absl::AnyInvocable<void()> event);

  // The time of the next event, or MonotonicTime::Max() if there is none.
  MonotonicTime NextTime();
  // Runs one event. Returns false if no events remain.
  bool Step();
  uint64_t events() const { return events_; }
  // How many events have happened since time last moved.
  uint64_t events_at_this_moment() const { return events_at_this_moment_; }
  // The node whose loop runs the current event, or ran the last one. 0 for any other event.
  NodeId active_node() const { return active_node_; }

 private:
  friend class SimulatedExecutor;

  struct OnItsWay {
    MonotonicTime when;
    uint64_t tie;
    absl::AnyInvocable<void()> event;
  };

  void Add(SimulatedExecutor* executor) { executors_.push_back(executor); }
  void Remove(SimulatedExecutor* executor);
  // Updates the ready list after `executor` may have become runnable or stopped being so.
  void Reconsider(SimulatedExecutor* executor);
  void Unlist(SimulatedExecutor* executor);
  // Removes executors without ready work from the ready list. Returns true if any remain.
  bool AnyCanRun();

  MonotonicTime NextDue() const;
  void RunReady();
  void HappenDue(MonotonicTime when);
  void HappenOnItsWay();

  runtime::Random random_;
  Recorder& recorder_;
  NodeId active_node_;
  uint64_t events_ = 0;
  uint64_t events_at_this_moment_ = 0;
  std::vector<SimulatedExecutor*> executors_;  // All executors, in creation order.
  std::vector<SimulatedExecutor*> ready_;      // The runnable executors, in no particular order.
  std::vector<SimulatedExecutor*> due_;        // Scratch space that HappenDue() reuses.
  std::vector<OnItsWay> on_its_way_;           // A min-heap of scheduled events.
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_SCHEDULER_H_
