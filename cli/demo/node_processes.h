// NodeProcesses: runs the nodes of a local cluster as `isochron start` child processes.
#ifndef CLI_DEMO_NODE_PROCESSES_H_
#define CLI_DEMO_NODE_PROCESSES_H_

#include <sys/types.h>

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace cli {

class NodeProcesses {
 public:
  // `arguments` has one list per node, without the program name. Returns once all nodes are
  // running.
  static absl::StatusOr<std::unique_ptr<NodeProcesses>> Start(
      const std::vector<std::vector<std::string>>& arguments);
  ~NodeProcesses();  // Stops the processes and waits for them to exit.
  NodeProcesses(const NodeProcesses&) = delete;
  NodeProcesses& operator=(const NodeProcesses&) = delete;

  size_t count() const { return processes_.size(); }
  // Returns 0 for a process that is not running.
  pid_t pid(size_t index) const { return processes_.at(index).pid; }

  // Returns true if the process has exited. Each exit is reported once.
  bool HasEnded(size_t index);
  // Ends a running process with SIGKILL. HasEnded() does not report this exit.
  void Kill(size_t index);
  // Starts one more node, and returns once it is running.
  absl::Status Add(std::vector<std::string> arguments);
  // Restarts a process that has exited.
  absl::Status StartAgain(size_t index);

 private:
  struct Process {
    std::vector<std::string> arguments;
    pid_t pid = 0;  // 0 while not running.
    int output = -1;
  };

  NodeProcesses() = default;

  std::vector<Process> processes_;
};

}  // namespace cli

#endif  // CLI_DEMO_NODE_PROCESSES_H_
