#include "runtime/real/network/peer_listener.h"

#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/network/peer_stream.h"
#include "runtime/real/network/served_stream.h"
#include "runtime/real/threads/socket_watch.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"

namespace real {
namespace {

using runtime::Duration;
using runtime::Task;

constexpr char kTlsHandshakeRecord = 0x16;
// The delay before accept() is retried when the system is out of file descriptors.
constexpr Duration kAcceptAgain = std::chrono::milliseconds(100);

// Waits for the first byte on a socket and returns it without consuming it.
Task<absl::StatusOr<char>> FirstLetter(int socket) {
  SocketWatch watch(&Loop::Current(), socket);
  CO_RETURN_IF_ERROR(watch.status());
  while (true) {
    CO_RETURN_IF_ERROR(co_await watch.Readable());
    char letter = 0;
    const ssize_t got = recv(socket, &letter, 1, MSG_PEEK);
    if (got == 1) co_return letter;
    if (got == 0) co_return absl::UnavailableError("the caller hung up");
    if (errno == EAGAIN) watch.Drained();
    if (errno != EAGAIN && errno != EINTR) co_return absl::UnavailableError(std::strerror(errno));
  }
}

// Gives the stream back, because its slot must be released on the listener's loop.
Task<std::unique_ptr<PeerStream>> ServeOnThisLoop(const Serving* serving,
                                                  std::unique_ptr<PeerStream> stream) {
  if (stream->JoinLoop().ok()) {
    co_await ServedStream::Serve(std::make_shared<ServedStream>(serving), stream.get());
  }
  stream->LeaveLoop();
  co_return stream;
}

}  // namespace

absl::StatusOr<std::unique_ptr<PeerListener>> PeerListener::Open(const std::string& address,
                                                                 PeerListenerOptions options) {
  ASSIGN_OR_RETURN(std::unique_ptr<SocketListener> sockets, SocketListener::Open(address));
  return std::unique_ptr<PeerListener>(new PeerListener(std::move(sockets), std::move(options)));
}

void PeerListener::Start(std::vector<Loop*> loops, ForGrpc for_grpc) {
  loops_ = std::move(loops);
  Loop* const loop = loops_.front();
  for_grpc_ = std::move(for_grpc);
  loop->Post([this, loop] {
    tasks_.emplace(*loop);
    tasks_->Spawn(AcceptAll());
  });
}

Task<void> PeerListener::AcceptAll() {
  while ((co_await limit_.MakeRoom()).ok()) {
    absl::StatusOr<SocketListener::Accepted> accepted = co_await sockets_->Accept();
    if (accepted.ok()) {
      auto slot = std::make_unique<ConnectionLimit::Slot>(&limit_, accepted->socket.number());
      tasks_->Spawn(Admit(*std::move(accepted), std::move(slot)));
    } else {
      options_.log->Write(runtime::Severity::kWarning, "network.cannot_accept",
                          {{"reason", std::string(accepted.status().message())}});
      if (!(co_await runtime::SleepFor(kAcceptAgain)).ok()) co_return;
    }
  }
}

Task<void> PeerListener::Admit(SocketListener::Accepted accepted,
                               std::unique_ptr<ConnectionLimit::Slot> slot) {
  PrepareConnection(accepted.socket, kPeerSilence);
  const absl::StatusOr<char> letter =
      co_await runtime::WithTimeout(kGreetingTimeout, FirstLetter(accepted.socket.number()));
  if (!letter.ok()) co_return;
  if (*letter != PeerStream::kFirstLetter) {
    for_grpc_(sockets_->socket(), std::move(accepted.socket), *letter == kTlsHandshakeRecord);
    co_await slot->WaitUntilClosed(kGreetingTimeout);
    co_return;
  }
  const std::string address = accepted.peer.text;
  const absl::Status refusal = co_await Serve(std::move(accepted), std::move(slot));
  if (refusal.ok()) co_return;
  options_.log->Write(runtime::Severity::kWarning, "network.caller_refused",
                      {{"address", address}, {"reason", std::string(refusal.message())}});
}

Task<absl::Status> PeerListener::Serve(SocketListener::Accepted accepted,
                                       std::unique_ptr<ConnectionLimit::Slot> slot) {
  auto socket = std::make_unique<SocketStream>(std::move(accepted.socket), std::move(accepted.peer),
                                               SocketTls{}, std::move(slot));
  CO_RETURN_IF_ERROR(socket->status());
  CO_ASSIGN_OR_RETURN(
      std::unique_ptr<PeerStream> stream,
      co_await PeerStream::Answer(&options_.serving->introduction, std::move(socket)));
  options_.connected(stream->caller());
  Loop* const loop = loops_[stream->caller_loop() % loops_.size()];
  stream->LeaveLoop();
  stream = co_await runtime::RunOn(loop, ServeOnThisLoop(options_.serving, std::move(stream)));
  co_return absl::OkStatus();
}

}  // namespace real
