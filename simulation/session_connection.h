// SessionConnection: a client's connection to a sql::Session on a simulated node, as a workload sees it.
//
// Client and session are on two loops and share a SessionLine, which is what a socket is to real ones: the client
// puts a text in, the session its answer. Both take a moment to arrive. When the node crashes the line goes dead, and
// nobody knows what came of what was under way; when the client goes the session is told, and rolls back.
#ifndef SIMULATION_SESSION_CONNECTION_H_
#define SIMULATION_SESSION_CONNECTION_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/simulated/completion.h"
#include "runtime/simulated/universe.h"
#include "runtime/task.h"
#include "workload/sql_connection.h"

namespace sql {
class Database;
class Session;
}  // namespace sql

namespace simulation {

struct SessionLine {
  using Answer = absl::StatusOr<std::vector<workload::SqlResult>>;

  simulated::Completion<std::string> question;
  simulated::Completion<Answer> answer;
  // Null while there is none at the other end.
  sql::Session* session = nullptr;
  runtime::Executor* session_loop = nullptr;
  bool client_left = false;
  bool dead = false;  // There is no session any more, and will not be one.
};

// The node's end: a session that answers what comes, until the client has left or the task is cancelled.
runtime::Task<void> ServeSession(sql::Database* database, std::shared_ptr<SessionLine> line);

// Connects to one node after the other. Its connections are used on the universe's own loop.
class SessionConnector final : public workload::SqlConnector {
 public:
  // `universe` outlives the connector and its connections. `first` is the index of the first node.
  explicit SessionConnector(simulated::Universe* universe, size_t first = 0)
      : universe_(*universe), next_(first) {}

  runtime::Task<absl::StatusOr<std::unique_ptr<workload::SqlConnection>>> Connect() override;

 private:
  simulated::Universe& universe_;
  size_t next_;
};

}  // namespace simulation

#endif  // SIMULATION_SESSION_CONNECTION_H_
