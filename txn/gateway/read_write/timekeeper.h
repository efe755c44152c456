// Timekeeper: fills a transaction's Timeline. Without one, its methods do nothing.
//
// Owner:       an AttemptState, on its loop.
#ifndef TXN_GATEWAY_READ_WRITE_TIMEKEEPER_H_
#define TXN_GATEWAY_READ_WRITE_TIMEKEEPER_H_

#include <optional>
#include <string>
#include <utility>

#include "txn/gateway/gateway_core.h"
#include "txn/gateway/timeline.h"
#include "txn/service.pb.h"

namespace txn {

class Timekeeper {
 public:
  // The lock wait that a reply has reported.
  struct LockWait {
    storage::GroupId group;
    runtime::Duration length{};
    std::string waited_for = {};
  };

  void Start(const GroupCaller* caller) { timeline_.emplace(GatewayCore::Now(), caller); }
  bool on() const { return timeline_.has_value(); }
  Timeline* timeline() { return timeline_ ? &*timeline_ : nullptr; }
  const Timeline* timeline() const { return timeline_ ? &*timeline_ : nullptr; }

  void NoteWait(LockWait wait) { last_wait_ = std::move(wait); }
  // These record the time since the previous step. SpendOnLocks() lists the last lock wait
  // separately, and SpendOnCommit() lists the leader's phases.
  void Spend(TimelineStep::Kind kind) {
    if (timeline_) timeline_->Spend(kind, GatewayCore::Now());
  }
  void SpendOnLocks(TimelineStep::Kind kind);
  void SpendOnCommit(storage::GroupId group, const isochron::txn::CommitTimes& times);

 private:
  std::optional<Timeline> timeline_;
  LockWait last_wait_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_READ_WRITE_TIMEKEEPER_H_
