// UserSession: an application's connection to a simulated cluster. It prefers one node, and goes on
// to the next after a lost connection. Its client is next to the node that serves it. It is used on
// the universe's loop, one call at a time.
#ifndef SIMULATION_NODES_APPLICATION_USER_SESSION_H_
#define SIMULATION_NODES_APPLICATION_USER_SESSION_H_

#include <memory>
#include <optional>
#include <string>

#include "runtime/simulated/universe.h"
#include "runtime/tasks/task.h"
#include "simulation/nodes/servers/session_connection.h"

namespace simulation {

class UserSession {
 public:
  // `home` counts the nodes from 0, and wraps around. `universe` outlives the session.
  UserSession(simulated::Universe* universe, size_t home, runtime::Duration timeout,
              SessionLine::Settings settings = {});

  // Connects if necessary. A lost connection and a timeout give 08006.
  runtime::Task<SessionLine::Answer> Run(std::string text,
                                         std::optional<std::string> copy_data = {});
  // Returns the timestamp of the session's last commit, unless an earlier call has returned it.
  runtime::Task<std::optional<runtime::Timestamp>> TakeCommit();

  // Drops the connection. The next one goes to the next node.
  void MoveOn();
  void ReturnHome();

  bool in_block() const;
  runtime::NodeId node() const;

 private:
  runtime::Task<SessionLine::Answer> Exchange(std::string text);

  simulated::Universe& universe_;
  const size_t home_;
  const runtime::Duration timeout_;
  const SessionLine::Settings settings_;
  size_t moves_ = 0;
  std::shared_ptr<SessionLine> line_;  // Null without a connection.
  std::string last_commit_;
};

// Returns the SQLSTATE and the message.
std::string DescribeError(const absl::Status& error);
// Returns the first rows as "name = value, ...", or else the command tag.
std::string DescribeResult(const workload::SqlResult& result);
// Puts a statement on one line, and cuts it after `columns`.
std::string OneLine(const std::string& text, size_t columns);

}  // namespace simulation

#endif  // SIMULATION_NODES_APPLICATION_USER_SESSION_H_
