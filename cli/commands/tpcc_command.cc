// isochron tpcc: loads, runs and checks an order-entry workload derived from TPC-C.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "cli/client/postgres_connection.h"
#include "cli/client/server_identity.h"
#include "cli/client/sql_target.h"
#include "cli/common/command.h"
#include "cli/common/parse.h"
#include "cli/common/terminal.h"
#include "cli/connection_flags.h"
#include "runtime/base/json_text.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/real_world.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/types/error.h"
#include "workload/sql/tpcc/conditions.h"
#include "workload/sql/tpcc/mix.h"
#include "workload/sql/tpcc/population.h"

namespace cli {
namespace {

namespace tpcc = workload::tpcc;
using runtime::Duration;
using runtime::Task;

double InSeconds(Duration length) { return std::chrono::duration<double>(length).count(); }

class TpccCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* command = command_ = app->add_subcommand(
        "tpcc", "Run an order-entry workload derived from TPC-C, and check its tables");
    command->add_option("steps", steps_,
                        "Any of: load (replaces its own tables in the schema tpcc), run, check; by "
                        "default all. A word with a port is an address");
    command->add_option("--warehouses", size_.warehouses, "Number of warehouses to load")
        ->capture_default_str();
    command->add_option("--items", size_.items, "Number of items to load")->capture_default_str();
    command->add_option("--customers", size_.customers, "Customers to load in each district")
        ->capture_default_str();
    command->add_option("--shards", shards_,
                        "Interleave the tables in their warehouses, and split those into so many "
                        "shards; without it, the tables are plain");
    command->add_option("--homes", homes_, "The first and the last warehouse of the clients")
        ->expected(2);
    command->add_option("--clients", clients_, "Number of clients")->capture_default_str();
    command->add_option("--duration", duration_, "Length of the run")->capture_default_str();
    command
        ->add_option("--isolation", isolation_,
                     "serializable, repeatable-read or read-committed; without it, the server's"
                     " default")
        ->check(
            CLI::IsMember({"serializable", "repeatable-read", "read-committed"}).description(""));
    command->add_flag("--texts", texts_, "Send each statement as a text, and prepare none");
    command->add_flag("--json", json_, "Print the result as JSON");
    connection_.Describe(command);
    return command;
  }

  int Run() override;

 private:
  absl::Status CheckFlags() const;
  void WarnOfSkippedSteps() const;
  bool Wants(const char* step) const {
    return steps_.empty() || std::ranges::count(steps_, step) > 0;
  }
  Task<absl::Status> RunSteps(runtime::World* world, workload::SqlConnector* connector,
                              Duration length);
  Task<absl::Status> RunMix(workload::SqlConnector* connector, Duration length, uint64_t seed);
  // Prints progress every second, and stops the clients on an interrupt.
  Task<void> Watch(tpcc::Mix* mix) const;
  void Report(tpcc::MixFigures figures);
  void Say(const std::string& line) const;

  CLI::App* command_ = nullptr;
  ConnectionFlags connection_{{.words = ConnectionRules::Words::kNone, .workload = true}};
  std::vector<std::string> steps_;
  tpcc::Size size_;
  int64_t shards_ = 0;
  std::vector<int64_t> homes_;
  int clients_ = 4;
  std::string duration_ = "10s";
  std::string isolation_;
  bool texts_ = false;
  bool json_ = false;

  nlohmann::json result_;
  std::vector<std::string> evidence_;  // A message for each check that has failed.
};

absl::Status TpccCommand::CheckFlags() const {
  for (const std::string& step : steps_) {
    if (step == "load" || step == "run" || step == "check") continue;
    return absl::InvalidArgumentError("there is no step '" + step + "': it is load, run or check");
  }
  struct Bounded {
    const char* flag;
    int64_t value;
    int64_t most;
  };
  for (const auto& [flag, value, most] : {Bounded{"--warehouses", size_.warehouses, 100'000},
                                          {"--items", size_.items, 100'000},
                                          {"--customers", size_.customers, 3000},
                                          {"--clients", clients_, 1000}}) {
    if (value >= 1 && value <= most) continue;
    return absl::InvalidArgumentError(absl::StrFormat("%s is from 1 to %d", flag, most));
  }
  if (shards_ < 0 || shards_ > size_.warehouses)
    return absl::InvalidArgumentError("--shards is from 1 to the number of warehouses");
  return absl::OkStatus();
}

void TpccCommand::WarnOfSkippedSteps() const {
  if (!Wants("load"))
    WarnOfIdleFlags(*command_, {"--warehouses", "--items", "--customers", "--shards"},
                    "without the step load");
  if (!Wants("run"))
    WarnOfIdleFlags(*command_, {"--clients", "--homes", "--duration", "--isolation", "--texts"},
                    "without the step run");
}

int TpccCommand::Run() {
  connection_.TakeAddresses(&steps_);
  if (const absl::Status checked = CheckFlags(); !checked.ok()) return Refuse(checked);
  const absl::StatusOr<Duration> length = ParseDuration(duration_);
  if (!length.ok()) return Refuse(length.status());
  WarnOfSkippedSteps();
  ServerIdentity server;
  const absl::StatusOr<std::vector<SqlTarget>> targets = connection_.Reach(&server);
  if (!targets.ok()) return Refuse(targets.status());
  Say(server.Line());
  result_ = {{"server", server.address}, {"database", server.database}};
  const absl::StatusOr<std::vector<std::string>> addresses = ConnectionStrings(*targets);
  if (!addresses.ok()) return Refuse(addresses.status());
  real::RealWorldOptions options;
  options.loops = 1;
  options.log = real::LogDestination::kNowhere;
  const absl::StatusOr<std::unique_ptr<real::RealWorld>> world = real::RealWorld::Create(options);
  if (!world.ok()) return Refuse(world.status());
  PostgresConnector connector(world->get(), *addresses);
  const absl::Status done = (*world)->RunUntilDone(RunSteps(world->get(), &connector, *length));
  if (!done.ok()) return Refuse(done);

  for (const std::string& wrong : evidence_) Say("WRONG: " + wrong);
  result_["ok"] = evidence_.empty();
  result_["evidence"] = evidence_;
  if (json_) std::printf("%s\n", runtime::JsonText(result_, 2).c_str());
  return evidence_.empty() ? kExitOk : kExitFailed;
}

Task<absl::Status> TpccCommand::RunSteps(runtime::World* world, workload::SqlConnector* connector,
                                         Duration length) {
  if (Wants("load")) {
    Say("Loading the tables.");
    const runtime::MonotonicTime began = runtime::Now();
    CO_RETURN_IF_ERROR(co_await tpcc::Load(connector, size_, world->random().Next(), shards_));
    const double seconds = InSeconds(runtime::Now() - began);
    result_["load_seconds"] = seconds;
    Say(absl::StrFormat("The load took %.1f s.", seconds));
  }
  CO_ASSIGN_OR_RETURN(size_, co_await tpcc::LoadedSize(connector));
  result_["warehouses"] = size_.warehouses;
  if (Wants("run")) CO_RETURN_IF_ERROR(co_await RunMix(connector, length, world->random().Next()));
  if (!Wants("check")) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const std::vector<tpcc::Violation> violations,
                      co_await tpcc::CheckConditions(connector, size_));
  nlohmann::json& violated = result_["violated"] = nlohmann::json::array();
  for (const tpcc::Violation& violation : violations) {
    violated.push_back(violation.condition);
    evidence_.push_back(violation.evidence);
  }
  if (violations.empty()) Say("All consistency conditions hold.");
  co_return absl::OkStatus();
}

Task<absl::Status> TpccCommand::RunMix(workload::SqlConnector* connector, Duration length,
                                       uint64_t seed) {
  tpcc::MixOptions options{.size = size_, .clients = clients_, .texts = texts_};
  if (!homes_.empty()) {
    if (homes_[0] < 1 || homes_[0] > homes_[1] || homes_[1] > size_.warehouses) {
      co_return absl::InvalidArgumentError(absl::StrFormat(
          "--homes takes a first and a last warehouse, from 1 to %d", size_.warehouses));
    }
    options.first_home = homes_[0];
    options.last_home = homes_[1];
  }
  if (!isolation_.empty()) {
    // PostgreSQL accepts any setting with a dot in its name.
    options.settings = absl::StrFormat(
        "SET isochron.isolation_levels = on; SET default_transaction_isolation = '%s'",
        absl::StrReplaceAll(isolation_, {{"-", " "}}));
  }
  tpcc::Mix mix(connector, options, seed);
  WatchForInterrupts();
  runtime::TaskScope scope(runtime::Executor::Current());
  scope.Spawn(Watch(&mix));
  const absl::Status done = co_await mix.Run(length);
  co_await scope.Close();
  // The transactions violate no constraint of a consistent database.
  if (!done.ok()) {
    if (!absl::IsDataLoss(done) && !sql::ReportOf(done).sqlstate.starts_with("23")) co_return done;
    evidence_.emplace_back(done.message());
  }
  Report(mix.figures());
  co_return absl::OkStatus();
}

Task<void> TpccCommand::Watch(tpcc::Mix* mix) const {
  uint64_t before = 0;
  for (int tenth = 1; (co_await runtime::SleepFor(std::chrono::milliseconds(100))).ok(); ++tenth) {
    if (Interrupted()) mix->Stop();
    if (tenth % 10 != 0) continue;
    const uint64_t completed = mix->figures().completed();
    Say(absl::StrFormat("%4d s  %8s transactions  %6s/s  %s retries", tenth / 10,
                        FormatCount(completed), FormatCount(completed - before),
                        FormatCount(mix->figures().retries)));
    before = completed;
  }
}

void TpccCommand::Report(tpcc::MixFigures figures) {
  const double seconds = std::max(InSeconds(figures.elapsed), 1e-9);
  Say(absl::StrFormat("\n%-12s %10s %10s %10s", "transaction", "count", "median ms", "99 % ms"));
  for (size_t kind = 0; kind < tpcc::kShares.size(); ++kind) {
    std::vector<Duration>& times = figures.latencies[kind];
    std::ranges::sort(times);
    const auto within = [&times](size_t percent) {
      return times.empty() ? 0 : 1000 * InSeconds(times[(times.size() - 1) * percent / 100]);
    };
    const char* const name = tpcc::kShares[kind].name;
    result_["kinds"][name] = {
        {"count", times.size()}, {"p50_ms", within(50)}, {"p99_ms", within(99)}};
    Say(absl::StrFormat("%-12s %10s %10.1f %10.1f", name, FormatCount(times.size()), within(50),
                        within(99)));
  }
  const double rate = static_cast<double>(figures.completed()) / seconds;
  const double orders = 60 * static_cast<double>(figures.latencies.front().size()) / seconds;
  result_.update({{"transactions", figures.completed()},
                  {"transactions_per_second", rate},
                  {"new_orders_per_minute", orders},
                  {"rolled_back", figures.rolled_back},
                  {"retries", figures.retries},
                  {"unknown_outcomes", figures.unknown}});
  Say(absl::StrFormat(
      "\n%.0f transactions a second, %.0f new orders a minute, %s retries, %s unknown outcomes",
      rate, orders, FormatCount(figures.retries), FormatCount(figures.unknown)));
}

void TpccCommand::Say(const std::string& line) const {
  if (json_) return;
  std::printf("%s\n", line.c_str());
  std::fflush(stdout);
}

}  // namespace

std::unique_ptr<Command> MakeTpccCommand() { return std::make_unique<TpccCommand>(); }

}  // namespace cli
