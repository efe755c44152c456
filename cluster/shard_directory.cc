#include "cluster/shard_directory.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cluster/calls.h"
#include "cluster/records.h"
#include "runtime/addressee.h"
#include "runtime/executor.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/when.h"
#include "runtime/world.h"

namespace cluster {

using runtime::NodeId;
using runtime::Task;
using storage::GroupId;
using txn::ShardLocation;

namespace {

// Refresh() retries because even a shard's own nodes publish a change only after a short delay.
constexpr int kRefreshTries = 12;
constexpr runtime::Duration kRefreshPauseMin = std::chrono::milliseconds(5);
constexpr runtime::Duration kRefreshPauseMax = std::chrono::milliseconds(250);

ShardLocation LocationOf(const ShardRecord& shard) {
  ShardLocation location{.group = shard.group,
                         .range = shard.descriptor.range,
                         .generation = shard.descriptor.generation};
  for (const paxos::MemberRole role : {paxos::MemberRole::kFull, paxos::MemberRole::kReadOnly}) {
    for (const paxos::Member& member : shard.configuration.members()) {
      if (member.role == role) location.nodes.push_back(member.node);
    }
  }
  return location;
}

}  // namespace

ShardDirectory::ShardDirectory(runtime::World* world, std::string cluster, NodeRecord self,
                               Directory known, ShardDirectoryOptions options)
    : world_(*world),
      cluster_(std::move(cluster)),
      self_(std::move(self)),
      options_(std::move(options)),
      known_(std::move(known)),
      scope_(runtime::Executor::Current()) {
  known_.Merge(self_);
  Changed();
  answering_ = runtime::Serve<wire::CompareRequest, wire::CompareReply>(
      &world_.network(), kCompare, &runtime::Executor::Current(),
      [this](NodeId, wire::CompareRequest request) { return Answer(std::move(request)); });
}

void ShardDirectory::Start() {
  for (const NodeId node : Others()) {
    unreachable_.insert(node);
    scope_.Spawn(AskAlone(node));
  }
  scope_.Spawn(AskInTurn());
  for (size_t i = 0; i < options_.seeds.size(); ++i) {
    if (options_.seeds[i] == self_.address) continue;
    const NodeId called = runtime::PlaceholderNode(i);
    world_.network().SetPeer(called, options_.seeds[i]);
    scope_.Spawn(AskSeed(called));
  }
}

Task<void> ShardDirectory::Close() {
  answering_ = {};
  co_await scope_.Close();
}

Task<absl::Status> ShardDirectory::WaitForNews(uint64_t revision) {
  while (revision_ <= revision) {
    changed_.Reset();
    CO_RETURN_IF_ERROR(co_await changed_.Wait());
  }
  co_return absl::OkStatus();
}

void ShardDirectory::Learn(const ShardRecord& shard) {
  if (known_.Merge(shard)) Changed();
}

void ShardDirectory::Learn(const Directory& news) {
  if (known_.Merge(news)) Changed();
}

void ShardDirectory::Remove(NodeId node) {
  if (known_.Remove(node)) Changed();
}

void ShardDirectory::Changed() {
  ++revision_;
  by_start_.reset();
  for (const auto& [node, record] : known_.nodes()) {
    if (!record.address.empty()) world_.network().SetPeer(node, record.address);
  }
  // A new cluster at the address of a removed node must not be called as a member (SH-FOUND).
  for (const NodeId node : known_.removed()) world_.network().SetPeer(node, "");
  changed_.Set();
}

absl::Status ShardDirectory::CheckMajorities() const {
  if (!by_start().contains(storage::Key())) {
    return absl::UnavailableError("the node does not know yet where the system shard is");
  }
  std::vector<GroupId> stuck;
  std::set<uint32_t> needed;
  for (const auto& [start, group] : by_start()) {
    const paxos::Configuration& members = known_.shards().at(group).configuration;
    std::vector<uint32_t> silent;
    for (const paxos::Member& member : members.members()) {
      const bool down = unreachable_.contains(member.node) || !known_.nodes().contains(member.node);
      if (member.voter && down) silent.push_back(member.node.value());
    }
    if (members.voters() - silent.size() >= members.majority()) continue;
    stuck.push_back(group);
    needed.insert(silent.begin(), silent.end());
  }
  if (stuck.empty()) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      "no majority for ", stuck.size(), " of ", by_start().size(), " shards (first: shard ",
      stuck.front().value(), "); nodes that do not answer: ", absl::StrJoin(needed, ", ")));
}

// --- The map ---

const ShardDirectory::ByStart& ShardDirectory::by_start() const {
  if (by_start_) return *by_start_;
  by_start_.emplace();
  for (const auto& [group, shard] : known_.shards()) {
    // A shard that was merged away (SH-MERGE) can be looked up only by number.
    if (!shard.descriptor.range.empty()) (*by_start_)[shard.descriptor.range.start] = group;
  }
  return *by_start_;
}

std::optional<ShardLocation> ShardDirectory::Find(const storage::Key& key) const {
  const auto after = by_start().upper_bound(key);
  if (after == by_start().begin()) return std::nullopt;
  return UpToNext(std::prev(after));
}

std::optional<ShardLocation> ShardDirectory::FindBelow(const storage::Key& end) const {
  const auto after = end.empty() ? by_start().end() : by_start().lower_bound(end);
  if (after == by_start().begin()) return std::nullopt;
  return UpToNext(std::prev(after));
}

ShardLocation ShardDirectory::UpToNext(ByStart::const_iterator at) const {
  ShardLocation location = LocationOf(known_.shards().at(at->second));
  const auto next = std::next(at);
  location.range.end = next == by_start().end() ? storage::Key() : next->first;
  return location;
}

bool ShardDirectory::HasGapBehind(GroupId group) const {
  const auto shard = known_.shards().find(group);
  if (shard == known_.shards().end()) return true;
  const storage::KeyRange& range = shard->second.descriptor.range;
  return !range.empty() && !range.end.empty() && !by_start().contains(range.end);
}

std::optional<ShardLocation> ShardDirectory::FindGroup(GroupId group) const {
  const auto shard = known_.shards().find(group);
  if (shard == known_.shards().end()) return std::nullopt;
  return LocationOf(shard->second);
}

Task<absl::Status> ShardDirectory::Refresh(GroupId group, uint64_t generation) {
  const uint64_t revision = revision_;
  runtime::Duration pause = kRefreshPauseMin;
  for (int tries = 0; tries < kRefreshTries; ++tries) {
    const std::optional<ShardLocation> known = FindGroup(group);
    // A concurrent refresh may have updated this shard, but its right neighbour may still be
    // unknown.
    const bool up_to_date = known && generation > 0 && known->generation >= generation;
    if (up_to_date && (tries > 0 || !HasGapBehind(group))) co_return absl::OkStatus();
    std::vector<Task<absl::Status>> asking;
    for (const NodeId node : Others()) asking.push_back(Ask(node));
    co_await runtime::WhenAll(std::move(asking));
    if (revision_ > revision) co_return absl::OkStatus();
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(pause));
    pause = std::min(2 * pause, kRefreshPauseMax);
  }
  co_return absl::UnavailableError(
      absl::StrCat("no node knows yet where the keys of shard ", group.value(), " are now"));
}

// --- Gossip ---

std::vector<NodeId> ShardDirectory::Others() const {
  std::vector<NodeId> others;
  for (const auto& [node, record] : known_.nodes()) {
    if (node != self_.node) others.push_back(node);
  }
  return others;
}

Task<void> ShardDirectory::AskInTurn() {
  NodeId last;
  while ((co_await runtime::SleepFor(options_.ask_every)).ok()) {
    const std::vector<NodeId> others = Others();
    if (others.empty()) continue;
    const auto next = std::upper_bound(others.begin(), others.end(), last);
    last = next == others.end() ? others.front() : *next;
    // Poll in the background, so that an unresponsive peer does not delay the others.
    scope_.Spawn(AskAlone(last));
  }
}

Task<void> ShardDirectory::AskSeed(NodeId called) {
  while (!(co_await Ask(called)).ok()) {
    if (!(co_await runtime::SleepFor(options_.ask_every)).ok()) co_return;
  }
}

Task<void> ShardDirectory::AskAlone(NodeId node) {
  if ((co_await Ask(node)).ok()) {
    unreachable_.erase(node);
  } else {
    unreachable_.insert(node);
  }
}

Task<absl::Status> ShardDirectory::Ask(NodeId node) {
  wire::CompareRequest request;
  request.set_cluster(cluster_);
  Encode(self_, request.mutable_self());
  request.set_seen_started(seen_[node].started.nanoseconds());
  request.set_seen_revision(seen_[node].revision);
  CO_ASSIGN_OR_RETURN(const wire::CompareReply reply,
                      co_await runtime::Call(&world_.network(), kCompare, node, std::move(request),
                                             options_.call_timeout));
  if (!reply.has_directory()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const Directory news, Decode(reply.directory()));
  seen_[node] = {runtime::Timestamp(reply.started()), reply.revision()};
  Learn(news);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<wire::CompareReply>> ShardDirectory::Answer(wire::CompareRequest request) {
  if (request.cluster() != cluster_) {
    co_return absl::FailedPreconditionError(absl::StrCat(
        "node ", self_.node.value(), " at ", self_.address, " belongs to another cluster"));
  }
  unreachable_.erase(NodeId(request.self().node()));
  wire::CompareReply reply;
  reply.set_node(self_.node.value());
  reply.set_started(self_.started.nanoseconds());
  const bool seen =
      request.seen_started() == self_.started.nanoseconds() && request.seen_revision() == revision_;
  reply.set_revision(revision_);
  if (!seen) Encode(known_, reply.mutable_directory());
  if (request.has_self() && known_.Merge(Decode(request.self()))) Changed();
  co_return reply;
}

}  // namespace cluster
