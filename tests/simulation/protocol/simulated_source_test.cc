// Tests that the common epsilon covers every slow reading.
#include "simulation/protocol/frame/simulated_source.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <set>

#include "runtime/base/time.h"
#include "runtime/simulated/universe.h"
#include "truetime/truetime.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

class StartingClock final : public simulated::NodeProgram {
 public:
  StartingClock(simulated::NodeWorld* world, runtime::Duration epsilon_min)
      : truetime_(world, std::make_unique<SimulatedSource>(world, epsilon_min), {}) {
    truetime_.Start();
  }

  truetime::TrueTime& truetime() { return truetime_; }

 private:
  truetime::TrueTime truetime_;
};

// Returns how far the epsilons of eight nodes differ after their first readings.
runtime::Duration SpreadAtStart(uint64_t seed, bool common) {
  simulated::Universe universe(seed);
  const runtime::Duration epsilon_min =
      common ? SimulatedSource::CommonEpsilon(universe.experiments()) : runtime::Duration();
  simulated::NodeOptions options;
  options.program = [epsilon_min](runtime::World& world) {
    return std::make_unique<StartingClock>(static_cast<simulated::NodeWorld*>(&world), epsilon_min);
  };
  for (uint32_t node = 1; node <= 8; ++node) universe.AddNode(runtime::NodeId(node), options);
  universe.RunFor(200ms);
  std::set<runtime::Duration> epsilons;
  for (const auto& [id, world] : universe.nodes()) {
    epsilons.insert(static_cast<StartingClock*>(world->program())->truetime().Now().epsilon());
  }
  return *epsilons.rbegin() - *epsilons.begin();
}

TEST(SimulatedSourceTest, TheCommonEpsilonIsTheSameOnAllNodes) {
  int unequal_without_it = 0;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    EXPECT_LT(SpreadAtStart(seed, true), 300us) << "seed " << seed;
    if (SpreadAtStart(seed, false) > 10ms) ++unequal_without_it;
  }
  EXPECT_GT(unequal_without_it, 10);
}

}  // namespace
}  // namespace simulation
