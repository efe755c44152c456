// Error classification and retries for SQL clients.
#ifndef WORKLOAD_SQL_SQL_TROUBLE_H_
#define WORKLOAD_SQL_SQL_TROUBLE_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_connection.h"

namespace workload {

// Returns true if the error means that the connection is unusable.
bool IsBroken(const absl::Status& error);
// Returns true for a transient error: a conflict, or an unavailable leader or clock.
bool IsPassing(const absl::Status& error);

// Returns true for a serialization failure or a deadlock. Unlike other errors of a commit, these
// prove that the transaction had no effect.
bool IsConflict(const absl::Status& error);

// A client that retries statements until they succeed, on another node if necessary. The statements
// must be idempotent. The connector must outlive the client.
class PatientClient {
 public:
  PatientClient(SqlConnector* connector, runtime::Duration patience)
      : connector_(*connector), patience_(patience) {}

  // Returns the results, a permanent error, or UNAVAILABLE once `patience` has expired.
  runtime::Task<absl::StatusOr<std::vector<SqlResult>>> Run(std::string text);
  // Makes one attempt. After an error for which IsBroken() holds, the next has a new session.
  runtime::Task<absl::StatusOr<std::vector<SqlResult>>> RunOnce(std::string text);

 private:
  SqlConnector& connector_;
  const runtime::Duration patience_;
  std::unique_ptr<SqlConnection> connection_;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_SQL_TROUBLE_H_
