#include "server/regions.h"

#include <algorithm>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/clocks.h"
#include "runtime/world/rpc.h"
#include "server/regions.pb.h"
#include "server/sql_values.h"

namespace server {

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr runtime::Method<isochron::server::RegionProbe, isochron::server::RegionProbe>
    kProbeRegion{"/isochron.server.Node/ProbeRegion"};
// The same exchange, below the network switch.
constexpr decltype(kProbeRegion) kSetRoundTrips{"/isochron.server.Node/SetRoundTrips"};
constexpr Duration kRegionProbeEvery = 1s;
constexpr Duration kRegionProbeTimeout = 2s;
// A queue only ever lengthens a probe, so the view shows the shortest of this many.
constexpr size_t kRegionProbesKept = 3;

}  // namespace

Regions::Regions(runtime::World* world, cluster::ShardDirectory* directory,
                 NetworkSwitch* network_switch, runtime::RoundTrips added)
    : world_(*world), directory_(*directory), switch_(network_switch), added_(std::move(added)) {}

void Regions::Start() {
  if (own().empty()) return;
  runtime::Executor* const loop = &runtime::Executor::Current();
  const auto answer = [this](NodeId, Probe probe) { return Answer(std::move(probe)); };
  answering_.push_back(runtime::Serve<Probe, Probe>(&world_.network(), kProbeRegion, loop, answer));
  scope_.Spawn(ProbeInTurn());
  if (switch_ == nullptr) return;
  answering_.push_back(
      runtime::Serve<Probe, Probe>(&switch_->uncut(), kSetRoundTrips, loop, answer));
  scope_.Spawn(FollowDirectory());
}

Task<void> Regions::Close() {
  answering_.clear();
  co_await scope_.Close();
}

std::map<std::string, std::vector<NodeId>> Regions::Members() const {
  std::map<std::string, std::vector<NodeId>> members;
  for (const auto& [node, record] : directory_.known().nodes()) {
    if (!record.region.empty()) members[record.region].push_back(node);
  }
  return members;
}

// --- Measuring ---

Task<void> Regions::ProbeInTurn() {
  size_t turn = world_.node().value();
  do {
    for (const auto& [region, nodes] : Members()) {
      if (region != own()) scope_.Spawn(Measure(region, nodes[turn % nodes.size()]));
    }
    ++turn;
  } while ((co_await runtime::SleepFor(kRegionProbeEvery)).ok() && !scope_.closed());
}

Task<void> Regions::Measure(std::string region, NodeId node) {
  const runtime::MonotonicTime sent = runtime::Now();
  const absl::Status answered = co_await Exchange(&world_.network(), kProbeRegion, node);
  std::deque<Duration>& probes = probes_[region];
  probes.push_back(answered.ok() ? runtime::Now() - sent : Duration::max());
  if (probes.size() > kRegionProbesKept) probes.pop_front();
}

bool Regions::Reaches(const std::string& region) const {
  return region == own() ||
         (probes_.contains(region) && std::ranges::min(probes_.at(region)) != Duration::max());
}

std::vector<sql::Row> Regions::Rows() const {
  std::vector<sql::Row> rows;
  if (own().empty()) return rows;
  for (const auto& [region, nodes] : Members()) {
    if (region == own()) continue;
    const Duration measured =
        probes_.contains(region) ? std::ranges::min(probes_.at(region)) : Duration::max();
    rows.push_back({sql::Datum(int64_t{world_.node().value()}), sql::Datum(own()),
                    sql::Datum(region),
                    measured == Duration::max() ? sql::Datum() : ToInterval(measured),
                    ToInterval(added_.Between(own(), region))});
  }
  return rows;
}

// --- Added delays ---

Task<void> Regions::SetRoundTrip(std::string a, std::string b, Duration round_trip) {
  runtime::Timestamp& changed_at =
      changed_at_.try_emplace(std::minmax(a, b), runtime::Timestamp(0)).first->second;
  changed_at = std::max(changed_at + 1ns, world_.clocks().Realtime());
  added_.Set(a, b, round_trip);
  UpdateSwitch();
  std::vector<Task<absl::Status>> calls;
  for (const auto& [region, nodes] : Members()) {
    for (const NodeId node : nodes)
      calls.push_back(Exchange(&switch_->uncut(), kSetRoundTrips, node));
  }
  co_await runtime::WhenAll(std::move(calls));
}

Task<absl::Status> Regions::Exchange(runtime::Network* network, Method method, NodeId node) {
  CO_ASSIGN_OR_RETURN(const Probe reply, co_await runtime::Call(network, method, node, Changes(),
                                                                kRegionProbeTimeout));
  Adopt(reply);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<Regions::Probe>> Regions::Answer(Probe probe) {
  Adopt(probe);
  co_return Changes();
}

Regions::Probe Regions::Changes() const {
  Probe probe;
  for (const auto& [pair, made_at] : changed_at_) {
    Probe::Change* const change = probe.add_changes();
    change->set_first(pair.first);
    change->set_second(pair.second);
    change->set_round_trip(added_.Between(pair.first, pair.second).count());
    change->set_made_at(made_at.nanoseconds());
  }
  return probe;
}

void Regions::Adopt(const Probe& probe) {
  if (switch_ == nullptr) return;
  for (const Probe::Change& change : probe.changes()) {
    const runtime::Timestamp made_at(change.made_at());
    const auto [known, is_new] =
        changed_at_.try_emplace({change.first(), change.second()}, made_at);
    if (!is_new && made_at <= known->second) continue;
    known->second = made_at;
    added_.Set(change.first(), change.second(),
               std::clamp(Duration(change.round_trip()), Duration(0), runtime::RoundTrips::kMax));
    UpdateSwitch();
  }
}

Task<void> Regions::FollowDirectory() {
  do {
    UpdateSwitch();
  } while ((co_await directory_.WaitForNews(directory_.revision())).ok());
}

void Regions::UpdateSwitch() {
  for (const auto& [node, record] : directory_.known().nodes()) {
    switch_->SetLink(node, added_.Between(own(), record.region) / 2,
                     /*in_region=*/record.region == own());
  }
}

}  // namespace server
