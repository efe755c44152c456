// MessageStream: the one-way messages from one node to one other, on the sender's side.
//
// When the stream is free, the queued messages are sent as one batch. The link's bandwidth
// determines its transmission time. Batches arrive in order unless a fault is injected. A sent
// message counts against the receiver's window until it is handled or lost, so a stalled receiver
// stops the stream and eventually makes Send() fail.
#ifndef RUNTIME_SIMULATED_MESSAGE_STREAM_H_
#define RUNTIME_SIMULATED_MESSAGE_STREAM_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "runtime/simulated/completion.h"
#include "runtime/simulated/wire.h"
#include "runtime/tasks/task.h"
#include "runtime/world/network.h"

namespace simulated {

class MessageStream;

// A message's share of the receiver's window. It is released when the message is handled or lost.
class WindowCredit {
 public:
  WindowCredit() = default;
  WindowCredit(std::weak_ptr<MessageStream> stream, size_t bytes)
      : stream_(std::move(stream)), bytes_(bytes) {}
  WindowCredit(WindowCredit&& other) noexcept
      : stream_(std::move(other.stream_)), bytes_(std::exchange(other.bytes_, 0)) {}
  WindowCredit& operator=(WindowCredit&& other) noexcept {
    std::swap(stream_, other.stream_);
    std::swap(bytes_, other.bytes_);
    return *this;
  }
  ~WindowCredit();

 private:
  std::weak_ptr<MessageStream> stream_;
  size_t bytes_ = 0;
};

struct OneWayMessage {
  runtime::MessageKind kind;
  std::string payload;
  WindowCredit credit;
};

struct StreamLimits {
  size_t queue_bytes_max = size_t{16} << 20;
  size_t window_bytes_max = size_t{1} << 20;
};

class MessageStream final : public std::enable_shared_from_this<MessageStream> {
 public:
  // `stamp` returns the clock stamp for each batch.
  MessageStream(Wire* wire, NodeId from, NodeId to, StreamLimits limits,
                std::function<runtime::ClockStamp()> stamp);

  absl::Status Send(runtime::MessageKind kind, std::string payload);
  // Waits until the queue is at most half full.
  static runtime::Task<absl::Status> Writable(std::shared_ptr<MessageStream> stream);

  // A paused stream sends nothing.
  void SetPaused(bool paused);

 private:
  friend class WindowCredit;
  using Batch = std::vector<OneWayMessage>;

  bool HalfFree() const { return queued_bytes_ <= limits_.queue_bytes_max / 2; }
  void CreditReturned(size_t bytes);
  // Schedules Pump() to send the next batch after `delay`.
  void SchedulePump(Duration delay);
  void Pump();
  Batch TakeBatch(size_t* bytes);
  // Randomly drops, duplicates or delays messages. Returns those to be delivered in order.
  Batch DrawFaults(Batch batch);
  void SendBatch(Batch batch, size_t bytes, Duration transmission);
  void SendStraggler(OneWayMessage message);
  void RecordMessage(Happened what, const OneWayMessage& message);

  Wire& wire_;
  const NodeId from_;
  const NodeId to_;
  const StreamLimits limits_;
  const std::function<runtime::ClockStamp()> stamp_;
  std::deque<OneWayMessage> queue_;
  size_t queued_bytes_ = 0;     // At most queue_bytes_max.
  size_t unhandled_bytes_ = 0;  // Sent, and not handled or lost yet.
  bool paused_ = false;
  bool pump_scheduled_ = false;
  MonotonicTime last_arrival_;
  std::vector<Completion<bool>> writable_;
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_MESSAGE_STREAM_H_
