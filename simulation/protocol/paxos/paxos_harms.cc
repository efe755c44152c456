#include "simulation/protocol/paxos/paxos_harms.h"

#include <memory>
#include <set>
#include <utility>

#include "runtime/tasks/sleep.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/frame/host_program.h"

namespace simulation {
namespace {

using runtime::Duration;
using namespace std::chrono_literals;
using simulated::NodeWorld;
using simulated::Universe;

void NothingToHeal() {}

// Returns a random other voter of the group, or 0 if there is none.
paxos::ReplicaId SomeOther(Universe* universe, const paxos::Group& group) {
  std::vector<paxos::ReplicaId> others;
  for (const paxos::Member& member : group.replica().configuration().members()) {
    if (member.voter && member.replica != group.replica().self()) others.push_back(member.replica);
  }
  if (others.empty()) return {};
  const auto last = static_cast<int64_t>(others.size()) - 1;
  return others[static_cast<size_t>(universe->random().Uniform(0, last))];
}

runtime::Task<void> HandOver(std::shared_ptr<paxos::Group> group, paxos::ReplicaId successor) {
  (co_await group->Abdicate(successor)).IgnoreError();
}

std::function<void()> HandOverAll(Universe* universe, NodeWorld* world) {
  HostProgram* const node = FindHostProgram(*world);
  if (node == nullptr || node->host() == nullptr) return nullptr;
  bool led = false;
  for (const std::shared_ptr<paxos::Group>& group : node->host()->groups()) {
    const paxos::ReplicaId successor = SomeOther(universe, *group);
    if (!group->leading() || successor == paxos::ReplicaId()) continue;
    node->Spawn(HandOver(group, successor));
    led = true;
  }
  if (!led) return nullptr;
  return NothingToHeal;
}

runtime::Task<void> HandOverAgain(Universe* universe, NodeWorld* world,
                                  std::shared_ptr<bool> over) {
  while ((co_await runtime::SleepFor(universe->random().Exponential(100ms))).ok() && !*over) {
    HandOverAll(universe, world);
  }
}

std::function<void()> BeRestless(Universe* universe, NodeWorld* world) {
  auto over = std::make_shared<bool>(false);
  universe->Spawn(HandOverAgain(universe, world, over));
  return [over] { *over = true; };
}

// Makes the replicas on `preferred` the preferred leaders. Node 0 clears the preference.
void Prefer(Universe* universe, runtime::NodeId preferred) {
  for (const auto& [id, world] : universe->nodes()) {
    HostProgram* const node = FindHostProgram(*world);
    if (node == nullptr || node->host() == nullptr) continue;
    for (const std::shared_ptr<paxos::Group>& group : node->host()->groups()) {
      const paxos::Member* const member = group->replica().configuration().FindNode(preferred);
      group->SetPreferredLeader(member == nullptr ? paxos::ReplicaId() : member->replica);
    }
  }
}

void SetMute(Universe* universe, runtime::NodeId node, bool mute) {
  for (const auto& [peer, other] : universe->nodes()) {
    if (peer != node) universe->link(node, peer).cut = mute;
  }
}

runtime::Task<void> MuteLater(Universe* universe, runtime::NodeId node, Duration after,
                              std::shared_ptr<bool> over) {
  if (!(co_await runtime::SleepFor(after)).ok() || *over) co_return;
  SetMute(universe, node, true);
}

// Delays a leader's incoming messages, then cuts its outgoing ones. Old lease votes are thus still
// in flight while the other replicas elect a new leader.
std::function<void()> TellLate(Universe* universe, NodeWorld* world) {
  HostProgram* const node = FindHostProgram(*world);
  if (node == nullptr || node->host() == nullptr) return nullptr;
  bool leads = false;
  for (const std::shared_ptr<paxos::Group>& group : node->host()->groups()) {
    leads = leads || group->leading().has_value();
  }
  if (!leads) return nullptr;
  const Duration late = universe->random().Uniform(300ms, 2s);
  for (const auto& [peer, other] : universe->nodes()) {
    if (peer != world->node()) universe->Clog(peer, world->node(), late);
  }
  auto over = std::make_shared<bool>(false);
  universe->Spawn(
      MuteLater(universe, world->node(), universe->random().Uniform(0s, late / 2), over));
  return [universe, id = world->node(), over] {
    *over = true;
    SetMute(universe, id, false);
  };
}

std::function<void()> Halve(Universe* universe, const paxos::Configuration& members) {
  std::vector<paxos::Member> voters = members.members();
  std::erase_if(voters, [](const paxos::Member& member) { return !member.voter; });
  std::set<runtime::NodeId> half;
  const bool is_pair = universe->random().Chance(0.7);
  while (half.size() < 2) {
    const paxos::Member voter = OneOf(&universe->random(), voters);
    if (voter.paired || !is_pair) half.insert(voter.node);
  }
  std::vector<std::vector<runtime::NodeId>> sides(2);
  for (const auto& [id, node] : universe->nodes()) sides[half.contains(id) ? 0 : 1].push_back(id);
  universe->Partition(sides);
  return [universe] { universe->Partition({}); };
}

bool HasHost(const NodeWorld& world) { return FindHostProgram(world) != nullptr; }

std::function<void()> CrashAll(Universe* universe) {
  std::vector<NodeWorld*> crashed;
  for (const auto& [id, node] : universe->nodes()) {
    if (!node->running() || node->clock().suspended()) continue;
    node->Crash();
    crashed.push_back(node.get());
  }
  return [crashed] {
    for (NodeWorld* const node : crashed) {
      if (!node->running()) node->Restart();
    }
  };
}

// Returns the machine with the bad disk, or null. It replaces the victim that the nemesis chose.
NodeWorld* BadOne(Universe* universe, const PaxosTruth& truth) {
  return truth.bad_disks.empty() ? nullptr : &universe->node(*truth.bad_disks.begin());
}

// Only a running machine that is not suspended can crash.
bool CanCrash(NodeWorld& node) { return node.running() && !node.clock().suspended(); }

}  // namespace

std::vector<Harm> LeadHarms(Universe* universe) {
  return {
      {"told-late", [universe](NodeWorld* node) { return TellLate(universe, node); }},
      {"hand-over", [universe](NodeWorld* node) { return HandOverAll(universe, node); }},
      {"preferred-leader",
       [universe](NodeWorld* node) -> std::function<void()> {
         if (!HasHost(*node)) return nullptr;
         Prefer(universe, node->node());
         return [universe] { Prefer(universe, runtime::NodeId()); };
       }},
      {"reopened-host",
       [](NodeWorld* node) -> std::function<void()> {
         HostProgram* const program = FindHostProgram(*node);
         if (program == nullptr || program->host() == nullptr) return nullptr;
         program->Reopen();
         return NothingToHeal;
       }},
      {"long-stall",
       [universe](NodeWorld* node) -> std::function<void()> {
         node->disk().Stall(universe->random().Uniform(1s, 6s));
         return NothingToHeal;
       }},
      {"crash-all", [universe](NodeWorld*) { return CrashAll(universe); }},
  };
}

std::vector<Harm> RestlessLeadHarms(Universe* universe) {
  return {{"restless-lead", [universe](NodeWorld* node) { return BeRestless(universe, node); }}};
}

Harm HalvedPair(Universe* universe) {
  return {"halved-pair", [universe](NodeWorld* world) -> std::function<void()> {
            const HostProgram* const node = FindHostProgram(*world);
            if (node == nullptr || node->host() == nullptr) return nullptr;
            for (const std::shared_ptr<paxos::Group>& group : node->host()->groups()) {
              const paxos::Configuration& members = group->replica().configuration();
              if (members.joint()) return Halve(universe, members);
            }
            return nullptr;
          }};
}

std::vector<Harm> DamageHarms(Universe* universe, PaxosTruth* truth) {
  return {{"flipped-bit",
           [universe, truth](NodeWorld*) -> std::function<void()> {
             NodeWorld* const bad = BadOne(universe, *truth);
             if (bad == nullptr) return nullptr;
             bad->disk().FlipRandomBit();
             return NothingToHeal;
           }},
          {"flipped-bit-and-crash",
           [universe, truth](NodeWorld*) -> std::function<void()> {
             NodeWorld* const bad = BadOne(universe, *truth);
             if (bad == nullptr || !CanCrash(*bad)) return nullptr;
             bad->Crash();
             bad->disk().FlipRandomBit();
             return [bad] {
               if (!bad->running()) bad->Restart();
             };
           }},
          {"lost-disk", [universe, truth](NodeWorld*) -> std::function<void()> {
             NodeWorld* const bad = BadOne(universe, *truth);
             if (bad == nullptr || !CanCrash(*bad) || !truth->CanSpare(bad->node())) return nullptr;
             bad->Crash();
             // The crash takes effect after this event, and the wipe must follow it.
             universe->AfterThisEvent([truth, bad] {
               bad->disk().Wipe();
               truth->LostLog(bad->node());
             });
             return [bad] {
               if (!bad->running()) bad->Restart();
             };
           }}};
}

std::vector<Harm> LyingHarms(Universe* universe) {
  const auto lie = [universe] {
    const Duration size = universe->random().Uniform(10ms, 3s);
    return universe->random().Chance(0.5) ? size : -size;
  };
  return {{"lying-daemon",
           [lie](NodeWorld* node) -> std::function<void()> {
             node->time_daemon().Lie(lie());
             return [node] { node->time_daemon().Lie(Duration::zero()); };
           }},
          {"born-liar",
           [lie](NodeWorld* node) -> std::function<void()> {
             if (!node->running() || node->clock().suspended()) return nullptr;
             node->Crash();
             node->time_daemon().Lie(lie());
             node->Restart();
             return [node] { node->time_daemon().Lie(Duration::zero()); };
           }},
          {"wild-oscillator", [universe](NodeWorld* node) -> std::function<void()> {
             node->clock().SetDrift(universe->random().Chance(0.5) ? 20'000 : -20'000);
             return [node] { node->clock().SetDrift(0); };
           }}};
}

}  // namespace simulation
