// PostgresConnector: connections of a workload to servers that speak PostgreSQL's protocol (libpq).
//
// Place:       on one loop of a real world, which outlives the connector and its connections. A
//              helper thread connects and the loop then polls the socket, so one thread serves many
//              clients.
#ifndef CLI_CLIENT_POSTGRES_CONNECTION_H_
#define CLI_CLIENT_POSTGRES_CONNECTION_H_

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/client/sql_target.h"
#include "runtime/base/time.h"
#include "workload/sql/sql_connection.h"

struct pg_result;  // libpq's PGresult.

namespace runtime {
class World;
}

namespace cli {

class PostgresConnector final : public workload::SqlConnector {
 public:
  // Connects to `addresses` round-robin. There must be at least one. Each is "host:port", a libpq
  // URL or a libpq connection string. A connection breaks if a request waits `silence_max` for the
  // next byte.
  PostgresConnector(runtime::World* world, std::vector<std::string> addresses,
                    runtime::Duration silence_max = std::chrono::hours(1));

  runtime::Task<absl::StatusOr<std::unique_ptr<workload::SqlConnection>>> Connect() override;

 private:
  runtime::World& world_;
  const std::vector<std::string> addresses_;
  const runtime::Duration silence_max_;
  size_t next_ = 0;
};

// Returns UNAVAILABLE with the first line of libpq's message. The other lines are only hints.
absl::Status ConnectionError(const std::string& message);

// Converts a server's error to a status with its SQLSTATE, or to ConnectionError() if it has none.
absl::Status ErrorOf(const pg_result* answer);

// Returns an address for PostgresConnector from each target.
absl::StatusOr<std::vector<std::string>> ConnectionStrings(const std::vector<SqlTarget>& targets);

}  // namespace cli

#endif  // CLI_CLIENT_POSTGRES_CONNECTION_H_
