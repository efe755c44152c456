// FittedCosts(): the CPU time that real nodes spend on each kind of work.
//
// The figures are those of costs.json, which `scripts/bench throughput -- --fit` writes.
#ifndef SIMULATION_NODES_LOADED_FITTED_COSTS_H_
#define SIMULATION_NODES_LOADED_FITTED_COSTS_H_

#include <vector>

#include "runtime/simulated/processor.h"

namespace simulation {

struct NodeCosts {
  std::vector<simulated::WorkCost> work;
  double background = 0;  // The cores that a node uses without work.
};

NodeCosts FittedCosts();

}  // namespace simulation

#endif  // SIMULATION_NODES_LOADED_FITTED_COSTS_H_
