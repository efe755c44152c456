#include "cli/common/command.h"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <set>
#include <string>

#include "cli/common/printable.h"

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

void WarnOfOtherFlags(const CLI::App& command, std::set<std::string> used,
                      const std::string& when) {
  for (const CLI::Option* option : command.parse_order()) {
    if (used.insert(option->get_name()).second)
      WarnOfIdleFlags(command, {option->get_name()}, when);
  }
}

}  // namespace cli
