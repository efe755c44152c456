#include "runtime/real/sockets/socket_listener.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/sockets/listen_address.h"
#include "runtime/real/threads/loop.h"

namespace real {
namespace {

using runtime::Task;

absl::StatusOr<int> PortOf(const FileDescriptor& socket) {
  sockaddr_storage address{};
  socklen_t length = sizeof(address);
  if (getsockname(socket.number(), reinterpret_cast<sockaddr*>(&address), &length) != 0) {
    return absl::UnavailableError(absl::StrCat("a socket has no name: ", std::strerror(errno)));
  }
  return ntohs(reinterpret_cast<const sockaddr_in&>(address).sin_port);
}

}  // namespace

absl::StatusOr<std::unique_ptr<SocketListener>> SocketListener::Open(const std::string& address) {
  ASSIGN_OR_RETURN(FileDescriptor socket, ListenOn(address));
  ASSIGN_OR_RETURN(const int port, PortOf(socket));
  return std::unique_ptr<SocketListener>(new SocketListener(std::move(socket), port));
}

bool SocketListener::loopback() const {
  sockaddr_storage address{};
  socklen_t length = sizeof(address);
  return getsockname(socket_.number(), reinterpret_cast<sockaddr*>(&address), &length) == 0 &&
         DescribeAddress(address).local;
}

Task<absl::StatusOr<SocketListener::Accepted>> SocketListener::Accept() {
  if (!watch_.has_value()) watch_.emplace(&Loop::Current(), socket_.number());
  CO_RETURN_IF_ERROR(watch_->status());
  while (true) {
    CO_RETURN_IF_ERROR(co_await watch_->Readable());
    CO_ASSIGN_OR_RETURN(std::optional<Accepted> accepted, TryAccept());
    if (accepted.has_value()) co_return *std::move(accepted);
  }
}

absl::StatusOr<std::optional<SocketListener::Accepted>> SocketListener::TryAccept() {
  sockaddr_storage address{};
  socklen_t length = sizeof(address);
  FileDescriptor accepted(accept4(socket_.number(), reinterpret_cast<sockaddr*>(&address), &length,
                                  SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (accepted.open()) return Accepted{std::move(accepted), DescribeAddress(address)};
  switch (errno) {
    case EAGAIN:
      watch_->Drained();
      return std::nullopt;
    case EMFILE:
    case ENFILE:
    case ENOBUFS:
    case ENOMEM:
      return absl::ResourceExhaustedError(
          absl::StrCat("cannot take a connection: ", std::strerror(errno)));
    default:  // The connection was closed before it could be accepted.
      return std::nullopt;
  }
}

}  // namespace real
