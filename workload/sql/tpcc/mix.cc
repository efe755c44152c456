#include "workload/sql/tpcc/mix.h"

#include <chrono>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "workload/sql/sql_trouble.h"
#include "workload/sql/tpcc/terminal.h"

namespace workload::tpcc {

using runtime::Task;

uint64_t MixFigures::completed() const {
  uint64_t count = 0;
  for (const auto& kind : latencies) count += kind.size();
  return count;
}

Task<absl::Status> Mix::Run(runtime::Duration length) {
  CO_ASSIGN_OR_RETURN(const auto before, co_await CountRows());
  std::vector<Task<absl::Status>> clients;
  const int64_t first = options_.first_home;
  const int64_t homes = options_.last_home.value_or(options_.size.warehouses) - first + 1;
  for (int client = 0; client < options_.clients; ++client) {
    CO_ASSIGN_OR_RETURN(std::unique_ptr<SqlConnection> connection, co_await Connect());
    clients.push_back(RunClient(std::move(connection), first + client % homes));
  }
  const runtime::MonotonicTime began = runtime::Now();
  end_ = began + length;
  const std::vector<absl::Status> results = co_await runtime::WhenAll(std::move(clients));
  figures_.elapsed = runtime::Now() - began;
  for (const absl::Status& result : results) CO_RETURN_IF_ERROR(result);

  CO_ASSIGN_OR_RETURN(const auto after, co_await CountRows());
  for (const Kind kind : {Kind::kNewOrder, Kind::kPayment}) {
    const auto i = static_cast<size_t>(kind);
    const uint64_t acknowledged =
        figures_.latencies[i].size() - (kind == Kind::kNewOrder ? figures_.rolled_back : 0);
    if (after[i] >= before[i] + acknowledged) continue;
    co_return absl::DataLossError(absl::StrFormat(
        "%d transactions of the kind %s were acknowledged, but their count went from %d to %d",
        acknowledged, kShares[i].name, before[i], after[i]));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::array<uint64_t, 2>>> Mix::CountRows() {
  PatientClient client(&connector_, std::chrono::minutes(1));
  CO_ASSIGN_OR_RETURN(
      const std::vector<SqlResult> results,
      co_await client.Run(
          "SELECT (SELECT count(*) FROM tpcc.orders), (SELECT count(*) FROM tpcc.history)"));
  std::array<uint64_t, 2> counts = {};
  for (size_t i = 0; i < counts.size(); ++i) {
    if (absl::SimpleAtoi(results.front().rows.front()[i].value_or(""), &counts[i])) continue;
    co_return absl::DataLossError("a count of rows is not a number");
  }
  co_return counts;
}

Task<absl::StatusOr<std::unique_ptr<SqlConnection>>> Mix::Connect() {
  CO_ASSIGN_OR_RETURN(std::unique_ptr<SqlConnection> connection, co_await connector_.Connect());
  if (!options_.settings.empty()) {
    CO_RETURN_IF_ERROR((co_await connection->Run(options_.settings)).status());
  }
  co_return connection;
}

Task<absl::Status> Mix::RunClient(std::unique_ptr<SqlConnection> connection, int64_t warehouse) {
  while (runtime::Now() < end_) {
    if (connection == nullptr) {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::chrono::milliseconds(20)));
      connection = (co_await Connect()).value_or(nullptr);
      continue;
    }
    const absl::Status done = co_await Transact(connection.get(), warehouse);
    if (done.ok()) continue;
    if (!IsBroken(done) && !IsPassing(done)) {
      Stop();
      co_return done;
    }
    ++figures_.unknown;
    connection.reset();
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Mix::Transact(SqlConnection* connection, int64_t warehouse) {
  size_t kind = 0;
  for (int64_t drawn = random_.Uniform(1, 100); drawn > kShares[kind].percent; ++kind) {
    drawn -= kShares[kind].percent;
  }
  const uint64_t seed = random_.Next();
  const runtime::MonotonicTime began = runtime::Now();
  while (runtime::Now() < end_) {
    Terminal terminal(connection, options_.size, warehouse, seed, options_.texts);
    const absl::StatusOr<bool> committed = co_await terminal.Run(static_cast<Kind>(kind));
    if (committed.ok()) {
      if (!*committed) ++figures_.rolled_back;
      figures_.latencies[kind].push_back(runtime::Now() - began);
      break;
    }
    if (!IsConflict(committed.status())) co_return committed.status();
    ++figures_.retries;
    CO_RETURN_IF_ERROR((co_await connection->Run("ROLLBACK")).status());
  }
  co_return absl::OkStatus();
}

}  // namespace workload::tpcc
