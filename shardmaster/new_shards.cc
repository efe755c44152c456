#include "shardmaster/new_shards.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cluster/calls.h"
#include "cluster/directory/records.h"
#include "cluster/founding/shard_numbers.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/world.h"
#include "shardmaster/kernel/decide.h"
#include "storage/key_encoding.h"
#include "storage/key_space.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace shardmaster {

namespace wire = ::isochron::server;

using runtime::NodeId;
using runtime::Task;
using storage::GroupId;

namespace {

constexpr runtime::Duration kTellTimeout = std::chrono::seconds(5);
// Founding is idempotent, so it is repeated for this long while nodes restart or routes change.
constexpr runtime::Duration kRetellMax = std::chrono::seconds(10);
constexpr runtime::Duration kRetellPause = std::chrono::milliseconds(100);
// The maximum number of new shards announced in one request.
constexpr size_t kToldMax = 256;

// Replaces the one shard in `shards` by the recorded one of the same range, or else records it.
Task<absl::Status> RecordOnce(txn::Transaction* transaction, GroupId used,
                              std::vector<cluster::ShardRecord>* shards) {
  const storage::Key prefix = storage::SystemPrefix(storage::SystemRows::kShards);
  txn::RangeReader rows(transaction, {.range = storage::PrefixRange(prefix)},
                        txn::LockMode::kExclusive);
  while (!rows.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await rows.Next());
    for (const txn::ScannedRow& row : page) {
      wire::Shard stored;
      if (!stored.ParseFromString(row.value)) co_return absl::DataLossError("invalid shard record");
      // A row that only reserves the number of a split need not be a valid record.
      const absl::StatusOr<cluster::ShardRecord> shard = cluster::Decode(stored);
      if (!shard.ok() || shard->descriptor.keys != shards->front().descriptor.keys) continue;
      shards->front() = *shard;
      co_return absl::OkStatus();
    }
  }
  co_return co_await cluster::TakeShardNumbers(transaction, used, shards);
}

}  // namespace

NewShards::NewShards(runtime::World* world, cluster::ShardDirectory* directory,
                     txn::Gateway* gateway, ShardMaster* master, cluster::Founder* founder)
    : world_(*world),
      directory_(*directory),
      gateway_(*gateway),
      master_(*master),
      founder_(*founder) {}

void NewShards::Start(paxos::Host* host) {
  host_ = host;
  answering_ = runtime::Serve<wire::FoundRequest, wire::FoundReply>(
      &world_.network(), cluster::kFound, &runtime::Executor::Current(),
      [this](NodeId, wire::FoundRequest request) { return Answer(std::move(request)); });
}

Task<absl::Status> NewShards::Found(std::vector<storage::KeyRange> ranges) {
  co_return co_await Create(std::move(ranges), /*once=*/false);
}

Task<absl::Status> NewShards::FoundOnce(storage::KeyRange range) {
  std::vector<storage::KeyRange> ranges = {std::move(range)};
  co_return co_await Create(std::move(ranges), /*once=*/true);
}

Task<absl::Status> NewShards::Create(std::vector<storage::KeyRange> ranges, bool once) {
  const Picture picture = co_await master_.TakePicture();
  const std::vector<std::vector<NodeId>> places = PlaceNew(picture, ranges.size());
  std::vector<cluster::ShardRecord> shards;
  for (size_t i = 0; i < ranges.size(); ++i) {
    if (places[i].empty())
      co_return absl::UnavailableError("no node is available for the new shard");
    shards.push_back({.group = {},
                      .descriptor = {.keys = std::move(ranges[i]), .generation = 1},
                      .configuration = paxos::Configuration::Initial(places[i])});
  }
  const GroupId used = directory_.known().shards().rbegin()->first;
  const txn::Gateway::Body body = [used, once, &shards](txn::Transaction* transaction) {
    return once ? RecordOnce(transaction, used, &shards)
                : cluster::TakeShardNumbers(transaction, used, &shards);
  };
  CO_RETURN_IF_ERROR((co_await gateway_.Run(body)).status());
  for (size_t begin = 0; begin < shards.size(); begin += kToldMax) {
    const size_t end = std::min(shards.size(), begin + kToldMax);
    const std::vector<cluster::ShardRecord> some(shards.begin() + static_cast<ptrdiff_t>(begin),
                                                 shards.begin() + static_cast<ptrdiff_t>(end));
    const runtime::MonotonicTime give_up = runtime::Now() + kRetellMax;
    absl::Status told = co_await TellAll(some);
    while (!told.ok() && runtime::Now() < give_up) {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kRetellPause));
      told = co_await TellAll(some);
    }
    CO_RETURN_IF_ERROR(told);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> NewShards::TellAll(std::vector<cluster::ShardRecord> shards) {
  std::vector<NodeId> nodes;
  std::vector<Task<absl::Status>> telling;
  for (const auto& [node, record] : directory_.known().nodes()) {
    nodes.push_back(node);
    telling.push_back(Tell(node, shards));
  }
  const std::vector<absl::Status> told = co_await runtime::WhenAll(std::move(telling));
  for (const cluster::ShardRecord& shard : shards) {
    size_t made = 0;
    std::string errors;
    for (size_t i = 0; i < nodes.size(); ++i) {
      if (shard.configuration.FindNode(nodes[i]) == nullptr) continue;
      if (told[i].ok()) {
        ++made;
      } else {
        absl::StrAppend(&errors, "; ", told[i].message());
      }
    }
    if (made >= shard.configuration.majority()) continue;
    co_return absl::UnavailableError(
        absl::StrCat("too few nodes answer for shard ", shard.group.value(), " to begin", errors));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> NewShards::Tell(NodeId node, std::vector<cluster::ShardRecord> shards) {
  wire::FoundRequest request;
  for (const cluster::ShardRecord& shard : shards) Encode(shard, request.add_shards());
  co_return (co_await runtime::Call(&world_.network(), cluster::kFound, node, std::move(request),
                                    kTellTimeout))
      .status();
}

Task<absl::StatusOr<wire::FoundReply>> NewShards::Answer(wire::FoundRequest request) {
  std::vector<cluster::ShardRecord> shards;
  for (const wire::Shard& in : request.shards()) {
    CO_ASSIGN_OR_RETURN(cluster::ShardRecord shard, cluster::Decode(in));
    shards.push_back(std::move(shard));
  }
  CO_RETURN_IF_ERROR(co_await founder_.Make(host_, shards));
  for (const cluster::ShardRecord& shard : shards) directory_.Learn(shard);
  co_return wire::FoundReply();
}

}  // namespace shardmaster
