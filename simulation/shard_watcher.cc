#include "simulation/shard_watcher.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "txn/kernel/lock_conflict.h"
#include "txn/leader/shard.h"

namespace simulation {

using storage::GroupId;
using storage::KeyRange;

ShardWatcher::ShardWatcher(simulated::Universe* universe) : universe_(*universe) {
  universe_.AddWatcher([this] { Watch(); });
}

void ShardWatcher::Watch() {
  writers_.clear();
  for (const auto& [id, world] : universe_.nodes()) {
    TransactionNode* const node = FindTransactionNode(*world);
    if (node != nullptr && node->host() != nullptr) WatchNode(node);
  }
  std::ranges::sort(writers_, {}, [](const Writer& one) { return one.range.start; });
  for (size_t i = 1; i < writers_.size(); ++i) {
    const Writer& a = writers_[i - 1];
    const Writer& b = writers_[i];
    if (a.group == b.group || !txn::Overlap(a.range, b.range)) continue;
    // A participant may not have noticed yet that its replica stopped leading.
    if (!a.replica->leading() || !b.replica->leading()) continue;
    universe_.Fail(absl::StrCat("SH-COVER: groups ", a.group.value(), " and ", b.group.value(),
                                " both write ",
                                txn::PrintKeys(txn::Intersection(a.range, b.range))));
  }
}

void ShardWatcher::WatchNode(TransactionNode* node) {
  const Groups groups = node->host()->groups();
  WatchReplicas(node, groups);
  for (const std::shared_ptr<paxos::Group>& group : groups) {
    const txn::ShardMachine* const machine = node->FindMachine(group->id());
    const txn::ShardDescriptor& shard = machine->descriptor();
    if (shard.generation == 0) continue;
    const auto [known, first] = ranges_.try_emplace({group->id(), shard.generation}, shard.range);
    if (!first && known->second != shard.range) {
      universe_.Fail(absl::StrCat("SH-COVER: group ", group->id().value(), " has ",
                                  txn::PrintKeys(shard.range), " and ",
                                  txn::PrintKeys(known->second), " in one generation"));
    }
    txn::Shard* const here = node->shards().FindShard(group->id());
    if (here == nullptr || !here->participant().ballot()) continue;
    // A leader that is still replaying its log may have a stale range, but writes nothing yet.
    if (!group->current()) continue;
    // A shard that is merged away, or prepared for that, writes no keys.
    if (shard.range.empty() || machine->prepared().offers_keys()) continue;
    KeyRange range = shard.range;
    if (const auto& closed = here->participant().closed()) range.end = closed->start;
    writers_.push_back({range, group->id(), group.get()});
  }
}

void ShardWatcher::WatchReplicas(TransactionNode* node, const Groups& groups) {
  const std::pair host(universe_.node(node->node()).incarnation(), node->hosts());
  Here& before = here_[node->node()];
  if (before.host == host && before.replicas.size() == groups.size()) return;
  std::set<Replica> now;
  for (const auto& group : groups) {
    const Replica replica{group->id(), group->replica().self()};
    now.insert(replica);
    if (!gone_.contains(replica)) continue;
    universe_.Fail(absl::StrCat("PX-DURABLE: replica ", replica.second.value(), " of group ",
                                replica.first.value(), " was gone, and is made anew"));
  }
  // While a host stays open, a replica disappears only if it was erased.
  if (before.host == host) {
    std::ranges::set_difference(before.replicas, now, std::inserter(gone_, gone_.end()));
  }
  before = {host, std::move(now)};
}

}  // namespace simulation
