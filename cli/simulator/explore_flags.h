// `isochron sim --explore`: runs the explorer's searches, and prints their bounds and results.
#ifndef CLI_SIMULATOR_EXPLORE_FLAGS_H_
#define CLI_SIMULATOR_EXPLORE_FLAGS_H_

#include <string>

#include "cli/common/command.h"

namespace cli {

class ExploreFlags {
 public:
  void Describe(CLI::App* sim);
  bool given() const;

  // `without` has comma-separated rules. Returns the exit status.
  int Run(const std::string& without, bool json) const;

 private:
  const CLI::App* sim_ = nullptr;
  std::string names_;
};

}  // namespace cli

#endif  // CLI_SIMULATOR_EXPLORE_FLAGS_H_
