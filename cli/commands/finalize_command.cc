// isochron finalize: ends an upgrade by raising the cluster's level.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/client/sql_client.h"
#include "cli/common/command.h"
#include "cli/common/printable.h"
#include "cli/connection_flags.h"
#include "sql/engine/types/error.h"

namespace cli {
namespace {

class FinalizeCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* finalize = app->add_subcommand(
        "finalize", "End an upgrade: allow the new release's formats, and close the way back");
    connection_.Describe(finalize);
    return finalize;
  }

  int Run() override {
    const absl::StatusOr<std::unique_ptr<SqlClient>> client = connection_.Connect();
    if (!client.ok()) return Refuse(client.status());
    const absl::StatusOr<ResultTable> done = (*client)->Ask("SELECT isochron.finalize()");
    if (done.ok()) {
      absl::PrintF("%s\n", Printable(done->rows.at(0).at(0).value_or("")));
      return kExitOk;
    }
    absl::FPrintF(stderr, "isochron: %s\n", Printable(Explain(done.status(), **client)));
    return kExitFailed;
  }

 private:
  static std::string Explain(const absl::Status& error, const SqlClient& client) {
    if (sql::HasState(error, sql::sqlstate::kUndefinedFunction)) {
      return absl::StrCat("the node at ", client.address(),
                          " runs release 0.1.0: upgrade every node first");
    }
    if (sql::HasState(error, sql::sqlstate::kNotInPrerequisiteState)) {
      return sql::ReportOf(error).message;
    }
    return absl::StrCat(error.message(), "; it is safe to run isochron finalize again");
  }

  ConnectionFlags connection_;
};

}  // namespace

std::unique_ptr<Command> MakeFinalizeCommand() { return std::make_unique<FinalizeCommand>(); }

}  // namespace cli
