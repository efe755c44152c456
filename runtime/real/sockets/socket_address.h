// SocketAddress: a sockaddr, and functions that parse one from text.
#ifndef RUNTIME_REAL_SOCKETS_SOCKET_ADDRESS_H_
#define RUNTIME_REAL_SOCKETS_SOCKET_ADDRESS_H_

#include <sys/socket.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "runtime/world/blocking.h"

namespace real {

struct SocketAddress {
  sockaddr_storage storage{};
  socklen_t length = 0;

  const sockaddr* pointer() const { return reinterpret_cast<const sockaddr*>(&storage); }
};

// Converts a Unix socket path. Returns INVALID_ARGUMENT if the path is too long.
absl::StatusOr<SocketAddress> UnixAddress(const std::string& path);

// Parses "127.0.0.1:323" or "[::1]:323". Otherwise returns INVALID_ARGUMENT with the expected form.
absl::StatusOr<SocketAddress> NumericInternetAddress(const std::string& text);

// The parts of "host:port". The host may be a name; an IPv6 address is written in brackets.
struct HostAndPort {
  std::string host;
  int port = 0;
};
absl::StatusOr<HostAndPort> ParseHostAndPort(const std::string& text);

// Resolves "host:port" to addresses in order of preference. DNS runs through `blocking`. Returns
// INVALID_ARGUMENT for malformed text and NOT_FOUND for an unknown host.
runtime::Task<absl::StatusOr<std::vector<SocketAddress>>> LookUp(runtime::Blocking* blocking,
                                                                 std::string text);

}  // namespace real

#endif  // RUNTIME_REAL_SOCKETS_SOCKET_ADDRESS_H_
