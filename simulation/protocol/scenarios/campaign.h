// Campaign: one scenario over a range of seeds.
#ifndef SIMULATION_PROTOCOL_SCENARIOS_CAMPAIGN_H_
#define SIMULATION_PROTOCOL_SCENARIOS_CAMPAIGN_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "runtime/base/time.h"
#include "simulation/protocol/scenario.h"

namespace simulation {

// A campaign of at least this many seeds, with all rules on, must reach the required probes.
inline constexpr uint64_t kSeedsToReachProbes = 12;

struct CampaignOptions {
  uint64_t first_seed = 1;
  uint64_t last_seed = 1;
  std::set<std::string> without;  // Protocol rules switched off.
  bool twice = false;             // Runs each seed twice and fails where the hashes differ.
  // An optional callback after each seed. Returning false stops the campaign.
  std::function<bool(const SeedResult&)> on_seed;
  ClusterShape shape = {};
};

struct CampaignResult {
  uint64_t seeds = 0;  // The number of seeds run, including a failing one.
  uint64_t events = 0;
  runtime::Duration simulated{};
  uint64_t hash = 0;  // Combines the seeds' hashes in order.
  std::map<std::string, uint64_t> probes;
  std::optional<SeedResult> failure;       // The first seed that failed; the campaign ends with it.
  std::vector<std::string> missed_probes;  // The required probes that no seed reached.

  bool ok() const { return !failure.has_value() && missed_probes.empty(); }
};

CampaignResult RunCampaign(const Scenario& scenario, const CampaignOptions& options);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_SCENARIOS_CAMPAIGN_H_
