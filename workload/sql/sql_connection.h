// SqlConnection: a workload's interface to a SQL server. It connects to a real node, any other
// server with PostgreSQL's protocol, or a simulated session.
#ifndef WORKLOAD_SQL_SQL_CONNECTION_H_
#define WORKLOAD_SQL_SQL_CONNECTION_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"

namespace workload {

// The result of one statement. Values are text, and nullopt is NULL.
struct SqlResult {
  struct Column {
    std::string name;
    bool boolean = false;
  };

  std::vector<std::vector<std::optional<std::string>>> rows = {};
  // Rows that were inserted, updated or deleted.
  uint64_t changed = 0;
  // Only a simulated session reports these two.
  std::vector<Column> columns = {};
  std::string tag = {};
};

class SqlConnection {
 public:
  virtual ~SqlConnection() = default;

  // Returns one result per statement in `text`. Server errors carry a SQLSTATE
  // (sql/engine/types/error.h).
  // UNAVAILABLE without a SQLSTATE means that the connection is permanently broken, and the
  // statements may or may not have run.
  virtual runtime::Task<absl::StatusOr<std::vector<SqlResult>>> Run(std::string text) = 0;
  // Runs one statement, with `parameters` for $1, $2 and so on. A connection that can prepare
  // statements does so at their first use.
  virtual runtime::Task<absl::StatusOr<SqlResult>> RunPrepared(
      std::string statement, std::vector<std::string> parameters) {
    return RunAsText(std::move(statement), std::move(parameters));
  }
  // The same, but the parameters go into the text as strings.
  runtime::Task<absl::StatusOr<SqlResult>> RunAsText(std::string statement,
                                                     std::vector<std::string> parameters);
};

// Opens connections, in round-robin order if there are several nodes.
class SqlConnector {
 public:
  virtual ~SqlConnector() = default;

  virtual runtime::Task<absl::StatusOr<std::unique_ptr<SqlConnection>>> Connect() = 0;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_SQL_CONNECTION_H_
