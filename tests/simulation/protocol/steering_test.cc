// Tests required probes, and faults that are steered to probes.
#include "simulation/protocol/frame/steering.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "simulation/protocol/scenarios/campaign.h"

namespace simulation {

namespace {

using namespace std::chrono_literals;

void ProbeAtSeedFive(simulated::Universe* universe) {
  if (universe->seed() == 5) universe->experiments().Probe("rare");
}

TEST(RequiredProbesTest, ACampaignFailsForEachProbeThatNoSeedReaches) {
  const Scenario scenario{"probing", "", ProbeAtSeedFive, {"rare", "never"}};
  CampaignOptions options;
  EXPECT_TRUE(RunCampaign(scenario, options).ok()) << "one seed need not reach any";
  options.last_seed = kSeedsToReachProbes;
  const CampaignResult result = RunCampaign(scenario, options);
  EXPECT_FALSE(result.ok());
  EXPECT_THAT(result.missed_probes, testing::ElementsAre("never"));
}

TEST(SteeringTest, StrikesTheProbingNodeBeforeItsNextEventUntilStopped) {
  simulated::Universe universe(1);
  const simulated::NodeWorld& other = universe.AddNode(runtime::NodeId(1), {});
  simulated::NodeWorld& node = universe.AddNode(runtime::NodeId(2), {});
  Steering steering(&universe, {{{"wait"}, Only({"pause"}, ProcessHarms(&universe)), 1ms, 3600s}});
  universe.RunFor(1s);
  int reached = 0;
  for (const char* const probe : {"elsewhere", "wait", "wait", "wait"}) {
    node.loop(0).Post([&, probe] {
      node.experiments().Probe(probe);
      ++reached;
    });
  }
  universe.RunFor(1ms);
  EXPECT_EQ(reached, 2);
  EXPECT_FALSE(other.paused());
  steering.Stop();
  universe.RunFor(1ms);
  EXPECT_EQ(reached, 4);
  EXPECT_EQ(universe.probes().at("steered.wait"), 1u);
}

}  // namespace

}  // namespace simulation
