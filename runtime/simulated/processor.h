// Processor: the CPU time of one simulated machine: what its work costs, and how much it may use.
//
// Costs:       each item that a loop runs has a cost, and so has each step of some of the node's
//              counters, such as a message or a log entry. The work runs at once, and its loop pays
//              afterwards.
// Budget:      without one, costs delay nothing, so a node can look busy without being slow. With
//              one, a loop runs nothing until its last work is paid, and so uses at most one core.
//              All loops also stop when the node has used its quota of a period, as in a control
//              group of Linux. A debt is carried over, and unused time is not.
// Lifetime:    as long as the machine. Costs and budget outlast a crash.
#ifndef RUNTIME_SIMULATED_PROCESSOR_H_
#define RUNTIME_SIMULATED_PROCESSOR_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "runtime/base/random.h"
#include "runtime/metrics/metrics.h"
#include "runtime/metrics/processor_time.h"
#include "runtime/simulated/recorder.h"

namespace simulated {

// The CPU time of one step of a counter without labels.
struct WorkCost {
  std::string counter;
  Duration on_loop{};  // The loop that has raised the counter pays it.
  Duration beside{};   // The time of helper threads. It counts only against the node's quota.
};

struct ProcessorBudget {
  double cores = 1;
  // The part of `cores` that the node uses even without work.
  double background = 0;
  Duration period = std::chrono::milliseconds(10);
};

class Processor {
 public:
  Processor(const Recorder* recorder, uint64_t seed) : recorder_(*recorder), random_(seed) {}
  Processor(const Processor&) = delete;
  Processor& operator=(const Processor&) = delete;

  void SetItemCost(Duration cost) { item_cost_ = cost; }
  // Replaces the costs of counters. Their earlier steps stay free.
  void SetCosts(std::vector<WorkCost> costs);
  // CHECKs that the budget leaves time for work.
  void SetBudget(ProcessorBudget budget);

  // The node's cores and its time so far, without the times of its loops.
  runtime::ProcessorTime Read() const;

  // NodeWorld passes the metrics of each incarnation, and null when that ends.
  void Attach(runtime::Metrics* metrics);

  // The rest is for the node's loops.
  bool has_budget() const { return budget_.has_value(); }
  // No loop may run before this virtual time.
  MonotonicTime available_at() const { return available_at_; }
  // Charges `items`, and the steps of the counters since the last call. Returns the loop's part.
  Duration Charge(int items);

 private:
  struct Meter {
    const WorkCost* cost;
    const runtime::Counter* counter;
    double charged;
  };

  Duration BackgroundTime() const;
  void TakeFromQuota(Duration time);

  const Recorder& recorder_;
  runtime::Random random_;
  Duration item_cost_ = std::chrono::microseconds(1);
  std::vector<WorkCost> costs_;
  runtime::Metrics* metrics_ = nullptr;
  std::vector<Meter> meters_;  // One for each cost, unless the node is down.
  Duration used_{};            // Without the background time of the present budget.

  std::optional<ProcessorBudget> budget_;
  MonotonicTime budget_since_;
  Duration quota_{};  // The time for work in each period.
  Duration left_{};   // What remains of it until `period_end_`. A debt is negative.
  MonotonicTime period_end_;
  MonotonicTime available_at_;
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_PROCESSOR_H_
