#include "cli/command.h"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <string>

#include "cli/terminal/printable.h"

namespace cli {

int Refuse(const absl::Status& status) {
  std::fprintf(stderr, "isochron: %s\n", Printable(status.message()).c_str());
  return kExitUsage;
}

void WarnOfIdleFlags(const CLI::App& command, const std::vector<std::string>& flags,
                     const std::string& when) {
  for (const std::string& flag : flags) {
    if (command.count(flag) > 0)
      std::fprintf(stderr, "WARNING: %s has no effect %s\n", flag.c_str(), Printable(when).c_str());
  }
}

}  // namespace cli
