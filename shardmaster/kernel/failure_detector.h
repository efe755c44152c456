// FailureDetector: a suspicion level for one node, which grows while the node does not answer.
//
// It learns the distribution of heartbeat intervals, so a slow or distant node is suspected later
// than a punctual one. The level is phi: a live node stays silent this long with probability
// 10^-phi. The caller chooses the threshold.
//
// Concurrency: no synchronization; the caller passes in the time.
// Paper:       Hayashibara et al. 2004, The phi accrual failure detector. Differences: mean and
//              variance are moving averages, and a logistic function approximates the tail of the
//              normal distribution.
#ifndef SHARDMASTER_KERNEL_FAILURE_DETECTOR_H_
#define SHARDMASTER_KERNEL_FAILURE_DETECTOR_H_

#include "runtime/base/time.h"

namespace shardmaster {

class FailureDetector {
 public:
  // `expected` is the heartbeat interval of a healthy node.
  FailureDetector(runtime::Duration expected, runtime::MonotonicTime now);

  void Heard(runtime::MonotonicTime now);
  // Returns the suspicion level, from 0 to kPhiMax.
  double Phi(runtime::MonotonicTime now) const;
  runtime::Duration silence(runtime::MonotonicTime now) const { return now - heard_at_; }

  static constexpr double kPhiMax = 99;

 private:
  runtime::MonotonicTime heard_at_;
  const double spread_min_;  // All three statistics are based on seconds.
  double mean_;
  double variance_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_FAILURE_DETECTOR_H_
