#include "simulation/protocol/transactions/shard_watcher.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "txn/kernel/lock_conflict.h"
#include "txn/leader/shard.h"
#include "txn/shard/errors.h"

namespace simulation {

using storage::GroupId;
using storage::KeyRange;

ShardWatcher::ShardWatcher(simulated::Universe* universe) : universe_(*universe) {
  universe_.AddWatcher([this] { Watch(); });
}

ShardWatcher::Sight ShardWatcher::Look(TransactionNode* node, paxos::Group* group) {
  const auto& machine = static_cast<const txn::ShardMachine&>(group->state_machine());
  Sight sight{group->id(), machine.descriptor().generation, false, false};
  // A leader that is still replaying its log may have a stale range, but writes nothing yet.
  if (!group->replica().leading_ballot() || !group->current()) return sight;
  // A shard that is merged away, or prepared for that, writes no keys.
  if (machine.descriptor().keys.empty() || machine.prepared().offers_keys()) return sight;
  txn::Shard* const shard = node->shards().FindShard(group->id());
  sight.writes = shard != nullptr && shard->participant().ballot();
  sight.splits = sight.writes && shard->participant().closed();
  return sight;
}

// An event changes only the node that runs it, and few events change a Sight.
void ShardWatcher::Watch() {
  const simulated::NodeWorld* const world = universe_.FindNode(universe_.scheduler().active_node());
  TransactionNode* const node = world == nullptr ? nullptr : FindTransactionNode(*world);
  if (node == nullptr || node->host() == nullptr) return;
  const Groups groups = node->host()->groups();
  WatchReplicas(node, groups);
  std::vector<Sight>& sights = sights_[node->node()];
  sights.resize(groups.size());
  bool changed = false;
  for (size_t i = 0; i < groups.size(); ++i) {
    const Sight sight = Look(node, groups[i].get());
    changed |= std::exchange(sights[i], sight) != sight;
    if (groups[i]->witness() && groups[i]->replica().leading_ballot()) {
      universe_.Fail(absl::StrCat("PX-WITNESS: a witness leads group ", sight.group.value()));
    }
  }
  if (changed || overlap_) CheckCover();
}

void ShardWatcher::CheckCover() {
  std::vector<Writer> writers;
  for (const auto& [id, world] : universe_.nodes()) {
    TransactionNode* const node = FindTransactionNode(*world);
    if (node != nullptr && node->host() != nullptr) CheckRanges(node, &writers);
  }
  std::ranges::sort(writers, {}, [](const Writer& one) { return one.range.start; });
  overlap_ = false;
  for (size_t i = 1; i < writers.size(); ++i) {
    const Writer& a = writers[i - 1];
    const Writer& b = writers[i];
    if (a.group == b.group || !txn::Overlap(a.range, b.range)) continue;
    overlap_ = true;
    // A participant may not have noticed yet that its replica stopped leading.
    if (!a.replica->leading() || !b.replica->leading()) continue;
    universe_.Fail(absl::StrCat("SH-COVER: groups ", a.group.value(), " and ", b.group.value(),
                                " both write ",
                                txn::PrintKeys(txn::Intersection(a.range, b.range))));
  }
}

void ShardWatcher::CheckRanges(TransactionNode* node, std::vector<Writer>* writers) {
  for (const std::shared_ptr<paxos::Group>& group : node->host()->groups()) {
    const txn::ShardDescriptor& shard = txn::MachineOf(group).descriptor();
    if (shard.generation == 0) continue;
    const auto [known, first] = ranges_.try_emplace({group->id(), shard.generation}, shard.keys);
    if (!first && known->second != shard.keys) {
      universe_.Fail(absl::StrCat("SH-COVER: group ", group->id().value(), " has ",
                                  txn::PrintRanges(shard.keys), " and ",
                                  txn::PrintRanges(known->second), " in one generation"));
    }
    if (!Look(node, group.get()).writes) continue;
    txn::Shard* const here = node->shards().FindShard(group->id());
    const storage::KeySet closed = here->participant().closed().value_or(storage::KeySet::None());
    for (const KeyRange& range : shard.keys.Without(closed))
      writers->push_back({range, group->id(), group.get()});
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
