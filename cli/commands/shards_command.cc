// isochron shards: a map of shards, replicas and leaders over nodes.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>

#include "cli/client/cluster_pictures.h"
#include "cli/client/sql_client.h"
#include "cli/common/command.h"
#include "cli/common/printable.h"
#include "cli/common/terminal.h"
#include "cli/connection_flags.h"
#include "cli/terminal/shard_chart.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

constexpr runtime::Duration kWatchEvery = std::chrono::seconds(1);

class ShardsCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* shards =
        app->add_subcommand("shards", "Show the shards, their replicas and their leaders");
    shards->add_flag("--watch", watch_, "A live view, until Ctrl-C or q");
    connection_.Describe(shards);
    return shards;
  }

  int Run() override {
    const absl::StatusOr<std::unique_ptr<SqlClient>> client = connection_.Connect();
    if (!client.ok()) return Refuse(client.status());
    if (watch_ && !IsTerminal()) {
      return Refuse(absl::InvalidArgumentError(
          "--watch needs a terminal; without it the map is printed once"));
    }
    const absl::Status shown = watch_ ? Watch(client->get()) : Print(client->get());
    return shown.ok() ? kExitOk : Refuse(shown);
  }

 private:
  static absl::Status Print(SqlClient* client) {
    ASSIGN_OR_RETURN(const std::string picture, PictureOfShards(client));
    std::fputs(picture.c_str(), stdout);
    return absl::OkStatus();
  }

  static absl::Status Watch(SqlClient* client) {
    WatchForInterrupts();
    FullScreen screen;
    do {
      const absl::StatusOr<ShardTables> tables = AskShardTables(client);
      // Show an error and keep polling, because the cluster may recover.
      if (tables.ok()) {
        screen.Show(DrawShards(*tables, screen.width()));
      } else {
        screen.Show({Printable(tables.status().message())});
      }
    } while (screen.Key() != 'q' && Pause(kWatchEvery));
    return absl::OkStatus();
  }

  ConnectionFlags connection_;
  bool watch_ = false;
};

}  // namespace

std::unique_ptr<Command> MakeShardsCommand() { return std::make_unique<ShardsCommand>(); }

}  // namespace cli
