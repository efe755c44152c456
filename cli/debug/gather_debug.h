// Gathers the archive of `isochron debug` through one node, and notes what is out of reach.
#ifndef CLI_DEBUG_GATHER_DEBUG_H_
#define CLI_DEBUG_GATHER_DEBUG_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/client/sql_client.h"
#include "runtime/time.h"

namespace cli {

struct DebugRequest {
  std::string path;             // If empty, the name follows from the time.
  runtime::Duration timeout{};  // For each view.
};

struct DebugOutcome {
  std::string path;
  size_t all_nodes = 0;
  size_t nodes = 0;  // The numbers of nodes and views that the archive has.
  size_t views = 0;
  std::vector<std::string> missing = {};  // A sentence for each of the others.
};

// Fails, and leaves no file, if the user lacks the right or the file cannot be written.
absl::StatusOr<DebugOutcome> GatherDebug(SqlClient* client, const DebugRequest& request);

}  // namespace cli

#endif  // CLI_DEBUG_GATHER_DEBUG_H_
