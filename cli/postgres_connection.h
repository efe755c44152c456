// PostgresConnector: connections of a workload to servers that speak PostgreSQL's protocol (libpq).
//
// Place:       on one loop of a real world, which outlives all of it. Connections are made on a helper
//              thread and then watched by the loop, so one thread serves many clients.
#ifndef CLI_POSTGRES_CONNECTION_H_
#define CLI_POSTGRES_CONNECTION_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "workload/sql_connection.h"

struct pg_result;  // libpq's PGresult.

namespace runtime {
class World;
}

namespace cli {

class PostgresConnector final : public workload::SqlConnector {
 public:
  // `addresses`: what libpq takes ("postgresql://ada@127.0.0.1:5433/isochron", "host=... port=..."), or
  // "host:port"; at least one. Each connection goes to the next.
  PostgresConnector(runtime::World* world, std::vector<std::string> addresses);

  runtime::Task<absl::StatusOr<std::unique_ptr<workload::SqlConnection>>> Connect() override;

 private:
  runtime::World& world_;
  const std::vector<std::string> addresses_;
  size_t next_ = 0;
};

// UNAVAILABLE with the first line of what libpq says; the others guess at reasons.
absl::Status ConnectionError(const std::string& message);

// What a server answered instead of a result, with its SQLSTATE; ConnectionError() if it has none.
absl::Status ErrorOf(const pg_result* answer);

// An address as people write it, for libpq.
std::string ConnectionInfo(const std::string& address);

}  // namespace cli

#endif  // CLI_POSTGRES_CONNECTION_H_
