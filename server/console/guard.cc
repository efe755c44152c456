#include "server/console/guard.h"

#include <algorithm>
#include <array>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace server {
namespace {

std::string WithoutPort(const std::string& address) {
  return absl::AsciiStrToLower(address.ends_with(']') ? address
                                                      : address.substr(0, address.rfind(':')));
}

// A numeric address is always accepted, because no foreign site can point it at this node.
bool NamesThisNode(const std::string& host, const cluster::NodeRecord& self) {
  if (host.empty()) return false;
  return host.starts_with('[') || host.find_first_not_of("0123456789.") == std::string::npos ||
         host == "localhost" || host == WithoutPort(self.http_address);
}

bool IsSameOrigin(const HttpRequest& request) {
  const std::string origin = request.Header("origin");
  const std::string host = request.Header("host");
  return origin.empty() || origin == "http://" + host || origin == "https://" + host;
}

// A `trust` rule covers only clients that could reach the SQL port as well. It covers neither the
// users of a proxy, nor a network on which only HTTP is served.
bool ReachesSqlPort(const HttpRequest& request, const cluster::NodeRecord& self) {
  constexpr std::array kProxyHeaders = {"forwarded", "via", "x-forwarded-for", "x-real-ip"};
  const auto present = [&request](const char* name) { return request.headers.contains(name); };
  if (self.sql_address.empty() || std::ranges::any_of(kProxyHeaders, present)) return false;
  return request.client->local() || WithoutPort(self.sql_address) == WithoutPort(self.http_address);
}

}  // namespace

absl::StatusOr<ConsoleAccess> CheckConsoleAccess(const HttpRequest& request,
                                                 const sql::wire::AccessRules& rules,
                                                 const cluster::NodeRecord& self) {
  if (!request.Header("content-type").starts_with("application/json") || !IsSameOrigin(request)) {
    return absl::PermissionDeniedError("The console accepts only JSON from its own page.");
  }
  const runtime::ByteStream& client = *request.client;
  const sql::wire::AccessRule* const rule = rules.Find(client);
  if (rule == nullptr) return absl::PermissionDeniedError("No --allow rule admits your address.");
  const bool password = rule->password || !ReachesSqlPort(request, self);
  if (!client.tls() && (rule->tls || (password && !client.local()))) {
    return absl::PermissionDeniedError(
        "From your address the console needs HTTPS. Start the node with --certificate and --key.");
  }
  if (password) return ConsoleAccess::kWithPassword;
  if (!NamesThisNode(WithoutPort(request.Header("host")), self)) {
    return absl::PermissionDeniedError(
        absl::StrCat("Open the console as ", self.http_address, ", not under another host name."));
  }
  return ConsoleAccess::kTrusted;
}

}  // namespace server
