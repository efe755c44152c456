// KernelNode: a Replica with a fake disk and state machine, and no World. The test decides when
// saves complete, entries are applied and the node crashes.
#ifndef TESTS_PAXOS_KERNEL_NODE_H_
#define TESTS_PAXOS_KERNEL_NODE_H_

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "paxos/kernel/replica.h"

namespace paxos {

// The part of a state machine that the kernel depends on. A copy serves as a snapshot.
struct Machine {
  bool installed = true;
  Slot applied;
  Timestamp timestamp = Timestamp::Min();
  Configuration configuration;
  Slot configuration_slot;
};

struct KernelDisk {
  HardState hard_state;
  std::map<Slot, AcceptedEntry> log;
  Slot truncated_before = Slot(1);
  Machine machine;

  // The initial disk of a founding member, and of a member that joins later.
  static KernelDisk Founder(ReplicaId self, const Configuration& configuration);
  static KernelDisk Joiner(ReplicaId self);
};

class KernelNode {
 public:
  KernelNode(ReplicaOptions options, KernelDisk disk) : options_(options), disk_(std::move(disk)) {}

  ReplicaId id() const { return options_.self; }
  bool up() const { return replica_.has_value(); }
  Replica& replica() { return *replica_; }
  const Replica& replica() const { return *replica_; }
  const KernelDisk& disk() const { return disk_; }
  const Machine& machine() const { return machine_; }
  const ReplicaOptions& options() const { return options_; }

  // Starts the replica from the disk's contents.
  void Start(uint64_t seed);
  // Stops the replica and discards all unsaved state.
  void Crash();

  // Collects the kernel's effects, and returns the messages for the test to deliver.
  std::vector<Message> Collect(const Moment& moment);
  // Saves that are not durable yet.
  const std::deque<Save>& saves() const { return saves_; }
  std::optional<MonotonicTime> saving_since() const { return saving_since_; }
  // Makes the oldest pending save durable.
  Save Persist(const Moment& moment);
  std::optional<Fetch> TakeFetch() { return std::exchange(fetch_, std::nullopt); }

  // Applies up to `count` chosen entries, as far as they are in this replica's own log.
  std::vector<Chosen> Apply(size_t count);
  size_t unapplied() const { return chosen_.size(); }
  // Makes the applied state durable.
  void PersistMachine() { disk_.machine = machine_; }
  // Truncates the log through the last durably applied slot.
  void Cut();
  // Chosen entries from slot `from` on, if the log still has them.
  std::optional<std::vector<AcceptedEntry>> Teach(Slot from, size_t count) const;
  // Returns false if `snapshot` is older than the local state.
  bool Install(const Machine& snapshot, const Moment& moment);
  void LoseMachine(const Moment& moment);

 private:
  ReplicaOptions options_;
  KernelDisk disk_;
  Machine machine_;
  std::optional<Replica> replica_;
  std::deque<Save> saves_;
  std::optional<MonotonicTime> saving_since_;  // When the oldest pending save started.
  std::deque<Chosen> chosen_;                  // Chosen entries that are not applied yet.
  std::optional<Fetch> fetch_;
};

}  // namespace paxos

#endif  // TESTS_PAXOS_KERNEL_NODE_H_
