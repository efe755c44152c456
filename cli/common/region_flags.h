// The flags that say in which regions the nodes are, and how far apart these are.
#ifndef CLI_COMMON_REGION_FLAGS_H_
#define CLI_COMMON_REGION_FLAGS_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/common/command.h"
#include "runtime/base/geography.h"

namespace cli {

// Parses "us:eu=80ms,us:asia=150ms". The text may be empty.
absl::StatusOr<runtime::RoundTrips> ParseRoundTrips(const std::string& text);

// --regions and --round-trips, of `isochron demo` and `isochron sim`.
class RegionFlags {
 public:
  void Describe(CLI::App* command);
  absl::StatusOr<runtime::Geography> Parse() const;

 private:
  std::string regions_;
  std::string round_trips_;
};

}  // namespace cli

#endif  // CLI_COMMON_REGION_FLAGS_H_
