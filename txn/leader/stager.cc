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
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/blocking.h"
#include "runtime/world/experiments.h"
#include "storage/store/store.h"
#include "txn/calls/bills.h"
#include "txn/calls/calls.h"
#include "txn/calls/held_back.h"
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
// How long splits may hold back new parts. Calls and orders last twice as long.
constexpr Duration kHoldMax = std::chrono::seconds(5);
// After splits have held a part back, they hold none for this time.
constexpr Duration kHoldPause = std::chrono::seconds(5);
// How often a split and the parts that it holds back look at each other.
constexpr Duration kHoldLook = std::chrono::milliseconds(10);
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

bool FillHalfOfWindow(const GroupPtr& group, size_t parts, size_t bytes) {
  const paxos::ReplicaOptions& options = group->home().options().replica;
  return 2 * bytes >= options.open_bytes_max || 2 * parts >= options.open_slots_max;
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

bool HasStagedFrom(const GroupPtr& group, const TransactionId& id, const Key& from) {
  const auto& staged = MachineOf(group).staging().summaries();
  const auto found = staged.find(id);
  return found != staged.end() && found->second.last_key >= from;
}

}  // namespace

// --- Splits ---

absl::Status CheckNotStaged(const GroupPtr& group, const Key& from) {
  if (!MachineOf(group).HasStagedFrom(from)) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("shard ", group->id().value(), " is committing a large transaction"));
}

Stager::Hold::Hold(Stager* stager, Key from)
    : stager_(*stager), from_(stager->wanted_.insert(std::move(from))) {}

Task<absl::Status> Stager::Hold::AwaitUnstaged(GroupPtr group) {
  const Key& from = *from_;
  if (stager_.WouldWaitInVain(group, from)) co_return CheckNotStaged(group, from);
  const MonotonicTime begin = runtime::Now();
  if (begin >= stager_.holds_again_at_) stager_.holds_until_ = begin + kHoldMax;
  const MonotonicTime end = stager_.holds_until_;
  std::vector<TransactionId> awaited;
  for (const auto& [id, summary] : MachineOf(group).staging().summaries()) awaited.push_back(id);

  const std::multiset<Key>& proposed = stager_.proposed_parts_;
  while (MachineOf(group).HasStagedFrom(from) || proposed.upper_bound(from) != proposed.end()) {
    CO_RETURN_IF_ERROR(stager_.participant_.CheckLeads(group));
    if (stager_.WouldWaitInVain(group, from)) co_return CheckNotStaged(group, from);
    if (runtime::Now() >= end) {
      if (end == begin + kHoldMax) stager_.outlasted_.insert(awaited.begin(), awaited.end());
      co_return CheckNotStaged(group, from);
    }
    stager_.context_.world.experiments().Probe("txn.split_waits_for_parts");
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kHoldLook));
  }
  co_return absl::OkStatus();
}

bool Stager::WouldWaitInVain(const GroupPtr& group, const Key& from) const {
  const auto blocks = [&](const TransactionId& id) { return HasStagedFrom(group, id, from); };
  // A silent transaction keeps its parts for longer than a split would wait.
  const MonotonicTime heard_since = runtime::Now() - context_.options.participant.silence_max;
  const auto blocks_in_silence = [&](const auto& one) {
    const auto& [id, heard] = one;
    return heard < heard_since && !participant_.IsOpen(id) && !participant_.HasEndedRecently(id) &&
           !draining_.contains(id) && blocks(id);
  };
  if (std::ranges::none_of(seen_open_, blocks_in_silence))
    return std::ranges::any_of(outlasted_, blocks);
  context_.world.experiments().Probe("txn.split_meets_silent_parts");
  return true;
}

bool Stager::HoldsBack(const GroupPtr& group, const TransactionId& id, const Key& end) const {
  if (wanted_.empty() || end <= *wanted_.begin() || runtime::Now() >= holds_until_) return false;
  const LockTable* const locks = participant_.lock_table();
  if (locks == nullptr) return false;
  // The split waits for those that have staged its keys, and for all whose locks these wait for.
  std::set<TransactionId> seen = {id};
  for (std::vector<TransactionId> next = {id}; !next.empty();) {
    const TransactionId one = next.back();
    next.pop_back();
    if (HasStagedFrom(group, one, *wanted_.begin())) return false;
    for (const WaitEdge& edge : locks->WaitersFor(one)) {
      if (seen.insert(edge.waiter).second) next.push_back(edge.waiter);
    }
  }
  return true;
}

Task<absl::Status> Stager::YieldToSplit(GroupPtr group, TransactionId id, Key end) {
  const MonotonicTime until = runtime::Now() + context_.options.calls.attempt_max / 16;
  while (HoldsBack(group, id, end)) {
    holds_again_at_ = holds_until_ + kHoldPause;
    if (runtime::Now() >= until) co_return RefuseAsHeldBack();
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kHoldLook));
  }
  co_return absl::OkStatus();
}

// --- Parts ---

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
  CO_ASSIGN_OR_RETURN(const KeyRange span, SpanOfPart(stage.part));
  co_await YieldToStore(group);
  CO_RETURN_IF_ERROR(co_await YieldToSplit(group, stage.id, span.end));
  CO_RETURN_IF_ERROR(participant_.CheckLeads(group));
  if (!group->CheckSpace().ok()) CO_RETURN_IF_ERROR(group->CheckSpace(RoomForPart(stage.part)));
  // Only parts count here, because small commits may keep the window full indefinitely.
  if (FillHalfOfWindow(group, proposed_parts_.size(), proposed_bytes_)) {
    co_return Refuse(Refusal::Kind::kNotNow, "the log is busy");
  }
  seen_open_[stage.id] = runtime::Now();
  const size_t bytes = stage.part.size();
  const auto counted = proposed_parts_.insert(span.end);
  proposed_bytes_ += bytes;
  const absl::StatusOr<paxos::Proposed> proposed =
      co_await group->Propose(EncodeCommand(std::move(stage)), Timestamp::Min());
  proposed_parts_.erase(counted);
  proposed_bytes_ -= bytes;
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
  std::erase_if(outlasted_, [&staged](const TransactionId& id) { return !staged.contains(id); });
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
