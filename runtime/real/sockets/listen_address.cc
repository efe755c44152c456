#include "runtime/real/sockets/listen_address.h"

#include <netdb.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <memory>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/sockets/socket_address.h"

namespace real {
namespace {

// How many connections the kernel keeps for us until they are accepted.
constexpr int kBacklog = 1024;

absl::StatusOr<FileDescriptor> BindAndListen(const addrinfo& target, const std::string& address) {
  FileDescriptor listening(socket(target.ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!listening.open()) {
    return absl::ResourceExhaustedError(
        absl::StrCat("cannot open a socket for ", address, ": ", std::strerror(errno)));
  }
  // Like gRPC, allow binding while a previous process's connections are in TIME_WAIT.
  const int on = 1;
  setsockopt(listening.number(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  if (bind(listening.number(), target.ai_addr, target.ai_addrlen) == 0 &&
      listen(listening.number(), kBacklog) == 0) {
    return listening;
  }
  switch (errno) {
    case EADDRINUSE:
      return absl::AlreadyExistsError(
          absl::StrCat("cannot listen on ", address, ": another process uses that port"));
    case EACCES:
      return absl::PermissionDeniedError(
          absl::StrCat("cannot listen on ", address, ": only root may use that port"));
    case EADDRNOTAVAIL:
      return absl::UnavailableError(
          absl::StrCat("cannot listen on ", address, ": this machine does not have that address"));
    default:
      return absl::UnavailableError(
          absl::StrCat("cannot listen on ", address, ": ", std::strerror(errno)));
  }
}

}  // namespace

absl::StatusOr<FileDescriptor> ListenOn(const std::string& address) {
  ASSIGN_OR_RETURN(const HostAndPort parsed, ParseHostAndPort(address));
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE;
  addrinfo* found = nullptr;
  const int error =
      getaddrinfo(parsed.host.c_str(), absl::StrCat(parsed.port).c_str(), &hints, &found);
  if (error != 0) {
    return absl::NotFoundError(absl::StrCat("cannot listen on ", address, ": no host \"",
                                            parsed.host, "\" is known (", gai_strerror(error),
                                            ")"));
  }
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned(found, &freeaddrinfo);
  return BindAndListen(*found, address);
}

absl::Status CheckListenAddress(const std::string& address) { return ListenOn(address).status(); }

}  // namespace real
