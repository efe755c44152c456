// isochron scale: adds simulated nodes under a tenant workload, and draws the rate and the leaders.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/common/command.h"
#include "cli/common/parse.h"
#include "cli/common/terminal.h"
#include "cli/scale/growth.h"
#include "cli/scale/growth_chart.h"
#include "runtime/base/json_text.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

constexpr runtime::Duration kScaleInterval = std::chrono::seconds(5);

// The rate at the end of a step: the mean of its last two intervals.
struct StepRate {
  size_t nodes;
  double rate;
  double cpu;       // The used share of all budgets.
  int64_t leading;  // The nodes that lead a shard of the bank.
};

std::vector<StepRate> RatesOfSteps(const std::vector<GrowthInterval>& intervals) {
  std::map<size_t, std::vector<const GrowthInterval*>> by_nodes;
  for (const GrowthInterval& one : intervals) by_nodes[one.leaders.size()].push_back(&one);
  std::vector<StepRate> steps;
  for (const auto& [nodes, all] : by_nodes) {
    const GrowthInterval& last = *all.back();
    const GrowthInterval& before = *all[all.size() - std::min<size_t>(all.size(), 2)];
    steps.push_back({nodes, (last.rate + before.rate) / 2, (last.cpu + before.cpu) / 2,
                     std::ranges::count_if(last.leaders, [](int led) { return led > 0; })});
  }
  return steps;
}

std::string DescribeSteps(const std::vector<StepRate>& steps, double cores) {
  std::string text = "\nAt the end of each step:\n";
  for (const StepRate& step : steps) {
    absl::StrAppendFormat(&text, "%5d nodes %6.0f a second", step.nodes, step.rate);
    if (steps[0].rate > 0) absl::StrAppendFormat(&text, " %5.2fx", step.rate / steps[0].rate);
    absl::StrAppend(&text, ", with leaders on ", step.leading);
    const double used = step.cpu * cores * static_cast<double>(step.nodes);
    if (step.rate > 0)
      absl::StrAppendFormat(&text, "; %.0f µs of CPU each", 1e6 * used / step.rate);
    text += '\n';
  }
  return text;
}

std::string DescribeAudit(const TenantBank::Audit& audit) {
  if (audit.ok()) {
    return Paragraph("", absl::StrCat("No money was lost. The ledger has all ",
                                      FormatCount(static_cast<uint64_t>(audit.transfers)),
                                      " transfers, and each balance is what the ledger says."));
  }
  return Paragraph("WRONG: ",
                   absl::StrFormat("the accounts hold %d of %d, and %d differ from the ledger. "
                                   "The ledger has %d transfers, and %d were acknowledged.",
                                   audit.money, audit.money_expected, audit.wrong_balances,
                                   audit.transfers, audit.acknowledged));
}

nlohmann::json IntervalToJson(const GrowthInterval& interval) {
  nlohmann::json splits = nlohmann::json::array();
  for (const GrowthInterval::Split& split : interval.splits) {
    splits.push_back({{"shard", split.shard},
                      {"parent", split.parent},
                      {"cause", split.cause},
                      {"split_key", split.key},
                      {"share_cut", nullptr},
                      {"reason", split.reason}});
    if (split.share_cut) splits.back()["share_cut"] = *split.share_cut;
  }
  return {{"end_s", interval.end},
          {"nodes", interval.leaders.size()},
          {"rate", interval.rate},
          {"cpu", interval.cpu},
          {"leaders", interval.leaders},
          {"silent_shards", interval.silent},
          {"splits", splits},
          {"not_split", interval.not_split}};
}

class ScaleCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* scale = app->add_subcommand(
        "scale", "Add simulated nodes under load, and watch the shards split and spread");
    scale->footer(
        "The nodes run in the simulator, each with its own budget of CPU time. The command\n"
        "needs no cluster, and writes no file.");
    scale->add_option("--nodes", nodes_, "The number of nodes in each step, comma-separated")
        ->delimiter(',')
        ->capture_default_str();
    scale->add_option("--step", step_text_, "The simulated time of each step")
        ->capture_default_str();
    scale->add_option("--tenants", tenants_, "Number of tenants, each with one client")
        ->capture_default_str();
    scale->add_option("--across", across_, "Percentage of the transfers that pay to any tenant")
        ->capture_default_str();
    scale->add_option("--cores", cores_, "The budget of each node; more takes longer to simulate")
        ->capture_default_str();
    scale->add_option("--seed", seed_, "The same seed gives the same run")->capture_default_str();
    scale->add_flag("--json", json_, "Print the result as JSON");
    return scale;
  }

  int Run() override {
    if (const absl::Status checked = CheckFlags(); !checked.ok()) return Refuse(checked);
    WatchForInterrupts();  // An interrupted run still checks the books.
    Say(Introduction());
    Growth growth(seed_, nodes_.front(), cores_, {tenants_, across_ / 100});
    if (const absl::Status ran = RunSteps(&growth); !ran.ok()) return Fail(ran);
    const absl::StatusOr<TenantBank::Audit> audit = growth.Finish();
    if (!audit.ok()) return Fail(audit.status());
    Say(DescribeSteps(RatesOfSteps(intervals_), cores_) + "\n" + DescribeAudit(*audit));
    if (json_) absl::PrintF("%s\n", ToJson(*audit));
    return audit->ok() ? kExitOk : kExitFailed;
  }

 private:
  absl::Status CheckFlags() {
    const auto require = [](bool holds, const std::string& complaint) {
      return holds ? absl::OkStatus() : absl::InvalidArgumentError(complaint);
    };
    RETURN_IF_ERROR(
        require(!nodes_.empty() && nodes_.front() >= 3 && nodes_.back() <= GrowthChart::kNodesMax &&
                    std::ranges::adjacent_find(nodes_, std::greater_equal<>()) == nodes_.end(),
                absl::StrCat("--nodes takes rising numbers from 3 to ", GrowthChart::kNodesMax)));
    ASSIGN_OR_RETURN(step_, ParseDuration(step_text_));
    RETURN_IF_ERROR(require(step_ >= kScaleInterval && step_ <= std::chrono::minutes(10) &&
                                step_ % kScaleInterval == runtime::Duration::zero(),
                            "--step is a multiple of 5s, from 5s to 10m"));
    RETURN_IF_ERROR(require(tenants_ >= 1 && tenants_ <= 500, "--tenants is from 1 to 500"));
    RETURN_IF_ERROR(require(across_ >= 0 && across_ <= 100, "--across is from 0 to 100"));
    return require(cores_ >= 0.03 && cores_ <= 1, "--cores is from 0.03 to 1");
  }

  std::string Introduction() const {
    const std::string payees =
        across_ == 0 ? "No transfer leaves its tenant."
                     : absl::StrFormat("%g %% of the transfers pay to any tenant.", across_);
    const std::string work = absl::StrFormat(
        "%d tenants have one client each, which transfers money without a pause. Each node serves "
        "the clients of a range of tenants. %s The two tables are plain, and their keys begin with "
        "the tenant.",
        tenants_, payees);
    const std::string modelled = absl::StrFormat(
        "time, network, disks and CPU. Each node has %g cores of its own, and pays for requests, "
        "messages and log entries what they cost on real nodes. So the rates are not this "
        "machine's, and seed %d always gives the same.",
        cores_, seed_);
    return Paragraph("Work:     ", work) +
           Paragraph("Real:     ",
                     "the nodes' code, from SQL down to Paxos and the store. The shard master "
                     "gets no hint, and decides every split and move.") +
           Paragraph("Modelled: ", modelled) + "\n" + GrowthChart::Heading();
  }

  absl::Status RunSteps(Growth* growth) {
    GrowthChart chart(nodes_.back());
    runtime::Duration end{};
    for (const int nodes : nodes_) {
      RETURN_IF_ERROR(nodes == nodes_.front() ? growth->Start() : growth->GrowTo(nodes));
      for (int64_t i = 0; i < step_ / kScaleInterval; ++i) {
        end += kScaleInterval;
        ASSIGN_OR_RETURN(GrowthInterval interval, growth->RunUntil(end));
        Say(chart.Draw(interval));
        intervals_.push_back(std::move(interval));
        if (Interrupted()) return absl::OkStatus();
      }
    }
    return absl::OkStatus();
  }

  std::string ToJson(const TenantBank::Audit& audit) const {
    nlohmann::json all = {{"ok", audit.ok()},
                          {"simulated", true},
                          {"seed", seed_},
                          {"cores", cores_},
                          {"transfers", audit.transfers}};
    for (const GrowthInterval& one : intervals_) all["intervals"].push_back(IntervalToJson(one));
    for (const StepRate& step : RatesOfSteps(intervals_)) {
      all["steps"].push_back(
          {{"nodes", step.nodes}, {"rate", step.rate}, {"leading_nodes", step.leading}});
    }
    return runtime::JsonText(all, 2);
  }

  void Say(const std::string& text) const {
    std::fputs(text.c_str(), json_ ? stderr : stdout);
    std::fflush(stdout);
  }

  static int Fail(const absl::Status& why) {
    absl::FPrintF(stderr, "isochron: the simulated cluster has failed: %s\n", why.message());
    return kExitFailed;
  }

  std::vector<int> nodes_ = {3, 6, 12};
  std::string step_text_ = "30s";
  runtime::Duration step_{};
  int tenants_ = 240;
  double across_ = 0;
  double cores_ = 0.125;
  uint64_t seed_ = 1;
  bool json_ = false;
  std::vector<GrowthInterval> intervals_;
};

}  // namespace

std::unique_ptr<Command> MakeScaleCommand() { return std::make_unique<ScaleCommand>(); }

}  // namespace cli
