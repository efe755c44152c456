#include "simulation/protocol/frame/cluster_time_node.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/base/format.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "simulation/protocol/frame/simulated_source.h"

namespace simulation {

using runtime::Task;
using runtime::Timestamp;
using namespace std::chrono_literals;

namespace {

class AbsentChrony final : public truetime::TimeSource {
 public:
  std::string name() const override { return "chrony"; }
  truetime::BaseClock base() const override { return truetime::BaseClock::kRaw; }
  Task<absl::StatusOr<truetime::Reading>> Read() override {
    co_return absl::NotFoundError("no chronyd answers");
  }
};

std::unique_ptr<truetime::TimeSource> MakeClusterSource(simulated::NodeWorld* world,
                                                        TimeCluster* cluster) {
  TimeCluster::Machine* const machine = &cluster->machines.at(world->node());
  std::unique_ptr<truetime::TimeSource> utc = std::make_unique<AbsentChrony>();
  if (cluster->has_chrony) utc = std::make_unique<SimulatedSource>(world);
  const auto save = [machine](const cluster::TimeRecord& record) {
    if (machine->disk_fails) return absl::UnavailableError("the disk fails");
    machine->file = record;
    ++machine->writes;
    return absl::OkStatus();
  };
  machine->fenced.clear();  // A new process knows only its file.
  const auto fence = [machine](const std::set<runtime::NodeId>& nodes) { machine->fenced = nodes; };
  return std::make_unique<cluster::ClusterSource>(
      world, std::move(utc),
      cluster::ClusterSourceOptions{.wants_masters = machine->wants_masters,
                                    .record = machine->file.value_or(cluster::TimeRecord()),
                                    .is_saved = machine->file.has_value(),
                                    .save = save,
                                    .fence = fence});
}

}  // namespace

std::set<runtime::NodeId> TimeCluster::Removed() const {
  std::set<runtime::NodeId> removed;
  for (const auto& [node, machine] : machines) {
    if (!members.contains(node)) removed.insert(node);
  }
  return removed;
}

bool TimeCluster::IsFenced(runtime::NodeId node) const {
  return left_behind.contains(node) && std::ranges::all_of(members, [&](const auto& member) {
           return machines.at(member.first).fenced.contains(node);
         });
}

ClusterTimeNode::ClusterTimeNode(simulated::NodeWorld* world, TimeCluster* cluster)
    : world_(*world),
      cluster_(*cluster),
      truetime_(world, MakeClusterSource(world, cluster), cluster::ClusterSource::ForTrueTime({})),
      exchange_(world, {}),
      changer_(world, &source(),
               {.members = [cluster] { return cluster->members; },
                .removed = [cluster] { return cluster->Removed(); },
                .commit = std::bind_front(&ClusterTimeNode::CommitStep, this)}),
      scope_(world->loop(0)) {
  world_.network().SetClockStamper(&truetime_);
  source().Start(&truetime_);
  truetime_.Start();
  exchange_.Start();
  changer_.Start();
  scope_.Spawn(CommitNowAndThen());
}

ClusterTimeNode::~ClusterTimeNode() { world_.network().SetClockStamper(nullptr); }

ClusterTimeNode* ClusterTimeNode::Of(const simulated::NodeWorld& node) {
  return static_cast<ClusterTimeNode*>(node.program());
}

Task<void> ClusterTimeNode::CommitNowAndThen() {
  while ((co_await runtime::SleepFor(world_.random().Exponential(500ms))).ok()) {
    std::vector<runtime::NodeId> nodes;
    for (const auto& [node, member] : cluster_.members) nodes.push_back(node);
    truetime_.SetClusterNodes(nodes.size());
    exchange_.SetPeers(nodes);
    source().SetNodes(std::move(nodes));
    const Timestamp commit = truetime_.Now().latest;
    if (cluster_.is_idle || !truetime_.TimeSafe() || cluster_.IsFenced(world_.node())) continue;
    if (!(co_await truetime_.WaitUntilAfter(commit)).ok()) co_return;
    cluster_.committed = std::max(cluster_.committed, commit);
    ++cluster_.commits;
  }
}

Task<absl::StatusOr<truetime::Masters>> ClusterTimeNode::CommitStep(cluster::MastersStep step) {
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(world_.random().Exponential(20ms)));
  const Timestamp commit = truetime_.Now().latest;
  CO_RETURN_IF_ERROR(truetime_.CheckSafe());
  if (cluster_.row.version < step.next.version) {
    for (const auto& [node, machine] : cluster_.machines) {
      if (!step.AccountsFor(node)) co_return absl::UnavailableError("a node has joined");
    }
    cluster_.row = step.next;
    if (!step.next.changing()) cluster_.left_behind = step.next.fenced;
    cluster_.row_written = std::max(cluster_.row_written, commit);
  }
  const truetime::Masters newest = cluster_.row;
  CO_RETURN_IF_ERROR(co_await truetime_.WaitUntilAfter(cluster_.row_written));
  co_return newest;
}

ClusterTimeWatcher::ClusterTimeWatcher(simulated::Universe* universe, const TimeCluster* cluster)
    : universe_(*universe), cluster_(*cluster) {
  universe->AddWatcher([this] { Watch(); });
}

void ClusterTimeWatcher::Watch() {
  static const auto* const kColdStart = new std::string("cluster.clock_started_cold");
  const auto cold = universe_.probes().find(*kColdStart);
  if (cold != universe_.probes().end() &&
      std::exchange(cold_starts_, cold->second) != cold->second) {
    passed_ = Timestamp::Min();
  }
  for (const auto& [id, node] : universe_.nodes()) {
    ClusterTimeNode* const program = ClusterTimeNode::Of(*node);
    if (program == nullptr || node->clock().suspended()) continue;
    const truetime::Interval now = program->truetime().Now();
    if (now == truetime::Interval()) continue;
    const auto fail = [&, number = id.value()](const char* rule, const char* what,
                                               Timestamp below) {
      universe_.Fail(absl::StrCat(rule, ": the `latest` of node ", number, " is ",
                                  runtime::FormatDuration(below - now.latest), " below ", what));
    };
    const auto [incarnation, last] = std::exchange(last_[id], {node->incarnation(), now});
    if (incarnation == node->incarnation() &&
        (now.earliest < last.earliest || now.latest < last.latest)) {
      universe_.Fail(absl::StrCat("TT-MONOTONE: the interval of node ", id.value(), " went back"));
    }
    if (!program->truetime().TimeSafe() || cluster_.IsFenced(id)) continue;
    if (now.latest < passed_) fail("TT-MAJORITY", "an earlier `earliest`", passed_);
    if (now.latest <= cluster_.committed) fail("TT-CEILING", "a commit", cluster_.committed);
    passed_ = std::max(passed_, now.earliest);
  }
  if (universe_.now() - sets_watched_ > 20ms) WatchSets();
}

void ClusterTimeWatcher::WatchSets() {
  sets_watched_ = universe_.now();
  std::vector<std::vector<std::string>> in_use;
  for (const auto& [id, node] : universe_.nodes()) {
    ClusterTimeNode* const program = ClusterTimeNode::Of(*node);
    if (program == nullptr || node->clock().suspended() || !program->truetime().TimeSafe())
      continue;
    if (cluster_.IsFenced(id)) continue;
    const std::vector<std::string> sets =
        absl::StrSplit(program->truetime().last_reading()->detail.reference, " and ");
    for (const std::vector<std::string>& others : in_use) {
      if (std::ranges::find_first_of(sets, others) != sets.end()) continue;
      universe_.Fail(absl::StrCat("TT-CHANGE: node ", id.value(), " takes its time from ", sets[0],
                                  ", and another node from ", others[0]));
    }
    in_use.push_back(sets);
  }
}

}  // namespace simulation
