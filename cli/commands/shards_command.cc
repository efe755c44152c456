// isochron shards: a map of shards, replicas and leaders over nodes.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/client/client_address.h"
#include "cli/client/sql_client.h"
#include "cli/command.h"
#include "cli/terminal/printable.h"
#include "cli/terminal/shard_chart.h"
#include "cli/terminal/terminal.h"
#include "runtime/status_macros.h"

namespace cli {
namespace {

constexpr runtime::Duration kWatchEvery = std::chrono::seconds(1);
constexpr int kOperations = 6;

absl::StatusOr<ResultTable> Ask(SqlClient* client, const std::string& query) {
  ASSIGN_OR_RETURN(ResultTable table, client->Ask(query));
  return Escaped(std::move(table));
}

absl::StatusOr<ShardTables> AskAll(SqlClient* client) {
  ShardTables tables;
  ASSIGN_OR_RETURN(tables.nodes, Ask(client,
                                     "SELECT node, zone, live, drained, leads, requests "
                                     "FROM isochron.nodes ORDER BY node"));
  ASSIGN_OR_RETURN(tables.shards,
                   Ask(client,
                       "SELECT shard, tables, nodes, leader, bytes, requests, not_split "
                       "FROM isochron.shards ORDER BY shard"));
  ASSIGN_OR_RETURN(tables.operations,
                   Ask(client, absl::StrCat("SELECT state, what, reason FROM isochron.operations "
                                            "ORDER BY began DESC LIMIT ",
                                            kOperations)));
  return tables;
}

class ShardsCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* shards =
        app->add_subcommand("shards", "Show the shards, their replicas and their leaders");
    shards->add_option("address", address_, "Any node's SQL address")->capture_default_str();
    shards->add_flag("--watch", watch_, "A live view, until Ctrl-C or q");
    return shards;
  }

  int Run() override {
    const absl::StatusOr<std::unique_ptr<SqlClient>> client = SqlClient::Connect(address_);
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
    ASSIGN_OR_RETURN(const ShardTables tables, AskAll(client));
    for (const std::string& line : DrawShards(tables, IsTerminal() ? TerminalWidth() : 1000)) {
      std::printf("%s\n", line.c_str());
    }
    return absl::OkStatus();
  }

  static absl::Status Watch(SqlClient* client) {
    WatchForInterrupts();
    FullScreen screen;
    do {
      const absl::StatusOr<ShardTables> tables = AskAll(client);
      // Show an error and keep polling, because the cluster may recover.
      if (tables.ok()) {
        screen.Show(DrawShards(*tables, screen.width()));
      } else {
        screen.Show({Printable(tables.status().message())});
      }
    } while (screen.Key() != 'q' && Pause(kWatchEvery));
    return absl::OkStatus();
  }

  std::string address_ = kDefaultClientAddress;
  bool watch_ = false;
};

}  // namespace

std::unique_ptr<Command> MakeShardsCommand() { return std::make_unique<ShardsCommand>(); }

}  // namespace cli
