// Experiments: hooks that let the simulator, or an experimental cluster, change a node's behaviour.
//
//   if (!world.experiments().Without("TT-MONOTONE")) HoldBack(&interval);
//   if (world.experiments().Buggify("network.tiny_batch")) batch_max = 1;
//   world.experiments().Probe("truetime.contradiction_found");
//
// In production no rule is disabled, Buggify() returns false and Probe() is an empty call. Names
// are string literals.
#ifndef RUNTIME_WORLD_EXPERIMENTS_H_
#define RUNTIME_WORLD_EXPERIMENTS_H_

#include "absl/strings/string_view.h"

namespace runtime {

class Experiments {
 public:
  virtual ~Experiments() = default;

  // Whether the named protocol rule is disabled, to demonstrate why it is needed.
  virtual bool Without(absl::string_view rule) = 0;

  // Whether to force a rare path here. The seed enables a site in some simulated runs, in which it
  // often returns true.
  virtual bool Buggify(absl::string_view site) = 0;

  // Counts a visit to a code path. The coverage report lists the paths that no seed has reached.
  virtual void Probe(absl::string_view path) = 0;
};

}  // namespace runtime

#endif  // RUNTIME_WORLD_EXPERIMENTS_H_
