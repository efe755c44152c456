// Hooks: the points at which a class in front of a ReadWrite may take part in its work.
//
// In the plain transaction they do nothing, so skip their calls when you read it. ../shortcuts/
// overrides them.
#ifndef TXN_GATEWAY_READ_WRITE_HOOKS_H_
#define TXN_GATEWAY_READ_WRITE_HOOKS_H_

#include <map>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/done.h"
#include "runtime/tasks/task.h"
#include "txn/leader/commit_calls.h"
#include "txn/leader/locked_read.h"

namespace txn {

struct Lookup;         // Defined in locking_reads.h.
struct LookupPart;     // Defined in locking_reads.h.
struct PendingCommit;  // Defined in committer.h.

// The writes of a commit for each group, sorted by key.
using CommitPlan = std::map<storage::GroupId, std::vector<Write>>;

class Hooks {
 public:
  virtual ~Hooks() = default;

  // --- A read of single keys ---

  // It may answer keys, and add parts.
  virtual void BeforeLookup(Lookup* /*lookup*/) {}
  // It may add to the request for a part.
  virtual void BeforePart(const Lookup& /*lookup*/, LookupPart* /*part*/, LockedRead* /*read*/) {}
  // The lookup has the part's values by now.
  virtual void AfterPart(const Lookup& /*lookup*/, const LookupPart& /*part*/,
                         const LockedRead& /*read*/, const LockedRows& /*reply*/) {}

  // --- Any request for locks ---

  // These may add to the request, and return true if they have answered in place of the leader.
  virtual bool TryAnswer(LockedRead* /*read*/, LockedRows* /*reply*/) { return false; }
  virtual std::optional<runtime::Task<bool>> AwaitAnswer(LockedRead* /*read*/,
                                                         LockedRows* /*reply*/) {
    return std::nullopt;
  }
  // `at_once` says that a leader on this node has answered without a wait.
  virtual void AfterGrant(const LockedRead& /*read*/, const LockedRows& /*reply*/,
                          bool /*at_once*/) {}

  // --- Reads that rest on another ground than a lock; errors are refusals ---

  // Whether the caller has rows that may be wrong, and relies on a later check of them.
  virtual bool AwaitsCheck() const { return false; }
  // Makes them hold through the newest version that was read.
  virtual runtime::Task<absl::Status> ExtendAfterRead() { return runtime::Done(); }
  // Makes them hold at the timestamp of a commit without writes.
  virtual runtime::Task<absl::Status> ExtendTo(runtime::Timestamp /*t*/,
                                               runtime::MonotonicTime /*deadline*/) {
    return runtime::Done();
  }
  // Locks and checks them, together with the plan's writes. `in_one_request` says that the commit
  // needs no earlier request otherwise.
  virtual runtime::Task<absl::Status> LockForCommit(const CommitPlan* /*plan*/,
                                                    bool /*in_one_request*/,
                                                    runtime::MonotonicTime /*deadline*/) {
    return runtime::Done();
  }
  // Makes them hold until the commit. An error is for the session.
  virtual runtime::Task<absl::Status> ExtendForCommit(PendingCommit* /*commit*/) {
    return runtime::Done();
  }
  // Adds what the coordinator must check for them.
  virtual void BeforeCommit(CommitCall* /*call*/) {}
  virtual void AfterAbort() {}
};

}  // namespace txn

#endif  // TXN_GATEWAY_READ_WRITE_HOOKS_H_
