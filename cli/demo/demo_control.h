// The shell's \demo command, which breaks and mends a cluster that runs with --experiments.
#ifndef CLI_DEMO_DEMO_CONTROL_H_
#define CLI_DEMO_DEMO_CONTROL_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/client/sql_client.h"
#include "cli/client/sql_target.h"

namespace cli {

// Connects the shell to the first of these nodes that answers. That destroys its present client.
using ShellMover = std::function<absl::StatusOr<SqlClient*>(const std::vector<SqlTarget>& nodes)>;

// `arguments` is the text after the command, such as "kill 2". Returns whole lines to print.
// Killing and starting nodes works even if the client's own node is dead.
absl::StatusOr<std::string> RunDemoCommand(SqlClient* client, const std::string& arguments,
                                           const ShellMover& move);

}  // namespace cli

#endif  // CLI_DEMO_DEMO_CONTROL_H_
