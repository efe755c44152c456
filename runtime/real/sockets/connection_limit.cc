#include "runtime/real/sockets/connection_limit.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"

namespace real {
namespace {

using runtime::Duration;
using runtime::Task;

constexpr Duration kEvictionAge = std::chrono::seconds(1);
constexpr Duration kEvictionPause = std::chrono::milliseconds(100);

// 0 if the descriptor is not an open socket.
uint64_t CookieOf(int socket) {
  uint64_t cookie = 0;
  socklen_t size = sizeof(cookie);
  getsockopt(socket, SOL_SOCKET, SO_COOKIE, &cookie, &size);
  return cookie;
}

// Counts towards a connection's age, so that a backlog of idle sockets is cleared at once.
Duration SilenceInBacklog(int socket) {
  tcp_info info{};
  socklen_t size = sizeof(info);
  getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size);
  return std::chrono::milliseconds(info.tcpi_last_data_recv);
}

Task<absl::Status> UntilSet(runtime::Event* event) { co_return co_await event->Wait(); }

}  // namespace

size_t RaiseDescriptorLimit() {
  rlimit limit{};
  CHECK_EQ(getrlimit(RLIMIT_NOFILE, &limit), 0);
  const rlimit raised{.rlim_cur = limit.rlim_max, .rlim_max = limit.rlim_max};
  return setrlimit(RLIMIT_NOFILE, &raised) == 0 ? raised.rlim_cur : limit.rlim_cur;
}

Task<absl::Status> ConnectionLimit::MakeRoom() {
  while (state_->open >= connections_max_) {
    state_->one_closed.Reset();
    if (!state_->unauthenticated.empty()) {
      Slot* const oldest = state_->unauthenticated.begin()->second;
      if (runtime::Now() - oldest->connected_ >= kEvictionAge) oldest->Evict();
    }
    (void)co_await runtime::WithTimeout(kEvictionPause, UntilSet(&state_->one_closed));
    CO_RETURN_IF_ERROR(co_await runtime::Yield());  // Fails if the caller was cancelled.
  }
  co_return absl::OkStatus();
}

ConnectionLimit::Slot::Slot(ConnectionLimit* limit, int socket)
    : state_(limit->state_),
      number_(++state_->accepted),
      socket_(socket),
      cookie_(CookieOf(socket)),
      connected_(runtime::Now() - SilenceInBacklog(socket)) {
  ++state_->open;
  state_->unauthenticated.emplace(number_, this);
}

ConnectionLimit::Slot::~Slot() {
  state_->unauthenticated.erase(number_);
  --state_->open;
  state_->one_closed.Set();
}

void ConnectionLimit::Slot::Evict() {
  state_->unauthenticated.erase(number_);
  if (cookie_ != 0 && CookieOf(socket_) == cookie_) {
    // Another thread may close and reuse the descriptor at any moment, but not this duplicate.
    const FileDescriptor held(fcntl(socket_, F_DUPFD_CLOEXEC, 0));
    if (CookieOf(held.number()) == cookie_) shutdown(held.number(), SHUT_RDWR);
  }
  evicted_.Set();
}

Task<void> ConnectionLimit::Slot::WaitUntilClosed(Duration handshake_timeout) {
  const Duration period = handshake_timeout + std::chrono::seconds(1);
  while (absl::IsDeadlineExceeded(co_await runtime::WithTimeout(period, UntilSet(&evicted_)))) {
    if (cookie_ == 0 || CookieOf(socket_) != cookie_) break;
    MarkAuthenticated();
  }
}

}  // namespace real
