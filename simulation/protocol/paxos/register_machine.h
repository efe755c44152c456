// RegisterMachine: registers as a group's state machine. Each row of the store is a register, with
// a version for each write at the timestamp of its log entry.
//
// It keeps only the results of recent commands in memory, for their proposers. It also stores a
// command count in the group's own state, which snapshots must carry along.
#ifndef SIMULATION_PROTOCOL_PAXOS_REGISTER_MACHINE_H_
#define SIMULATION_PROTOCOL_PAXOS_REGISTER_MACHINE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "paxos/state_machine.h"
#include "simulation/protocol/frame/register_command.h"
#include "simulation/protocol/paxos/paxos_truth.h"
#include "storage/store/store.h"
#include "storage/store/view.h"

namespace simulation {

class RegisterMachine final : public paxos::StateMachine {
 public:
  // `world` and `truth` must outlive this object.
  RegisterMachine(runtime::World* world, PaxosTruth* truth, storage::GroupId group);

  // Returns the result of the command in `slot`, or nullopt unless this replica applied it
  // recently.
  std::optional<RegisterResult> ResultOf(storage::Slot slot) const;

  // Reads all of the group's data in `view`. `keys` lists the registers to read even if deleted.
  static absl::StatusOr<GroupContents> Read(storage::View* view,
                                            const std::vector<std::string>& keys);

  storage::KeySet keys() const override { return RowsOf(group_); }
  runtime::Timestamp horizon() const override { return newest_ - retained_; }
  runtime::Task<absl::Status> Restored(storage::Store* store, storage::Slot applied,
                                       runtime::Timestamp timestamp) override;
  runtime::Task<absl::Status> Apply(std::vector<paxos::Command> commands,
                                    storage::ApplyBatch* batch) override;
  void Applied(storage::Slot slot, runtime::Timestamp timestamp) override;
  void StateLost() override { store_ = nullptr; }
  void LeadershipGained(paxos::Ballot ballot) override;
  void LeadershipLost(paxos::Ballot ballot) override;

 private:
  std::string Name() const;

  runtime::World& world_;
  PaxosTruth& truth_;
  const storage::GroupId group_;
  // How long a version can be read after it has been replaced.
  const runtime::Duration retained_;
  storage::Store* store_ = nullptr;
  storage::Slot at_;  // The last slot that was applied, and its timestamp.
  runtime::Timestamp newest_ = runtime::Timestamp::Min();
  uint64_t commands_ = 0;
  std::map<storage::Slot, RegisterResult> results_;
  std::optional<paxos::Ballot> leading_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_PAXOS_REGISTER_MACHINE_H_
