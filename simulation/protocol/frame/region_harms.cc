#include "simulation/protocol/frame/region_harms.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace simulation {
namespace {

// Returns two groups: the nodes in the region of `node`, and all others.
std::vector<std::vector<runtime::NodeId>> RegionAndRest(simulated::Universe* universe,
                                                        runtime::NodeId node) {
  const simulated::Links& links = universe->wire().links();
  std::vector<std::vector<runtime::NodeId>> groups(2);
  for (const auto& [id, world] : universe->nodes()) {
    groups[links.RegionOf(id) == links.RegionOf(node) ? 0 : 1].push_back(id);
  }
  return groups;
}

std::function<void()> CrashRegion(simulated::Universe* universe, const Harm& crash,
                                  simulated::NodeWorld* victim) {
  universe->experiments().Probe("simulation.region_crashed");
  const auto groups = RegionAndRest(universe, victim->node());
  std::vector<std::function<void()>> restarts;
  for (const runtime::NodeId node : groups.front()) {
    if (auto restart = crash.inflict(&universe->node(node))) restarts.push_back(std::move(restart));
  }
  return [restarts] {
    for (const std::function<void()>& restart : restarts) restart();
  };
}

std::function<void()> CutOffRegion(simulated::Universe* universe, simulated::NodeWorld* victim) {
  universe->experiments().Probe("simulation.region_cut_off");
  universe->Partition(RegionAndRest(universe, victim->node()));
  return [universe] { universe->Partition({}); };
}

}  // namespace

std::vector<Harm> WithRegionHarms(simulated::Universe* universe, std::vector<Harm> harms) {
  if (universe->options().geography.empty()) return harms;
  const auto find = [&harms](std::string_view name) {
    return std::ranges::find(harms, name, &Harm::name);
  };
  if (const auto crash = find("crash"); crash != harms.end())
    harms.push_back({"crash-region", std::bind_front(CrashRegion, universe, *crash)});
  if (find("partition") != harms.end())
    harms.push_back({"cut-off-region", std::bind_front(CutOffRegion, universe)});
  return harms;
}

}  // namespace simulation
