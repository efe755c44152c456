// The flags that say how large a cluster is, and how far apart its nodes are.
#ifndef CLI_SIMULATOR_SHAPE_FLAGS_H_
#define CLI_SIMULATOR_SHAPE_FLAGS_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/common/command.h"
#include "cli/common/region_flags.h"
#include "simulation/protocol/scenario.h"

namespace cli {

// The flags of regions, with --nodes and --delay, of `isochron sim`.
class ShapeFlags {
 public:
  void Describe(CLI::App* command);
  // A shape with regions always has its number of nodes.
  absl::StatusOr<simulation::ClusterShape> Parse() const;

 private:
  int nodes_ = 0;
  std::string delay_;
  RegionFlags regions_;
};

// Returns the flags that give this shape, each after a space.
std::string FlagsOf(const simulation::ClusterShape& shape);

}  // namespace cli

#endif  // CLI_SIMULATOR_SHAPE_FLAGS_H_
