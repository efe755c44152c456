// isochron demo: a whole cluster on this machine, until Ctrl-C.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/command.h"
#include "cli/node_processes.h"
#include "cli/parse.h"
#include "cli/run_shell.h"
#include "cli/terminal.h"
#include "runtime/format.h"
#include "runtime/status_macros.h"
#include "server/local_cluster.h"

namespace cli {
namespace {

// The restart delay is long enough to watch the cluster work without the node.
constexpr runtime::Duration kStartAgainAfter = std::chrono::seconds(5);

// Restarts killed nodes after a delay, until Ctrl-C.
void LookAfter(NodeProcesses* processes) {
  while (!WaitForInterrupt(std::chrono::milliseconds(200))) {
    for (size_t i = 0; i < processes->count(); ++i) {
      if (!processes->HasEnded(i)) continue;
      absl::PrintF("node %d has ended; it starts again in %s\n", i + 1,
                   runtime::FormatDuration(kStartAgainAfter));
      std::fflush(stdout);
      if (WaitForInterrupt(kStartAgainAfter)) return;
      const absl::Status started = processes->StartAgain(i);
      absl::PrintF("node %d %s\n", i + 1,
                   started.ok() ? absl::StrCat("is back: process ", processes->pid(i))
                                : absl::StrCat("stays away: ", started.message()));
      std::fflush(stdout);
    }
  }
}

class DemoCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override;
  int Run() override;

 private:
  absl::StatusOr<int> RunHere(const std::vector<server::RealNodeOptions>& nodes);
  absl::StatusOr<int> RunInProcesses(const std::vector<server::RealNodeOptions>& nodes);
  void PrintBanner(const std::vector<server::RealNodeOptions>& nodes,
                   const NodeProcesses* processes) const;
  // Blocks until the demo ends, and returns the exit status. `processes` is null if the nodes run
  // in this process.
  int Serve(const std::string& address, NodeProcesses* processes) const;

  server::LocalClusterOptions options_;
  std::string epsilon_ = "100us";
  bool processes_ = false;
  bool shell_ = false;
  std::string script_;
};

CLI::App* DemoCommand::Describe(CLI::App* app) {
  CLI::App* demo = app->add_subcommand("demo", "Run a whole cluster on this machine");
  demo->add_option("--data", options_.data, "Data directory")->capture_default_str();
  demo->add_option("--nodes", options_.nodes, "Nodes of a new cluster")->capture_default_str();
  demo->add_option("--shards", options_.shards, "Shards of a new cluster")->capture_default_str();
  demo->add_option("--zones", options_.zones, "Zones over which the nodes are spread")
      ->capture_default_str();
  demo->add_option("--epsilon", epsilon_, "How far the clock may be off")->capture_default_str();
  demo->add_flag("--processes", processes_, "Run each node as a process, which can be killed");
  demo->add_flag("--experiments", options_.experiments,
                 "Allow isochron.set_epsilon(), which changes clock uncertainty");
  demo->add_flag("--shell", shell_, "Open the SQL shell; quitting it stops the cluster");
  demo->add_option("--run", script_, "Run this SQL script, then stop the cluster");
  return demo;
}

void DemoCommand::PrintBanner(const std::vector<server::RealNodeOptions>& nodes,
                              const NodeProcesses* processes) const {
  absl::PrintF("Isochron is running: %d nodes in %s, data in %s.\n\n", nodes.size(),
               processes == nullptr ? "one process" : "processes of their own", options_.data);
  for (size_t i = 0; i < nodes.size(); ++i) {
    absl::PrintF("  node %d   zone %s   SQL %s   http://%s/status%s\n", i + 1, nodes[i].zone,
                 nodes[i].sql_listen, nodes[i].http_listen,
                 processes == nullptr ? "" : absl::StrCat("   process ", processes->pid(i)));
  }
  const std::string& sql = nodes.front().sql_listen;
  const size_t colon = sql.rfind(':');
  absl::PrintF(
      "\n  time     this machine's clock, declared right within %s: all nodes read the same one\n",
      runtime::FormatDuration(options_.epsilon));
  absl::PrintF("  shell    isochron sql %s\n", sql);
  absl::PrintF("  psql     psql -h %s -p %s -U isochron\n", sql.substr(0, colon),
               sql.substr(colon + 1));
  std::fflush(stdout);
}

int DemoCommand::Serve(const std::string& address, NodeProcesses* processes) const {
  ShellOptions shell;
  shell.echo = !script_.empty();
  if (!script_.empty()) return RunShell({.address = address, .files = {script_}, .shell = shell});
  if (shell_) return RunShell({.address = address});
  absl::PrintF("\nCtrl-C stops it; the next start continues with the same data.\n");
  std::fflush(stdout);
  if (processes != nullptr) LookAfter(processes);
  WaitForInterrupt();
  absl::PrintF("\nstopping\n");
  std::fflush(stdout);
  return kExitOk;
}

absl::StatusOr<int> DemoCommand::RunHere(const std::vector<server::RealNodeOptions>& nodes) {
  ASSIGN_OR_RETURN(const std::unique_ptr<server::LocalCluster> cluster,
                   server::LocalCluster::Start(nodes));
  PrintBanner(nodes, nullptr);
  return Serve(nodes.front().sql_listen, nullptr);
}

absl::StatusOr<int> DemoCommand::RunInProcesses(const std::vector<server::RealNodeOptions>& nodes) {
  std::vector<std::vector<std::string>> all;
  for (const server::RealNodeOptions& node : nodes) {
    std::vector<std::string>& arguments = all.emplace_back();
    arguments = {
        "start",         "--data",    node.data,
        "--listen",      node.listen, "--sql",
        node.sql_listen, "--http",    node.http_listen,
        "--zone",        node.zone,   "--log",
        node.log_file,   "--time",    absl::StrCat("fixed:", options_.epsilon.count(), "ns"),
        "--join"};
    for (const server::RealNodeOptions& other : nodes) arguments.push_back(other.listen);
    if (node.experiments) arguments.push_back("--experiments");
  }
  ASSIGN_OR_RETURN(const std::unique_ptr<NodeProcesses> processes, NodeProcesses::Start(all));
  PrintBanner(nodes, processes.get());
  return Serve(nodes.front().sql_listen, processes.get());
}

int DemoCommand::Run() {
  const absl::StatusOr<runtime::Duration> epsilon = ParseDuration(epsilon_);
  if (!epsilon.ok()) return Refuse(epsilon.status());
  options_.epsilon = *epsilon;
  WatchForInterrupts();
  const absl::StatusOr<std::vector<server::RealNodeOptions>> nodes =
      server::PrepareLocalCluster(options_);
  if (!nodes.ok()) return Refuse(nodes.status());
  const absl::StatusOr<int> ran = processes_ ? RunInProcesses(*nodes) : RunHere(*nodes);
  return ran.ok() ? *ran : Refuse(ran.status());
}

}  // namespace

std::unique_ptr<Command> MakeDemoCommand() { return std::make_unique<DemoCommand>(); }

}  // namespace cli
