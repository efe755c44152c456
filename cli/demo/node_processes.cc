#include "cli/demo/node_processes.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/common/terminal.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

// Starts a node and stores the pipe from its standard output in `*output`. Ctrl-C reaches only the
// parent, which then stops the children.
absl::StatusOr<pid_t> Spawn(std::vector<std::string> arguments, int* output) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) {
    return absl::ResourceExhaustedError(absl::StrCat("no pipe: ", std::strerror(errno)));
  }
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t stop;  // SIGTERM must stop a child, even if the parent ignores it.
  sigemptyset(&stop);
  sigaddset(&stop, SIGTERM);
  posix_spawnattr_setsigdefault(&attributes, &stop);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF);
  arguments.insert(arguments.begin(), "isochron");
  std::vector<char*> argv;
  for (std::string& argument : arguments) argv.push_back(argument.data());
  argv.push_back(nullptr);
  pid_t pid = 0;
  const int error =
      posix_spawn(&pid, "/proc/self/exe", &actions, &attributes, argv.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  posix_spawnattr_destroy(&attributes);
  close(ends[1]);
  *output = ends[0];
  if (error == 0) return pid;
  return absl::ResourceExhaustedError(absl::StrCat("no process: ", std::strerror(error)));
}

// Waits for the child's startup banner. Returns false if the child exits first, or if `stopped` is
// given and returns true.
bool IsRunning(int output, bool (*stopped)() = nullptr) {
  constexpr int kLookMilliseconds = 50;
  std::string said;
  char bytes[512];
  while (!absl::StrContains(said, "is running")) {
    if (stopped != nullptr && stopped()) return false;
    pollfd watched{output, POLLIN, 0};
    if (poll(&watched, 1, kLookMilliseconds) <= 0) continue;
    const ssize_t count = read(output, bytes, sizeof(bytes));
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return false;
    said.append(bytes, static_cast<size_t>(count));
  }
  return true;
}

}  // namespace

absl::StatusOr<std::unique_ptr<NodeProcesses>> NodeProcesses::Start(
    const std::vector<std::vector<std::string>>& arguments) {
  std::unique_ptr<NodeProcesses> processes(new NodeProcesses());
  for (const std::vector<std::string>& one : arguments) {
    Process& process = processes->processes_.emplace_back(Process{one});
    ASSIGN_OR_RETURN(process.pid, Spawn(one, &process.output));
  }
  for (const Process& process : processes->processes_) {
    if (IsRunning(process.output, Interrupted)) continue;
    if (Interrupted()) return absl::CancelledError("the demo was stopped before its nodes ran");
    // The child has printed the reason to standard error.
    return absl::UnavailableError("a node did not start");
  }
  return processes;
}

NodeProcesses::~NodeProcesses() {
  for (const Process& process : processes_) {
    if (process.pid != 0) kill(process.pid, SIGTERM);
  }
  for (const Process& process : processes_) {
    if (process.pid != 0) waitpid(process.pid, nullptr, 0);
    if (process.output >= 0) close(process.output);
  }
}

bool NodeProcesses::HasEnded(size_t index) {
  Process& process = processes_.at(index);
  if (process.pid == 0 || waitpid(process.pid, nullptr, WNOHANG) != process.pid) return false;
  process.pid = 0;
  return true;
}

void NodeProcesses::Kill(size_t index) {
  const pid_t pid = std::exchange(processes_.at(index).pid, 0);
  if (pid == 0) return;
  kill(pid, SIGKILL);
  waitpid(pid, nullptr, 0);
}

absl::Status NodeProcesses::Add(std::vector<std::string> arguments) {
  processes_.push_back({std::move(arguments)});
  const absl::Status started = StartAgain(count() - 1);
  if (!started.ok()) {
    close(processes_.back().output);
    processes_.pop_back();
  }
  return started;
}

absl::Status NodeProcesses::StartAgain(size_t index) {
  Process& process = processes_.at(index);
  if (process.output >= 0) close(std::exchange(process.output, -1));
  ASSIGN_OR_RETURN(process.pid, Spawn(process.arguments, &process.output));
  if (IsRunning(process.output)) return absl::OkStatus();
  Kill(index);
  return absl::UnavailableError("the node did not start");
}

}  // namespace cli
