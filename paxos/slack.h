// Slack: the time that a node adds to its timers after leases were lost while their holder lived
// (PX-SLACK). No safety rule depends on it.
//
// Growth:      each loss doubles it and adds a step, up to a limit. The leases of many groups that
//              end together count as one loss.
// Shrinking:   a calm period undoes one such growth. A period is calm if no lease was lost, and no
//              delay reached a quarter of the slack.
// Owner:       SupportKeeper, on its loop.
#ifndef PAXOS_SLACK_H_
#define PAXOS_SLACK_H_

#include <algorithm>

#include "runtime/base/time.h"

namespace paxos {

class Slack {
 public:
  // `lease` is the length of a lease without slack.
  Slack(runtime::Duration lease, runtime::Duration limit) : lease_(lease), limit_(limit) {}

  runtime::Duration value() const { return value_; }

  // Reports a lost lease. Returns whether the slack has grown.
  bool NoteLoss(runtime::MonotonicTime now) {
    calm_since_ = now;
    // A lease that began before the last growth says nothing about the present slack.
    if (now < grows_from_ || value_ == limit_) return false;
    grows_from_ = now + lease_ + value_;
    value_ = std::min(2 * value_ + step(), limit_);
    return true;
  }

  // Reports the longest recent delay. Call it regularly. Returns whether the slack has shrunk.
  bool NoteDelay(runtime::Duration delay, runtime::MonotonicTime now) {
    if (4 * delay >= value_) calm_since_ = now;
    if (now - calm_since_ < kCalmLeases * lease_) return false;
    calm_since_ = now;
    value_ = std::max((value_ - step()) / 2, runtime::Duration(0));
    return true;
  }

 private:
  static constexpr int kCalmLeases = 10;

  runtime::Duration step() const { return lease_ / 3; }

  const runtime::Duration lease_;
  const runtime::Duration limit_;
  runtime::Duration value_{};
  runtime::MonotonicTime grows_from_ = runtime::MonotonicTime::Min();
  runtime::MonotonicTime calm_since_;
};

}  // namespace paxos

#endif  // PAXOS_SLACK_H_
