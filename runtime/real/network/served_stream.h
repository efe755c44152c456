// ServedStream: the accepting side of a peer's connection. It receives messages and shared-lane
// requests, and sends the replies.
//
// Place:       created by the PeerListener. Each call holds a reference to it, because a handler
//              may outlive the connection.
// Pressure:    the next batch is read only after the previous batch's message handlers have run and
//              its call handlers have started. Reading also pauses while too many reply bytes are
//              queued. TCP flow control then slows a fast sender.
// Bound:       a call holds a slot until its reply is written or dropped.
// End:         when the connection breaks, the handlers are cancelled and their replies dropped.
//              The caller fails these calls on its side.
// Concurrency: the connection's loop. Only Answer() may be called from other threads.
#ifndef RUNTIME_REAL_NETWORK_SERVED_STREAM_H_
#define RUNTIME_REAL_NETWORK_SERVED_STREAM_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/real/network/peer_stream.h"
#include "runtime/real/network/served_method.h"
#include "runtime/real/network/serving.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"

namespace isochron::runtime {
class Batch;
class Request;
}  // namespace isochron::runtime

namespace real {

class ServedStream final : public std::enable_shared_from_this<ServedStream> {
 public:
  // Must be constructed on the connection's loop.
  explicit ServedStream(const Serving* serving) : serving_(serving), loop_(&Loop::Current()) {}

  // Serves the connection until it ends or the task is cancelled.
  static runtime::Task<void> Serve(std::shared_ptr<ServedStream> served, PeerStream* connection);

 private:
  // Stores an error as code and message, because copies of an absl::Status share their memory.
  struct Reply {
    uint64_t call;
    absl::StatusCode code;
    std::string payload;
    bool has_slot;
  };
  struct UnderWay {
    Loop* loop;
    std::weak_ptr<ServedCall> call;
  };
  struct Taken {
    size_t bytes = 0;
    int slots = 0;
  };
  class Begun;

  runtime::Task<absl::Status> ReadBatches(PeerStream* connection);
  runtime::Task<absl::Status> WriteReplies(PeerStream* connection);

  void HandOut(isochron::runtime::Batch* batch, const std::shared_ptr<void>& done);
  // Creates and registers the call. Returns null if it is rejected; an error reply is then sent.
  std::shared_ptr<ServedCall> Accept(runtime::NodeId caller, isochron::runtime::Request* request);
  // Cancels the handler of a call that the caller has abandoned.
  void Cancel(uint64_t call);

  // Queues the reply to a call. Thread-safe.
  void Answer(uint64_t call, absl::StatusOr<std::string> result, bool has_slot);
  void Push(Reply reply);
  // Moves queued replies into `batch`, and returns the bytes and slots that they hold.
  Taken FillBatch(isochron::runtime::Batch* batch);
  void Close();

  static size_t Cost(const Reply& reply);

  const Serving* const serving_;
  Loop* const loop_;

  absl::btree_map<uint64_t, UnderWay> calls_;
  std::deque<Reply> replies_;
  size_t waiting_bytes_ = 0;    // Bytes in replies_ and in the batch being written.
  runtime::Event has_replies_;  // Set while replies_ is not empty.
  runtime::Event reply_written_;
  bool closed_ = false;
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_SERVED_STREAM_H_
