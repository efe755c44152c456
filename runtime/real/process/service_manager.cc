#include "runtime/real/process/service_manager.h"

#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "runtime/real/file_descriptor.h"

namespace real {

absl::Status NotifyServiceManager(absl::string_view state) {
  const absl::string_view name = absl::NullSafeStringView(std::getenv("NOTIFY_SOCKET"));
  if (name.empty()) return absl::OkStatus();
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  if ((name[0] != '/' && name[0] != '@') || name.size() >= sizeof(address.sun_path)) {
    return absl::InvalidArgumentError(absl::StrCat("NOTIFY_SOCKET is not a Unix socket: ", name));
  }
  name.copy(address.sun_path, name.size());
  if (name[0] == '@') address.sun_path[0] = '\0';  // The abstract namespace.
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  const FileDescriptor sender(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const timeval timeout{.tv_sec = 5, .tv_usec = 0};
  if (!sender.open() ||
      setsockopt(sender.number(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) != 0 ||
      sendto(sender.number(), state.data(), state.size(), MSG_NOSIGNAL,
             reinterpret_cast<const sockaddr*>(&address), length) < 0) {
    return absl::UnavailableError(
        absl::StrCat("cannot notify the service manager at ", name, ": ", std::strerror(errno)));
  }
  return absl::OkStatus();
}

}  // namespace real
