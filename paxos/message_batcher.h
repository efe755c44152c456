// MessageBatcher: combines all groups' messages into one batch per node and turn of the loop.
#ifndef PAXOS_MESSAGE_BATCHER_H_
#define PAXOS_MESSAGE_BATCHER_H_

#include <cstddef>
#include <map>
#include <memory>

#include "absl/status/status.h"
#include "paxos/instruments.h"
#include "paxos/kernel/message.h"
#include "runtime/world/network.h"
#include "storage/ids.h"

namespace isochron::paxos {
class GroupMessage;
class MessageBatch;
}  // namespace isochron::paxos

namespace paxos {

class SupportKeeper;

// The network message kind that carries a MessageBatch.
inline constexpr runtime::MessageKind kPaxosMessages{0x50};

class MessageBatcher {
 public:
  // The arguments must outlive the batcher.
  MessageBatcher(runtime::Network* network, SupportKeeper* support, Instruments* instruments,
                 int host);
  ~MessageBatcher();

  void Add(runtime::NodeId node, storage::GroupId group, const Message& message);
  // Passes a message from `sender` to another host of this node. It then rests on no support.
  void Forward(runtime::NodeId sender, int host, isochron::paxos::GroupMessage message);
  // Sends a batch at once, to the host with the same number on `node`.
  absl::Status SendNow(runtime::NodeId node, const isochron::paxos::MessageBatch& batch);
  bool empty() const { return added_ == 0; }
  // Sends all added messages. If the network's queue is full they are dropped, and Paxos
  // retransmits.
  void Flush();

 private:
  struct Batch;

  void Send(runtime::NodeId node, Batch* batch);

  runtime::Network& network_;
  SupportKeeper& support_;
  Instruments& instruments_;
  const runtime::MessageKind kind_;
  std::map<runtime::NodeId, std::unique_ptr<Batch>> batches_;  // Reused between flushes.
  size_t added_ = 0;
};

}  // namespace paxos

#endif  // PAXOS_MESSAGE_BATCHER_H_
