#include "sql/engine/catalog/leases/change_announcer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/leases/lease_calls.h"
#include "sql/engine/catalog/leases/loop_lease.h"
#include "truetime/truetime.h"

namespace sql {

using runtime::NodeId;
using runtime::Task;
using runtime::Timestamp;

namespace {

// The holders read a larger change from the store.
constexpr size_t kAnnouncedBytesMax = 256 << 10;
// A holder may first wait for its commits.
constexpr runtime::Duration kHolderTimeout = 3 * kLeaseReach;
constexpr runtime::Duration kAnnounceAgainAfter = std::chrono::milliseconds(50);

proto::AnnounceRequest EncodeChange(const Announcement& change) {
  proto::AnnounceRequest request;
  request.set_change(change.id);
  request.set_version(change.version);
  for (const auto& [id, record] : change.definitions) {
    proto::AnnounceRequest::Definition* const definition = request.add_definitions();
    definition->set_id(id.value());
    if (record) definition->set_record(*record);
  }
  if (request.ByteSizeLong() > kAnnouncedBytesMax) {
    request.set_abridged(true);
    for (auto& definition : *request.mutable_definitions()) definition.clear_record();
  }
  return request;
}

// Returns when the holder has answered, and the timestamps that it has used have passed.
Task<absl::Status> AskHolder(runtime::World* world, truetime::TrueTime* truetime, NodeId holder,
                             const proto::AnnounceRequest* request) {
  while (true) {
    const absl::StatusOr<proto::AnnounceReply> reply = co_await runtime::Call(
        &world->network(), kAnnounce, holder, *request, kHolderTimeout, runtime::Lane::kShared);
    if (reply.ok()) co_return co_await truetime->WaitUntilAfter(Timestamp(reply->used_through()));
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kAnnounceAgainAfter));
  }
}

Task<absl::Status> RevokeLease(runtime::World* world, truetime::TrueTime* truetime, NodeId holder,
                               Timestamp end, const proto::AnnounceRequest* request) {
  std::vector<Task<absl::Status>> ways;
  ways.push_back(AskHolder(world, truetime, holder, request));
  ways.push_back(truetime->WaitUntilAfter(end));
  auto [way, status] = co_await runtime::WhenAny(std::move(ways));
  if (way == 1 && status.ok()) world->experiments().Probe("sql.schema_lease_waited_out");
  co_return status;
}

Task<void> TellOutcome(runtime::Network* network, NodeId holder, proto::SettleRequest request) {
  // A holder that misses this finds the outcome by a renewal.
  (co_await runtime::Call(network, kSettle, holder, std::move(request), kHolderTimeout,
                          runtime::Lane::kShared))
      .IgnoreError();
}

}  // namespace

ChangeAnnouncer::ChangeAnnouncer(runtime::World* world, truetime::TrueTime* truetime)
    : world_(*world), truetime_(*truetime), scope_(runtime::Executor::Current()) {}

Task<absl::Status> ChangeAnnouncer::Announce(Announcement* change) {
  std::erase_if(change->holders, [this](const auto& one) { return truetime_.After(one.second); });
  if (change->holders.empty()) co_return absl::OkStatus();
  change->id = world_.random().Next();
  const proto::AnnounceRequest request = EncodeChange(*change);
  std::vector<Task<absl::Status>> revocations;
  revocations.reserve(change->holders.size());
  for (const auto& [holder, end] : change->holders) {
    revocations.push_back(RevokeLease(&world_, &truetime_, holder, end, &request));
  }
  world_.experiments().Probe("sql.wait.schema_holders");
  for (const absl::Status& revoked : co_await runtime::WhenAll(std::move(revocations))) {
    CO_RETURN_IF_ERROR(revoked);
  }
  co_return absl::OkStatus();
}

void ChangeAnnouncer::Settle(const Announcement& change, const absl::StatusOr<Timestamp>& outcome) {
  if (scope_.closed()) return;
  proto::SettleRequest request;
  request.set_change(change.id);
  if (outcome.ok()) {
    request.set_committed(outcome->nanoseconds());
  } else if (!absl::IsUnknown(outcome.status())) {
    request.set_aborted(true);
  }
  for (const auto& [holder, end] : change.holders) {
    scope_.Spawn(TellOutcome(&world_.network(), holder, request));
  }
}

}  // namespace sql
