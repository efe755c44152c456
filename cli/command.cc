#include "cli/command.h"

#include <cstdio>
#include <string>

#include "cli/terminal/printable.h"

namespace cli {

int Refuse(const absl::Status& status) {
  std::fprintf(stderr, "isochron: %s\n", Printable(status.message()).c_str());
  return kExitUsage;
}

}  // namespace cli
