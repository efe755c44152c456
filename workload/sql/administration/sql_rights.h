// SqlRights: one client takes a right away and gives it back, while clients on all nodes use it
// (SC-RIGHTS).
//
// The right hangs on a privilege, a membership, USAGE on the schema or a policy. It is used by
// single statements, by blocks that began earlier, and by reads of the past.
//
// - No statement that begins after a REVOKE has returned, and ends before the next GRANT, succeeds.
// - No statement between a GRANT and the next REVOKE is refused, unless it reads a time that may
//   be before that GRANT.
//
// Place:       on one loop. The connector outlives it.
#ifndef WORKLOAD_SQL_ADMINISTRATION_SQL_RIGHTS_H_
#define WORKLOAD_SQL_ADMINISTRATION_SQL_RIGHTS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "runtime/base/random.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_trouble.h"

namespace workload {

class SqlRights {
 public:
  // A statement is tried for `patience` before that counts as a failure of the cluster.
  SqlRights(runtime::Random random, SqlConnector* connector, runtime::Duration patience)
      : random_(random), connector_(*connector), patience_(patience) {}

  runtime::Task<absl::Status> Open();
  // Runs all clients until Stop(). Returns DATA_LOSS if an invariant broke.
  runtime::Task<absl::Status> Work();
  void Stop() { stopped_ = true; }
  runtime::Task<absl::Status> Close();

  // The statements whose outcome was prescribed.
  uint64_t judged() const { return judged_; }

 private:
  bool working() const { return !stopped_ && failure_.ok(); }
  // Commits `change` exactly once.
  runtime::Task<absl::Status> Change(PatientClient* client, std::string change, bool grants);
  runtime::Task<void> RunAdministrator();
  runtime::Task<void> UseRight(PatientClient* client);
  runtime::Task<void> RunClerk();

  runtime::Random random_;
  SqlConnector& connector_;
  const runtime::Duration patience_;
  bool stopped_ = false;
  absl::Status failure_;
  int64_t changes_ = 0;
  std::optional<bool> granted_ = true;   // Unset while a change is under way.
  runtime::MonotonicTime changed_ = {};  // When the last change returned.
  uint64_t judged_ = 0;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_ADMINISTRATION_SQL_RIGHTS_H_
