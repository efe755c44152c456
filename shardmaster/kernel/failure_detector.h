// FailureDetector: how sure it is that a node is dead, as a number that grows while it is silent.
//
// Not a time-out: it learns how regularly the node answers, so one that is slow, or far, is suspected later
// than one that never missed a beat. The number is phi: if the node lives, the chance of a silence this long is
// 10^-phi. Who reads it decides from where on to act.
//
// Concurrency: none of its own; it is told the time.
// Paper:       Hayashibara et al. 2004, The phi accrual failure detector. Differences: mean and spread are moving
//              averages, and the tail of the normal distribution is its logistic approximation.
#ifndef SHARDMASTER_KERNEL_FAILURE_DETECTOR_H_
#define SHARDMASTER_KERNEL_FAILURE_DETECTOR_H_

#include "runtime/time.h"

namespace shardmaster {

class FailureDetector {
 public:
  // `expected`: between two answers of a node that is well.
  FailureDetector(runtime::Duration expected, runtime::MonotonicTime now);

  void Heard(runtime::MonotonicTime now);
  // From 0 on; at most kPhiMax.
  double Phi(runtime::MonotonicTime now) const;
  runtime::Duration silence(runtime::MonotonicTime now) const { return now - heard_at_; }

  static constexpr double kPhiMax = 99;

 private:
  runtime::MonotonicTime heard_at_;
  const double spread_min_;  // In seconds, as the others.
  double mean_;
  double variance_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_FAILURE_DETECTOR_H_
