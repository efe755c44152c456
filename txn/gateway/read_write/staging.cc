#include "txn/gateway/read_write/staging.h"

#include <memory>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"

namespace txn {

using runtime::Task;
using storage::GroupId;

namespace {

// Takes a lock in each group of the wave, because only that makes its leader keep the parts.
Task<absl::Status> OpenGroupsOf(PartSender::Wave wave, AttemptState* state, Locker* locker) {
  if (locker->keeper().must_reclaim()) CO_RETURN_IF_ERROR(co_await locker->ConfirmAll());
  std::vector<Lock> locks;
  for (const auto& part : wave) {
    if (!state->HoldsIn(part->group)) {
      locks.push_back({PointRange(part->rows.first_key), LockMode::kExclusive});
    }
  }
  co_return co_await locker->LockAll(std::move(locks), state->core.Deadline());
}

}  // namespace

Task<absl::Status> StageWrites(AttemptState* state, Locker* locker) {
  // A keep-alive may end the transaction meanwhile, so the sender is shared.
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<PartSender> parts, state->writes.BeginStaging());
  CO_RETURN_IF_ERROR(co_await parts->Idle());
  parts->AddRest(&state->writes.buffer());
  while (true) {
    CO_RETURN_IF_ERROR(state->CheckOpen());
    CO_ASSIGN_OR_RETURN(PartSender::Wave wave, co_await parts->NextWave());
    CO_RETURN_IF_ERROR(state->CheckOpen());
    if (wave.empty()) break;
    CO_RETURN_IF_ERROR(co_await OpenGroupsOf(wave, state, locker));
    CO_RETURN_IF_ERROR(co_await parts->Send(std::move(wave)));
  }
  state->writes.staged() = parts->TakeStaged();
  std::vector<Lock> locks;
  for (auto& [group, staged] : state->writes.staged()) {
    for (const KeyRange& keys : staged.written.Ranges()) {
      locks.push_back({keys, LockMode::kExclusive});
    }
    for (const KeyRange& keys : staged.deleted.Ranges()) locks.push_back({keys, LockMode::kDelete});
  }
  co_return co_await locker->LockAll(std::move(locks), state->core.Deadline());
}

proto::StagedWrites StagedIn(AttemptState* state, GroupId group) {
  StagedInGroup& staged = state->writes.staged().at(group);
  proto::StagedWrites out;
  out.set_parts(staged.parts);
  for (const KeyRange& keys : staged.written.Ranges()) wire::Encode(keys, out.add_ranges());
  return out;
}

Task<void> AwaitInstalls(AttemptState* state) {
  proto::AwaitInstallRequest request;
  wire::Encode(state->id, request.mutable_id());
  for (const auto& staged : state->writes.staged()) {
    // The transaction has committed, so giving up only makes the next reader wait instead.
    const MonotonicTime end = state->core.Deadline() + static_cast<int64_t>(staged.second.parts) *
                                                           state->core.options().backoff_max;
    while (GatewayCore::Now() < end) {
      const absl::StatusOr<proto::AwaitInstallReply> reply = co_await state->core.caller().Call(
          kAwaitInstall, staged.first, request, state->core.Deadline());
      if (!reply.ok()) co_return;
      if (reply->installed()) break;
    }
  }
}

}  // namespace txn
