#include "simulation/nodes/servers/loop_shuffler.h"

#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/servers/server_node.h"

namespace simulation {
namespace {

constexpr runtime::Duration kShuffleRest = std::chrono::milliseconds(300);

runtime::Task<void> TryLoopMove(server::Node* node, storage::GroupId group, int loop) {
  (co_await node->loops().Move(group, loop)).IgnoreError();
}

}  // namespace

LoopShuffler::LoopShuffler(simulated::Universe* universe, int loops, runtime::Duration length)
    : universe_(*universe) {
  universe_.AddWatcher([this] { Watch(); });
  universe_.Spawn(Shuffle(loops, length));
}

runtime::Task<void> LoopShuffler::Shuffle(int loops, runtime::Duration length) {
  const runtime::MonotonicTime end = runtime::Now() + length;
  runtime::Random& random = universe_.random();
  while ((co_await runtime::SleepFor(random.Exponential(kShuffleRest))).ok() &&
         runtime::Now() < end) {
    const runtime::NodeId id(random.Uniform(1, std::ssize(universe_.nodes())));
    ServerNode* const node = FindServerNode(universe_.node(id));
    if (node == nullptr) continue;
    const std::vector<std::shared_ptr<paxos::Group>> groups = node->groups();
    if (groups.empty()) continue;
    const storage::GroupId group = groups[random.Uniform(0, std::ssize(groups) - 1)]->id();
    const auto loop = static_cast<int>(random.Uniform(0, loops - 1));
    node->SpawnWhileOpen(TryLoopMove(node->node(), group, loop));
  }
}

void LoopShuffler::Watch() {
  const simulated::NodeWorld* const world = universe_.FindNode(universe_.scheduler().active_node());
  if (world == nullptr) return;
  const ServerNode* const program = FindServerNode(*world);
  if (program == nullptr || program->node() == nullptr) return seen_[world->node()].clear();
  const cluster::ShardLoops& loops = program->node()->loops();
  for (const cluster::ShardLoop* const loop : loops.all()) {
    for (const std::shared_ptr<paxos::Group>& group : loop->host()->groups()) {
      if (&loops.Of(group->id()) != loop) {
        return universe_.Fail(absl::StrCat("PX-ONE-HOST: node ", world->node().value(),
                                           " has group ", group->id().value(), " on two loops"));
      }
      Check(world->node(), loop->number(), *group);
    }
  }
}

void LoopShuffler::Check(runtime::NodeId node, int loop, const paxos::Group& group) {
  const paxos::HardState& state = group.replica().hard_state();
  const Seen now{loop, state.self, state.promised, state.vote.expiry,
                 group.replica().window().last()};
  const Seen before = std::exchange(seen_[node][group.id()], now);
  if (before.self != now.self || before.loop == loop) return;
  if (now.promised < before.promised || now.vote_expiry < before.vote_expiry ||
      now.last < before.last) {
    universe_.Fail(absl::StrCat(
        "PX-ONE-HOST: the replica of group ", group.id().value(), " on node ", node.value(),
        " has lost a promise, a vote or an entry on its way to loop ", loop));
  }
}

}  // namespace simulation
