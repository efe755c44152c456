#include "simulation/protocol/frame/host_node.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "simulation/protocol/frame/simulated_source.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

// The delay before a failed step is retried.
constexpr runtime::Duration kHostPause = 200ms;
constexpr runtime::Duration kHostLookEvery = 100ms;

}  // namespace

HostNode::HostNode(simulated::Universe* universe, simulated::NodeWorld* world,
                   runtime::World* of_host, Foundings* foundings, HostNodeOptions options)
    : universe_(*universe),
      world_(*world),
      of_host_(*of_host),
      foundings_(*foundings),
      options_(std::move(options)),
      truetime_(world, std::make_unique<SimulatedSource>(world), options_.truetime),
      clock_exchange_(world, {}),
      scope_(world->loop(0)) {}

HostNode::~HostNode() { world_.network().SetClockStamper(nullptr); }

void HostNode::Begin() {
  // A store folds no row until its node has set a level.
  world_.level().Set(world_.level().get());
  if (options_.compares_clocks) world_.network().SetClockStamper(&truetime_);
  truetime_.SetClusterNodes(options_.nodes.size());
  truetime_.Start();
  clock_exchange_.SetPeers(options_.nodes);
  clock_exchange_.Start();
  scope_.Spawn(Main());
}

paxos::Moment HostNode::Now() {
  return {
      .now = truetime_.Now(), .time_safe = truetime_.TimeSafe(), .monotonic = world_.loop(0).Now()};
}

std::vector<std::shared_ptr<paxos::Group>> HostNode::groups() const {
  if (host_ == nullptr) return {};
  return host_->groups();
}

bool HostNode::healthy() const {
  return truetime_.TimeSafe() && host_ != nullptr && host_->status().ok();
}

std::string HostNode::Describe() {
  std::string text = absl::StrCat(" clock ", truetime::ClockStateName(truetime_.state()));
  if (host_ == nullptr) return absl::StrCat(text, ", no host");
  absl::StrAppend(&text, ", host ", host_->status().ToString());
  for (const std::shared_ptr<paxos::Group>& group : host_->groups()) {
    const paxos::GroupStatus status = group->status();
    absl::StrAppend(&text, ", group ", group->id().value(), " replica ", status.self.value(), " ",
                    paxos::RoleName(status.role), status.installed ? "" : " not installed",
                    group->leading() ? " serving" : "", " leader ", status.leader.value(),
                    " promised ", status.promised.round, ".", status.promised.replica.value(),
                    " chosen ", status.chosen_through.value(), " applied ", status.applied.value(),
                    " open ", status.open_slots);
  }
  return text;
}

runtime::Task<void> HostNode::Main() {
  while (true) {
    absl::Status opened = co_await Open();
    if (opened.ok()) opened = co_await CreateGroups();
    if (opened.ok()) {
      co_await Watch();
      world_.experiments().Probe("simulation.host_reopened");
      Closing();
      // host() returns null while the host is closing.
      const std::unique_ptr<paxos::Host> closing = std::move(host_);
      co_await closing->Close();
      continue;
    }
    if (!(co_await runtime::SleepFor(kHostPause)).ok()) co_return;
  }
}

runtime::Task<absl::Status> HostNode::Open() {
  if (host_ != nullptr) co_return absl::OkStatus();
  if (wipe_) CO_RETURN_IF_ERROR(co_await paxos::Host::Wipe(&of_host_, options_.host));
  wipe_ = false;
  absl::StatusOr<std::unique_ptr<paxos::Host>> opened =
      co_await paxos::Host::Open(&of_host_, &truetime_, Factory(), options_.host);
  if (absl::IsDataLoss(opened.status()) || absl::IsFailedPrecondition(opened.status())) {
    WillWipe(opened.status());
  }
  CO_RETURN_IF_ERROR(opened.status());
  host_ = *std::move(opened);
  ++hosts_;
  Opened();
  co_return absl::OkStatus();
}

void HostNode::WillWipe(const absl::Status& why) {
  world_.experiments().Probe("simulation.log_lost");
  if (universe_.tracing()) {
    universe_.Trace(absl::StrCat("node ", world_.node().value(),
                                 " lost its log: ", std::string(why.message())));
  }
  LostLog(why);
  wipe_ = true;
}

runtime::Task<absl::Status> HostNode::CreateGroups() {
  for (const auto& [group, founding] : foundings_.groups) {
    if (founding.FindNode(world_.node()) == nullptr) continue;
    if (foundings_.created.contains({group, world_.node()})) continue;
    if (host_->FindGroup(group) == nullptr) {
      const absl::Status made = (co_await host_->CreateGroup(group, founding)).status();
      // ALREADY_EXISTS means that a crash hid the replica's creation, and it has been removed
      // since.
      if (!absl::IsAlreadyExists(made)) CO_RETURN_IF_ERROR(made);
    }
    foundings_.created.insert({group, world_.node()});
  }
  co_return absl::OkStatus();
}

runtime::Task<void> HostNode::Watch() {
  while (!reopen_) {
    if (absl::IsDataLoss(host_->status())) {
      WillWipe(host_->status());
      break;
    }
    if (!(co_await runtime::SleepFor(kHostLookEvery)).ok()) co_return;
  }
  reopen_ = false;
}

}  // namespace simulation
