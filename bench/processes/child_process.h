// ChildProcess: a program started by a test or benchmark. The destructor terminates it by its
// process id, even if the test fails.
#ifndef BENCH_PROCESSES_CHILD_PROCESS_H_
#define BENCH_PROCESSES_CHILD_PROCESS_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace processes {

class ChildProcess {
 public:
  // Runs `arguments[0]`, searching PATH, with its output going to `output_file`. The child is
  // killed if this process dies.
  static absl::StatusOr<ChildProcess> Start(std::vector<std::string> arguments,
                                            const std::string& output_file);
  ChildProcess(ChildProcess&& other) noexcept;
  ChildProcess& operator=(ChildProcess&& other) noexcept;
  ~ChildProcess();

  // Asks the child to terminate, kills it if it does not, and waits for it to exit.
  void End();
  // Waits for the child to exit. Returns its exit status, or 128 + the signal number.
  int Wait();

  pid_t pid() const { return pid_; }

 private:
  explicit ChildProcess(pid_t pid) : pid_(pid) {}

  pid_t pid_ = 0;  // 0 once the child has exited.
};

// Searches PATH and the usual daemon directories for a program. Returns its path, or "".
std::string FindProgram(const std::string& name);

}  // namespace processes

#endif  // BENCH_PROCESSES_CHILD_PROCESS_H_
