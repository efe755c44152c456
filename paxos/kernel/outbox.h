// Outbox: a replica's pending messages and disk writes. It holds back a message that reports saved
// state until that state is durable (PX-DURABLE).
#ifndef PAXOS_KERNEL_OUTBOX_H_
#define PAXOS_KERNEL_OUTBOX_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "paxos/kernel/hard_state.h"
#include "paxos/kernel/message.h"
#include "runtime/base/strong_id.h"

namespace paxos {

// Saves are numbered from 1.
using SaveId = runtime::StrongId<struct SaveIdTag, uint64_t>;

// State that must be written to disk atomically.
struct Save {
  SaveId id;
  std::optional<HardState> hard_state;
  std::vector<AcceptedEntry> entries;
};

class Outbox {
 public:
  explicit Outbox(ReplicaId self) : self_(self) {}

  // Queues a message for immediate sending. Messages to this replica go to TakeOwn().
  void Send(ReplicaId to, Body body);
  // Holds the message until all earlier SaveHardState() and SaveEntry() calls are durable.
  void SendWhenSaved(ReplicaId to, Body body);

  void SaveHardState() { hard_state_changed_ = true; }
  void SaveEntry(AcceptedEntry entry) { entries_.push_back(std::move(entry)); }

  // Records that all saves through `id` are durable, and releases the messages waiting for them.
  void Saved(SaveId id, MonotonicTime now);

  std::vector<Message> TakeMessages() { return std::exchange(messages_, {}); }
  // Returns the deliverable messages that this replica sent to itself.
  std::vector<Message> TakeOwn() { return std::exchange(own_, {}); }
  // Returns the changes since the last call, or nullopt if there are none.
  std::optional<Save> TakeSave(const HardState& hard_state, MonotonicTime now);

  // Whether all changes are durable and no message is waiting for the disk.
  bool idle() const {
    return !hard_state_changed_ && entries_.empty() && saving_.empty() && waiting_.empty();
  }
  // The start time of the oldest unfinished save.
  std::optional<MonotonicTime> saving_since() const;

 private:
  struct Waiting {
    SaveId after;
    Message message;
  };
  struct Taken {
    SaveId id;
    MonotonicTime at;
  };

  void Let(Message message);

  const ReplicaId self_;
  std::vector<Message> messages_;
  std::vector<Message> own_;
  std::deque<Waiting> waiting_;  // Messages that wait for a save, in the order of the saves.
  bool hard_state_changed_ = false;
  std::vector<AcceptedEntry> entries_;
  uint64_t last_taken_ = 0;
  std::deque<Taken> saving_;  // Saves returned by TakeSave() that are not durable yet.
};

}  // namespace paxos

#endif  // PAXOS_KERNEL_OUTBOX_H_
