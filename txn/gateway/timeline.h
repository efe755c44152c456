// Timeline: a breakdown of a transaction's latency, as seen by its gateway.
//
// The steps are consecutive and add up to the elapsed time, including the session's own work
// between calls. Steps for which beside() is true overlap the others and are not part of the sum.
// Nothing is measured unless TransactionOptions::keeps_timeline is set.
#ifndef TXN_GATEWAY_TIMELINE_H_
#define TXN_GATEWAY_TIMELINE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "runtime/base/time.h"
#include "storage/ids.h"

namespace txn {

class GroupCaller;

struct TimelineStep {
  enum class Kind : uint8_t {
    kSession,      // The session's own work, between its calls.
    kLockWait,     // Waiting for locks that others held.
    kRead,         // Reading, including the round trip.
    kLock,         // Taking write locks before a multi-group commit.
    kPrepare,      // Waiting for other groups: for guards, or for their prepares (TX-2PC).
    kReplication,  // Replicating the coordinator's entry until it was chosen.
    kCommitWait,   // The part of commit wait that remained after replication.
    kApply,        // Applying the commit until its rows were readable.
    kWay,          // Network and queueing between the gateway and the coordinator.
    // These overlap the steps above:
    kWholeCommitWait,     // From the timestamp's assignment until it had passed (TX-COMMIT-WAIT).
    kSave,                // Writing the entry to the coordinator's disk.
    kParticipantPrepare,  // From sending a Prepare to another group until its reply.
  };

  Kind kind = Kind::kSession;
  runtime::Duration begin{};  // The offset from the start of the timeline.
  runtime::Duration length{};
  storage::GroupId group = {};   // 0 unless the step concerns exactly one group.
  std::string detail = {};       // A lock wait's blocker, a step's reason, or DescribeStamp().
  runtime::NodeId leader = {};   // The node that led `group` at the time.
  runtime::NodeId gateway = {};  // Set if another node took the step, for a forwarded statement.

  bool beside() const { return kind >= Kind::kWholeCommitWait; }
};
// Returns a step's display name, such as "commit wait".
const char* StepName(TimelineStep::Kind kind);
// Returns "TrueTime [18:42:28.244613, 18:42:28.244813], prepare timestamp 18:42:28.244813", in UTC.
// An interval of zeros is "unknown". A commit in one group has no prepare timestamp.
std::string DescribeStamp(runtime::Timestamp earliest, runtime::Timestamp latest,
                          std::optional<runtime::Timestamp> prepared);

class Timeline {
 public:
  // `caller` knows the leaders, and outlives the timeline.
  Timeline(runtime::MonotonicTime begin, const GroupCaller* caller)
      : caller_(*caller), begin_(begin), end_(begin) {}

  // Appends a step from the end of the previous one until `now`, unless its length is zero.
  void Spend(TimelineStep::Kind kind, runtime::MonotonicTime now, storage::GroupId group = {});
  // Appends a step of the given length, cut off at `now`.
  void Add(TimelineStep::Kind kind, runtime::Duration length, runtime::MonotonicTime now,
           storage::GroupId group = {}, std::string detail = {});
  // Adds an overlapping step that started `before` ahead of the last step's end.
  void AddBeside(TimelineStep::Kind kind, runtime::Duration before, runtime::Duration length,
                 storage::GroupId group);

  // Adds an overlapping step between two moments.
  void AddBetween(TimelineStep::Kind kind, runtime::MonotonicTime from, runtime::MonotonicTime to,
                  storage::GroupId group) {
    AddBeside(kind, end_ - from, to - from, group);
  }

  // Gives the steps of this kind from number `first` on a reason.
  void Explain(size_t first, TimelineStep::Kind kind, const std::string& detail);
  // Gives the last step of this kind in `group` a detail. Adds one without length if there is none.
  void Describe(TimelineStep::Kind kind, storage::GroupId group, std::string detail);

  const std::vector<TimelineStep>& steps() const { return steps_; }
  runtime::Duration total() const { return end_ - begin_; }

 private:
  const GroupCaller& caller_;
  const runtime::MonotonicTime begin_;
  runtime::MonotonicTime end_;  // The end of the last step.
  std::vector<TimelineStep> steps_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_TIMELINE_H_
