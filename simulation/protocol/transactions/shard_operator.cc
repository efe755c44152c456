#include "simulation/protocol/transactions/shard_operator.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/transactions/transaction_node.h"

namespace simulation {

using runtime::NodeId;
using runtime::Random;
using runtime::Task;
using namespace std::chrono_literals;
using storage::GroupId;
using Group = std::shared_ptr<paxos::Group>;

namespace {

constexpr runtime::Duration kChangeMax = 4s;

template <typename T>
const T& Drawn(Random* random, const std::vector<T>& all) {
  return all[static_cast<size_t>(random->Uniform(0, static_cast<int64_t>(all.size()) - 1))];
}

// Returns the keys of up to 200 current rows of each range of the shard.
std::vector<storage::Key> KeysOf(paxos::Host* host, const paxos::Group& group,
                                 const storage::KeySet& ranges) {
  std::vector<storage::Key> keys;
  if (host->store() == nullptr) return keys;
  absl::StatusOr<storage::View> view = host->store()->NewView(group.id());
  if (!view.ok()) return keys;
  for (const storage::KeyRange& range : ranges) {
    const auto rows =
        view->Scan({.range = range, .at = runtime::Timestamp::Max(), .rows_max = 200});
    if (!rows.ok()) return keys;
    for (const storage::Row& row : rows->rows) keys.push_back(row.key);
  }
  return keys;
}

// Returns up to three ranges. Each begins and ends at one of the keys, which ascend.
storage::KeySet DrawSet(Random* random, const std::vector<storage::Key>& keys) {
  std::set<storage::Key> bounds;
  for (int64_t left = random->Uniform(2, 6); left > 0; --left) bounds.insert(Drawn(random, keys));
  std::vector<storage::KeyRange> ranges;
  for (const storage::Key& bound : bounds) {
    if (!ranges.empty() && ranges.back().end.empty()) {
      ranges.back().end = bound;
    } else {
      ranges.push_back({bound, ""});
    }
  }
  return storage::KeySet::Of(std::move(ranges));
}

}  // namespace

Task<void> ShardOperator::Run() {
  while ((co_await runtime::SleepFor(universe_.random().Exponential(options_.rest))).ok()) {
    const std::vector<Group> led = Led();
    if (led.empty() || !truth_.open) continue;
    if (!truth_.calm) {
      if (!options_.steered) co_await Stir(Drawn(&universe_.random(), led));
      continue;
    }
    for (const Group& group : led) co_await Repair(group);
  }
}

std::vector<Group> ShardOperator::Led() const {
  std::vector<Group> led;
  if (node_.host() == nullptr) return led;
  for (const Group& group : node_.host()->groups()) {
    if (group->leading()) led.push_back(group);
  }
  return led;
}

Task<void> ShardOperator::Stir(Group group) {
  using enum Change;
  const int64_t drawn = universe_.random().Uniform(0, 17);
  if (drawn > 15) co_return (co_await Divide(group)).IgnoreError();
  if (drawn > 12) co_return (co_await Merge(group, /*elsewhere=*/true)).IgnoreError();
  if (drawn == 12) co_return (co_await SplitAgain()).IgnoreError();
  co_await Make(drawn < 4 ? kSplit : drawn < 7 ? kMerge : drawn < 9 ? kMove : kHandOver, group);
}

void ShardOperator::Begin(Change change, Group group) {
  node_.Spawn(Make(change, std::move(group)));
}

Task<void> ShardOperator::Make(Change change, Group group) {
  switch (change) {
    case Change::kSplit:
      co_return (co_await Split(group)).IgnoreError();
    case Change::kMerge:
      co_return (co_await Merge(group, /*elsewhere=*/false)).IgnoreError();
    case Change::kDivide:
      co_return (co_await Divide(group)).IgnoreError();
    case Change::kJoin:
      co_return (co_await Merge(group, /*elsewhere=*/true)).IgnoreError();
    case Change::kMove:
      co_return (co_await runtime::WithTimeout(kChangeMax, Move(group))).IgnoreError();
    case Change::kHandOver:
      const paxos::Member next =
          Drawn(&universe_.random(), group->replica().configuration().members());
      co_return (co_await runtime::WithTimeout(1s, group->Abdicate(next.replica))).IgnoreError();
  }
}

// --- Keys ---

Task<absl::Status> ShardOperator::Split(Group group) {
  const txn::ShardMachine* const machine = node_.FindMachine(group->id());
  if (machine == nullptr || truth_.last_group.value() >= options_.shards_max) {
    co_return absl::OkStatus();
  }
  const txn::ShardDescriptor shard = machine->descriptor();
  const std::vector<storage::Key> keys = KeysOf(node_.host(), *group, shard.keys);
  if (keys.empty()) co_return absl::OkStatus();
  truth_.last_group = GroupId(truth_.last_group.value() + 1);
  txn::SplitOrder order{.generation = shard.generation,
                        .at = Drawn(&universe_.random(), keys),
                        .child = truth_.last_group};
  if (universe_.random().Chance(0.5)) {
    order.within = DrawSet(&universe_.random(), keys);
    order.at = order.within.span().start;
  }
  last_split_.emplace(group->id(), order);
  CO_RETURN_IF_ERROR(co_await node_.shards().Split(group->id(), order));
  universe_.experiments().Probe("simulation.shard_split");
  if (order.GivenBy(shard) != shard.keys.Within({order.at, ""}))
    universe_.experiments().Probe("simulation.split_into_sets");
  KeysMoved(order.at);
  co_return absl::OkStatus();
}

void ShardOperator::KeysMoved(const storage::Key& from) {
  if (!options_.steered) return;
  const NodeId id = Drawn(&universe_.random(), options_.nodes);
  TransactionNode* const writer = FindTransactionNode(universe_.node(id));
  if (writer != nullptr) writer->Spawn(writer->WriteFrom(from));
}

Task<absl::Status> ShardOperator::SplitAgain() {
  if (!last_split_) co_return absl::OkStatus();
  co_return co_await node_.shards().Split(last_split_->first, last_split_->second);
}

Task<absl::Status> ShardOperator::Divide(Group group) {
  const txn::ShardMachine* const machine = node_.FindMachine(group->id());
  if (machine == nullptr) co_return absl::OkStatus();
  const txn::ShardDescriptor shard = machine->descriptor();
  std::vector<storage::Key> keys = KeysOf(node_.host(), *group, shard.keys);
  if (keys.empty()) co_return absl::OkStatus();
  if (shard.keys.size() > 1 && universe_.random().Chance(0.3)) keys = {shard.keys[1].start};
  txn::Divide order{.generation = shard.generation, .at = Drawn(&universe_.random(), keys)};
  order.undo = shard.keys.UnitedAt(order.at).has_value();
  CO_RETURN_IF_ERROR(co_await node_.shards().Divide(group->id(), std::move(order)));
  universe_.experiments().Probe("simulation.range_divided");
  co_return absl::OkStatus();
}

Task<absl::Status> ShardOperator::Merge(Group left, bool elsewhere) {
  const txn::ShardMachine* const machine = node_.FindMachine(left->id());
  if (machine == nullptr) co_return absl::OkStatus();
  const txn::ShardDescriptor shard = machine->descriptor();
  std::vector<std::pair<GroupId, txn::ShardDescriptor>> partners;
  for (const Group& right : node_.host()->groups()) {
    const txn::ShardMachine* const other = node_.FindMachine(right->id());
    if (right == left || other == nullptr || other->descriptor().keys.empty()) continue;
    const storage::Key& start = other->descriptor().keys.span().start;
    // The master never merges the first shard away, so maps need not cope with that promptly.
    if (options_.steered && start.empty()) continue;
    const bool follows =
        !start.empty() && std::ranges::count(shard.keys, start, &storage::KeyRange::end) > 0;
    if (elsewhere != follows) partners.emplace_back(right->id(), other->descriptor());
  }
  if (shard.keys.empty() || partners.empty()) co_return absl::OkStatus();
  const auto& [right, given] = elsewhere ? Drawn(&universe_.random(), partners) : partners.front();
  const txn::MergeOrder order{
      .generation = shard.generation, .right = right, .right_generation = given.generation};
  CO_RETURN_IF_ERROR(co_await node_.shards().Merge(left->id(), order));
  universe_.experiments().Probe("simulation.shards_merged");
  if (shard.keys.With(given.keys).size() > 1)
    universe_.experiments().Probe("simulation.ranges_joined");
  KeysMoved(given.keys.span().start);
  co_return absl::OkStatus();
}

// --- Replicas ---

Task<absl::Status> ShardOperator::Add(Group group, NodeId node, paxos::MemberRole role,
                                      paxos::ReplicaId replaced) {
  const paxos::Member* const there = group->replica().configuration().FindNode(node);
  paxos::ReplicaId replica;
  if (there == nullptr) {
    CO_ASSIGN_OR_RETURN(replica, co_await group->AddLearner(node, std::nullopt, role));
    if (role == paxos::MemberRole::kReadOnly) co_return absl::OkStatus();
  } else {
    if (!there->learner()) co_return absl::OkStatus();
    replica = there->replica;
  }
  co_return co_await group->Promote(replica, std::nullopt, replaced);
}

Task<absl::Status> ShardOperator::EndPair(Group group) {
  std::vector<paxos::Member> pair = group->replica().configuration().members();
  std::erase_if(pair, [](const paxos::Member& member) { return !member.paired; });
  if (pair.empty()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await group->Remove(Drawn(&universe_.random(), pair).replica));
  universe_.experiments().Probe("simulation.pair_ended");
  co_return absl::OkStatus();
}

Task<absl::Status> ShardOperator::Move(Group group) {
  using enum paxos::MemberRole;
  if (truth_.members_stay) co_return absl::OkStatus();
  if (group->replica().configuration().joint()) co_return co_await EndPair(group);
  Random* const random = &universe_.random();
  const std::vector<paxos::Member> before = group->replica().configuration().members();
  std::vector<NodeId> free;
  for (const NodeId node : options_.nodes) {
    const paxos::Member* const there = group->replica().configuration().FindNode(node);
    if (there == nullptr || there->learner()) free.push_back(node);
  }
  if (!free.empty()) {
    const paxos::MemberRole role =
        options_.roles ? OneOf<paxos::MemberRole>(random, {kFull, kWitness, kReadOnly}) : kFull;
    const paxos::Member& old = Drawn(random, before);
    const bool pairs =
        old.voter && group->replica().configuration().voters() % 2 == 1 && random->Chance(0.5);
    CO_RETURN_IF_ERROR(
        co_await Add(group, Drawn(random, free), role, pairs ? old.replica : paxos::ReplicaId()));
    // Some pairs stay until the next move, so that splits and faults meet them.
    if (group->replica().configuration().joint()) {
      if (random->Chance(0.5)) co_return absl::OkStatus();
      co_return co_await EndPair(group);
    }
  }
  std::vector<paxos::Member> spare = before;
  if (group->replica().configuration().voters() <= 3) {
    std::erase_if(spare, [](const paxos::Member& member) { return member.role != kReadOnly; });
  }
  if (spare.empty()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await group->Remove(Drawn(random, spare).replica));
  universe_.experiments().Probe("simulation.replica_moved");
  co_return absl::OkStatus();
}

bool ShardOperator::IsNowhere(GroupId group, const paxos::Member& member) const {
  const TransactionNode* const there = FindTransactionNode(universe_.node(member.node));
  return there != nullptr && there->healthy() && there->host()->FindGroup(group) == nullptr;
}

Task<void> ShardOperator::Repair(Group group) {
  const std::vector<paxos::Member> members = group->replica().configuration().members();
  for (const paxos::Member& member : members) {
    if (!IsNowhere(group->id(), member)) continue;
    // Wait and check again, because the replica may be about to be created.
    if (!(co_await runtime::SleepFor(1s)).ok()) co_return;
    if (!IsNowhere(group->id(), member)) continue;
    (co_await runtime::WithTimeout(kChangeMax, EndPair(group))).IgnoreError();
    (co_await runtime::WithTimeout(kChangeMax, group->Remove(member.replica))).IgnoreError();
    (co_await runtime::WithTimeout(kChangeMax, Add(group, member.node, member.role))).IgnoreError();
    co_return;
  }
}

}  // namespace simulation
