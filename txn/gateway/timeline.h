// Timeline: where the time of a transaction went, as its gateway saw it.
//
// Steps are what stood between the session and its answer, one after the other: their lengths add up to
// what the session waited for, and to what it took itself in between. Some things went on beside them.
// Nothing is measured unless Transaction::KeepTimeline() was called.
#ifndef TXN_GATEWAY_TIMELINE_H_
#define TXN_GATEWAY_TIMELINE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "runtime/time.h"
#include "storage/ids.h"

namespace txn {

struct TimelineStep {
  enum class Kind : uint8_t {
    kSession,      // The session's own work, between its calls.
    kLockWait,     // Waiting for locks that others held.
    kRead,         // Reading, with its way there and back.
    kLock,         // Taking the locks on what was written, before a commit over groups.
    kPrepare,      // Waiting for other groups: for guards, or for their prepares (TX-2PC).
    kReplication,  // At the group that decides: until its own entry was chosen.
    kCommitWait,   // What was left of commit wait after that.
    kApply,        // Until the rows were there.
    kWay,          // Messages and queues between the gateway and the group that decided.
    // Beside these:
    kWholeCommitWait,  // From when the timestamp was assigned until it had passed (TX-COMMIT-WAIT).
    kSave,             // On the disk of the leader that decided.
  };

  Kind kind = Kind::kSession;
  runtime::Duration begin{};  // Since the timeline began.
  runtime::Duration length{};
  storage::GroupId group = {};  // 0: none, or several.
  std::string detail = {};      // For people: who held the locks.

  bool beside() const { return kind >= Kind::kWholeCommitWait; }
};
// In words: "commit wait".
const char* StepName(TimelineStep::Kind kind);

class Timeline {
 public:
  explicit Timeline(runtime::MonotonicTime begin) : begin_(begin), end_(begin) {}

  // The step that ends now and began where the last one ended. Nothing if that is no time.
  void Spend(TimelineStep::Kind kind, runtime::MonotonicTime now, storage::GroupId group = {});
  // A step of this length after the last one, but not beyond `now`.
  void Add(TimelineStep::Kind kind, runtime::Duration length, runtime::MonotonicTime now,
           storage::GroupId group = {}, std::string detail = {});
  // Something that began `before` the end of the last step.
  void AddBeside(TimelineStep::Kind kind, runtime::Duration before, runtime::Duration length,
                 storage::GroupId group);

  const std::vector<TimelineStep>& steps() const { return steps_; }
  runtime::Duration total() const { return end_ - begin_; }

 private:
  const runtime::MonotonicTime begin_;
  runtime::MonotonicTime end_;  // Of the last step.
  std::vector<TimelineStep> steps_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_TIMELINE_H_
