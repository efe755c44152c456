// SharedCall: one call on the shared lane, from the loop that awaits it.
//
//   absl::StatusOr<std::string> reply =
//       co_await SharedCallAwaiter(sender, method, std::move(request), timeout, clocks->Raw());
//
// Ends:        the MessageSender ends a call on a reply or a broken connection. The caller ends it
//              by deadline, cancellation or destruction of its frame. In those cases the caller
//              does not wait, and the peer gets a cancellation if the request was sent.
// Concurrency: the awaiter belongs to its loop. The SharedCall belongs to the MessageSender from
//              submission until the awaiter is woken.
#ifndef RUNTIME_REAL_NETWORK_SHARED_CALL_H_
#define RUNTIME_REAL_NETWORK_SHARED_CALL_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/real/network/message_sender.h"
#include "runtime/real/threads/remote_waiter.h"

namespace real {

struct SharedCall {
  std::string method;
  std::string request;
  runtime::MonotonicTime deadline;
  runtime::MonotonicTime started;  // Read from Clocks::Raw().
  std::shared_ptr<RemoteWaiter::Link> link;
  uint64_t number = 0;  // Assigned by the MessageSender.
  absl::StatusOr<std::string> result;
};

class SharedCallAwaiter final : public RemoteWaiter, private runtime::Timer {
 public:
  // `started` is the current Clocks::Raw() time. `sender` must outlive the call.
  SharedCallAwaiter(MessageSender* sender, std::string method, std::string request,
                    runtime::Duration timeout, runtime::MonotonicTime started);
  ~SharedCallAwaiter() {
    if (waiting()) sender_->Abandon(call_);
  }

  bool await_ready() const noexcept { return false; }
  template <typename Promise>
  bool await_suspend(std::coroutine_handle<Promise> coroutine) {
    if (!Suspend(coroutine, coroutine.promise().cancel)) return false;
    Begin();
    return true;
  }
  absl::StatusOr<std::string> await_resume() {
    if (!status().ok()) return status();
    return std::move(call_->result);
  }

 private:
  void Begin();
  void Fire() override;
  void Cancelled(const absl::Status& reason) override;

  MessageSender* const sender_;
  const std::shared_ptr<SharedCall> call_;
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_SHARED_CALL_H_
