// Commitment: a commit under way at its coordinator, and what the participants have said so far.
//
// Place:       shared by the coordinator and its tasks; who asks for the same commit again waits for it, too.
// Concurrency: one loop.
#ifndef TXN_LEADER_COMMITMENT_H_
#define TXN_LEADER_COMMITMENT_H_

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "paxos/group.h"
#include "paxos/signal.h"
#include "runtime/event.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/outcomes.h"
#include "txn/kernel/prepared_table.h"
#include "txn/leader/attempt.h"
#include "txn/service.pb.h"

namespace txn {

struct Commitment {
  // A participant's prepare timestamp, or, of one that was only read, the last that it has assigned.
  struct Report {
    Timestamp timestamp;
    Timestamp guarded_until;
  };

  bool HaveReported(const std::vector<GroupId>& groups) const {
    return std::ranges::all_of(groups, [this](GroupId group) { return reports.contains(group); });
  }
  // What it comes to when `here` and all writers have reported: the same whoever asks them (TX-2PC).
  Outcome Result(GroupId here) const;
  void Answer(absl::StatusOr<Timestamp> answer) {
    result = std::move(answer);
    done.Set();
  }

  Attempt attempt;
  paxos::Ballot ballot;
  bool asked = false;  // By its gateway; else there are reports only.
  std::vector<Write> writes = {};
  std::vector<Lock> locks = {};
  runtime::Duration wait_max{};
  std::vector<GroupId> writers = {};  // Other groups that prepare.
  std::vector<GroupId> readers = {};  // Other groups that guard.
  Timestamp commit_by = Timestamp::Max();

  std::map<GroupId, Report> reports = {};
  std::optional<std::string> refused = {};  // Why it cannot commit.
  bool decided = false;  // Somebody may know of its commit: nothing stops it now.
  paxos::Signal changed = {};

  bool timed = false;
  isochron::txn::CommitTimes times = {};
  paxos::ProposalTimes proposal = {};

  absl::StatusOr<Timestamp> result = absl::UnknownError("");
  runtime::Event done = {};
};

inline Outcome Commitment::Result(GroupId here) const {
  if (refused) return Outcome::Aborted(*refused);
  Report all = reports.at(here);
  for (const GroupId writer : writers) {
    const Report& one = reports.at(writer);
    all.timestamp = std::max(all.timestamp, one.timestamp);
    all.guarded_until = std::min(all.guarded_until, one.guarded_until);
  }
  if (all.timestamp <= all.guarded_until) return Outcome::Committed(all.timestamp);
  return Outcome::Aborted("the transaction's read locks expired before it could commit");
}

}  // namespace txn

#endif  // TXN_LEADER_COMMITMENT_H_
