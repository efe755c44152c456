// isochron debug: gathers the logs, views and settings of all nodes into one file.
#include <CLI/CLI.hpp>
#include <chrono>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_format.h"
#include "cli/client/sql_client.h"
#include "cli/common/command.h"
#include "cli/common/parse.h"
#include "cli/common/printable.h"
#include "cli/connection_flags.h"
#include "cli/debug/gather_debug.h"
#include "runtime/base/time.h"

namespace cli {
namespace {

class DebugCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* debug = app->add_subcommand(
        "debug", "Gather the logs, views and settings of all nodes, without rows or secrets");
    debug->footer("The role must be a superuser, or have pg_monitor.");
    debug->add_option("-o,--output", path_,
                      "The new file (default: isochron-debug-DATE-TIME.tar.gz)");
    debug->add_option("--timeout", timeout_, "How long to wait for each view")
        ->capture_default_str();
    connection_.Describe(debug);
    return debug;
  }

  int Run() override {
    const absl::StatusOr<runtime::Duration> timeout = ParseDuration(timeout_);
    if (!timeout.ok()) return Refuse(timeout.status());
    if (*timeout == runtime::Duration::zero() || *timeout > std::chrono::hours(1))
      return Refuse(absl::InvalidArgumentError("--timeout must be above 0, and at most 1h"));
    const absl::StatusOr<std::unique_ptr<SqlClient>> client = connection_.Connect();
    if (!client.ok()) return Refuse(client.status());
    const absl::StatusOr<DebugOutcome> outcome =
        GatherDebug(client->get(), {.path = path_, .timeout = *timeout});
    if (!outcome.ok()) return Refuse(outcome.status());
    absl::PrintF("Wrote %s with %d of %d nodes, and %d views.\n", Printable(outcome->path),
                 outcome->nodes, outcome->all_nodes, outcome->views);
    for (const std::string& sentence : outcome->missing) absl::PrintF("%s\n", Printable(sentence));
    return outcome->missing.empty() ? kExitOk : kExitFailed;
  }

 private:
  ConnectionFlags connection_;
  std::string path_;
  std::string timeout_ = "5s";
};

}  // namespace

std::unique_ptr<Command> MakeDebugCommand() { return std::make_unique<DebugCommand>(); }

}  // namespace cli
