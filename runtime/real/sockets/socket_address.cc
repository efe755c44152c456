#include "runtime/real/sockets/socket_address.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/un.h>

#include <cstddef>
#include <cstring>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"

namespace real {
namespace {

absl::StatusOr<std::vector<SocketAddress>> AskResolver(const HostAndPort& wanted) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  const int error =
      getaddrinfo(wanted.host.c_str(), absl::StrCat(wanted.port).c_str(), &hints, &first);
  if (error != 0) {
    return absl::NotFoundError(
        absl::StrCat("no host \"", wanted.host, "\" is known (", gai_strerror(error), ")"));
  }
  std::vector<SocketAddress> found;
  for (const addrinfo* one = first; one != nullptr; one = one->ai_next) {
    SocketAddress& address = found.emplace_back();
    std::memcpy(&address.storage, one->ai_addr, one->ai_addrlen);
    address.length = one->ai_addrlen;
  }
  freeaddrinfo(first);
  return found;
}

}  // namespace

absl::StatusOr<SocketAddress> UnixAddress(const std::string& path) {
  SocketAddress address;
  auto* local = reinterpret_cast<sockaddr_un*>(&address.storage);
  if (path.size() >= sizeof(local->sun_path)) {
    return absl::InvalidArgumentError(absl::StrCat(path, ": too long for a socket's path (",
                                                   sizeof(local->sun_path) - 1,
                                                   " bytes are allowed)"));
  }
  local->sun_family = AF_UNIX;
  std::memcpy(local->sun_path, path.data(), path.size());
  address.length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size() + 1);
  return address;
}

absl::StatusOr<HostAndPort> ParseHostAndPort(const std::string& text) {
  const size_t colon = text.rfind(':');
  HostAndPort parsed;
  if (colon != std::string::npos && colon > 0) {
    parsed.host = text.substr(0, colon);
    const bool bracketed = parsed.host.front() == '[' && parsed.host.back() == ']';
    if (bracketed) parsed.host = parsed.host.substr(1, parsed.host.size() - 2);
    const bool plain = bracketed || parsed.host.find(':') == std::string::npos;
    if (plain && !parsed.host.empty() && absl::SimpleAtoi(text.substr(colon + 1), &parsed.port) &&
        parsed.port >= 0 && parsed.port <= 65535) {
      return parsed;
    }
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "\"", text, "\" is not an address: write host:port, as in 127.0.0.1:4000 or [::1]:4000"));
}

absl::StatusOr<SocketAddress> NumericInternetAddress(const std::string& text) {
  ASSIGN_OR_RETURN(const HostAndPort parsed, ParseHostAndPort(text));
  SocketAddress address;
  auto* four = reinterpret_cast<sockaddr_in*>(&address.storage);
  auto* six = reinterpret_cast<sockaddr_in6*>(&address.storage);
  if (inet_pton(AF_INET, parsed.host.c_str(), &four->sin_addr) == 1) {
    four->sin_family = AF_INET;
    four->sin_port = htons(static_cast<uint16_t>(parsed.port));
    address.length = sizeof(*four);
  } else if (inet_pton(AF_INET6, parsed.host.c_str(), &six->sin6_addr) == 1) {
    six->sin6_family = AF_INET6;
    six->sin6_port = htons(static_cast<uint16_t>(parsed.port));
    address.length = sizeof(*six);
  } else {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", text, "\" is not a numeric address such as 127.0.0.1:323 or [::1]:323"));
  }
  return address;
}

runtime::Task<absl::StatusOr<std::vector<SocketAddress>>> LookUp(runtime::Blocking* blocking,
                                                                 std::string text) {
  CO_ASSIGN_OR_RETURN(HostAndPort parsed, ParseHostAndPort(text));
  if (absl::StatusOr<SocketAddress> numeric = NumericInternetAddress(text); numeric.ok()) {
    co_return std::vector<SocketAddress>{*numeric};
  }
  co_return co_await runtime::RunBlocking(
      blocking, [wanted = std::move(parsed)] { return AskResolver(wanted); });
}

}  // namespace real
