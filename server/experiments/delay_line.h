// DelayLine: holds back the incoming messages of one handler, as a long cable would.
//
// Each sender's messages keep their order, even when its delay shrinks. A full line loses messages.
//
// Concurrency: the handler's loop.
#ifndef SERVER_EXPERIMENTS_DELAY_LINE_H_
#define SERVER_EXPERIMENTS_DELAY_LINE_H_

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "runtime/tasks/executor.h"
#include "runtime/world/network.h"

namespace server {

class DelayLine final : private runtime::Timer {
 public:
  explicit DelayLine(runtime::Network::MessageHandler deliver) : deliver_(std::move(deliver)) {}

  void Add(runtime::NodeId sender, std::string payload, runtime::Duration delay) {
    if (delay == runtime::Duration(0) && held_.empty()) return deliver_(sender, std::move(payload));
    if (bytes_ > kBytesMax) return;
    bytes_ += payload.size() + sizeof(Message);
    runtime::MonotonicTime& due = last_due_[sender];
    due = std::max(due, runtime::Now() + delay);
    held_.emplace(due, Message{sender, std::move(payload)});
    runtime::Executor::Current().StartTimer(*this, held_.begin()->first);
  }

  // Delivers nothing more. Any thread may then destroy the line.
  void Close() { Stop(); }

 private:
  static constexpr size_t kBytesMax = size_t{64} << 20;

  struct Message {
    runtime::NodeId sender;
    std::string payload;
  };

  void Fire() override {
    Message message = std::move(held_.extract(held_.begin()).mapped());
    bytes_ -= message.payload.size() + sizeof(Message);
    if (!held_.empty()) runtime::Executor::Current().StartTimer(*this, held_.begin()->first);
    deliver_(message.sender, std::move(message.payload));
  }

  const runtime::Network::MessageHandler deliver_;
  std::multimap<runtime::MonotonicTime, Message> held_;  // By the time of delivery.
  std::map<runtime::NodeId, runtime::MonotonicTime> last_due_;
  size_t bytes_ = 0;
};

}  // namespace server

#endif  // SERVER_EXPERIMENTS_DELAY_LINE_H_
