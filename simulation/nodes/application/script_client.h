// ScriptClient: one client of an application. It interprets scripts as pgbench does, and records
// what it sends and hears. It runs on the universe's loop; its arguments outlive it.
#ifndef SIMULATION_NODES_APPLICATION_SCRIPT_CLIENT_H_
#define SIMULATION_NODES_APPLICATION_SCRIPT_CLIENT_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "simulation/nodes/application/application.h"
#include "simulation/nodes/application/user_session.h"

namespace simulation {

// One run of a script, with its retries.
struct ScriptRun {
  struct Request {
    size_t command = 0;
    runtime::NodeId node = {};
    runtime::MonotonicTime sent;
    runtime::MonotonicTime answered = {};
    std::string text;
    std::string answer = {};
    absl::Status status = {};
    // Set if it has committed a transaction, even if the answer was then dropped.
    std::optional<runtime::Timestamp> commit = {};
  };

  int client = 0;
  size_t script = 0;
  runtime::MonotonicTime began;
  runtime::MonotonicTime ended = {};
  std::vector<Request> requests = {};
  workload::script::Variables variables = {};  // Only those that this run has set.
  int retries = 0;
  absl::Status status = {};  // The error that ended it.
};

// Whether the error comes from a fault, and not from the data or a rival transaction.
bool IsCausedByFault(const absl::Status& error);

class ScriptClient {
 public:
  ScriptClient(simulated::Universe* universe, const Application* application, int id);

  // Fails only for a mistake in the script.
  runtime::Task<absl::StatusOr<ScriptRun>> Run(size_t script);

  // Connections to `node` then often break just before an answer arrives. Node 0 ends that.
  void LoseRepliesOf(runtime::NodeId node) { unreliable_ = node; }
  UserSession& session() { return session_; }

 private:
  using Command = workload::script::Command;

  // The interpreter's state. A retry returns to a copy of it.
  struct Position {
    workload::script::Scope scope;
    size_t next = 0;
    std::string queued = {};  // The statements of the open pipeline.
  };

  // These fail only for a mistake in the script. An SQL error goes into `run_.status`.
  runtime::Task<absl::Status> Execute(const Command* command);
  runtime::Task<absl::Status> Send(const Command* command);
  absl::Status Keep(const Command& command, const std::vector<workload::SqlResult>& results);
  absl::Status RunShell(const Command& command);
  void Set(const std::string& name, const workload::script::Value& value);
  // Cleans up after an SQL error. Returns whether to try again.
  runtime::Task<bool> Recover();

  simulated::Universe& universe_;
  const Application& application_;
  const int id_;
  UserSession session_;
  Position at_;
  ScriptRun run_;
  runtime::NodeId unreliable_;
};

}  // namespace simulation

#endif  // SIMULATION_NODES_APPLICATION_SCRIPT_CLIENT_H_
