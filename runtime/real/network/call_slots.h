// CallSlots: limits the number of incoming calls in progress, over both lanes.
//
// A call keeps its slot until its reply is written, which also bounds queued replies. Thread-safe.
#ifndef RUNTIME_REAL_NETWORK_CALL_SLOTS_H_
#define RUNTIME_REAL_NETWORK_CALL_SLOTS_H_

#include <atomic>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "runtime/real/network/network_metrics.h"
#include "runtime/world/network.h"

namespace real {

class CallSlots {
 public:
  CallSlots(runtime::NodeId self, int calls_max, NetworkMetrics* metrics)
      : self_(self), calls_max_(calls_max), metrics_(metrics) {}

  // Takes a slot, or returns RESOURCE_EXHAUSTED if none is free.
  absl::Status Take() {
    if (taken_.fetch_add(1) < calls_max_) return absl::OkStatus();
    Give();
    metrics_->calls_refused.Add();
    return absl::ResourceExhaustedError(
        absl::StrCat("node ", self_.value(), " has ", calls_max_, " calls under way already"));
  }
  void Give(int slots = 1) { taken_.fetch_sub(slots); }

 private:
  const runtime::NodeId self_;
  const int calls_max_;
  NetworkMetrics* const metrics_;
  std::atomic<int> taken_ = 0;
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_CALL_SLOTS_H_
