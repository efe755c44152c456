// Gathers the archive of `isochron debug` through one node, and notes what is out of reach.
#ifndef CLI_DEBUG_GATHER_DEBUG_H_
#define CLI_DEBUG_GATHER_DEBUG_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/client/sql_client.h"
#include "runtime/base/time.h"

namespace cli {

struct DebugRequest {
  std::string path;             // If empty, the name follows from the time.
  runtime::Duration timeout{};  // The query of each view may take this long.
};

struct DebugOutcome {
  std::string path;
  size_t all_nodes = 0;
  size_t nodes = 0;  // `nodes` and `views` count what the archive contains.
  size_t views = 0;
  std::vector<std::string> missing = {};  // Each absent node or view has a sentence here.
};

// Writes the archive. Fails without a file if the user lacks the right, or a write fails.
absl::StatusOr<DebugOutcome> GatherDebug(SqlClient* client, const DebugRequest& request);

}  // namespace cli

#endif  // CLI_DEBUG_GATHER_DEBUG_H_
