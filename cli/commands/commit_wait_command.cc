// isochron commit-wait: measures commit latency on a running cluster as epsilon grows.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_format.h"
#include "cli/client/server_identity.h"
#include "cli/clock/commit_wait_measure.h"
#include "cli/common/command.h"
#include "cli/common/parse.h"
#include "cli/common/terminal.h"
#include "cli/connection_flags.h"
#include "cli/result_file.h"
#include "runtime/base/json_text.h"

namespace cli {
namespace {

class CommitWaitCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* wait = app->add_subcommand(
        "commit-wait", "Measure what commits cost as the clocks' uncertainty grows");
    wait->footer(
        "The cluster must have been started with --experiments. The command makes the\n"
        "table commit_wait_1, and drops it at the end.");
    wait->add_option("--epsilon", epsilons_, "Clock uncertainties to measure, comma-separated")
        ->capture_default_str();
    wait->add_option("--commits", commits_, "Number of commits for each epsilon")
        ->capture_default_str();
    wait->add_option("--svg", svg_, "Draw the plot into this file");
    wait->add_flag("--json", json_, "Print the result as JSON");
    connection_.Describe(wait);
    return wait;
  }

  int Run() override;

 private:
  ConnectionFlags connection_;
  std::string epsilons_ = "0,1ms,2ms,4ms,7ms,10ms";
  int commits_ = 50;
  std::string svg_;
  bool json_ = false;
};

constexpr char kCommitWaitLegend[] = R"(
epsilon      the uncertainty of every node's clock
total        an UPDATE of one row, as its client sees it
replication  that UPDATE's round of Paxos
overlapped   its commit wait during replication, which costs nothing
exposed      its commit wait after replication, which adds to the total
model        max(2 epsilon, replication) plus the overhead at epsilon 0
two shards   an UPDATE in each of the two shards, and their two-phase commit
read         a read of the second shard after that; it may await the outcome
quartiles    half of the totals lie in this range
)";

void PrintCommitWait(const CommitWaitResult& result) {
  const auto& [first, second] = result.shards;
  absl::PrintF("Node %s leads shard %s, and node %s leads shard %s.\n\n", first.leader, first.id,
               second.leader, second.id);
  std::puts("epsilon  total replication overlapped exposed  model two shards  read quartiles");
  bool noisy = false;
  for (const CommitWaitLine& line : result.lines) {
    absl::PrintF("%7.1f %6.2f %11.2f %10.2f %7.2f %6.2f %10.2f %5.2f %.1f-%.1f\n", line.epsilon,
                 line.total, line.replication, line.overlapped, line.exposed, line.model,
                 line.two_shards, line.read, line.total_low, line.total_high);
    noisy = noisy || line.total_high - line.total_low > std::max(1.0, line.total / 2);
  }
  std::fputs(kCommitWaitLegend, stdout);
  if (noisy)
    std::puts("\nThe totals vary widely. The machine is probably busy, so trust them little.");
}

std::string ToJson(const std::vector<CommitWaitLine>& lines, const ServerIdentity& server) {
  nlohmann::json all = nlohmann::json::array();
  for (const CommitWaitLine& line : lines) {
    all.push_back({{"epsilon_ms", line.epsilon},
                   {"total_ms", line.total},
                   {"total_p25_ms", line.total_low},
                   {"total_p75_ms", line.total_high},
                   {"replication_ms", line.replication},
                   {"commit_wait_overlapped_ms", line.overlapped},
                   {"commit_wait_exposed_ms", line.exposed},
                   {"model_ms", line.model},
                   {"two_shards_ms", line.two_shards},
                   {"read_ms", line.read},
                   {"server", server.address},
                   {"database", server.database}});
  }
  return runtime::JsonText(all, 2);
}

int CommitWaitCommand::Run() {
  const absl::StatusOr<std::vector<runtime::Duration>> epsilons = ParseDurations(epsilons_);
  if (!epsilons.ok()) return Refuse(epsilons.status());
  if (commits_ < 1 || commits_ > 100'000) {
    return Refuse(absl::InvalidArgumentError("--commits is from 1 to 100000"));
  }
  ResultFile svg;
  if (const absl::Status opened = svg.Open(svg_); !opened.ok()) return Refuse(opened);
  const absl::StatusOr<std::unique_ptr<SqlClient>> client = connection_.Connect();
  if (!client.ok()) return Refuse(client.status());
  const absl::StatusOr<ServerIdentity> server = IdentifyServer(client->get());
  if (!server.ok()) return Refuse(server.status());
  if (server->product != "Isochron") {
    return Refuse(absl::InvalidArgumentError("commit-wait needs a node of Isochron, and " +
                                             server->address + " is " + server->product));
  }
  WatchForInterrupts();  // An interrupted measurement still restores the clocks.
  if (!json_) {
    absl::PrintF("%s\nMedians of %d commits, in milliseconds. The epsilons take turns.\n",
                 server->Line(), commits_);
    std::fflush(stdout);
  }
  const absl::StatusOr<CommitWaitResult> result =
      MeasureCommitWait(client->get(), {.epsilons = *epsilons, .commits = commits_});
  if (!result.ok()) return Refuse(result.status());
  if (!json_) PrintCommitWait(*result);
  if (json_) std::printf("%s\n", ToJson(result->lines, *server).c_str());
  const absl::Status drawn = svg.Write(DrawCommitWait(result->lines));
  return drawn.ok() ? kExitOk : Refuse(drawn);
}

}  // namespace

std::unique_ptr<Command> MakeCommitWaitCommand() { return std::make_unique<CommitWaitCommand>(); }

}  // namespace cli
