#include "simulation/nodes/loaded/fitted_costs.h"

#include <array>
#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

namespace simulation {

namespace embedded {
extern const char kCosts[];  // The text of costs.json.
}

NodeCosts FittedCosts() {
  // The kinds of work, and the counters of a simulated node that count them.
  static constexpr auto kCounters = std::to_array<std::pair<const char*, const char*>>({
      {"request", "isochron_simulated_requests_total"},
      {"shard request", "isochron_shard_requests_total"},
      {"call made", "isochron_calls_total"},
      {"call served", "isochron_calls_served_total"},
      {"message sent", "isochron_messages_sent_total"},
      {"message received", "isochron_messages_received_total"},
      {"entry proposed", "isochron_paxos_proposals_total"},
      {"entry applied", "isochron_paxos_applied_total"},
      {"row applied", "isochron_shard_applied_rows_total"},
      {"log sync", "isochron_log_batches_total"},
  });
  const nlohmann::json file = nlohmann::json::parse(static_cast<const char*>(embedded::kCosts));
  const auto time = [&file](const char* kind, const char* part) {
    const std::chrono::duration<double, std::micro> cost(file.at(kind).at(part).get<double>());
    return std::chrono::round<runtime::Duration>(cost);
  };
  const std::chrono::duration<double> idle = time("second", "on_loop") + time("second", "beside");
  NodeCosts costs{.work = {}, .background = idle.count()};
  for (const auto& [kind, counter] : kCounters)
    costs.work.push_back({counter, time(kind, "on_loop"), time(kind, "beside")});
  return costs;
}

}  // namespace simulation
