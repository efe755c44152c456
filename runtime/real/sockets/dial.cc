#include "runtime/real/sockets/dial.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/sockets/socket_address.h"
#include "runtime/real/sockets/socket_stream.h"

namespace real {

runtime::Task<absl::StatusOr<std::unique_ptr<runtime::ByteStream>>> Dial(
    runtime::Blocking* blocking, runtime::DialRequest request) {
  SocketPeer peer{.text = request.host, .local = request.host.starts_with('/')};
  SocketTls tls{.context = nullptr, .server_name = request.host};
  std::vector<SocketAddress> addresses;
  if (peer.local) {
    CO_ASSIGN_OR_RETURN(addresses.emplace_back(), UnixAddress(request.host));
  } else {
    if (absl::StrContains(peer.text, ':')) peer.text = absl::StrCat("[", request.host, "]");
    absl::StrAppend(&peer.text, ":", request.port);
    CO_ASSIGN_OR_RETURN(addresses, co_await LookUp(blocking, peer.text));
    const auto read_files = [files = request.tls] { return TlsContext::ForDialing(files); };
    CO_ASSIGN_OR_RETURN(tls.context, co_await runtime::RunBlocking(blocking, read_files));
  }
  absl::Status failure = absl::UnavailableError("the host has no address");
  for (const SocketAddress& address : addresses) {
    absl::StatusOr<std::unique_ptr<SocketStream>> stream =
        co_await SocketStream::Connect(address, peer, tls, kClientSilence);
    if (stream.ok()) co_return std::unique_ptr<runtime::ByteStream>(*std::move(stream));
    failure = stream.status();
  }
  co_return failure;
}

}  // namespace real
