// How a large transaction sends its writes to the shards ahead of its commit (TX-STAGE).

#include <algorithm>
#include <memory>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "txn/gateway/read_write/read_write.h"
#include "txn/gateway/session_errors.h"

namespace txn {

using runtime::Task;

bool ReadWrite::MayBeOutOfDate() const {
  if (must_reclaim_ || GatewayCore::Now() - active_at_ >= core_.options().confirm_after)
    return true;
  return std::ranges::any_of(ledger_.groups(), [this](const auto& one) {
    // Only a commit over several groups cannot be repeated after a refusal.
    if (!one.second.ballot || ledger_.groups().size() == 1) return false;
    const std::optional<ShardLocation> shard = core_.map().FindGroup(one.first);
    return shard && shard->generation > one.second.generation;
  });
}

Task<absl::Status> ReadWrite::Flush() {
  CO_RETURN_IF_ERROR(CheckOpen());
  const bool stages = NeedsStaging();
  if (!stages && (writes_.empty() || ledger_.groups().empty() || !MayBeOutOfDate())) {
    co_return absl::OkStatus();
  }
  Spend(TimelineStep::Kind::kSession);
  absl::Status flushed;
  if (stages) flushed = co_await StageWrites();
  if (flushed.ok()) flushed = co_await ConfirmAllLocks();
  Spend(stages ? TimelineStep::Kind::kReplication : TimelineStep::Kind::kLock);
  co_return flushed.ok() ? CheckOpen() : Fail(flushed);
}

PartSender& ReadWrite::sender() {
  if (sender_ == nullptr) sender_ = std::make_shared<PartSender>(&core_, id_);
  return *sender_;
}

Task<absl::Status> ReadWrite::StageWrites() {
  // A sender that has staged ahead expects to be given every run.
  if (sender_ != nullptr) CO_RETURN_IF_ERROR(PassOnRuns(spiller_.EndOpenRun()));
  sender().Stop();
  const std::shared_ptr<PartSender> parts = sender_;  // A keep-alive may end the transaction.
  CO_RETURN_IF_ERROR(co_await parts->Idle());
  parts->AddRest(&writes_);
  while (true) {
    CO_RETURN_IF_ERROR(CheckOpen());
    CO_ASSIGN_OR_RETURN(PartSender::Wave wave, co_await parts->NextWave());
    CO_RETURN_IF_ERROR(CheckOpen());
    if (wave.empty()) break;
    CO_RETURN_IF_ERROR(co_await OpenGroupsOf(wave));
    CO_RETURN_IF_ERROR(co_await parts->Send(std::move(wave)));
  }
  staged_ = parts->TakeStaged();
  std::vector<Lock> locks;
  for (auto& [group, staged] : staged_) {
    for (const KeyRange& keys : staged.written.Ranges()) {
      locks.push_back({keys, LockMode::kExclusive});
    }
    for (const KeyRange& keys : staged.deleted.Ranges()) locks.push_back({keys, LockMode::kDelete});
  }
  co_return co_await LockAll(std::move(locks), core_.Deadline());
}

Task<absl::Status> ReadWrite::OpenGroupsOf(PartSender::Wave wave) {
  if (must_reclaim_) CO_RETURN_IF_ERROR(co_await ConfirmAllLocks());
  std::vector<Lock> locks;
  for (const auto& part : wave) {
    if (!HoldsIn(part->group)) {
      locks.push_back({PointRange(part->rows.first_key), LockMode::kExclusive});
    }
  }
  co_return co_await LockAll(std::move(locks), core_.Deadline());
}

proto::StagedWrites ReadWrite::StagedIn(GroupId group) {
  StagedInGroup& staged = staged_.at(group);
  proto::StagedWrites out;
  out.set_parts(staged.parts);
  for (const KeyRange& keys : staged.written.Ranges()) wire::Encode(keys, out.add_ranges());
  return out;
}

Task<void> ReadWrite::AwaitInstalls() {
  proto::AwaitInstallRequest request;
  wire::Encode(id_, request.mutable_id());
  for (const auto& staged : staged_) {
    // The transaction has committed, so giving up only makes the next reader wait instead.
    const MonotonicTime end =
        core_.Deadline() + static_cast<int64_t>(staged.second.parts) * core_.options().backoff_max;
    while (GatewayCore::Now() < end) {
      const absl::StatusOr<proto::AwaitInstallReply> reply =
          co_await core_.caller().Call(kAwaitInstall, staged.first, request, core_.Deadline());
      if (!reply.ok()) co_return;
      if (reply->installed()) break;
    }
  }
}

}  // namespace txn
