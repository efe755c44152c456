#include "cli/simulator/shape_flags.h"

#include <CLI/CLI.hpp>
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/common/parse.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

constexpr int kSimulatedNodesMin = 3;
constexpr int kSimulatedNodesMax = 100;

}  // namespace

void ShapeFlags::Describe(CLI::App* command) {
  command->add_option("--nodes", nodes_, "The number of nodes in a cluster that runs SQL")
      ->check(CLI::Range(kSimulatedNodesMin, kSimulatedNodesMax));
  regions_.Describe(command);
  command->add_option("--delay", delay_,
                      "The mean of a random delay for each of its messages, such as 40ms");
}

absl::StatusOr<simulation::ClusterShape> ShapeFlags::Parse() const {
  simulation::ClusterShape shape;
  if (nodes_ != 0) shape.nodes = nodes_;
  if (!delay_.empty()) {
    ASSIGN_OR_RETURN(shape.delay, ParseDuration(delay_));
    if (*shape.delay <= runtime::Duration(0))
      return absl::InvalidArgumentError("--delay must be above 0");
  }
  ASSIGN_OR_RETURN(shape.geography, regions_.Parse());
  if (shape.geography.empty()) return shape;
  const auto regions = static_cast<int>(shape.geography.regions().size());
  if (!shape.nodes) shape.nodes = std::clamp(regions, kSimulatedNodesMin, kSimulatedNodesMax);
  if (*shape.nodes >= regions) return shape;
  return absl::InvalidArgumentError(
      absl::StrCat(*shape.nodes, " nodes are too few for ", regions, " regions"));
}

std::string FlagsOf(const simulation::ClusterShape& shape) {
  std::string flags;
  if (shape.nodes) absl::StrAppend(&flags, " --nodes ", *shape.nodes);
  if (shape.delay) absl::StrAppend(&flags, " --delay ", shape.delay->count(), "ns");
  if (!shape.geography.empty())
    absl::StrAppend(&flags, " --regions ", absl::StrJoin(shape.geography.regions(), ","));
  const std::string round_trips = shape.geography.round_trips().ToString();
  if (!round_trips.empty()) absl::StrAppend(&flags, " --round-trips ", round_trips);
  return flags;
}

}  // namespace cli
