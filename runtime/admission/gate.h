// Gate: where the new transactions of one loop wait while the node has no room for them.
//
//   if (!gate.IsOpenTo(priority)) CO_RETURN_IF_ERROR(co_await gate.Wait(request));
//
// A transaction that has passed holds nothing here, so it cannot keep others out by waiting. The
// throttle closes the gate only while the node is busy. AdmissionQueue has the rules of the queue.
//
// Estimates:   the gate remembers the kinds of statements that have lately been reports.
// Owner:       the sessions of a loop. It must outlive the waits, and `throttle` must outlive it.
// Concurrency: one loop.
#ifndef RUNTIME_ADMISSION_GATE_H_
#define RUNTIME_ADMISSION_GATE_H_

#include <cstdint>
#include <map>

#include "absl/status/status.h"
#include "runtime/admission/kernel/admission_queue.h"
#include "runtime/admission/throttle.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"

namespace runtime {

class Gate final : private Timer {
 public:
  Gate(Throttle* throttle, Metrics* metrics);

  Throttle& throttle() const { return throttle_; }

  bool IsOpenTo(Priority priority) const {
    return !queue_.HasWaiters(priority) && throttle_.HasRoom(priority);
  }
  // Returns OK when the transaction may start, RESOURCE_EXHAUSTED if it is refused, or the reason
  // of a cancellation. The time for which the process stands still does not use up its patience.
  Task<absl::Status> Wait(AdmissionQueue::Request request);

  // `kind` identifies the statements that differ only in their constants.
  Priority Estimate(int64_t kind) const;
  void NoteWork(int64_t kind, Duration work);
  // Counts a statement that has ended as a short one.
  void NoteShortStatement();

 private:
  struct Place;

  void Fire() override;

  Throttle& throttle_;
  AdmissionQueue queue_;
  std::map<AdmissionQueue::Ticket, Place*> places_;
  MonotonicTime queue_time_;  // The clock of `queue_`, which only the ticks advance.
  MonotonicTime ticked_at_;
  std::map<int64_t, int> long_runs_;  // How many of each kind's last runs were reports.
  uint64_t untold_statements_ = 0;
  ByPriority<Gauge*> waiting_;
  ByPriority<Counter*> refused_;
  LatencyHistogram& waits_;
};

}  // namespace runtime

#endif  // RUNTIME_ADMISSION_GATE_H_
