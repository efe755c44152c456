// Checks an application's invariants afterwards, in snapshots of the past. So the checks see the
// state after each commit, and take no part in the clients' races. They run on the universe's loop,
// while no fault is in force.
#ifndef SIMULATION_NODES_APPLICATION_INVARIANTS_H_
#define SIMULATION_NODES_APPLICATION_INVARIANTS_H_

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "simulation/nodes/application/episode.h"

namespace simulation {

class InvariantChecker {
 public:
  using Verdict = absl::StatusOr<std::optional<Breach>>;

  // The arguments outlive the checker.
  InvariantChecker(simulated::Universe* universe, const std::vector<UserStatement>* invariants);

  // Checks the states at `commits`, and the present one. INVALID_ARGUMENT means a mistake in an
  // invariant, and UNAVAILABLE that the cluster does not answer.
  runtime::Task<Verdict> Check(std::set<runtime::Timestamp> commits);
  uint64_t states() const { return states_; }

 private:
  runtime::Task<Verdict> CheckAt(runtime::Timestamp timestamp);

  simulated::Universe& universe_;
  const std::vector<UserStatement>& invariants_;
  UserSession session_;
  runtime::Timestamp held_;  // The last state in which all have held.
  uint64_t states_ = 0;
};

}  // namespace simulation

#endif  // SIMULATION_NODES_APPLICATION_INVARIANTS_H_
