// GroupTruth: the oracle for one group of registers. It keeps the complete chosen log and the state
// derived from it. Watchers and nodes report their observations, and any contradiction fails the
// run.
//
// It checks these rules:
// - PX-ONE-VALUE: all replicas agree on each slot's chosen entry.
// - PX-MONOTONE: timestamps increase along the log.
// - PX-CEILING: data at or below a safe time never changes, even with faulty clocks.
// - PX-PIPELINE: each replica applies every command, in order, with the same result.
// - A replica's state at a slot equals the result of the log up to that slot.
#ifndef SIMULATION_PROTOCOL_FRAME_GROUP_TRUTH_H_
#define SIMULATION_PROTOCOL_FRAME_GROUP_TRUTH_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "paxos/kernel/configuration.h"
#include "paxos/kernel/entry.h"
#include "simulation/protocol/frame/register_command.h"

namespace simulated {
class Universe;
}

namespace simulation {

// The version created by a write. It is a deletion if it has no value.
struct TrueVersion {
  runtime::Timestamp timestamp;
  storage::Slot slot;
  RegisterValue value;
};

// Everything that a replica's store holds of the group.
struct GroupContents {
  storage::Slot applied;
  uint64_t commands = 0;  // The replica's own count of applied commands.
  // Versions superseded at or below this timestamp may have been garbage collected.
  runtime::Timestamp horizon = runtime::Timestamp::Min();
  struct Version {
    runtime::Timestamp timestamp;
    RegisterValue value;

    friend bool operator==(const Version&, const Version&) = default;
  };
  // Each key's versions, oldest first.
  std::map<std::string, std::vector<Version>> rows = {};

  std::vector<Version> Versions(const std::string& key) const;
};

class GroupTruth {
 public:
  // `universe` must outlive this object.
  GroupTruth(simulated::Universe* universe, storage::GroupId group,
             paxos::Configuration configuration);
  GroupTruth(const GroupTruth&) = delete;
  GroupTruth& operator=(const GroupTruth&) = delete;

  // --- Observations to check ---

  // Reports that a replica considers `entry` chosen in `slot`.
  void Chosen(storage::Slot slot, const paxos::Entry& entry);
  // Reports that a replica, having applied through `before`, next applies the command in `slot`.
  void Applying(absl::string_view who, storage::Slot before, storage::Slot slot,
                RegisterResult result);
  // Reports that a replica, having applied through `applied`, declares the safe time `safe`.
  void Promised(absl::string_view who, storage::Slot applied, runtime::Timestamp safe);
  // These report the replies that clients received.
  void Acknowledged(storage::Slot slot, runtime::Timestamp timestamp,
                    const RegisterCommand& command, const RegisterResult& result);
  void ReadNewest(const std::string& key, runtime::Timestamp timestamp, const RegisterValue& value);
  void ReadAt(const std::string& key, runtime::Timestamp at, const RegisterValue& value);
  // Reports the contents of a replica's store.
  void Holds(absl::string_view who, const GroupContents& contents);

  // --- The true state ---

  storage::GroupId group() const { return group_; }
  bool IsChosen(storage::Slot slot) const { return chosen_.contains(slot); }
  // The end of the gapless prefix of chosen slots.
  storage::Slot known_through() const { return known_through_; }
  // The last configuration that is chosen.
  const paxos::Configuration& configuration() const { return configuration_; }
  uint64_t commands() const { return commands_; }
  std::vector<std::string> keys() const;

 private:
  void Append(const paxos::Entry& entry);
  void Fail(absl::string_view rule, absl::string_view what);
  GroupContents ContentsAt(storage::Slot slot) const;

  simulated::Universe& universe_;
  const storage::GroupId group_;
  paxos::Configuration configuration_;

  std::map<storage::Slot, paxos::Entry> chosen_;
  storage::Slot known_through_;
  runtime::Timestamp last_timestamp_ = runtime::Timestamp::Min();
  // The highest safe time that any replica has declared.
  runtime::Timestamp promised_ = runtime::Timestamp::Min();

  // The state that results from the log up to known_through_.
  std::map<std::string, std::vector<TrueVersion>> rows_;  // Versions, oldest first.
  uint64_t commands_ = 0;
  // The running count of commands at each command's slot.
  std::map<storage::Slot, uint64_t> commands_through_;
  // Each command's result, as first reported by a replica or computed from the log.
  std::map<storage::Slot, RegisterResult> results_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_GROUP_TRUTH_H_
