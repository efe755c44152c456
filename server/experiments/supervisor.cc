#include "server/experiments/supervisor.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/world/datagrams.h"

namespace server {

runtime::Task<absl::StatusOr<std::string>> AskSupervisor(runtime::World* world,
                                                         std::string sql_address,
                                                         std::string request) {
  constexpr runtime::Duration kTimeout = std::chrono::seconds(60);  // Allows for a node's start.
  const absl::Status absent = absl::FailedPreconditionError(
      "only a cluster of `isochron demo --processes --experiments` on this machine can kill and "
      "start its nodes");
  absl::string_view port = sql_address;
  if (!absl::ConsumePrefix(&port, "127.0.0.1:") && !absl::ConsumePrefix(&port, "localhost:"))
    co_return absent;
  const absl::StatusOr<std::string> reply = co_await world->datagrams().Exchange(
      absl::StrCat("127.0.0.1:", port), std::move(request), kTimeout);
  if (!reply.ok()) co_return absl::IsUnavailable(reply.status()) ? absent : reply.status();
  if (reply->starts_with('+')) co_return reply->substr(1);
  co_return reply->starts_with('-') ? absl::InvalidArgumentError(reply->substr(1)) : absent;
}

std::string EncodeSupervisorReply(const absl::StatusOr<std::string>& reply) {
  return reply.ok() ? "+" + *reply : absl::StrCat("-", reply.status().message());
}

}  // namespace server
