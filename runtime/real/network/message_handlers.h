// MessageHandlers: dispatches one-way messages to the handler registered for their kind.
//
// Thread-safe. A handler is called and removed on the loop that it was registered with.
#ifndef RUNTIME_REAL_NETWORK_MESSAGE_HANDLERS_H_
#define RUNTIME_REAL_NETWORK_MESSAGE_HANDLERS_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "runtime/real/network/network_metrics.h"
#include "runtime/real/threads/loop.h"
#include "runtime/real/threads/mutex.h"
#include "runtime/world/network.h"

namespace real {

struct IncomingMessage {
  runtime::MessageKind kind;
  std::string payload;
};

class MessageHandlers {
 public:
  explicit MessageHandlers(NetworkMetrics* metrics) : metrics_(metrics) {}

  // CHECKs that `kind` has no handler.
  void Add(runtime::MessageKind kind, Loop* loop, runtime::Network::MessageHandler handler);
  // Unregisters the handler, which is never called again. Call this on the handler's loop.
  void Remove(runtime::MessageKind kind);

  // Passes each message to its handler, in order within each loop. `hand` is Loop::Post, or
  // Loop::RunOrPost if handlers may run inline. `done` is released when all messages have been
  // handled, or dropped by a stopped loop.
  void Dispatch(runtime::NodeId sender, std::vector<IncomingMessage> messages,
                std::shared_ptr<void> done, void (Loop::*hand)(Loop::Work));

 private:
  struct Handler {
    Loop* const loop;
    const runtime::Network::MessageHandler handle;
    bool closed = false;  // Accessed only on `loop`.
  };
  struct Handed {
    std::shared_ptr<Handler> handler;
    std::string payload;
  };

  NetworkMetrics* const metrics_;
  Mutex mutex_;
  absl::flat_hash_map<runtime::MessageKind, std::shared_ptr<Handler>> handlers_
      ABSL_GUARDED_BY(mutex_);
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_MESSAGE_HANDLERS_H_
