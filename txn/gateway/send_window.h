// SendWindow: bounds the bytes of the large writes that a gateway has on the way to each node.
//
// A node takes a request into its memory before it can refuse it. So a crowd waits at its gateway.
//
// Order:       first come, first served. One write may be larger than the window.
// Waits:       a share is held only during one call, which has a deadline.
// Concurrency: one loop.
#ifndef TXN_GATEWAY_SEND_WINDOW_H_
#define TXN_GATEWAY_SEND_WINDOW_H_

#include <cstddef>
#include <list>
#include <map>
#include <memory>

#include "absl/status/status.h"
#include "runtime/base/strong_id.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"

namespace txn {

class SendWindow {
 public:
  static constexpr size_t kBytesMax = 16 << 20;
  // A smaller write needs no share.
  static constexpr size_t kLargeBytesMin = 64 << 10;

  // Keeps its place in the window, or in the queue before it, while it lives.
  class Share {
   public:
    Share() = default;
    ~Share() { Release(); }
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    void Release();

   private:
    friend class SendWindow;
    std::shared_ptr<std::list<Share*>> line_;
    std::list<Share*>::iterator place_;
    size_t bytes_ = 0;
    runtime::Event fits_;
  };

  // Waits until `bytes` more may go to `node`. Refuses with kOverloaded after a long wait. `share`
  // must be new.
  runtime::Task<absl::Status> Take(runtime::NodeId node, size_t bytes, Share* share);

 private:
  static void Admit(const std::list<Share*>& line);

  std::map<runtime::NodeId, std::shared_ptr<std::list<Share*>>> lines_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SEND_WINDOW_H_
