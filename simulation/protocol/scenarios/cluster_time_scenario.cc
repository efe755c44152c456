// Scenario cluster-time: the nodes keep their own time, whatever their system clocks say.
//
// System clocks are seconds apart and are stepped, oscillators drift at the allowed limit, and
// machines crash, pause and suspend. An operator adds, drains and replaces nodes, and restarts a
// majority or all of them with clocks that have gone back. In half of the runs the machines have
// chronyd, and the operator also changes between the two sources. Removed nodes may run on.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/format.h"
#include "simulation/protocol/frame/cluster_time_node.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/scenarios/scenario_list.h"

namespace simulation {
namespace {

using runtime::Duration;
using runtime::NodeId;
using namespace std::chrono_literals;

class ClusterTimeRun {
 public:
  explicit ClusterTimeRun(simulated::Universe* universe)
      : universe_(*universe), random_(universe->random()), watcher_(universe, &cluster_) {}

  void Run() {
    cluster_.has_chrony = random_.Chance(0.5);
    const truetime::MasterSet founder = {NodeId(1)};
    if (!cluster_.has_chrony) cluster_.row = {1, founder, founder};
    for (int64_t i = random_.Uniform(1, 5); i > 0; --i) AddNode();
    universe_.RunFor(random_.Uniform(4s, 14s));
    Nemesis nemesis(&universe_, {.harms = Harms(), .blow_every = 3s, .harm_lasts = 2s});
    universe_.Spawn(nemesis.Reign(kChaos));
    const runtime::MonotonicTime end = universe_.now() + kChaos;
    while (universe_.now() < end && universe_.violation().ok()) {
      Operate();
      universe_.RunFor(random_.Uniform(1s, 10s));
    }
    CheckCalm();
  }

 private:
  static constexpr Duration kChaos = 50s;

  std::vector<Harm> Harms() {
    std::vector<Harm> harms =
        AllOf({ProcessHarms(&universe_), NetworkHarms(&universe_), ClockHarms(&universe_)});
    // The end of a daemon's silence would start the daemon.
    std::erase_if(harms, [this](const Harm& harm) {
      return !cluster_.has_chrony && std::string(harm.name) == "silent-daemon";
    });
    harms.push_back({"failing-disk", [this](simulated::NodeWorld* node) -> std::function<void()> {
                       TimeCluster::Machine* const machine = &cluster_.machines.at(node->node());
                       machine->disk_fails = true;
                       return [machine] { machine->disk_fails = false; };
                     }});
    return harms;
  }

  void AddNode() {
    const NodeId id(static_cast<uint32_t>(cluster_.machines.size() + 1));
    // A joining node gets the masters from a member, after their commit wait.
    truetime::Masters masters = cluster_.machines.empty() ? cluster_.row : truetime::Masters();
    for (const auto& [other, machine] : cluster_.machines) {
      if (machine.file && machine.file->masters.version > masters.version) {
        masters = machine.file->masters;
      }
    }
    if (masters.version < cluster_.row.version) return;
    cluster_.machines[id] = {.wants_masters = wants_masters_,
                             .file = cluster::TimeRecord{masters},
                             .fenced = masters.fenced};
    cluster_.members[id] = {.zone = absl::StrCat(id.value() % 3)};
    simulated::NodeOptions options;
    options.program = [this, id](runtime::World& world) -> std::unique_ptr<simulated::NodeProgram> {
      if (!cluster_.members.contains(id)) return nullptr;
      return std::make_unique<ClusterTimeNode>(static_cast<simulated::NodeWorld*>(&world),
                                               &cluster_);
    };
    simulated::NodeWorld& node = universe_.AddNode(id, options);
    if (cluster_.has_chrony) return;
    node.time_daemon().SetSilent(true);
    node.clock().Step(random_.Uniform(-4s, 4s));
    node.clock().SetFrequency(random_.Uniform(-100'000, 100'000));
  }

  NodeId SomeMember() {
    const int64_t place = random_.Uniform(0, std::ssize(cluster_.members) - 1);
    return std::next(cluster_.members.begin(), place)->first;
  }

  void Restart(NodeId id) {
    simulated::NodeWorld& node = universe_.node(id);
    if (node.running() && !node.paused()) node.Restart();
  }

  void Operate() {
    // A drained node is removed once it has handed over. So is one that has lost its disk.
    for (const auto& [id, node] : universe_.nodes()) {
      const auto member = cluster_.members.find(id);
      if (member == cluster_.members.end() || member->second.has_replicas) continue;
      if (cluster_.row.Has(id) || !AllKnowTheRow()) continue;
      cluster_.members.erase(member);
      // A node that is paused or cut off does not hear of its removal, and runs on.
      if (!cluster_.has_chrony || random_.Chance(0.3)) Restart(id);
    }
    const int64_t choice = random_.Uniform(0, 7);
    if (choice == 0) cluster_.is_idle = !cluster_.is_idle;
    if (choice == 1 || choice == 2) {
      for (int i = 0; i < 2 && cluster_.members.size() < 6; ++i) AddNode();
    }
    if (choice == 3) {
      const auto holds = [](const auto& member) { return member.second.has_replicas; };
      for (int i = 0; i < 2 && std::ranges::count_if(cluster_.members, holds) > 1; ++i) {
        cluster_.members.at(SomeMember()).has_replicas = false;
      }
    }
    if (choice == 4 || choice == 5) RestartMany(choice == 4 ? 1 : 0.6);
    if (choice >= 6 && cluster_.has_chrony) ChangeSource();
    if (choice == 6 && !cluster_.has_chrony) {
      for (const auto& [id, node] : universe_.nodes()) node->clock().Step(20s);
    }
  }

  void RestartMany(double share) {
    if (random_.Chance(0.4)) {
      // The first commit after a rest finds the ceiling far behind. The restart follows it at once.
      cluster_.is_idle = true;
      universe_.RunFor(4s);
      cluster_.is_idle = false;
      const int commits = cluster_.commits;
      universe_.RunUntil([&] { return cluster_.commits > commits; }, 3s);
    }
    universe_.experiments().Probe("simulation.masters_restarted");
    const Duration back = random_.Chance(0.5) ? Duration(1h) : random_.Uniform(0s, 8s);
    for (const auto& [id, member] : cluster_.members) {
      if (!random_.Chance(share)) continue;
      if (!cluster_.has_chrony) universe_.node(id).clock().Step(-back);
      Restart(id);
    }
  }

  void ChangeSource() {
    wants_masters_ = !wants_masters_;
    for (const auto& [id, member] : cluster_.members) {
      cluster_.machines.at(id).wants_masters = wants_masters_;
      Restart(id);
      universe_.RunFor(random_.Uniform(0s, 2s));
    }
    universe_.RunFor(8s);
    if (cluster_.row.version > 0 && cluster_.row.to.empty()) {
      universe_.experiments().Probe("simulation.back_to_chrony");
    }
  }

  template <typename Test>
  bool AllMembers(Test test) {
    return std::ranges::all_of(cluster_.members, [&](const auto& member) {
      ClusterTimeNode* const program = ClusterTimeNode::Of(universe_.node(member.first));
      return program != nullptr && test(program);
    });
  }

  bool AllKnowTheRow() {
    return AllMembers(
        [&](ClusterTimeNode* node) { return node->source().masters() == cluster_.row; });
  }

  // Whether the masters are settled, and all clocks run close together.
  bool IsCalm() {
    return !cluster_.row.changing() && AllKnowTheRow() && AllMembers([](ClusterTimeNode* node) {
      const truetime::Interval now = node->truetime().Now();
      const std::optional<runtime::Timestamp> own = node->source().OwnReport().reply.clock;
      return node->truetime().TimeSafe() && now.epsilon() < 5ms && own &&
             std::chrono::abs(*own - now.middle()) < 3ms;
    });
  }

  void Demand(bool holds, const char* violation) {
    if (!holds && universe_.violation().ok()) universe_.Fail(violation);
  }

  void CheckCalm() {
    cluster_.is_idle = true;
    // Calm must last, since a change of masters may still begin.
    int calm = 0;
    for (int second = 0; second < 150 && calm < 7 && universe_.violation().ok(); ++second) {
      universe_.RunFor(1s);
      calm = IsCalm() ? calm + 1 : 0;
    }
    Demand(calm == 7, "TT-STEER: the clocks do not agree long after all has healed");
    const auto writes = [this] {
      int sum = 0;
      for (const auto& [id, member] : cluster_.members) sum += cluster_.machines.at(id).writes;
      return sum;
    };
    const int written = writes();
    const truetime::Masters masters = cluster_.row;
    universe_.RunFor(4s);
    Demand(writes() == written || cluster_.row != masters, "TT-CEILING: an idle node writes");
    if (cluster_.row.changing()) return;

    cluster_.is_idle = false;
    if (cluster_.row.to.size() >= 3) {
      const NodeId victim = *std::next(cluster_.row.to.begin(), random_.Uniform(0, 2));
      universe_.node(victim).Crash();
      cluster_.members.erase(victim);
      universe_.experiments().Probe("simulation.master_killed");
    }
    const auto is_unsafe = [this] {
      return !AllMembers([](ClusterTimeNode* node) { return node->truetime().TimeSafe(); });
    };
    const int commits = cluster_.commits;
    Demand(!universe_.RunUntil(is_unsafe, 4s), "TT-MAJORITY: the loss of one master stops a clock");
    Demand(universe_.RunUntil([&] { return cluster_.commits > commits; }, 20s),
           "TT-CEILING: no commit wait ends after all has healed");
  }

  simulated::Universe& universe_;
  runtime::Random& random_;
  TimeCluster cluster_;
  ClusterTimeWatcher watcher_;
  bool wants_masters_ = true;
};

}  // namespace

Scenario ClusterTimeScenario() {
  return {"cluster-time",
          "nodes keep their own time through restarts, wrong system clocks and changes of masters",
          [](simulated::Universe* universe) { ClusterTimeRun(universe).Run(); },
          {"cluster.clock_started_cold", "cluster.clock_given_up", "cluster.masters_stepped",
           "cluster.nodes_fenced", "simulation.masters_restarted", "simulation.back_to_chrony",
           "simulation.master_killed"}};
}

}  // namespace simulation
