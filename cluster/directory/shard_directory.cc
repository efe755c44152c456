#include "cluster/directory/shard_directory.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cluster/calls.h"
#include "cluster/directory/neighbours.h"
#include "cluster/directory/records.h"
#include "runtime/base/backoff.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/addressee.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"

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
constexpr runtime::Duration kRefreshMax = std::chrono::seconds(2);
// After this time, and the round trips, Refresh() asks a wider circle of nodes.
constexpr runtime::Duration kWidenAfter = std::chrono::milliseconds(50);
constexpr size_t kLookedUpMax = 256;
// The nodes beyond the neighbours that are checked in one round of gossip.
constexpr size_t kCheckedMax = 4;

// Returns the first of `nodes` after `last`, in a circle. `nodes` is not empty.
NodeId NextInTurn(const std::set<NodeId>& nodes, NodeId last) {
  const auto next = nodes.upper_bound(last);
  return next == nodes.end() ? *nodes.begin() : *next;
}

void EncodeSums(const DirectoryJournal::Sums& sums, uint64_t first_block,
                wire::CompareRequest::Sums* out) {
  out->set_first_block(first_block);
  for (auto sum = sums.lower_bound(first_block); sum != sums.end(); ++sum) {
    out->add_blocks(sum->first);
    out->add_sums(sum->second);
  }
}

DirectoryJournal::Sums DecodeSums(const wire::CompareRequest::Sums& in) {
  DirectoryJournal::Sums sums;
  for (int i = 0; i < std::min(in.blocks_size(), in.sums_size()); ++i) {
    sums[in.blocks(i)] = in.sums(i);
  }
  return sums;
}

// The shard's ranges, each with the gap behind it that the table routes to the shard too. For a
// shard that was merged away, it is the first key that it had.
storage::KeySet RoutedTo(const ShardRecord& shard, const ShardTable& table) {
  const storage::KeySet& keys = shard.descriptor.keys;
  if (keys.empty()) return {keys.span().start, storage::KeyAfter(keys.span().start)};
  std::vector<storage::KeyRange> ranges(keys.begin(), keys.end());
  for (storage::KeyRange& range : ranges) {
    const std::optional<ShardLocation> routed = table.Find(range.start);
    if (routed && routed->group == shard.group) range.end = routed->range.end;
  }
  return storage::KeySet::Of(std::move(ranges));
}

Directory RecordsFor(const wire::CompareRequest::Lookup& lookup, const ShardTable& table) {
  Directory found;
  const ShardRecord* const shard = table.FindRecord(GroupId(lookup.group()));
  if (shard != nullptr) found.Merge(*shard);
  if (!lookup.has_start()) return found;
  const storage::KeyRange span{lookup.start(), lookup.end()};
  const storage::KeySet keys = storage::KeySet::Decode(span, lookup.inner()).value_or(span);
  for (const storage::KeyRange& range : keys) {
    for (const GroupId group : table.Covering(range, kLookedUpMax))
      found.Merge(table.by_group().at(group));
  }
  return found;
}

}  // namespace

ShardDirectory::ShardDirectory(runtime::World* world, std::string cluster, NodeRecord self,
                               Directory known, ShardDirectoryOptions options)
    : world_(*world),
      cluster_(std::move(cluster)),
      self_(std::move(self)),
      options_(std::move(options)),
      journal_(std::move(known), options_.changes_max),
      scope_(runtime::Executor::Current()) {
  journal_.Merge(self_);
  Changed();
  answering_ = runtime::Serve<wire::CompareRequest, wire::CompareReply>(
      &world_.network(), kCompare, &runtime::Executor::Current(),
      [this](NodeId, wire::CompareRequest request) { return Answer(std::move(request)); });
}

void ShardDirectory::Start() {
  const std::set<NodeId> neighbours = NeighboursOf(known(), self_.node);
  for (const NodeId node : Others()) {
    unheard_.insert(node);
    scope_.Spawn(Watch(node, neighbours.contains(node) ? Pull(node) : Greet(node)));
  }
  stuck_.reset();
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
  while (journal_.revision() <= revision) {
    changed_.Reset();
    CO_RETURN_IF_ERROR(co_await changed_.Wait());
  }
  co_return absl::OkStatus();
}

void ShardDirectory::Learn(const ShardRecord& shard) {
  if (journal_.Merge(shard)) Changed();
}

void ShardDirectory::Learn(const Directory& news) {
  if (journal_.Merge(news)) Changed();
}

void ShardDirectory::Remove(NodeId node) {
  if (journal_.Remove(node)) Changed();
}

void ShardDirectory::Changed() {
  stuck_.reset();
  changed_.Set();
  if (std::exchange(addresses_revision_, revision()) >= journal_.nodes_revision()) return;
  for (const auto& [node, record] : known().nodes()) {
    if (!record.address.empty()) world_.network().SetPeer(node, record.address);
  }
  // A new cluster at the address of a removed node must not be called as a member (SH-FOUND).
  for (const NodeId node : known().removed()) world_.network().SetPeer(node, "");
}

absl::Status ShardDirectory::CheckMajorities(
    const std::function<bool(const ShardRecord&)>& counts) const {
  if (!Find(storage::Key())) {
    return absl::UnavailableError("the node does not know yet where the system shard is");
  }
  if (!stuck_) stuck_ = FindStuckShards();
  std::vector<GroupId> counted;
  std::set<uint32_t> needed;
  for (const GroupId group : *stuck_) {
    const ShardRecord& shard = known().shards().at(group);
    if (counts && !counts(shard)) continue;
    counted.push_back(group);
    for (const paxos::Member& member : shard.configuration.members()) {
      if (member.voter && !Answers(member.node)) needed.insert(member.node.value());
    }
  }
  if (counted.empty()) return absl::OkStatus();
  size_t shards = 0;
  for (const auto& [group, shard] : known().shards())
    shards += shard.descriptor.keys.empty() ? 0 : 1;
  return absl::UnavailableError(absl::StrCat(
      "no majority for ", counted.size(), " of ", shards, " shards (first: shard ",
      counted.front().value(), "); nodes that do not answer: ", absl::StrJoin(needed, ", ")));
}

bool ShardDirectory::Answers(NodeId node) const {
  return !silent_.contains(node) && !unheard_.contains(node) && known().nodes().contains(node);
}

std::vector<GroupId> ShardDirectory::FindStuckShards() const {
  const auto answers = [this](const paxos::Member& voter) { return Answers(voter.node); };
  std::vector<GroupId> stuck;
  for (const auto& [group, shard] : known().shards()) {
    if (shard.descriptor.keys.empty()) continue;  // The shard was merged away.
    if (shard.configuration.HasMajorityOf(answers)) continue;
    // A stale record may have lost its keys to another shard.
    const auto is_routed_here = [&](const storage::KeyRange& range) {
      return Find(range.start)->group == shard.group;
    };
    if (std::ranges::any_of(shard.descriptor.keys, is_routed_here)) stuck.push_back(group);
  }
  return stuck;
}

std::vector<NodeId> ShardDirectory::Others() const {
  std::vector<NodeId> others;
  for (const auto& [node, record] : known().nodes()) {
    if (node != self_.node) others.push_back(node);
  }
  return others;
}

// --- The map ---

std::optional<ShardLocation> ShardDirectory::Find(const storage::Key& key) const {
  return known().table().Find(key);
}

std::optional<ShardLocation> ShardDirectory::FindBelow(const storage::Key& end) const {
  return known().table().FindBelow(end);
}

std::optional<ShardLocation> ShardDirectory::FindGroup(GroupId group) const {
  return known().table().FindGroup(group);
}

// One call of Refresh(), in whose frame it lives.
struct ShardDirectory::Search {
  GroupId group;
  uint64_t generation;
  std::optional<ShardLocation> stale;
  uint64_t revision;
  Request request = {};
  bool answered = false;  // A node has answered, and a pause has passed since.
};

bool ShardDirectory::IsOver(const Search& search) const {
  const std::optional<ShardLocation> now = FindGroup(search.group);
  if (!now) return false;
  if (search.generation == 0) {
    return now != search.stale || (search.answered && revision() > search.revision);
  }
  // A neighbour of the shard may still be unknown. But some gaps belong to no shard.
  return now->generation >= search.generation &&
         (search.answered || !known().table().HasGapBehind(search.group));
}

Task<absl::Status> ShardDirectory::Refresh(GroupId group, uint64_t generation) {
  Search search{
      .group = group, .generation = generation, .stale = FindGroup(group), .revision = revision()};
  if (IsOver(search)) co_return absl::OkStatus();
  wire::CompareRequest::Lookup& lookup = *search.request.mutable_lookup();
  lookup.set_group(group.value());
  // The shard's own nodes are asked first, then the neighbours, and then all nodes, once.
  std::set<NodeId> members;
  runtime::Duration patience{};
  if (search.stale) {
    const storage::KeySet keys = RoutedTo(*known().table().FindRecord(group), known().table());
    lookup.set_start(keys.span().start);
    lookup.set_end(keys.span().end);
    lookup.set_inner(keys.EncodeInner());
    members = {search.stale->nodes.begin(), search.stale->nodes.end()};
    patience = kWidenAfter + 2 * world_.network().round_trip();
  }
  const std::set<NodeId> neighbours = NeighboursOf(known(), self_.node, silent_);
  runtime::TaskScope asking(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
  for (const NodeId node : Others()) {
    if (members.contains(node)) {
      asking.Spawn(LookUp(&search, node, {}, kRefreshTries));
    } else if (neighbours.contains(node)) {
      asking.Spawn(LookUp(&search, node, patience, kRefreshTries));
    } else {
      asking.Spawn(LookUp(&search, node, 4 * patience + kWidenAfter, 1));
    }
  }
  const runtime::MonotonicTime end = runtime::Now() + kRefreshMax + 4 * patience;
  const auto awaited = [](runtime::Event* event) -> Task<absl::Status> {
    event->Reset();
    co_return co_await event->Wait();
  };
  absl::Status waited;
  while (waited.ok() && !IsOver(search)) {
    waited = co_await runtime::WithDeadline(end, awaited(&changed_));
  }
  co_await asking.Close();
  if (runtime::Now() < end) co_return waited;
  if (revision() > search.revision) co_return absl::OkStatus();
  co_return absl::UnavailableError(
      absl::StrCat("no node knows yet where the keys of shard ", group.value(), " are now"));
}

Task<void> ShardDirectory::LookUp(Search* search, NodeId node, runtime::Duration delay, int tries) {
  if (delay > runtime::Duration(0) && !(co_await runtime::SleepFor(delay)).ok()) co_return;
  for (runtime::Backoff backoff(kRefreshPauseMin, kRefreshPauseMax); tries > 0; --tries) {
    world_.experiments().Probe("cluster.shard_looked_up");
    const bool answered = (co_await Ask(node, search->request)).ok();
    if (!(co_await runtime::SleepFor(backoff.Next())).ok()) co_return;
    if (answered && !std::exchange(search->answered, true)) changed_.Set();
  }
}

// --- Gossip ---

Task<void> ShardDirectory::AskInTurn() {
  NodeId last;
  while ((co_await runtime::SleepFor(options_.ask_every)).ok() && !scope_.closed()) {
    std::erase_if(silent_, [this](NodeId node) { return !known().nodes().contains(node); });
    const std::set<NodeId> neighbours = NeighboursOf(known(), self_.node, silent_);
    if (neighbours.empty()) continue;
    last = NextInTurn(neighbours, last);
    // Poll in the background, so that an unresponsive peer does not delay the others.
    scope_.Spawn(Watch(last, Pull(last)));
    CheckSuspects(neighbours);
  }
}

void ShardDirectory::CheckSuspects(const std::set<NodeId>& neighbours) {
  std::erase_if(suspects_, [&](NodeId node) {
    return neighbours.contains(node) || silent_.contains(node) || !known().nodes().contains(node);
  });
  std::set<NodeId> waiting = suspects_;
  for (const NodeId node : silent_) {
    if (!neighbours.contains(node)) waiting.insert(node);
  }
  for (size_t i = 0; i < kCheckedMax && !waiting.empty(); ++i) {
    last_checked_ = NextInTurn(waiting, last_checked_);
    waiting.erase(last_checked_);
    suspects_.erase(last_checked_);
    scope_.Spawn(Watch(last_checked_, Greet(last_checked_)));
  }
}

Task<void> ShardDirectory::AskSeed(NodeId called) {
  while (!(co_await Pull(called)).ok()) {
    if (!(co_await runtime::SleepFor(options_.ask_every)).ok()) co_return;
  }
}

Task<void> ShardDirectory::Watch(NodeId node, Task<absl::Status> call) {
  const bool answered = (co_await std::move(call)).ok();
  const bool changed = answered ? silent_.erase(node) > 0 : silent_.insert(node).second;
  if (unheard_.erase(node) > 0 || changed) stuck_.reset();
}

Task<absl::Status> ShardDirectory::Greet(NodeId node) {
  Request request;
  request.mutable_lookup();
  co_return (co_await Ask(node, std::move(request))).status();
}

Task<absl::Status> ShardDirectory::Pull(NodeId node) {
  std::optional<uint64_t> block;
  if (!seen_.contains(node)) block = 0;
  std::optional<Seen> first;
  do {
    Request request;
    if (block) EncodeSums(journal_.sums(), *block, request.mutable_sums());
    CO_ASSIGN_OR_RETURN(const Reply reply, co_await Ask(node, std::move(request)));
    // The pages together are complete only as of the first: earlier blocks may have changed since.
    if (block == 0) first = {runtime::Timestamp(reply.started()), reply.revision()};
    block = reply.has_next_block() ? std::optional(reply.next_block()) : std::nullopt;
  } while (block);
  if (first) seen_[node] = *first;
  co_return absl::OkStatus();
}

Task<absl::StatusOr<wire::CompareReply>> ShardDirectory::Ask(NodeId node, Request request) {
  request.set_cluster(cluster_);
  request.set_takes_pages(true);
  Encode(self_, request.mutable_self());
  if (const auto seen = seen_.find(node); seen != seen_.end()) {
    request.set_seen_started(seen->second.started.nanoseconds());
    request.set_seen_revision(seen->second.revision);
  }
  CO_ASSIGN_OR_RETURN(Reply reply,
                      co_await runtime::Call(&world_.network(), kCompare, node, std::move(request),
                                             options_.call_timeout));
  CO_ASSIGN_OR_RETURN(const Directory news, Decode(reply.directory()));
  Learn(news);
  if (!reply.partial()) seen_[node] = {runtime::Timestamp(reply.started()), reply.revision()};
  for (const uint32_t silent : reply.silent()) {
    if (NodeId(silent) != self_.node) suspects_.emplace(silent);
  }
  co_return reply;
}

Directory ShardDirectory::Select(const Request& request, Reply* reply) const {
  reply->set_partial(true);
  if (!request.has_self()) return {};  // The caller only asks who this is.
  if (request.has_lookup()) return RecordsFor(request.lookup(), known().table());
  for (const NodeId node : silent_) reply->add_silent(node.value());
  if (request.has_sums()) {
    DirectoryJournal::Page page =
        journal_.Differences(DecodeSums(request.sums()), request.sums().first_block());
    if (page.next_block) {
      world_.experiments().Probe("cluster.directory_paged");
      reply->set_next_block(*page.next_block);
    }
    return std::move(page.records);
  }
  std::optional<Directory> changes;
  if (request.seen_started() == self_.started.nanoseconds()) {
    changes = journal_.ChangesSince(request.seen_revision());
  }
  if (!changes && request.takes_pages()) {
    world_.experiments().Probe("cluster.journal_too_short");
    reply->set_next_block(0);
    return {};
  }
  reply->set_partial(false);
  if (changes) return *std::move(changes);
  return known();
}

Task<absl::StatusOr<wire::CompareReply>> ShardDirectory::Answer(Request request) {
  if (request.cluster() != cluster_) {
    co_return absl::FailedPreconditionError(absl::StrCat(
        "node ", self_.node.value(), " at ", self_.address, " belongs to another cluster"));
  }
  const NodeId caller(request.self().node());
  if (silent_.erase(caller) + unheard_.erase(caller) > 0) stuck_.reset();
  Reply reply;
  reply.set_node(self_.node.value());
  reply.set_started(self_.started.nanoseconds());
  reply.set_revision(revision());
  const Directory records = Select(request, &reply);
  if (records != Directory()) Encode(records, reply.mutable_directory());
  if (request.has_self() && journal_.Merge(Decode(request.self()))) Changed();
  co_return reply;
}

}  // namespace cluster
