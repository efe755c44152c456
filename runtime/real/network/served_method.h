// ServedMethod and ServedCall: the server side of a call, from a peer or from this node.
//
// Place:       a ServedMethod lives from Serve() until it is unregistered and its last call has
//              ended. Each call runs on the method's loop, as a task with its own cancel scope.
// Guarantees:  a call invokes its `answer` callback exactly once: with the handler's result, or
//              with UNAVAILABLE if the handler is destroyed, the method unregistered or the loop
//              stopped. The callback runs on the method's loop or on the thread that drops the
//              call.
// Concurrency: Begin() and CancelLater() are thread-safe. The rest runs on the method's loop, or in
//              Loop::DropAll() after the loop has stopped.
#ifndef RUNTIME_REAL_NETWORK_SERVED_METHOD_H_
#define RUNTIME_REAL_NETWORK_SERVED_METHOD_H_

#include <boost/intrusive/list.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "runtime/real/threads/loop.h"
#include "runtime/tasks/task.h"
#include "runtime/world/network.h"

namespace real {

class ServedMethod;

class ServedCall final : public std::enable_shared_from_this<ServedCall>,
                         private runtime::Timer,
                         private runtime::internal::TaskObserver {
 public:
  using Answer = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;

  ServedCall(std::shared_ptr<ServedMethod> method, runtime::NodeId caller, std::string request,
             runtime::MonotonicTime deadline, Answer answer);
  ~ServedCall();

  // Runs the handler on the method's loop.
  static void Begin(std::shared_ptr<ServedCall> call);

  // Like Begin() for several calls on `loop`. Uses one post, or runs inline if `loop` is current.
  // `done` is released when all calls have started, or were dropped by a stopped loop.
  static void BeginAll(Loop* loop, std::vector<std::shared_ptr<ServedCall>> calls,
                       std::shared_ptr<void> done);

  // The loop that runs the handler.
  Loop* loop() const;

  // Cancels the call on its loop, unless it has already ended.
  static void CancelLater(Loop* loop, std::weak_ptr<ServedCall> call, absl::Status reason);

 private:
  friend class ServedMethod;

  void Run();
  void Fire() override;
  void TaskEnded() override;
  // Destroys the handler's task, even if it is suspended, and replies with `result`.
  void End(absl::StatusOr<std::string> result);

  const std::shared_ptr<ServedMethod> method_;
  const runtime::NodeId caller_;
  std::string request_;
  const runtime::MonotonicTime deadline_;
  Answer answer_;  // Null once it was called.

  // Accessed only on the method's loop:
  runtime::CancelScope cancel_;
  runtime::Task<absl::StatusOr<std::string>> task_;
  runtime::ListHook hook_;            // In the method's list while the handler runs.
  std::shared_ptr<ServedCall> self_;  // Keeps this call alive while the handler runs.
};

class ServedMethod final : public std::enable_shared_from_this<ServedMethod> {
 public:
  ServedMethod(std::string name, Loop* loop, runtime::Network::CallHandler handler);
  ~ServedMethod();

  const std::string& name() const { return name_; }
  Loop* loop() const { return loop_; }

  // Rejects new calls. Cancels the calls in progress and destroys them in the loop's next turn.
  void Close();
  // Destroys the calls in progress immediately.
  void DestroyCalls();

 private:
  friend class ServedCall;
  using CallHook = boost::intrusive::member_hook<ServedCall, runtime::ListHook, &ServedCall::hook_>;

  const std::string name_;
  Loop* const loop_;
  const runtime::Network::CallHandler handler_;
  bool closed_ = false;
  boost::intrusive::list<ServedCall, CallHook, boost::intrusive::constant_time_size<false>> calls_;
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_SERVED_METHOD_H_
