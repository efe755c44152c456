// isochron migrate: moves a database from PostgreSQL while it is in use.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_format.h"
#include "cli/client/sql_target.h"
#include "cli/common/command.h"
#include "cli/common/printable.h"
#include "cli/connection_flags.h"
#include "cli/migrate/database_move.h"
#include "cli/migrate/side.h"

namespace cli {
namespace {

class MigrateCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    using Goal = MoveOptions::Goal;
    CLI::App* const migrate = migrate_ =
        app->add_subcommand("migrate", "Move a database from PostgreSQL while it is in use");
    migrate->add_option("--from", from_, "The database, as postgresql://user@host:port/name")
        ->type_name("URL")
        ->required();
    std::vector<CLI::Option*> goals;
    const auto add_goal = [&](const char* flag, Goal goal, const char* help) {
      CLI::Option* const added =
          migrate->add_flag_callback(flag, [this, goal] { options_.goal = goal; }, help);
      for (CLI::Option* const other : goals) added->excludes(other);
      goals.push_back(added);
    };
    add_goal("--check", Goal::kCheck,
             "Only say what would change or fail, or how the follower does");
    add_goal("--cut-over", Goal::kCutOver, "Stop the writes to PostgreSQL, and allow them here");
    add_goal("--go-back", Goal::kGoBack, "After --way-back: return the writes to PostgreSQL");
    add_goal("--end", Goal::kEnd, "Stop following, and leave the writes where they are");
    migrate->add_flag("--way-back", options_.way_back, "Let PostgreSQL follow afterwards")
        ->needs("--cut-over");
    migrate->add_flag("--skip-refused", options_.skip_refused,
                      "Go on without the statements and tables that are refused");
    migrate
        ->add_flag("--accept-schema-changes", options_.accept_schema_changes,
                   "The source's schema has changed, and you have changed Isochron's alike")
        ->needs("--cut-over");
    migrate
        ->add_flag("--copy", options_.copies_back,
                   "Copy the changed tables back, instead of waiting for PostgreSQL to catch up")
        ->needs("--go-back");
    migrate
        ->add_option("--isolation", options_.isolation,
                     "The database's isolation level; the default is that of the source")
        ->type_name("LEVEL")
        ->check(CLI::IsMember({"read-committed", "repeatable-read", "serializable"}));
    connection_.Describe(migrate);
    return migrate;
  }

  int Run() override {
    if (!IsConnectionString(from_)) {
      return Refuse(absl::InvalidArgumentError(
          "--from wants a URL, such as postgresql://user@host:5432/shop"));
    }
    if (options_.goal == MoveOptions::Goal::kGoBack || options_.goal == MoveOptions::Goal::kEnd)
      WarnOfIdleFlags(*migrate_, {"--skip-refused", "--isolation"}, "with --go-back or --end");
    std::ranges::replace(options_.isolation, '-', ' ');
    absl::StatusOr<Side> source = Side::Connect({SqlTarget{.address = from_}});
    if (!source.ok()) return Refuse(source.status());
    const absl::StatusOr<std::vector<SqlTarget>> nodes = connection_.Reach();
    if (!nodes.ok()) return Refuse(nodes.status());
    absl::StatusOr<Side> cluster = Side::Connect(*nodes);
    if (!cluster.ok()) return Refuse(cluster.status());
    const absl::Status moved = MoveDatabase(&*source, &*cluster, options_);
    if (moved.ok()) return kExitOk;
    absl::FPrintF(stderr, "isochron: %s\n", Printable(std::string(moved.message())));
    return kExitFailed;
  }

 private:
  CLI::App* migrate_ = nullptr;
  ConnectionFlags connection_{
      {.words = ConnectionRules::Words::kSeveral, .own_database = true, .foreign_variables = true}};
  std::string from_;
  MoveOptions options_;
};

}  // namespace

std::unique_ptr<Command> MakeMigrateCommand() { return std::make_unique<MigrateCommand>(); }

}  // namespace cli
