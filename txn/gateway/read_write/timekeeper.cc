#include "txn/gateway/read_write/timekeeper.h"

#include <cstdint>
#include <utility>

namespace txn {

using storage::GroupId;

void Timekeeper::SpendOnLocks(TimelineStep::Kind kind) {
  if (!timeline_) return;
  const MonotonicTime now = GatewayCore::Now();
  LockWait wait = std::exchange(last_wait_, {});
  timeline_->Add(TimelineStep::Kind::kLockWait, wait.length, now, wait.group,
                 std::move(wait.waited_for));
  timeline_->Spend(kind, now, wait.group);
}

void Timekeeper::SpendOnCommit(GroupId group, const proto::CommitTimes& times) {
  if (!timeline_) return;
  using Kind = TimelineStep::Kind;
  const MonotonicTime now = GatewayCore::Now();
  const auto add = [&](Kind kind, int64_t length) {
    timeline_->Add(kind, runtime::Duration(length), now, group);
  };
  add(Kind::kLockWait, times.locks());
  add(Kind::kPrepare, times.guards());
  add(Kind::kReplication, times.replication());
  const runtime::Duration replication(times.replication());
  timeline_->AddBeside(Kind::kSave, replication, runtime::Duration(times.save()), group);
  timeline_->AddBeside(Kind::kWholeCommitWait, replication,
                       runtime::Duration(times.whole_commit_wait()), group);
  add(Kind::kPrepare, times.prepares());
  add(Kind::kCommitWait, times.commit_wait());
  add(Kind::kApply, times.apply());
  timeline_->Spend(Kind::kWay, now, group);
  for (const proto::Stamp& stamp : times.stamps()) {
    const GroupId stamped(stamp.group());
    std::optional<runtime::Timestamp> prepared;
    if (times.stamps_size() > 1) prepared = runtime::Timestamp(stamp.timestamp());
    timeline_->Describe(stamped == group ? Kind::kReplication : Kind::kParticipantPrepare, stamped,
                        DescribeStamp(runtime::Timestamp(stamp.earliest()),
                                      runtime::Timestamp(stamp.latest()), prepared));
  }
}

}  // namespace txn
