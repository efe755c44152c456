#include "txn/leader/stager.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/admission/throttle.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/tasks/when.h"
#include "runtime/world/blocking.h"
#include "storage/store/store.h"
#include "txn/calls/bills.h"
#include "txn/calls/calls.h"
#include "txn/shard/errors.h"
#include "txn/shard/part.h"

namespace txn {

using runtime::Task;

namespace {

// Another commit waits for at most this number of parts to be installed.
constexpr runtime::Threshold kUnstagesAtOnce{4, 1};
// Aborted transactions wait while this number of drains runs. Their Abort entries could otherwise
// fill the log's window, and no Unstage would ever get a slot.
constexpr runtime::Threshold kDrainsMax{2, 1};
// AwaitInstall() answers within this time, well before its call times out.
constexpr Duration kInstallPoll = std::chrono::milliseconds(100);
// An install only moves rows. Until it ends, it keeps the shard from collecting any garbage.
constexpr storage::Room kRoomToInstall = storage::Room::kDeletions;

storage::Room RoomForPart(absl::string_view part) {
  if (FileOfPart(part)) return storage::Room::kAll;
  const absl::StatusOr<std::vector<PartRecord>> records = DecodePart(part);
  const bool only_deletes = records.ok() && std::ranges::all_of(*records, [](const auto& record) {
                              return record.kind == PartRecord::Kind::kDeletion;
                            });
  return only_deletes ? storage::Room::kDeletions : storage::Room::kAll;
}

bool IsWindowHalfFull(const GroupPtr& group) {
  const paxos::ReplicaOptions& options = group->home().options().replica;
  const paxos::LogWindow& window = group->replica().window();
  return window.open_bytes() >= options.open_bytes_max / 2 ||
         window.open_slots() >= options.open_slots_max / 2;
}

// Waits up to a second while LevelDB is behind with its flushes. Parts would otherwise fill its
// memtables, and then all shards of the node could apply nothing.
Task<void> YieldToStore(GroupPtr group) {
  storage::Store* const store = group->ended() ? nullptr : group->home().store();
  if (store == nullptr) co_return;
  // The proposal that follows reports a failure of the store.
  (co_await store->WriteBigAs(storage::ApplyBatch(store->epoch()),
                              storage::Store::Durability::kWritten))
      .IgnoreError();
}

// Charges a logged part to its class, and returns the reply that asks the sender to rest for it.
proto::StageReply ChargeForPart(const ShardContext& context, const Participant& participant,
                                const proto::StageRequest& request, size_t bytes) {
  // The time goes into the log, the network and the store, where no thread could measure it.
  constexpr Duration kWorkPerByte = std::chrono::nanoseconds(10);
  proto::StageReply reply;
  const std::optional<runtime::Priority> priority = wire::DecodePriority(request.priority());
  if (!priority) return reply;
  // A transaction with parts is never short.
  const Duration rest = runtime::ThrottleOf(&context.world.blocking())
                            .Spend(std::max(*priority, runtime::Priority::kReport),
                                   kWorkPerByte * static_cast<int64_t>(bytes), runtime::Now());
  if (rest == Duration(0)) return reply;
  // Rests must neither hold up those that wait for its locks, nor make it too old to commit.
  const TransactionId id = wire::Decode(request.stage().id());
  const LockTable* const locks = participant.lock_table();
  const bool is_awaited = locks != nullptr && !locks->WaitersFor(id).empty();
  const bool is_old =
      context.truetime.Now().latest - id.begun > context.options.machine.outcome_retention / 4;
  if (!is_awaited && !is_old) reply.set_rest_after(rest.count());
  return reply;
}

// A malformed part in the log would stop every replica. A file is read on a helper thread.
Task<absl::StatusOr<std::string>> CheckedPart(runtime::World* world, std::string part) {
  const bool is_file = FileOfPart(part).has_value();
  auto check = [part = std::move(part)]() mutable -> absl::StatusOr<std::string> {
    const absl::Status checked = CheckPart(part);
    if (checked.ok()) return std::move(part);
    return Refuse(Refusal::Kind::kInvalid, absl::StrCat("malformed part: ", checked.message()));
  };
  if (!is_file) co_return check();
  co_return co_await runtime::RunBlocking(&world->blocking(), std::move(check),
                                          runtime::Blocks::kForClient);
}

}  // namespace

Task<absl::StatusOr<proto::StageReply>> Stager::Stage(GroupPtr group, proto::StageRequest request) {
  CO_RETURN_IF_ERROR(participant_.CheckLeads(group));
  const auto& overwrites = request.stage().overwrites();
  txn::Stage stage{wire::Decode(request.stage().id()),
                   request.stage().number(),
                   {},
                   {overwrites.begin(), overwrites.end()}};
  CO_ASSIGN_OR_RETURN(
      stage.part,
      co_await CheckedPart(&context_.world, std::move(*request.mutable_stage()->mutable_part())));
  co_await YieldToStore(group);
  CO_RETURN_IF_ERROR(participant_.CheckLeads(group));
  if (!group->CheckSpace().ok()) CO_RETURN_IF_ERROR(group->CheckSpace(RoomForPart(stage.part)));
  // One part is always admitted. Small commits may keep the window half full indefinitely.
  if (proposed_parts_ > 0 && IsWindowHalfFull(group)) {
    co_return Refuse(Refusal::Kind::kNotNow, "the log is busy");
  }
  seen_open_[stage.id] = runtime::Now();
  const size_t bytes = stage.part.size();
  ++proposed_parts_;
  const absl::StatusOr<paxos::Proposed> proposed =
      co_await group->Propose(EncodeCommand(std::move(stage)), Timestamp::Min());
  --proposed_parts_;
  const absl::StatusOr<CommandResult> result =
      proposed.ok() ? ResultOf(group, proposed->slot) : proposed.status();
  // A part may be logged twice, so the gateway can simply repeat the request.
  if (!result.ok()) co_return Refuse(Refusal::Kind::kNotNow, result.status().message());
  switch (result->kind) {
    case CommandResult::Kind::kDone:
      co_return ChargeForPart(context_, participant_, request, bytes);
    case CommandResult::Kind::kWrongRange:
      co_return NotInShard(group->id(), {}, result->descriptor);
    case CommandResult::Kind::kTooOld:
      co_return Refuse(Refusal::Kind::kTooOld, "the transaction began too long ago to commit");
    default:
      co_return Refuse(Refusal::Kind::kAborted, result->why);
  }
}

Task<absl::StatusOr<proto::AwaitInstallReply>> Stager::AwaitInstall(
    GroupPtr group, proto::AwaitInstallRequest request) {
  const TransactionId id = wire::Decode(request.id());
  const MonotonicTime end = runtime::Now() + kInstallPoll;
  proto::AwaitInstallReply reply;
  while (true) {
    CO_RETURN_IF_ERROR(participant_.CheckLeads(group));
    CO_RETURN_IF_ERROR(group->CheckSpace(kRoomToInstall));
    reply.set_installed(MachineOf(group).prepared().Find(id) == nullptr);
    if (reply.installed() || runtime::Now() >= end) co_return reply;
    RunPeriodicWork(group);
    CO_RETURN_IF_ERROR(co_await group->WaitForChange(end));
  }
}

void Stager::RunPeriodicWork(const GroupPtr& group) {
  const ShardMachine& machine = MachineOf(group);
  for (const auto& [id, prepared] : machine.prepared().entries()) {
    if (prepared->committed && draining_.insert(id).second) scope_.Spawn(Drain(group, id, true));
  }
  const auto& staged = machine.staging().summaries();
  std::erase_if(seen_open_, [&staged](const auto& one) { return !staged.contains(one.first); });
  const MonotonicTime now = runtime::Now();
  if (const std::optional<MonotonicTime> idle = std::exchange(idle_since_, std::nullopt)) {
    for (auto& [id, seen] : seen_open_) seen = std::min(now, seen + (now - *idle));
  }
  for (const auto& [id, summary] : staged) {
    MonotonicTime& seen = seen_open_.try_emplace(id, now).first->second;
    if (participant_.IsOpen(id) || machine.prepared().Find(id) != nullptr) {
      seen = now;
      continue;
    }
    // After a change of leader or a silence, the gateway needs time to reclaim its locks.
    const bool over = participant_.HasEndedRecently(id) ||
                      now - seen > context_.options.participant.parts_kept_for();
    if (!over || draining_.size() >= kDrainsMax) continue;
    if (draining_.insert(id).second) scope_.Spawn(Drain(group, id, false));
  }
}

Task<void> Stager::Drain(GroupPtr group, TransactionId id, bool committed) {
  // After an error, the periodic work of this leader or the next starts again.
  const absl::Status drained = co_await LogUnstages(group, id, committed);
  draining_.erase(id);
  if (drained.ok() && !group->ended() && group->leading()) RunPeriodicWork(group);
}

Task<absl::Status> Stager::LogUnstages(GroupPtr group, TransactionId id, bool committed) {
  if (!committed) {
    // The abort is logged first, so that no Prepare can follow a dropped part.
    Abort abort{.id = id, .why = "its gateway abandoned the writes that it had sent"};
    CO_RETURN_IF_ERROR(
        (co_await group->Propose(EncodeCommand(std::move(abort)), Timestamp::Min())).status());
  }
  const ShardMachine& machine = MachineOf(group);
  while (!group->ended()) {
    const bool prepared = machine.prepared().Find(id) != nullptr;
    if (prepared != committed || (!prepared && !machine.staging().summaries().contains(id))) break;
    if (committed) CO_RETURN_IF_ERROR(group->CheckSpace(kRoomToInstall));
    const size_t count =
        std::clamp<size_t>(group->home().options().replica.open_slots_max / 2, 1, kUnstagesAtOnce);
    std::vector<Task<absl::StatusOr<paxos::Proposed>>> steps;
    steps.reserve(count);
    while (steps.size() < count) {
      steps.push_back(group->Propose(EncodeCommand(Unstage{id}), Timestamp::Min()));
    }
    for (const auto& step : co_await runtime::WhenAll(std::move(steps))) {
      CO_RETURN_IF_ERROR(step.status());
    }
    if (committed) co_await YieldToStore(group);
  }
  co_return absl::OkStatus();
}

}  // namespace txn
