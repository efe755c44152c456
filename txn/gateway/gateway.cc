#include "txn/gateway/gateway.h"

#include <memory>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "txn/calls/calls.h"
#include "txn/features.h"
#include "txn/gateway/attempts.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/read_write/read_write.h"
#include "txn/gateway/session_errors.h"
#include "txn/gateway/shortcuts/fast_transaction.h"
#include "txn/gateway/snapshots/newest_nearby.h"
#include "txn/gateway/snapshots/snapshot_reads.h"
#include "txn/gateway/yielding_transaction.h"
#include "txn/shard/wire.h"

namespace txn {

using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;

namespace {

// The attempts of one Gateway::Run().
class BodyAttempts final : public Attempts {
 public:
  BodyAttempts(Gateway* gateway, const Gateway::Body* body, std::optional<Age>* age)
      : Attempts(gateway, gateway->options().attempts_max), body_(*body), age_(age) {}

  Task<absl::Status> Try() override {
    const std::unique_ptr<Transaction> transaction = BeginWith(age_);
    absl::Status outcome = co_await body_(transaction.get());
    if (outcome.ok()) {
      committed_ = co_await transaction->Commit();
      outcome = committed_.status();
    }
    if (!outcome.ok()) co_await transaction->Rollback();
    co_return outcome;
  }
  const absl::StatusOr<Timestamp>& committed() const { return committed_; }

 private:
  const Gateway::Body& body_;
  std::optional<Age>* const age_;
  absl::StatusOr<Timestamp> committed_ = Timestamp::Min();
};

}  // namespace

Gateway::Gateway(runtime::World* world, truetime::TrueTime* truetime, ShardMap* map,
                 ShardServer* local, GatewayOptions options)
    : core_(std::make_unique<GatewayCore>(world, truetime, map, local, options)) {}

Gateway::~Gateway() = default;

Task<void> Gateway::Close() { return core_->Close(); }

std::unique_ptr<Transaction> Gateway::Begin(TransactionOptions options) {
  // A delegated attempt is refused whenever an id of its own would be.
  absl::Status refused;
  const TransactionId own = core_->NewId(&refused);
  const TransactionId id = options.delegation ? options.delegation->id : own;
  GatewayCore* const core = core_.get();
  if (options.gives_way)
    return std::make_unique<YieldingTransaction>(core, id, &options, std::move(refused));
  if (options.disabled == ShortcutSet::All())
    return std::make_unique<ReadWrite>(core, id, &options, std::move(refused));
  return std::make_unique<FastTransaction>(core, id, &options, std::move(refused));
}

absl::StatusOr<TransactionId> Gateway::NewId() {
  absl::Status refused;
  const TransactionId id = core_->NewId(&refused);
  RETURN_IF_ERROR(refused);
  return id;
}

std::unique_ptr<ReadOnly> Gateway::BeginReadOnly(ReadBound bound) {
  return std::make_unique<SnapshotReads>(core_.get(), bound);
}

Task<absl::StatusOr<Timestamp>> Gateway::NewestNearby(std::vector<KeyRange> ranges,
                                                      Duration staleness,
                                                      std::vector<NodeId> neighbours) {
  return FindNewestNearby(core_.get(), std::move(ranges), staleness, std::move(neighbours));
}

Task<absl::StatusOr<ScanPage>> Gateway::ScanReplica(NodeId node, storage::GroupId group,
                                                    Timestamp at, ScanQuery query) {
  const Duration wait_max = options().attempt_max;
  ReplicaRead read{.group = group, .timestamp = at, .wait_max = wait_max};
  read.wanted.scan = std::move(query);
  read.wanted.skips_cache = true;  // The cache would hide a change of the stored rows.
  CO_ASSIGN_OR_RETURN(ReplicaRows rows,
                      co_await core_->replicas().Ask(node, std::move(read), 2 * wait_max));
  ScanPage page{.rows = {}, .rest = std::move(rows.found.scanned.rest)};
  page.rows.reserve(rows.found.scanned.rows.size());
  for (storage::Row& row : rows.found.scanned.rows)
    page.rows.push_back({std::move(row.key), std::move(row.value)});
  co_return page;
}

Task<absl::StatusOr<Timestamp>> Gateway::Run(Body body, std::optional<Age>* age) {
  std::optional<Age> own_age;
  BodyAttempts attempts(this, &body, age != nullptr ? age : &own_age);
  absl::Status outcome = co_await attempts.Try();
  if (!outcome.ok()) CO_RETURN_IF_ERROR(co_await attempts.RepeatAfter(std::move(outcome)));
  co_return attempts.committed();
}

bool Gateway::MayDeleteRanges() const {
  return core_->world().level().Allows(runtime::feature::kRangeDeletions);
}

Task<absl::Status> Gateway::DeleteRange(KeyRange range) {
  if (!MayDeleteRanges()) {
    co_return absl::FailedPreconditionError("the cluster's level allows no deletion of a range");
  }
  MonotonicTime deadline = core_->Deadline();
  for (KeySet rest(std::move(range)); !rest.empty();) {
    const std::optional<ShardLocation> shard = map().Find(rest[0].start);
    if (!shard) co_return ReadError(NoShard(rest[0]));
    proto::DeleteRangeRequest request;
    wire::Encode(rest, request.mutable_keys());
    const absl::StatusOr<proto::DeleteRangeReply> reply =
        co_await core_->caller().Call(kDeleteRange, shard->group, std::move(request), deadline);
    if (IsWrongRange(reply.status())) {
      CO_RETURN_IF_ERROR(
          ReadError(co_await core_->Refresh(shard->group, reply.status(), deadline)));
      continue;
    }
    if (!reply.ok()) co_return TransactionError(reply.status());
    CO_ASSIGN_OR_RETURN(const KeySet deleted, wire::Decode(reply->deleted()));
    rest = rest.Without(deleted);
    deadline = core_->Deadline();
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<Outcome>> Gateway::Conclude(TransactionId id, storage::GroupId coordinator) {
  absl::StatusOr<Outcome> outcome =
      co_await core_->Conclude(id, coordinator, "", {}, core_->Deadline());
  if (!outcome.ok()) co_return ReadError(outcome.status());
  co_return outcome;
}

std::optional<NodeId> Gateway::KnownLeader(storage::GroupId group) const {
  return core_->caller().KnownLeader(group);
}

void Gateway::LearnLeader(storage::GroupId group, NodeId leader) {
  core_->caller().Learn(group, leader);
}

void Gateway::SetDistant(std::set<NodeId> nodes) { core_->replicas().SetDistant(std::move(nodes)); }

bool Gateway::IsDistant(NodeId node) const { return core_->replicas().IsDistant(node); }

void Gateway::SetCommonKeys(std::vector<KeyRange> ranges) {
  core_->SetCommonKeys(std::move(ranges));
}

void Gateway::SetLocalReads(std::function<bool(const Key&)> has_local_reads) {
  core_->SetLocalReads(std::move(has_local_reads));
}

runtime::Experiments& Gateway::experiments() { return core_->world().experiments(); }

const GatewayOptions& Gateway::options() const { return core_->options(); }
const ShardMap& Gateway::map() const { return core_->map(); }

}  // namespace txn
