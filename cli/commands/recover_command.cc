// isochron recover: builds a new cluster from the nodes that are left after a majority was lost.
#include <sys/stat.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "cli/common/command.h"
#include "cluster/recovery/recovery.h"
#include "server/real_node.h"
#include "server/sharding/recovered_tables.h"

namespace cli {
namespace {

std::string FormatLogTime(runtime::Timestamp time) {
  if (time == runtime::Timestamp::Min()) return "its creation";
  return absl::FormatTime("%Y-%m-%d %H:%M:%E6S UTC", absl::FromUnixNanos(time.nanoseconds()),
                          absl::UTCTimeZone());
}

std::string DescribeLosses(const cluster::RecoveryReport& report) {
  std::string text;
  for (const auto& [shard, path] : report.taken_back) {
    absl::StrAppend(&text, "Shard ", shard.value(), " reads well in ", path,
                    ", and was taken back.\n");
  }
  if (!report.taken_back.empty()) {
    text += "If the old nodes still exist, start them instead: they then lose nothing.\n";
  }
  for (const cluster::RecoveryReport::Shard& shard : report.shards) {
    absl::StrAppend(&text, "shard ", shard.group.value(), ": ",
                    absl::Utf8SafeCHexEscape(absl::StrJoin(shard.contents, ", ")), "\n  ",
                    shard.voters_left, " of ", shard.voters, " replicas left; commits after ",
                    FormatLogTime(shard.through), " may be missing\n");
    if (!shard.checked) {
      text += "  if the shard was written after that, partial transactions may go unnoticed\n";
    }
  }
  for (const std::string& keys : report.lost) {
    absl::StrAppend(&text, "LOST, no replica left: ", absl::Utf8SafeCHexEscape(keys), "\n");
  }
  for (const std::string& keys : report.outdated) {
    absl::StrAppend(&text, "DAMAGED, taken from an older replica: ", absl::Utf8SafeCHexEscape(keys),
                    "\n");
  }
  absl::StrAppend(&text, "Transactions with an unknown outcome, rolled back: ", report.in_doubt,
                  "\nCommitted transactions that survive only in part: ", report.partial, "\n");
  if (report.cut) {
    absl::StrAppend(&text, "To keep transactions whole, ALL commits after ",
                    FormatLogTime(*report.cut), " are left out (see --keep-partial).\n");
  }
  if (!report.lost.empty() || !report.outdated.empty() || (report.partial > 0 && !report.cut)) {
    text +=
        "Tables may disagree with each other and with their indexes. Check the data, and drop "
        "and create the indexes again.\n";
  }
  return text;
}

class RecoverCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* const recover = recover_ = app->add_subcommand(
        "recover",
        "Build a new cluster from the surviving nodes after a majority is lost for good");
    recover
        ->add_option("--from", options_.from,
                     "The data directory of a stopped node; repeat for every survivor")
        ->required();
    CLI::Option* const to = recover->add_option(
        "--to", options_.to, "The new data directory; without it, only report what may be missing");
    to->needs(recover->add_flag("--accept-data-loss")
                  ->description("Confirm that commits may be lost")
                  ->disable_flag_override());
    recover->add_flag("--keep-partial", options_.keep_partial,
                      "Keep the newest rows, even of transactions that survive only in part");
    return recover;
  }

  int Run() override {
    if (options_.to.empty()) WarnOfIdleFlags(*recover_, {"--accept-data-loss"}, "without --to");
    umask(S_IRWXG | S_IRWXO);  // The new directory gets a copy of the join secret.
    const auto world = server::MakeNobody({});
    if (!world.ok()) return Refuse(world.status());
    const auto report = (*world)->RunUntilDone(
        cluster::Recover(world->get(), options_, server::ReadRecoveredTables));
    if (!report.ok()) return Refuse(report.status());
    std::printf("%s\n", DescribeLosses(*report).c_str());
    if (options_.to.empty()) {
      std::puts("This was only a report. To recover, add --to NEW_DIRECTORY --accept-data-loss.");
    } else {
      std::printf(
          "%s is node 1 of a new cluster. Start it without --join, then join the other "
          "nodes with empty data directories.\n",
          options_.to.c_str());
    }
    return kExitOk;
  }

 private:
  CLI::App* recover_ = nullptr;
  cluster::RecoveryOptions options_;
};

}  // namespace

std::unique_ptr<Command> MakeRecoverCommand() { return std::make_unique<RecoverCommand>(); }

}  // namespace cli
