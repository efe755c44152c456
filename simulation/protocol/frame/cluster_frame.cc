#include "simulation/protocol/frame/cluster_frame.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "simulation/protocol/frame/host_program.h"

namespace simulation {

using runtime::Duration;
using runtime::NodeId;

namespace {

// After a clock step of seconds, true time must pass the bounds that the clock already reported,
// and its readings must agree again.
constexpr Duration kHealthyWithin = std::chrono::seconds(90);
// The nemesis may be asleep between two faults when its time is over.
constexpr Duration kNemesisEnds = std::chrono::seconds(60);

}  // namespace

runtime::Task<void> CountUp(runtime::Task<void> task, int* count) {
  co_await std::move(task);
  ++*count;
}

void ClusterFrame::AddNode(NodeId id, const simulated::NodeOptions& options) {
  nodes_.push_back(id);
  universe_.AddNode(id, options);
}

void ClusterFrame::SetDistance(Duration distance) {
  distance_ = distance;
  for (const NodeId from : nodes_) {
    for (const NodeId to : nodes_) {
      if (from != to) universe_.link(from, to).delay_mean = distance;
    }
  }
}

bool ClusterFrame::Open() {
  return Demand([this] { return AllHealthy(); }, kHealthyWithin,
                "a node is unhealthy before any fault");
}

void ClusterFrame::Chaos(std::vector<Harm> harms, Duration length) {
  if (!universe_.violation().ok()) return;
  nemesis_.emplace(&universe_, NemesisOptions{.harms = std::move(harms)});
  int ended = 0;
  universe_.Spawn(CountUp(nemesis_->Reign(length), &ended));
  universe_.RunUntil([&ended] { return ended > 0; }, length + kNemesisEnds);
  universe_.experiments().SetBuggify(false);
}

bool ClusterFrame::Settle() {
  return Demand([this] { return AllHealthy(); }, kHealthyWithin,
                "a node is unhealthy long after all faults have healed");
}

bool ClusterFrame::Demand(const std::function<bool()>& done, Duration limit,
                          absl::string_view complaint) {
  if (!universe_.violation().ok()) return false;
  if (universe_.RunUntil(done, limit)) return true;
  FailLiveness(complaint);
  return false;
}

void ClusterFrame::FailLiveness(absl::string_view complaint) {
  std::string text = absl::StrCat("LIVENESS: ", std::string(complaint));
  for (const NodeId id : nodes_) {
    HostProgram* const program = FindHostProgram(universe_.node(id));
    absl::StrAppend(&text, "; node ", id.value(),
                    program == nullptr ? " down" : program->Describe());
  }
  universe_.Fail(text);
}

bool ClusterFrame::AllHealthy() const {
  return std::ranges::all_of(nodes_, [this](NodeId id) {
    const HostProgram* const program = FindHostProgram(universe_.node(id));
    return program != nullptr && program->healthy();
  });
}

}  // namespace simulation
