// SessionConnection: a workload's connection to a sql::Session on a simulated node.
//
// Client and session run on different loops and share a SessionLine, which plays the role of a
// socket. Queries and replies arrive after a short delay. If the node crashes, the line dies and
// the running statement's outcome is unknown. If the client leaves, the session rolls back.
#ifndef SIMULATION_NODES_SERVERS_SESSION_CONNECTION_H_
#define SIMULATION_NODES_SERVERS_SESSION_CONNECTION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/metrics/metrics.h"
#include "runtime/simulated/completion.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_connection.h"

namespace sql {
class Database;
class Session;
}  // namespace sql

namespace simulation {

struct SessionLine {
  using Answer = absl::StatusOr<std::vector<workload::SqlResult>>;
  using Settings = std::vector<std::pair<std::string, std::string>>;

  // If set, the session begins as after a real login: with these settings and the stored defaults.
  std::optional<Settings> login;
  std::optional<std::string> copy_data;  // For a COPY FROM STDIN in the next question.
  simulated::Completion<std::string> question;
  simulated::Completion<Answer> answer;
  runtime::Counter* requests = nullptr;  // The node's count of all questions, if it keeps one.
  // Null while no session is attached.
  sql::Session* session = nullptr;
  runtime::Executor* session_loop = nullptr;
  bool in_block = false;  // Whether the last answer has left a transaction block open.
  bool client_left = false;
  bool dead = false;       // The session has ended permanently.
  uint64_t questions = 0;  // The number that the session has begun to answer.
  bool running = false;    // It has yet to answer the last.
};

// Disconnects and cancels the running statement, as a real server does when its client is gone.
void HangUp(const std::shared_ptr<SessionLine>& line);

// The server's end: runs queries until the client leaves or the task is cancelled.
runtime::Task<void> ServeSession(sql::Database* database, std::shared_ptr<SessionLine> line);

// Connects to the nodes round-robin. Its connections are used on the universe's own loop.
class SessionConnector final : public workload::SqlConnector {
 public:
  // `universe` outlives the connector and its connections. `first` is the index of the first node.
  explicit SessionConnector(simulated::Universe* universe, size_t first = 0)
      : universe_(*universe), next_(first) {}

  runtime::Task<absl::StatusOr<std::unique_ptr<workload::SqlConnection>>> Connect() override;
  // Later connections neither cancel statements at random nor break by themselves.
  void BeSteady() { steady_ = true; }
  // Later connections go only to `count` nodes, from the one with the index `first` on.
  void UseNodes(size_t first, size_t count) {
    first_ = first;
    count_ = count;
  }
  // Later connections wait this much longer for an answer, before they give it up.
  void WaitLonger(runtime::Duration extra) { extra_patience_ = extra; }

 private:
  simulated::Universe& universe_;
  size_t next_;
  size_t first_ = 0;
  std::optional<size_t> count_;
  bool steady_ = false;
  runtime::Duration extra_patience_{};
};

}  // namespace simulation

#endif  // SIMULATION_NODES_SERVERS_SESSION_CONNECTION_H_
