// isochron start: one node of a cluster, until Ctrl-C or SIGTERM.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "cli/command.h"
#include "cli/parse.h"
#include "cli/terminal.h"
#include "runtime/format.h"
#include "runtime/status_macros.h"
#include "server/real_node.h"
#include "sql/wire/access_rules.h"

namespace cli {

using sql::wire::AccessRules;

namespace {

// After this the banner comes although some shard does not answer yet.
constexpr runtime::Duration kServingMax = std::chrono::seconds(10);

class StartCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override;
  int Run() override;

 private:
  void DescribeSecurity();
  // What stands in the file counts where no flag was given.
  absl::Status ReadConfig();
  absl::Status ReadTime();
  void PrintBanner(server::RealNode* node, bool serving) const;

  CLI::App* start_ = nullptr;
  server::RealNodeOptions options_;
  std::string time_ = "chrony";
  std::vector<std::string> allow_ = AccessRules::Defaults();
  std::string config_;
};

CLI::App* StartCommand::Describe(CLI::App* app) {
  start_ = app->add_subcommand("start", "Run one node: the first founds a cluster, others join it");
  const auto add = [this](const char* flag, auto* value, const char* what) {
    start_->add_option(flag, *value, what)->capture_default_str();
  };
  add("--data", &options_.data, "Where the node keeps its data");
  add("--join", &options_.join, "Nodes of the cluster to join, host:port; a new node needs one");
  add("--listen", &options_.listen, "Where other nodes reach it");
  add("--advertise", &options_.advertise, "What they are told, if that is another address");
  add("--sql", &options_.sql_listen, "Where SQL clients reach it");
  add("--http", &options_.http_listen, "Where /metrics, /healthz, /readyz and /status are");
  add("--zone", &options_.zone, "What fails together with it: replicas are spread over zones");
  add("--time", &time_, "chrony, chrony:ADDRESS, or fixed:EPSILON for nodes of one machine");
  add("--shards", &options_.shards, "Shards of a new cluster");
  add("--replicas", &options_.replicas, "Replicas that each shard is to have");
  add("--copy-rate", &options_.copy_rate,
      "Megabytes a second in which copies of shards come here at most; 0: no limit");
  add("--log", &options_.log_file, "The file of the log (default: standard error)");
  start_->add_flag("--experiments", options_.experiments,
                   "Let SQL make the clock worse, to see what that costs");
  DescribeSecurity();
  start_->add_option("--config", config_, "A file in TOML with these settings: data = \"...\"");
  return start_;
}

void StartCommand::DescribeSecurity() {
  start_->add_option("--ca", options_.tls.ca_file, "PEM file: who signs the nodes' certificates");
  start_->add_option("--certificate", options_.tls.certificate_file,
                     "PEM file: the node's certificate, for nodes, SQL and HTTP");
  start_->add_option("--key", options_.tls.key_file, "PEM file: its key");
  start_
      ->add_option("--allow", allow_,
                   "Which SQL clients to let in: WHERE (local, all, or a network), then trust or "
                   "password, then tls if that is a must; the first that fits counts")
      ->capture_default_str();
}

absl::Status StartCommand::ReadConfig() {
  if (config_.empty()) return absl::OkStatus();
  std::vector<CLI::ConfigItem> items;
  try {
    items = CLI::ConfigTOML().from_file(config_);
  } catch (const CLI::Error& error) {
    return absl::InvalidArgumentError(absl::StrCat("cannot read ", config_, ": ", error.what()));
  }
  for (const CLI::ConfigItem& item : items) {
    if (!item.parents.empty()) {
      return absl::InvalidArgumentError(absl::StrCat(
          config_, " has a section [", item.parents.front(), "]: settings stand in none"));
    }
    CLI::Option* const option = start_->get_option_no_throw("--" + item.name);
    if (option == nullptr || item.name == "config") {
      return absl::InvalidArgumentError(absl::StrCat(config_, " sets '", item.fullname(),
                                                     "', which isochron start does not know"));
    }
    if (!option->empty()) continue;
    try {
      option->add_result(item.inputs);
      option->run_callback();
    } catch (const CLI::Error& error) {
      return absl::InvalidArgumentError(
          absl::StrCat(config_, " sets '", item.name, "' wrongly: ", error.what()));
    }
  }
  return absl::OkStatus();
}

absl::Status StartCommand::ReadTime() {
  absl::string_view rest = time_;
  if (absl::ConsumePrefix(&rest, "fixed:")) {
    ASSIGN_OR_RETURN(options_.fixed_epsilon, ParseDuration(rest));
    return absl::OkStatus();
  }
  if (rest == "chrony") return absl::OkStatus();
  if (absl::ConsumePrefix(&rest, "chrony:") && !rest.empty()) {
    options_.chrony = std::string(rest);
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "there is no time source '", time_, "': it is chrony, chrony:ADDRESS or fixed:EPSILON"));
}

void StartCommand::PrintBanner(server::RealNode* node, bool serving) const {
  const cluster::NodeRecord& self = node->self();
  absl::PrintF("Isochron node %d is running; data in %s.\n\n", self.node.value(), options_.data);
  absl::PrintF("  nodes    %s%s\n", self.address, options_.tls.enabled() ? " (TLS)" : "");
  if (!self.sql_address.empty()) {
    absl::PrintF("  SQL      %s, so: isochron sql %s\n", self.sql_address, self.sql_address);
  }
  if (!self.http_address.empty()) {
    absl::PrintF("  HTTP     %s://%s/status\n", options_.tls.enabled() ? "https" : "http",
                 self.http_address);
  }
  absl::PrintF("  time     %s\n", node->DescribeTime());
  if (!serving) absl::PrintF("\nSome shards do not answer: it waits for the other nodes.\n");
  std::fflush(stdout);
}

int StartCommand::Run() {
  absl::Status read = ReadConfig();
  read.Update(ReadTime());
  const absl::StatusOr<AccessRules> access = AccessRules::Parse(allow_);
  read.Update(access.status());
  if (!read.ok()) return Refuse(read);
  options_.access = *access;
  WatchForInterrupts();
  options_.stopped = &Interrupted;
  const absl::StatusOr<std::unique_ptr<server::RealNode>> node = server::RealNode::Create(options_);
  if (!node.ok()) return Refuse(node.status());
  if (const absl::Status opened = (*node)->Open({}); !opened.ok()) return Refuse(opened);
  PrintBanner(node->get(), (*node)->WaitUntilServing(kServingMax).ok());
  const absl::Status over = (*node)->WaitUntilStopped();
  (*node)->Close(over.ok() ? server::Node::Leaving::kHandsOver : server::Node::Leaving::kWithAll);
  return over.ok() ? kExitOk : Refuse(over);
}

}  // namespace

std::unique_ptr<Command> MakeStartCommand() { return std::make_unique<StartCommand>(); }

}  // namespace cli
