#include "server/closed_front.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "cluster/calls.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "server/http/node_pages.h"
#include "sql/engine/types/error.h"
#include "sql/engine/wire/client_channel.h"
#include "sql/engine/wire/startup.h"

namespace server {

using runtime::Task;

namespace {

constexpr runtime::Duration kTurnAwayMax = std::chrono::seconds(60);
constexpr runtime::Duration kPauseAfterFailedAccept = std::chrono::milliseconds(100);
constexpr size_t kStartupBytesMax = 65535;

Task<absl::StatusOr<cluster::wire::JoinReply>> RefuseJoin(std::string reason) {
  co_return absl::FailedPreconditionError(reason);
}

}  // namespace

ClosedFront::ClosedFront(runtime::World* world, std::string reason, runtime::StreamListener* sql,
                         runtime::StreamListener* http, HttpServerOptions http_options)
    : reason_(std::move(reason)), http_(http_options), scope_(runtime::Executor::Current()) {
  AddNodePages(&http_, {.metrics = &world->metrics(),
                        .ready = [this] { return absl::UnavailableError(reason_); },
                        .status = [this] { return StatusPage(); }});
  if (http != nullptr) http_.Serve(http);
  if (sql != nullptr) scope_.Spawn(AcceptClients(sql));
  joins_ = runtime::Serve<cluster::wire::JoinRequest, cluster::wire::JoinReply>(
      &world->network(), cluster::kJoin, &runtime::Executor::Current(),
      [this](runtime::NodeId, const cluster::wire::JoinRequest&) { return RefuseJoin(reason_); });
}

Task<void> ClosedFront::Close() {
  joins_ = {};
  co_await scope_.Close();
  co_await http_.Close();
}

Task<void> ClosedFront::AcceptClients(runtime::StreamListener* listener) {
  while (true) {
    absl::StatusOr<std::unique_ptr<runtime::ByteStream>> stream = co_await listener->Accept();
    if (scope_.closed()) co_return;
    if (stream.ok()) {
      scope_.Spawn(runtime::WithTimeout(kTurnAwayMax, TurnAway(*std::move(stream))));
    } else if (!(co_await runtime::SleepFor(kPauseAfterFailedAccept)).ok()) {
      co_return;
    }
  }
}

Task<void> ClosedFront::TurnAway(std::unique_ptr<runtime::ByteStream> stream) {
  sql::wire::ClientChannel channel(stream.get(), co_await runtime::CurrentCancelScope(),
                                   kStartupBytesMax);
  if (!(co_await sql::wire::ReceiveStartup(&channel)).ok()) co_return;
  channel.out().Report(sql::wire::Severity::kFatal,
                       sql::ReportOf(sql::SqlError(sql::sqlstate::kCannotConnectNow, reason_)),
                       /*text=*/{});
  (co_await channel.Flush()).IgnoreError();
}

Task<std::string> ClosedFront::StatusPage() {
  const nlohmann::ordered_json status = {{"ready", false}, {"reason", reason_}};
  co_return status.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

}  // namespace server
