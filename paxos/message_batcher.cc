#include "paxos/message_batcher.h"

#include <utility>
#include <variant>

#include "paxos/codec.h"
#include "paxos/paxos.pb.h"
#include "paxos/routing.h"
#include "paxos/support_keeper.h"
#include "runtime/base/threshold.h"

namespace paxos {
namespace {

// A batch that reaches this size is sent immediately.
constexpr runtime::Threshold kMessageBytesMax{1 << 20, 128};

size_t WireBytes(const Message& message) {
  size_t bytes = 64;
  if (const auto* const accept = std::get_if<Accept>(&message.body)) {
    for (const Entry& entry : accept->entries) bytes += entry.bytes();
  } else if (const auto* const promise = std::get_if<Promise>(&message.body)) {
    for (const AcceptedEntry& accepted : promise->accepted) bytes += accepted.entry.bytes();
  } else if (const auto* const release = std::get_if<Release>(&message.body)) {
    bytes += release->bequest.size();
  }
  return bytes;
}

}  // namespace

struct MessageBatcher::Batch {
  wire::MessageBatch messages;
  size_t bytes = 0;
};

MessageBatcher::MessageBatcher(runtime::Network* network, SupportKeeper* support,
                               Instruments* instruments, int host)
    : network_(*network),
      support_(*support),
      instruments_(*instruments),
      kind_(KindAtHost(kPaxosMessages, host)) {}
MessageBatcher::~MessageBatcher() = default;

void MessageBatcher::Add(runtime::NodeId node, storage::GroupId group, const Message& message) {
  std::unique_ptr<Batch>& batch = batches_[node];
  if (batch == nullptr) batch = std::make_unique<Batch>();
  EncodeMessage(group, message, batch->messages.add_messages());
  batch->bytes += WireBytes(message);
  ++added_;
  if (batch->bytes >= kMessageBytesMax) Send(node, batch.get());
}

void MessageBatcher::Forward(runtime::NodeId sender, int host, wire::GroupMessage message) {
  wire::MessageBatch batch;
  batch.set_forwarded_from(sender.value());
  *batch.add_messages() = std::move(message);
  const absl::Status sent =
      network_.Send(network_.self(), KindAtHost(kPaxosMessages, host), batch.SerializeAsString());
  if (!sent.ok()) instruments_.messages_dropped.Add();
}

absl::Status MessageBatcher::SendNow(runtime::NodeId node, const wire::MessageBatch& batch) {
  return network_.Send(node, kind_, batch.SerializeAsString());
}

void MessageBatcher::Flush() {
  for (auto& [node, batch] : batches_) {
    if (batch->bytes > 0) Send(node, batch.get());
  }
  added_ = 0;
}

void MessageBatcher::Send(runtime::NodeId node, Batch* batch) {
  const int count = batch->messages.messages_size();
  support_.Sign(node, &batch->messages);
  const absl::Status sent = SendNow(node, batch->messages);
  (sent.ok() ? instruments_.messages_sent : instruments_.messages_dropped).Add(count);
  // Free the memory of a large batch instead of reusing it.
  if (batch->bytes >= kMessageBytesMax) {
    batch->messages = wire::MessageBatch();
  } else {
    batch->messages.Clear();
  }
  batch->bytes = 0;
}

}  // namespace paxos
