// SqlAudit: clients on all nodes change rows that have audit triggers (TX-TRIGGERS).
//
// A BEFORE trigger numbers the versions of each row. Three triggers record each version: a row
// trigger, a statement trigger with a transition table, and a deferred constraint trigger. Changes
// come as updates, upserts and blocks with savepoints, while the triggers are being replaced.
//
// - In every snapshot, each trigger has recorded each version of each row exactly once.
// - An acknowledged change has its records. One that was refused or rolled back has none.
// - The cluster's audit trail has the statements of exactly the committed changes (AUDIT-ATOMIC).
//
// Place:       on one loop. The connector outlives it.
#ifndef WORKLOAD_SQL_ADMINISTRATION_SQL_AUDIT_H_
#define WORKLOAD_SQL_ADMINISTRATION_SQL_AUDIT_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/random.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_trouble.h"

namespace workload {

struct SqlAuditOptions {
  int rows = 6;
  int writers = 3;
  // How long one statement is tried before that counts as a failure of the cluster.
  runtime::Duration patience = std::chrono::seconds(60);
};

class SqlAudit {
 public:
  SqlAudit(runtime::Random random, SqlConnector* connector, SqlAuditOptions options)
      : random_(random), connector_(*connector), options_(options) {}

  runtime::Task<absl::Status> Open();
  // Runs all clients until Stop(). Returns DATA_LOSS if an invariant broke.
  runtime::Task<absl::Status> Work();
  void Stop() { stopped_ = true; }
  runtime::Task<absl::Status> Close();

  uint64_t committed() const { return committed_; }
  // The ids of the changes' records in the audit trail. Close() reads them.
  const std::vector<std::string>& trail_ids() const { return trail_ids_; }

 private:
  bool working() const { return !stopped_ && failure_.ok(); }
  // Returns the messages of a transaction that changes two rows, and gives them `token`.
  std::vector<std::string> DrawChange(int64_t token);
  // Runs them once, and records an error unless faults can explain it.
  runtime::Task<absl::Status> Attempt(PatientClient* client, std::vector<std::string> texts);
  runtime::Task<absl::Status> CheckVersions(PatientClient* client);
  runtime::Task<absl::Status> CheckTrail(PatientClient* client);
  runtime::Task<void> RunWriter();
  runtime::Task<void> RunReplacer();
  runtime::Task<void> RunAuditor();

  runtime::Random random_;
  SqlConnector& connector_;
  const SqlAuditOptions options_;
  bool stopped_ = false;
  absl::Status failure_;
  int64_t tokens_ = 0;
  std::map<int64_t, bool> outcomes_;  // Whether a token's change has committed, if that is known.
  uint64_t committed_ = 0;
  std::vector<std::string> trail_ids_;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_ADMINISTRATION_SQL_AUDIT_H_
