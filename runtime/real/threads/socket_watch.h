// SocketWatch: lets the tasks of a loop wait until a socket can be read or written.
//
//   co_await watch.Readable();
//   if (recv(...) < 0 && errno == EAGAIN) watch.Drained();  // and wait again
//
// The socket is registered once with edge-triggered epoll, so a wait needs no system call. It
// initially counts as readable and writable. A task that finds it empty or full must call Drained()
// or Filled(); only then does the next wait suspend.
//
// Place:       created, used and destroyed on one loop. The socket must outlive the watch.
// Concurrency: one reader and one writer may wait at the same time.
#ifndef RUNTIME_REAL_THREADS_SOCKET_WATCH_H_
#define RUNTIME_REAL_THREADS_SOCKET_WATCH_H_

#include <cstdint>

#include "absl/status/status.h"
#include "runtime/real/threads/loop.h"
#include "runtime/tasks/event.h"

namespace real {

class SocketWatch {
 public:
  SocketWatch(Loop* loop, int fd);
  ~SocketWatch();
  SocketWatch(const SocketWatch&) = delete;
  SocketWatch& operator=(const SocketWatch&) = delete;

  // RESOURCE_EXHAUSTED if epoll rejected the socket. Waits would then never end.
  const absl::Status& status() const { return status_; }

  // Awaiting these returns OK or the cancellation reason, like Event::Wait().
  [[nodiscard]] runtime::Event::Awaiter Readable() { return readable_.Wait(); }
  [[nodiscard]] runtime::Event::Awaiter Writable() { return writable_.Wait(); }
  [[nodiscard]] runtime::Event::Awaiter HungUp() { return hung_up_.Wait(); }

  // Call this after a short read or EAGAIN. After a hang-up the socket stays readable, because
  // epoll may report the last data and the end of the stream in one event.
  void Drained() {
    if (!hung_up_.is_set()) readable_.Reset();
  }
  // Call this after a write returned EAGAIN.
  void Filled() { writable_.Reset(); }
  // A busy loop reports the events of a patient socket after those of the others.
  void SetPatient(bool patient);

 private:
  friend class Loop;

  // Called by the loop with the socket's epoll event mask.
  void Told(uint32_t events);

  Loop* const loop_;
  const int fd_;
  absl::Status status_;
  uint64_t number_ = 0;
  bool patient_ = false;
  runtime::Event hung_up_;
  runtime::Event readable_;
  runtime::Event writable_;
};

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_SOCKET_WATCH_H_
