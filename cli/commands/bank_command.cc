// isochron bank: moves money between accounts from many clients, and proves that none was lost.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/client/postgres_connection.h"
#include "cli/client/server_identity.h"
#include "cli/client/sql_target.h"
#include "cli/common/command.h"
#include "cli/common/parse.h"
#include "cli/common/printable.h"
#include "cli/common/terminal.h"
#include "cli/connection_flags.h"
#include "cli/result_file.h"
#include "runtime/base/json_text.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/real_world.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/clocks.h"
#include "workload/checker/history_format.h"
#include "workload/sql/sql_trouble.h"
#include "workload/sql/transactions/sql_bank.h"

namespace cli {
namespace {

using runtime::Duration;
using runtime::Task;
using namespace std::chrono_literals;

// How long the bank waits for an answer, and how long it retries one transfer.
constexpr Duration kPatience = 60s;
// The same after an interrupt, and for the questions about its table.
constexpr Duration kBriefPatience = 5s;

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

// `began` is the time at which the clients started.
std::string LatenciesAsCsv(const Transfers& transfers, runtime::Timestamp began) {
  const int64_t began_ms = began.nanoseconds() / 1'000'000;
  std::string text = "unix_ms,latency_us\n";
  for (const auto& done : transfers)
    absl::StrAppend(&text, began_ms + done.at_ms, ",", done.latency_us, "\n");
  return text;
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

// One run of the bank, with its progress lines and its reaction to an interrupt.
class BankRun {
 public:
  enum class Phase : uint8_t { kOpening, kWorking, kChecking };

  // The world, the connector and the bank outlive the run.
  BankRun(runtime::World* world, workload::SqlConnector* connector, workload::SqlBank* bank,
          bool quiet)
      : world_(*world), client_(connector, kBriefPatience), bank_(*bank), quiet_(quiet) {}

  // Returns DATA_LOSS if the books are wrong. Any other error means that there is no verdict.
  Task<absl::Status> Run(Duration length);

  Phase phase() const { return phase_; }
  runtime::Timestamp began() const { return began_; }
  // How long the clients have worked.
  double seconds() const { return std::chrono::duration<double>(worked_).count(); }

 private:
  Task<void> TakeSteps(Duration length);
  // Returns the OID of the accounts' table, or "" if there is no such table.
  Task<absl::StatusOr<std::string>> AskTableId();
  Task<void> Watch(runtime::TaskScope* steps);
  // The time since the last transfer was acknowledged.
  Duration Silence() const;
  void PrintProgress(int second);

  runtime::World& world_;
  workload::PatientClient client_;
  workload::SqlBank& bank_;
  const bool quiet_;
  Phase phase_ = Phase::kOpening;
  runtime::Timestamp began_;
  runtime::MonotonicTime working_since_;
  Duration worked_{};
  uint64_t shown_ = 0;  // The number of transfers at the last progress line.
  absl::Status done_;
  absl::Status given_up_;
};

Task<absl::Status> BankRun::Run(Duration length) {
  runtime::TaskScope steps(runtime::Executor::Current());
  runtime::TaskScope watcher(runtime::Executor::Current());
  steps.Spawn(TakeSteps(length));
  watcher.Spawn(Watch(&steps));
  co_await steps.Join();
  co_await watcher.Close();
  co_return given_up_.ok() || absl::IsDataLoss(done_) ? done_ : given_up_;
}

Task<void> BankRun::TakeSteps(Duration length) {
  done_ = co_await bank_.Open();
  if (!done_.ok()) co_return;
  const absl::StatusOr<std::string> opened = co_await AskTableId();
  began_ = world_.clocks().Realtime();
  working_since_ = runtime::Now();
  phase_ = Phase::kWorking;
  done_ = co_await bank_.Work(length);
  worked_ = runtime::Now() - working_since_;
  phase_ = Phase::kChecking;
  if (done_.ok()) done_ = co_await bank_.Close();
  if (done_.ok() || absl::IsUnavailable(done_) || !opened.ok()) co_return;
  const absl::StatusOr<std::string> now = co_await AskTableId();
  if (now.ok() && *now != *opened) {
    done_ = absl::AbortedError(
        "bank_accounts was dropped or replaced during the run, perhaps by another bank");
  }
}

Task<absl::StatusOr<std::string>> BankRun::AskTableId() {
  CO_ASSIGN_OR_RETURN(const std::vector<workload::SqlResult> found,
                      co_await client_.Run("SELECT to_regclass('bank_accounts')::oid"));
  co_return found.back().rows.at(0).at(0).value_or("");
}

Duration BankRun::Silence() const {
  const Transfers& done = bank_.figures().done;
  return runtime::Now() - working_since_ - (done.empty() ? 0 : done.back().at_ms) * 1ms;
}

Task<void> BankRun::Watch(runtime::TaskScope* steps) {
  const runtime::MonotonicTime late = runtime::Now() + kBriefPatience;
  bool said_late = false;
  for (int second = 1; (co_await runtime::SleepFor(100ms)).ok();) {
    if (Interrupted()) {
      bank_.Stop();
      if (phase_ == Phase::kOpening) {
        given_up_ = absl::CancelledError("the bank was interrupted before its first transfer");
      } else if (phase_ == Phase::kWorking && Silence() > kBriefPatience) {
        given_up_ = absl::UnavailableError("the bank was interrupted while it waited for answers");
      }
      if (!given_up_.ok()) co_return steps->Cancel();
    }
    if (!quiet_ && phase_ == Phase::kOpening && !said_late && runtime::Now() > late) {
      said_late = true;
      std::puts("The tables are not ready yet. If nodes are down, the bank waits about a minute.");
      std::fflush(stdout);
    }
    if (quiet_ || phase_ == Phase::kOpening || runtime::Now() < working_since_ + second * 1s)
      continue;
    if (second == 1)
      std::puts("  time   transfers  a second  99 % within   retries  reconnects  exact audits");
    second = static_cast<int>((runtime::Now() - working_since_) / 1s);
    PrintProgress(second++);
    std::fflush(stdout);
  }
}

void BankRun::PrintProgress(int second) {
  const workload::SqlBankFigures& figures = bank_.figures();
  Transfers latest(figures.done.begin() + static_cast<ptrdiff_t>(shown_), figures.done.end());
  shown_ = figures.transfers;
  if (latest.empty() && phase_ == Phase::kChecking) {
    absl::PrintF("%4d s  waiting for the final check\n", second);
  } else if (latest.empty()) {
    absl::PrintF("%4d s  no transfer was answered for %d s; the bank waits about a minute\n",
                 second, (Silence() + 500ms) / 1s);
  } else {
    absl::PrintF("%4d s %11s %9s %9.0f ms %9s %11s %13s\n", second, FormatCount(figures.transfers),
                 FormatCount(latest.size()), Quantile(&latest, 0.99), FormatCount(figures.retries),
                 FormatCount(figures.reconnects),
                 FormatCount(figures.audits + figures.stale_audits));
  }
}

// Adds to the error of an outage how many of the nodes are down.
absl::Status ExplainOutage(const absl::Status& error, const std::vector<std::string>& nodes) {
  const auto up = std::ranges::count_if(nodes, ServerAnswers);
  const auto all = std::ssize(nodes);
  if (up == all) return error;
  const std::string cause =
      all == 1 ? "the server is down"
               : absl::StrFormat("%s%d of %d nodes %s down",
                                 2 * up <= all ? "the cluster has no majority: " : "", all - up,
                                 all, all - up == 1 ? "is" : "are");
  return absl::UnavailableError(absl::StrCat(cause, "; ", error.message()));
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
    bank->footer(
        "It makes the tables bank_accounts and bank_transfers, and replaces only its own.\n"
        "The exit status is 1 if money was lost, and 3 if an outage prevented a verdict.");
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
  absl::StatusOr<std::vector<std::string>> FindNodes(real::RealWorld* world);
  void Print(const absl::Status& done, double seconds, workload::SqlBankFigures figures,
             int64_t total) const;

  BankFlags flags_;
  ServerIdentity server_;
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

absl::StatusOr<std::vector<std::string>> BankCommand::FindNodes(real::RealWorld* world) {
  ASSIGN_OR_RETURN(const std::vector<SqlTarget> targets, connection_.Reach(&server_));
  if (!flags_.json) absl::PrintF("%s\n", server_.Line());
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
  ResultFile file;
  ResultFile latencies;
  absl::Status files = file.Open(flags_.history);
  files.Update(latencies.Open(flags_.latencies));
  if (!files.ok()) return Refuse(files);
  const absl::StatusOr<std::unique_ptr<real::RealWorld>> world =
      real::RealWorld::Create(WorldOptions());
  if (!world.ok()) return Refuse(world.status());
  const absl::StatusOr<std::vector<std::string>> addresses = FindNodes(world->get());
  if (!addresses.ok()) return Refuse(addresses.status());
  std::fflush(stdout);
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
  BankRun run(world->get(), &connector, &bank, flags_.json);
  absl::Status done = (*world)->RunUntilDone(run.Run(*length));
  if (absl::IsUnavailable(done)) done = ExplainOutage(done, *addresses);
  if (run.phase() == BankRun::Phase::kOpening) return Refuse(done);
  if (file.is_open())
    files = file.Write(checker::WriteHistory(history.Take(), checker::HistoryFormat::kEdn));
  if (latencies.is_open())
    files.Update(latencies.Write(LatenciesAsCsv(bank.figures().done, run.began())));
  Print(done, std::max(run.seconds(), 1e-9), bank.figures(), bank.total());
  const int written = files.ok() ? kExitOk : Refuse(files);
  if (done.ok()) return written;
  return absl::IsDataLoss(done) ? kExitFailed : kExitNoVerdict;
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
        {"server", server_.address},
        {"database", server_.database},
        {"ok", done.ok()},
        {"wrong", absl::IsDataLoss(done)},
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
  if (absl::IsDataLoss(done)) {
    absl::PrintF("\nWRONG: %s\n", Printable(done.message()));
    return;
  }
  if (!done.ok()) {
    absl::PrintF("\nNo verdict: %s\nNo audit found a wrong total, but the ledger is unchecked.\n",
                 Printable(done.message()));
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
