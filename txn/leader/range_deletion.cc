// How a shard's leader deletes a range of keys with one log entry (TX-DROP).
//
// The deletion is a transaction of the leader's own. It locks the keys, so all earlier writers have
// their rows applied, and no reader under locks sees them vanish.
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "paxos/errors.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/experiments.h"
#include "txn/leader/shard.h"
#include "txn/shard/errors.h"
#include "txn/shard/wire.h"

namespace txn {
namespace {

// The timeout of each wait for the keys. The caller tries again later.
constexpr runtime::Duration kRangeLocksMax = std::chrono::seconds(1);

}  // namespace

runtime::Task<absl::StatusOr<KeySet>> Shard::DeleteRange(GroupPtr group, KeySet keys) {
  if (keys.empty()) co_return Refuse(Refusal::Kind::kInvalid, "the range to delete is empty");
  CO_RETURN_IF_ERROR(participant_.CheckLeads(group));
  const ShardDescriptor shard = MachineOf(group).descriptor();
  KeySet own = shard.keys.Within(keys);
  if (own.empty()) co_return NotInShard(group->id(), keys[0], shard);
  // The entry takes no more space than a record, and is the way to get space back (PX-DISK-FULL).
  CO_RETURN_IF_ERROR(group->CheckSpace(storage::Room::kRecords));
  CO_ASSIGN_OR_RETURN(const Timestamp now, context_.NowLatest());
  txn::DeleteRange command{.id = {now, context_.world.node(), context_.world.random().Next() >> 2},
                           .generation = shard.generation,
                           .keys = own};
  const auto state = std::make_shared<Order>();
  // It continues if the caller is cancelled: the locks must stay until its result is known.
  scope_.Spawn(RunDeletion(std::move(group), std::move(command), state));
  CO_RETURN_IF_ERROR(co_await state->done.Wait());
  CO_RETURN_IF_ERROR(state->result);
  co_return own;
}

runtime::Task<void> Shard::RunDeletion(GroupPtr group, txn::DeleteRange command,
                                       std::shared_ptr<Order> state) {
  const Attempt attempt{.id = command.id, .age = Age::Of(command.id)};
  state->result = participant_.EnterToCommit(group, attempt);
  if (state->result.ok()) {
    const paxos::Ballot ballot = *participant_.ballot();
    state->result = co_await LogDeletion(group, ballot, attempt, std::move(command));
    // An entry that may have been logged frees its locks when it is applied.
    const bool has_failed =
        !state->result.ok() && Translate(state->result).kind != Refusal::Kind::kUnknown;
    if (has_failed && participant_.ballot() == ballot) {
      participant_.GiveUp(attempt.id, "the range was not deleted");
    }
  }
  state->done.Set();
}

runtime::Task<absl::Status> Shard::LogDeletion(GroupPtr group, paxos::Ballot ballot,
                                               Attempt attempt, txn::DeleteRange command) {
  std::vector<Lock> locks;
  for (const KeyRange& range : command.keys) locks.push_back({range, LockMode::kDelete});
  CO_RETURN_IF_ERROR((co_await participant_.TakeLocks(group, ballot, attempt, std::move(locks),
                                                      kRangeLocksMax, nullptr, OnConflict::kWait))
                         .status());
  CO_RETURN_IF_ERROR(
      co_await participant_.AwaitProposed(group, command.id, Sees::kApplied, kRangeLocksMax));
  if (participant_.ballot() != ballot) co_return paxos::NotLeader(group->id(), std::nullopt);
  CO_ASSIGN_OR_RETURN(const Timestamp at_least, participant_.NextWrite());
  CO_RETURN_IF_ERROR(participant_.BeginCommit(command.id, {}));
  context_.world.experiments().Probe("txn.wait.range_entry");
  CO_ASSIGN_OR_RETURN(const paxos::Proposed proposed,
                      co_await group->Propose(EncodeCommand(command), at_least,
                                              paxos::Until::kApplied, participant_.Epoch(ballot)));
  // The entry is applied. Unless it has ended the transaction, it was refused and keeps no locks.
  participant_.GiveUp(command.id, "its entry was applied");
  CO_ASSIGN_OR_RETURN(const CommandResult result, ResultOf(group, proposed.slot));
  if (result.kind == CommandResult::Kind::kCommitted) co_return absl::OkStatus();
  co_return Refuse(Refusal::Kind::kNotNow, "the shard has changed meanwhile");
}

}  // namespace txn
