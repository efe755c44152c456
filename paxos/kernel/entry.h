// Entry: the value in one slot of a group's log.
#ifndef PAXOS_KERNEL_ENTRY_H_
#define PAXOS_KERNEL_ENTRY_H_

#include <cstdint>
#include <memory>
#include <ostream>
#include <string>

#include "paxos/kernel/ballot.h"
#include "paxos/kernel/configuration.h"
#include "runtime/base/time.h"
#include "storage/ids.h"

namespace paxos {

using runtime::Timestamp;
using storage::Slot;

enum class EntryKind : uint8_t {
  kNoOp,           // Fills a gap that a dead leader left.
  kCommand,        // A command for the state machine.
  kConfiguration,  // A new membership, effective from the next slot.
};

struct Entry {
  EntryKind kind = EntryKind::kNoOp;
  // Timestamps increase strictly along the log (PX-MONOTONE).
  Timestamp timestamp;
  // Set only for kCommand. All messages that carry the entry share the string.
  std::shared_ptr<const std::string> command;
  // Set only for kConfiguration.
  std::shared_ptr<const Configuration> configuration;

  size_t bytes() const { return sizeof(Entry) + (command == nullptr ? 0 : command->size()); }
};

// Compares contents, not pointers.
bool operator==(const Entry& a, const Entry& b);
std::ostream& operator<<(std::ostream& out, const Entry& entry);

// An accepted value, with the highest ballot in which the acceptor accepted it.
struct AcceptedEntry {
  Slot slot;
  Ballot ballot;
  Entry entry;

  friend bool operator==(const AcceptedEntry&, const AcceptedEntry&) = default;
};

// An entry known to be chosen. It never changes.
struct Chosen {
  Slot slot;
  Entry entry;
};

}  // namespace paxos

#endif  // PAXOS_KERNEL_ENTRY_H_
