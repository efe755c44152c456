#include "cli/paper/client_load.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/client/postgres_connection.h"
#include "cli/common/terminal.h"
#include "cli/paper/step.h"
#include "cli/plot/samples.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "server/real_node.h"

namespace cli {
namespace {

using runtime::Task;

constexpr runtime::Duration kLoadRequestMax = std::chrono::seconds(30);

using LoadConnections = std::vector<std::unique_ptr<workload::SqlConnection>>;

// The warm-up or the measured part of a load.
class LoadPhase {
 public:
  LoadPhase(ClientLoad load, const LoadConnections* connections)
      : load_(std::move(load)), connections_(*connections) {}

  Task<absl::StatusOr<std::vector<ClientLoad::Answer>>> Run() {
    std::vector<Task<bool>> clients;
    clients.reserve(load_.clients);
    for (size_t i = 0; i < load_.clients; ++i) clients.push_back(RunClient(i));
    co_await runtime::WhenAll(std::move(clients));
    CO_RETURN_IF_ERROR(error_);
    co_return std::move(answers_);
  }

 private:
  Task<bool> RunClient(size_t first) {
    size_t at = first;
    while (error_.ok() && next_ < load_.count && runtime::Now() - begin_ < load_.length) {
      const size_t number = next_++;
      const absl::Status sent =
          co_await runtime::WithTimeout(kLoadRequestMax, Send(connections_[at].get(), number));
      if (!sent.ok()) error_.Update(InStep(absl::StrCat("request ", number + 1), sent));
      at = at + load_.clients < connections_.size() ? at + load_.clients : first;
    }
    co_return error_.ok();
  }

  Task<absl::Status> Send(workload::SqlConnection* connection, size_t number) {
    if (Interrupted()) co_return absl::CancelledError("the measurement was interrupted");
    const runtime::MonotonicTime due = begin_ + static_cast<int64_t>(number) * load_.interval;
    if (due > runtime::Now()) CO_RETURN_IF_ERROR(co_await runtime::SleepUntil(due));
    if (load_.event && number == load_.event_at) load_.event();
    ClientLoad::Request request = load_.request(number);
    const runtime::MonotonicTime sent = runtime::Now();
    CO_ASSIGN_OR_RETURN(
        const workload::SqlResult result,
        co_await connection->RunPrepared(request.statement, std::move(request.parameters)));
    const runtime::MonotonicTime now = runtime::Now();
    answers_.push_back({number, InMilliseconds(now - begin_) / 1000, InMilliseconds(now - sent)});
    const size_t rows = std::max(result.rows.size(), result.changed);
    if (rows == request.rows) co_return absl::OkStatus();
    co_return absl::InternalError(
        absl::StrCat(request.statement, " found ", rows, " rows instead of ", request.rows));
  }

  const ClientLoad load_;
  const LoadConnections& connections_;
  const runtime::MonotonicTime begin_ = runtime::Now();
  size_t next_ = 0;
  absl::Status error_;
  std::vector<ClientLoad::Answer> answers_;
};

Task<absl::StatusOr<std::vector<ClientLoad::Answer>>> ConnectAndRunLoad(runtime::World* world,
                                                                        ClientLoad load) {
  PostgresConnector connector(world, load.addresses);
  LoadConnections connections(std::max(load.clients, load.addresses.size()));
  for (std::unique_ptr<workload::SqlConnection>& connection : connections) {
    auto connected = co_await connector.Connect();
    CO_ASSIGN_OR_RETURN(connection, InStep("connecting", std::move(connected)));
    if (load.setup.empty()) continue;
    const auto set_up = co_await runtime::WithTimeout(kLoadRequestMax, connection->Run(load.setup));
    CO_RETURN_IF_ERROR(InStep(load.setup, set_up.status()));
  }
  LoadPhase warm_up({.addresses = {},
                     .clients = connections.size(),
                     .request = load.request,
                     .count = load.warm_up},
                    &connections);
  const auto warmed = co_await warm_up.Run();
  CO_RETURN_IF_ERROR(InStep("warming up", warmed.status()));
  LoadPhase measured(std::move(load), &connections);
  co_return co_await measured.Run();
}

}  // namespace

absl::StatusOr<std::vector<ClientLoad::Answer>> RunClientLoad(const ClientLoad& load) {
  ASSIGN_OR_RETURN(const std::unique_ptr<real::RealWorld> world, server::MakeNobody({}));
  return world->RunUntilDone(ConnectAndRunLoad(world.get(), load));
}

}  // namespace cli
