// How a large transaction sends its writes to the shards ahead of its commit (TX-STAGE).

#include <algorithm>
#include <utility>

#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/read_write.h"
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
  if (flushed.ok()) flushed = co_await ConfirmLocks(std::nullopt, core_.Deadline());
  Spend(stages ? TimelineStep::Kind::kReplication : TimelineStep::Kind::kLock);
  co_return flushed.ok() ? CheckOpen() : Fail(flushed);
}

Task<absl::Status> ReadWrite::StageWrites() {
  PartCutter cutter(&writes_, &core_.options());
  while (true) {
    CO_ASSIGN_OR_RETURN(std::vector<PartCutter::Part> parts, cutter.NextWave(core_.map()));
    if (parts.empty()) break;
    CO_RETURN_IF_ERROR(co_await SendWave(std::move(parts), &cutter));
    CO_RETURN_IF_ERROR(CheckOpen());
  }
  staged_ = cutter.TakeStaged();
  std::vector<Lock> locks;
  for (auto& [group, staged] : staged_) {
    for (const KeyRange& keys : staged.written.Ranges()) {
      locks.push_back({keys, LockMode::kExclusive});
    }
    for (const KeyRange& keys : staged.deleted.Ranges()) locks.push_back({keys, LockMode::kDelete});
  }
  co_return co_await LockAll(std::move(locks), core_.Deadline());
}

Task<absl::Status> ReadWrite::SendWave(std::vector<PartCutter::Part> parts, PartCutter* cutter) {
  // A leader drops the parts of a transaction that is not open there. Any lock keeps it open.
  if (must_reclaim_) CO_RETURN_IF_ERROR(co_await ConfirmLocks(std::nullopt, core_.Deadline()));
  std::vector<Lock> locks;
  for (const PartCutter::Part& part : parts) {
    if (!ledger_.Holds(part.group)) {
      locks.push_back({PointRange(part.first_key), LockMode::kExclusive});
    }
  }
  CO_RETURN_IF_ERROR(co_await LockAll(std::move(locks), core_.Deadline()));
  std::vector<Task<absl::Status>> tasks;
  tasks.reserve(parts.size());
  for (PartCutter::Part& part : parts) tasks.push_back(SendPart(std::move(part), cutter));
  co_return co_await AllOrFirstError(std::move(tasks));
}

Task<absl::Status> ReadWrite::SendPart(PartCutter::Part part, PartCutter* cutter) {
  proto::StageRequest request;
  wire::Encode(id_, request.mutable_stage()->mutable_id());
  request.mutable_stage()->set_number(part.number);
  request.mutable_stage()->set_part(part.bytes);
  const MonotonicTime deadline = core_.Deadline();
  const absl::Status staged =
      (co_await core_.caller().CallPatiently(kStage, part.group, std::move(request), deadline))
          .status();
  if (staged.ok()) cutter->Acknowledged(part);
  if (!IsWrongRange(staged)) co_return staged;
  cutter->GiveBack(part);
  co_return co_await core_.Refresh(part.group, staged, deadline);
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
