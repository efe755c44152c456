// ConnectionLimit: bounds the connections of one port, so that they cannot take the file
// descriptors that the log, the store and the other ports need.
//
// When the port is full, its oldest unauthenticated connection is closed once it is a second old.
// So idle sockets delay a real client by about a second, and never displace an authenticated one.
//
// Owner:       a listener. Slots may outlive it.
// Concurrency: the listener's loop.
#ifndef RUNTIME_REAL_SOCKETS_CONNECTION_LIMIT_H_
#define RUNTIME_REAL_SOCKETS_CONNECTION_LIMIT_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"

namespace real {

// Raises the process's soft limit on file descriptors to its hard limit, and returns the limit.
size_t RaiseDescriptorLimit();

class ConnectionLimit {
 public:
  class Slot;

  explicit ConnectionLimit(size_t connections_max) : connections_max_(connections_max) {}

  // Waits until another connection may be accepted.
  runtime::Task<absl::Status> MakeRoom();

 private:
  struct State {
    size_t open = 0;
    uint64_t accepted = 0;
    std::map<uint64_t, Slot*> unauthenticated;  // In order of arrival.
    runtime::Event one_closed;
  };

  const size_t connections_max_;
  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

// Counts one connection for as long as it lives. It does not own the socket.
class ConnectionLimit::Slot {
 public:
  Slot(ConnectionLimit* limit, int socket);
  ~Slot();
  Slot(const Slot&) = delete;
  Slot& operator=(const Slot&) = delete;

  void MarkAuthenticated() { state_->unauthenticated.erase(number_); }

  // For a socket given to a library that does not report its end: waits until it is closed. The
  // library closes it unless it authenticates within `handshake_timeout`.
  runtime::Task<void> WaitUntilClosed(runtime::Duration handshake_timeout);

 private:
  friend class ConnectionLimit;

  void Evict();

  const std::shared_ptr<State> state_;
  const uint64_t number_;
  const int socket_;
  const uint64_t cookie_;  // Identifies the socket; its descriptor may be closed and reused.
  const runtime::MonotonicTime connected_;
  runtime::Event evicted_;
};

}  // namespace real

#endif  // RUNTIME_REAL_SOCKETS_CONNECTION_LIMIT_H_
