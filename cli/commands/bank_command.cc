// isochron bank: moves money between accounts from many clients, and proves that none was lost.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/client/postgres_connection.h"
#include "cli/client/sql_target.h"
#include "cli/command.h"
#include "cli/connection_flags.h"
#include "cli/parse.h"
#include "cli/terminal/terminal.h"
#include "runtime/clocks.h"
#include "runtime/json_text.h"
#include "runtime/real/real_world.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/task_scope.h"
#include "workload/checker/history_format.h"
#include "workload/sql_bank.h"

namespace cli {
namespace {

using runtime::Duration;
using runtime::Task;
using namespace std::chrono_literals;

// How long the bank waits for an answer, and how long it retries one transfer.
constexpr Duration kPatience = 60s;

struct BankFlags {
  std::string duration = "10s";
  int clients = 8;
  int auditors = 2;
  int accounts = 1000;
  int shards = 6;
  std::string history;
  std::string latencies;
  bool no_discovery = false;
  bool json = false;
};

using Transfers = std::vector<workload::SqlBankFigures::Done>;

// Returns the given quantile of the transfer latencies, in milliseconds.
double Quantile(Transfers* transfers, double share) {
  if (transfers->empty()) return 0;
  const auto place = static_cast<ptrdiff_t>(share * static_cast<double>(transfers->size() - 1));
  std::ranges::nth_element(*transfers, transfers->begin() + place, {},
                           &workload::SqlBankFigures::Done::latency_us);
  return (*transfers)[static_cast<size_t>(place)].latency_us / 1000.0;
}

// Writes the latencies as CSV. `began` is the time at which the clients started.
void WriteLatencies(const Transfers& transfers, runtime::Timestamp began, std::ostream* out) {
  const int64_t began_ms = began.nanoseconds() / 1'000'000;
  *out << "unix_ms,latency_us\n";
  for (const auto& done : transfers) {
    *out << began_ms + done.at_ms << ',' << done.latency_us << '\n';
  }
}

Task<runtime::Random> NewRandom(runtime::World* world) { co_return world->random().Fork(); }

// Returns connection strings for the nodes in the cluster of `node` that accept a connection.
// Returns only that of `node` if the cluster does not list it, as for a proxy or for PostgreSQL.
Task<std::vector<std::string>> DiscoverNodes(runtime::World* world, ConnectionOptions node) {
  std::vector<std::string> found = {TextOfOptions(node)};
  PostgresConnector first(world, found, kPatience);
  const auto connection = co_await first.Connect();
  if (!connection.ok()) co_return found;
  const auto results =
      co_await (*connection)
          ->Run("SELECT sql_address FROM isochron.nodes WHERE sql_address <> '' ORDER BY node");
  if (!results.ok()) co_return found;
  std::vector<ConnectionOptions> others;
  for (const auto& row : results->front().rows) {
    auto place = OptionsOfTarget({.address = row.front().value_or("")});
    if (!place.ok()) continue;
    ConnectionOptions& other = others.emplace_back(node);
    for (const char* const part : {"host", "port"}) other[part] = (*place)[part];
  }
  if (std::erase(others, node) == 0) co_return found;
  for (const ConnectionOptions& other : others) {
    PostgresConnector probe(world, {TextOfOptions(other)});
    if ((co_await probe.Connect()).ok()) found.push_back(TextOfOptions(other));
  }
  co_return found;
}

// Prints progress every second, and stops the workload on an interrupt.
Task<void> Report(workload::SqlBank* bank, bool quiet) {
  uint64_t before = 0;
  for (int tenth = 1;; ++tenth) {
    if (!(co_await runtime::SleepFor(100ms)).ok()) co_return;
    if (Interrupted()) bank->Stop();
    if (quiet || tenth % 10 != 0) continue;
    const workload::SqlBankFigures& figures = bank->figures();
    Transfers latest(figures.done.begin() + static_cast<ptrdiff_t>(before), figures.done.end());
    std::printf(
        "%4d s  %8s transfers  %6s/s  99 %% within %.0f ms  %s retries  %s reconnects  "
        "%s audits, all exact\n",
        tenth / 10, FormatCount(figures.transfers).c_str(), FormatCount(latest.size()).c_str(),
        Quantile(&latest, 0.99), FormatCount(figures.retries).c_str(),
        FormatCount(figures.reconnects).c_str(),
        FormatCount(figures.audits + figures.stale_audits).c_str());
    std::fflush(stdout);
    before = figures.transfers;
  }
}

Task<absl::Status> Run(workload::SqlBank* bank, Duration length, bool quiet,
                       runtime::Clocks* clocks, runtime::Timestamp* began) {
  CO_RETURN_IF_ERROR(co_await bank->Open());
  *began = clocks->Realtime();
  runtime::TaskScope scope(runtime::Executor::Current());
  scope.Spawn(Report(bank, quiet));
  absl::Status done = co_await bank->Work(length);
  if (done.ok()) done = co_await bank->Close();
  co_await scope.Close();
  co_return done;
}

real::RealWorldOptions WorldOptions() {
  real::RealWorldOptions options;
  options.loops = 1;
  options.log = real::LogDestination::kNowhere;
  return options;
}

class BankCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* bank =
        app->add_subcommand("bank", "Move money from many clients and prove that none was lost");
    bank->add_flag("--no-discovery", flags_.no_discovery,
                   "With one address, do not use the cluster's other nodes");
    bank->add_option("--clients", flags_.clients, "Number of clients that make transfers")
        ->capture_default_str();
    bank->add_option("--auditors", flags_.auditors,
                     "Number of clients that check the total, now and in the past")
        ->capture_default_str();
    bank->add_option("--accounts", flags_.accounts, "Number of accounts")->capture_default_str();
    bank->add_option("--shards", flags_.shards, "Initial number of shards of the accounts")
        ->capture_default_str();
    bank->add_option("--duration", flags_.duration, "Length of the run")->capture_default_str();
    bank->add_option("--history", flags_.history,
                     "Write the history to this file, for isochron check");
    bank->add_option("--latencies", flags_.latencies,
                     "Write when each transfer ended and how long it took to this file, as CSV");
    bank->add_flag("--json", flags_.json, "Print the result as JSON");
    connection_.Describe(bank);
    return bank;
  }

  int Run() override;

 private:
  absl::Status Check() const;
  // Fails at once if no node answers. The bank is patient only after that.
  absl::StatusOr<std::vector<std::string>> FindNodes(real::RealWorld* world) const;
  void Print(const absl::Status& done, double seconds, workload::SqlBankFigures figures,
             int64_t total) const;

  BankFlags flags_;
  ConnectionFlags connection_{{.words = ConnectionRules::Words::kSeveral, .workload = true}};
};

absl::Status BankCommand::Check() const {
  if (flags_.clients < 1 || flags_.clients > 1000) {
    return absl::InvalidArgumentError("--clients is from 1 to 1000");
  }
  if (flags_.auditors < 0 || flags_.auditors > 100) {
    return absl::InvalidArgumentError("--auditors is from 0 to 100");
  }
  if (flags_.accounts < 2 || flags_.accounts > 10'000'000) {
    return absl::InvalidArgumentError("--accounts is from 2 to 10000000");
  }
  if (flags_.shards < 1 || flags_.shards > 1000) {
    return absl::InvalidArgumentError("--shards is from 1 to 1000");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> BankCommand::FindNodes(real::RealWorld* world) const {
  ASSIGN_OR_RETURN(const std::vector<SqlTarget> targets, connection_.Reach());
  if (targets.size() > 1 || flags_.no_discovery || IsConnectionString(targets.front().address))
    return ConnectionStrings(targets);
  ASSIGN_OR_RETURN(const ConnectionOptions node, OptionsOfTarget(targets.front()));
  std::vector<std::string> nodes = world->RunUntilDone(DiscoverNodes(world, node));
  if (nodes.size() > 1 && !flags_.json) absl::PrintF("Using %d nodes.\n", nodes.size());
  return nodes;
}

int BankCommand::Run() {
  if (const absl::Status checked = Check(); !checked.ok()) return Refuse(checked);
  const absl::StatusOr<Duration> length = ParseDuration(flags_.duration);
  if (!length.ok()) return Refuse(length.status());
  std::ofstream file;
  std::ofstream latencies;
  for (const auto& [name, out] :
       {std::pair(&flags_.history, &file), {&flags_.latencies, &latencies}}) {
    if (name->empty()) continue;
    out->open(*name);
    if (!*out) return Refuse(absl::InvalidArgumentError(absl::StrCat("cannot write ", *name)));
  }
  const absl::StatusOr<std::unique_ptr<real::RealWorld>> world =
      real::RealWorld::Create(WorldOptions());
  if (!world.ok()) return Refuse(world.status());
  const absl::StatusOr<std::vector<std::string>> addresses = FindNodes(world->get());
  if (!addresses.ok()) return Refuse(addresses.status());
  WatchForInterrupts();
  PostgresConnector connector(world->get(), *addresses, kPatience);
  checker::HistoryRecorder history;
  workload::SqlBank bank((*world)->RunUntilDone(NewRandom(world->get())), &connector,
                         {.accounts = flags_.accounts,
                          .clients = flags_.clients,
                          .auditors = flags_.auditors,
                          .shards = flags_.shards,
                          .patience = kPatience,
                          .history = file.is_open() ? &history : nullptr});
  runtime::Timestamp began;
  const absl::Status done =
      (*world)->RunUntilDone(cli::Run(&bank, *length, flags_.json, &(*world)->clocks(), &began));
  if (file.is_open() && bank.figures().transfers > 0) {
    file << checker::WriteHistory(history.Take(), checker::HistoryFormat::kEdn);
  }
  if (latencies.is_open()) WriteLatencies(bank.figures().done, began, &latencies);
  if (bank.figures().transfers == 0 && !done.ok() && !absl::IsDataLoss(done)) return Refuse(done);
  Print(done, static_cast<double>(length->count()) / 1e9, bank.figures(), bank.total());
  return done.ok() ? kExitOk : kExitFailed;
}

void BankCommand::Print(const absl::Status& done, double seconds, workload::SqlBankFigures figures,
                        int64_t total) const {
  const double median = Quantile(&figures.done, 0.5);
  const double p99 = Quantile(&figures.done, 0.99);
  const double most = Quantile(&figures.done, 1);
  if (flags_.json) {
    const nlohmann::json result = {
        {"transfers", figures.transfers},
        {"transfers_per_second", static_cast<double>(figures.transfers) / seconds},
        {"retries", figures.retries},
        {"reconnects", figures.reconnects},
        {"found_done", figures.found_done},
        {"audits", figures.audits},
        {"stale_audits", figures.stale_audits},
        {"latency_ms", {{"p50", median}, {"p99", p99}, {"max", most}}},
        {"total", total},
        {"ok", done.ok()},
        {"evidence", std::string(done.message())}};
    std::printf("%s\n", runtime::JsonText(result, 2).c_str());
    return;
  }
  std::printf(
      "\n%s transfers (%s a second), %s retries, %s broken connections\n",
      FormatCount(figures.transfers).c_str(),
      FormatCount(static_cast<uint64_t>(static_cast<double>(figures.transfers) / seconds)).c_str(),
      FormatCount(figures.retries).c_str(), FormatCount(figures.reconnects).c_str());
  std::printf("latency: median %.1f ms, 99 %% within %.1f ms, the longest %.1f ms\n", median, p99,
              most);
  if (!done.ok()) {
    std::printf("\nWRONG: %s\n", std::string(done.message()).c_str());
    return;
  }
  std::printf(
      "%s snapshots of all accounts, %s of them of the past: each had exactly %s.\n"
      "Each balance is what the ledger says, and every acknowledged transfer is in it, once.\n",
      FormatCount(figures.audits + figures.stale_audits).c_str(),
      FormatCount(figures.stale_audits).c_str(), FormatCount(static_cast<uint64_t>(total)).c_str());
}

}  // namespace

std::unique_ptr<Command> MakeBankCommand() { return std::make_unique<BankCommand>(); }

}  // namespace cli
