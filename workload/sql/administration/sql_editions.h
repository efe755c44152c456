// SqlEditions: one client raises a column's default, while others write rows with that default.
//
// The default tells which edition of the schema a write used. By the commit timestamps, that must
// be the edition in force when the write committed (SC-VERSIONED). Each change also replaces a view
// that returns the edition. A query of that view must see every acknowledged change (SC-LEASE).
//
// Place:       on one loop. The connector outlives it.
#ifndef WORKLOAD_SQL_ADMINISTRATION_SQL_EDITIONS_H_
#define WORKLOAD_SQL_ADMINISTRATION_SQL_EDITIONS_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/random.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_connection.h"

namespace workload {

class SqlEditions {
 public:
  // `changed` is called after each acknowledged change of the schema.
  SqlEditions(runtime::Random random, SqlConnector* connector, std::function<void()> changed);

  // Creates the table and the view.
  runtime::Task<absl::Status> Open();
  // Runs all clients until Stop(). Returns DATA_LOSS if a statement used the wrong edition.
  runtime::Task<absl::Status> Work();
  void Stop() { stopped_ = true; }

 private:
  struct Commit {
    std::string timestamp;  // In ISO format, so it sorts as text.
    SqlResult result;
  };

  // Runs one statement once. Returns nullopt if it aborted, or if its outcome is unknown.
  runtime::Task<absl::StatusOr<std::optional<Commit>>> Try(
      std::unique_ptr<SqlConnection>* connection, std::string text);
  // Queries the view once. It reads no row, so only the schema lease keeps its result fresh.
  runtime::Task<absl::Status> CheckView(std::unique_ptr<SqlConnection>* connection);
  runtime::Task<absl::Status> Reader();
  runtime::Task<absl::Status> Writer();
  runtime::Task<absl::Status> Changer();
  absl::Status Judge() const;

  runtime::Random random_;
  SqlConnector& connector_;
  const std::function<void()> changed_;
  bool stopped_ = false;
  bool changing_ = false;
  std::map<std::string, std::string> in_force_from_ = {{"0", ""}};  // Keyed by edition.
  std::string newest_ = "0";  // The edition of the last acknowledged change.
  std::vector<Commit> writes_;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_ADMINISTRATION_SQL_EDITIONS_H_
