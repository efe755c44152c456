// isochron standby start, status and promote. Each runs one statement on the standby.
#include <CLI/CLI.hpp>
#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/client/sql_client.h"
#include "cli/common/command.h"
#include "cli/common/printable.h"
#include "cli/connection_flags.h"
#include "cli/terminal/progress_line.h"
#include "sql/engine/types/error.h"

namespace cli {

namespace {

// This query returns the line that isochron standby status prints.
constexpr char kStandbyStatus[] = R"(
SELECT coalesce((SELECT CASE state
    WHEN 'copying' THEN concat('copying', ': ' || ranges_copied || ' of ' || ranges || ' ranges')
    WHEN 'following' THEN format('following: as of %s, %s s behind', as_of,
                                 round(extract(epoch FROM lag), 1))
    ELSE format('promoted at %s with the data as of %s', promoted, as_of)
  END || coalesce('; held up: ' || error, '') FROM isochron.standby), 'not a standby'))";

class StandbyCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* const standby =
        app->add_subcommand("standby", "Make a cluster follow another one, and promote it");
    standby->require_subcommand(1);
    start_ = AddAction(standby, "start", "Make a new cluster a standby, or change its connection");
    start_
        ->add_option("--from", source_,
                     "The first cluster, as a connection string of PostgreSQL for a superuser")
        ->type_name("CONNECTION")
        ->envname("ISOCHRON_STANDBY_FROM")
        ->required();
    AddAction(standby, "status", "Say how far the standby is behind");
    promote_ = AddAction(standby, "promote", "Stop following for good, and take writes");
    promote_->add_flag("--force", force_, "Do not wait for a first cluster that is alive");
    return standby;
  }

  int Run() override {
    const absl::StatusOr<std::unique_ptr<SqlClient>> client = connection_.Connect();
    if (!client.ok()) return Refuse(client.status());
    ProgressLine progress;
    SqlHearer hearer;
    hearer.waiting = [&] { progress.Show("working"); };
    hearer.answer = [&](SqlAnswer answer) {
      progress.Erase();
      if (answer.table)
        absl::PrintF("%s\n", Printable(answer.table->rows.at(0).at(0).value_or("")));
    };
    absl::Status done = (*client)->Run("SET statement_timeout = 0", hearer);
    if (done.ok()) done = (*client)->Run(Statement(), hearer);
    if (done.ok()) return kExitOk;
    progress.Erase();
    const sql::ErrorReport error = sql::ReportOf(done);
    absl::FPrintF(stderr, "isochron: %s\n", Printable(error.message));
    for (const std::string& more : {error.detail, error.hint}) {
      if (!more.empty()) absl::FPrintF(stderr, "%s\n", Printable(more));
    }
    return kExitFailed;
  }

 private:
  CLI::App* AddAction(CLI::App* standby, const char* name, const char* summary) {
    CLI::App* const action = standby->add_subcommand(name, summary);
    connection_.Describe(action);
    return action;
  }

  std::string Statement() const {
    if (start_->parsed())
      return absl::StrCat("SELECT isochron.start_standby(", QuotedText(source_), ")");
    if (!promote_->parsed()) return kStandbyStatus;
    return absl::StrCat("SELECT isochron.promote_standby(", force_ ? "true" : "false", ")");
  }

  CLI::App* start_ = nullptr;
  CLI::App* promote_ = nullptr;
  ConnectionFlags connection_;
  std::string source_;
  bool force_ = false;
};

}  // namespace

std::unique_ptr<Command> MakeStandbyCommand() { return std::make_unique<StandbyCommand>(); }

}  // namespace cli
