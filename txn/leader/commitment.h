// Commitment: the coordinator's state for one commit in progress: its request and the reports.
//
// Place:       shared by the coordinator, its tasks and any duplicate requests for the commit.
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
#include "runtime/tasks/event.h"
#include "truetime/interval.h"
#include "txn/kernel/outcomes.h"
#include "txn/kernel/prepared_table.h"
#include "txn/leader/commit_calls.h"
#include "txn/service.pb.h"

namespace txn {

struct Commitment : CommitCall {
  // A participant's yes vote. `timestamp` is its prepare timestamp or, for a read-only participant,
  // the last timestamp that it assigned.
  struct Report {
    Timestamp timestamp;
    Timestamp guarded_until;
    bool contended = false;  // Requests wait for its locks.
    // The interval from which its leader chose `timestamp`, or zeros. It is only displayed.
    truetime::Interval clock = {Timestamp(0), Timestamp(0)};
  };

  bool HaveReported(const std::vector<GroupId>& groups) const {
    return std::ranges::all_of(groups, [this](GroupId group) { return reports.contains(group); });
  }
  // Computes the outcome once `here` and all writers have reported. Every leader that collects the
  // same votes computes the same outcome (TX-2PC).
  Outcome Result(GroupId here) const;
  void Answer(absl::StatusOr<Timestamp> answer) {
    result = std::move(answer);
    done.Set();
  }

  paxos::Ballot ballot;
  bool asked = false;  // False while only reports have arrived, and no commit request.

  std::map<GroupId, Report> reports = {};
  std::optional<std::string> refused = {};  // Why the transaction cannot commit.
  bool decided = false;  // The commit may already be visible, so it cannot be given up.
  paxos::Signal changed = {};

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
