// PeerClocks: checks the intervals that other nodes send against this node's (TT-CONTRADICTION).
//
// Drives kernel/contradiction_detector.h. Every stamp gets a cheap check on the thread that
// receives it, and only some go on to the kernel on loop 0. A contradiction goes at once. A peer's
// other stamps go once per compare_period, or less often if they give only a lower bound. This
// class also keeps the taint list, updates metrics and logs.
#ifndef TRUETIME_PEER_CLOCKS_H_
#define TRUETIME_PEER_CLOCKS_H_

#include <array>
#include <atomic>
#include <optional>
#include <set>
#include <utility>

#include "runtime/metrics/metrics.h"
#include "runtime/world/network.h"
#include "runtime/world/world.h"
#include "truetime/kernel/contradiction_detector.h"
#include "truetime/taint_list.h"

namespace truetime {

struct PeerClocksOptions {
  Duration compare_period = Duration(1'000'000);
  // The period for stamps that give only a lower bound. Every message carries one.
  Duration compare_one_sided_period = Duration(20'000'000);
  size_t peers_max = 1024;
  Duration forget_after = Duration(30'000'000'000);
  Duration inside_for = Duration(2'000'000'000);
  size_t taints_max = 4096;
};

class PeerClocks {
 public:
  // `world` must outlive this object.
  PeerClocks(runtime::World* world, PeerClocksOptions options, double drift_ppm);

  // Returns the range of true time that the stamp implies at `at`, or nullopt if the kernel need
  // not see it. `own` is this node's interval at `at`. Counts contradictions. Any thread.
  std::optional<Interval> NotableClaim(runtime::NodeId peer, runtime::ClockStamp stamp,
                                       std::optional<Duration> age_max, MonotonicTime at,
                                       Interval own);

  // Call the following methods on loop 0 only.
  ContradictionDetector::Verdict Compare(runtime::NodeId peer, Interval claim, MonotonicTime at,
                                         Interval own);
  ContradictionDetector::Verdict Judge(MonotonicTime now, Interval own);
  void SetClusterNodes(size_t nodes) { detector_.SetClusterNodes(nodes); }
  void SetNeighbours(std::set<runtime::NodeId> nodes) { detector_.SetNeighbours(std::move(nodes)); }
  // Follows the drift of this node's clock. A lower drift takes effect only after forget_after,
  // when the claims that needed the higher one are gone.
  void FollowDrift(Drift drift, MonotonicTime now);

  const ContradictionDetector& detector() const { return detector_; }
  TaintList& taints() { return taints_; }
  const TaintList& taints() const { return taints_; }
  // How many stamps contradicted this clock. Any thread.
  int64_t contradiction_count() const { return contradictions_.load(std::memory_order_relaxed); }

 private:
  ContradictionDetector::Verdict Act(ContradictionDetector::Verdict verdict, uint64_t mark);
  void LogLiars();

  runtime::World* const world_;
  const PeerClocksOptions options_;
  const bool comparing_;  // False if an experiment has switched off TT-CONTRADICTION.
  std::atomic<Drift> drift_;
  runtime::Counter& contradictions_metric_;
  runtime::Gauge& liars_metric_;
  runtime::Gauge& tainted_metric_;

  // Each peer has a slot for one-sided claims and one for two-sided claims. A slot holds 2 * the
  // time at which its last claim went to the kernel, plus 1 if that claim was a contradiction.
  // Peers that share a slot are merely compared less often.
  std::array<std::atomic<int64_t>, 512> last_compared_;
  std::atomic<int64_t> contradictions_{0};
  TaintList taints_;

  // The members below are accessed only on event loop 0.
  ContradictionDetector detector_;
  bool outside_ = false;
  MonotonicTime drift_needed_until_ = MonotonicTime::Min();
};

}  // namespace truetime

#endif  // TRUETIME_PEER_CLOCKS_H_
