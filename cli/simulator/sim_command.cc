// isochron sim: runs scenarios of the simulator over ranges of seeds, and replays a seed with its
// trace.
#include "cli/simulator/sim_command.h"

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/common/command.h"
#include "cli/common/parse.h"
#include "cli/common/terminal.h"
#include "cli/simulator/explore_flags.h"
#include "cli/simulator/shape_flags.h"
#include "cli/simulator/story_flags.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"
#include "runtime/simulated/trace.h"
#include "simulation/protocol/rules.h"
#include "simulation/protocol/scenario.h"
#include "simulation/protocol/scenarios/campaign.h"
#include "simulation/protocol/story/narrator.h"
#include "simulation/protocol/story/plays.h"

namespace cli {
namespace {

// How many of the last events a failure shows with --verbose.
constexpr size_t kTailLines = 40;

struct SimFlags {
  std::string scenarios;
  std::string seeds = "1-100";
  std::string without;
  std::string trace;
  StoryFlags story;
  ShapeFlags shape;
  bool twice = false;
  bool verbose = false;
  bool probes = false;
  bool json = false;
  bool list = false;
};

// The parsed and validated flags.
struct SimPlan {
  std::vector<const simulation::Scenario*> scenarios;
  SeedRange seeds;
  std::set<std::string> without;
  simulation::ClusterShape shape;
};

// Writes the whole trace to a stream.
class StreamTrace final : public simulated::TraceSink {
 public:
  explicit StreamTrace(std::ostream* out) : out_(out) {}
  void Line(absl::string_view line) override { *out_ << line << '\n'; }

 private:
  std::ostream* const out_;
};

absl::StatusOr<simulation::ClusterShape> ShapeOf(const SimFlags& flags, const SimPlan& plan) {
  ASSIGN_OR_RETURN(simulation::ClusterShape shape, flags.shape.Parse());
  for (const simulation::Scenario* scenario : plan.scenarios) {
    const std::string name = scenario->name;
    if ((shape.nodes || shape.delay) && !name.starts_with("sql-")) {
      return absl::InvalidArgumentError(
          "--regions, --nodes and --delay are for the scenarios named sql-...");
    }
    if (shape.nodes.value_or(3) != 3 && name == "sql-recover") {
      return absl::InvalidArgumentError(name + " always has three nodes");
    }
  }
  return shape;
}

absl::StatusOr<SimPlan> Understand(const SimFlags& flags) {
  SimPlan plan;
  ASSIGN_OR_RETURN(plan.seeds, ParseSeeds(flags.seeds));
  std::vector<std::string> names;  // A user's application has none.
  if (!flags.scenarios.empty()) {
    ASSIGN_OR_RETURN(names, ParseNames(flags.scenarios));
  }
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(plan.scenarios.emplace_back(), ScenarioNamed(name));
  }
  if (!flags.without.empty()) {
    ASSIGN_OR_RETURN(const std::vector<std::string> rules, ParseNames(flags.without));
    for (const std::string& rule : rules) {
      RETURN_IF_ERROR(CheckSwitchNamed(rule));
      plan.without.insert(rule);
    }
  }
  if (!flags.trace.empty() && (plan.seeds.first != plan.seeds.last || plan.scenarios.size() > 1)) {
    return absl::InvalidArgumentError("--trace is for one scenario and one seed");
  }
  if (flags.story.wanted() && plan.scenarios.size() > 1)
    return absl::InvalidArgumentError("a story is about one scenario");
  ASSIGN_OR_RETURN(plan.shape, ShapeOf(flags, plan));
  return plan;
}

template <typename Items, typename NameOf>
void PrintWrappedNames(const char* title, const Items& items, NameOf name_of) {
  std::printf("%s:\n ", title);
  size_t column = 1;
  for (const auto& item : items) {
    const std::string name = absl::StrCat(" ", name_of(item));
    if (column + name.size() >= static_cast<size_t>(TerminalWidth())) {
      std::printf("\n ");
      column = 1;
    }
    std::printf("%s", name.c_str());
    column += name.size();
  }
  std::printf("\n\n");
}

// Leaves out the switches whose failure only a scenario of a higher floor shows.
std::vector<simulation::RuleSwitch> ShownOf(std::vector<simulation::RuleSwitch> switches) {
  std::erase_if(switches, [](const simulation::RuleSwitch& one) {
    return simulation::ScenarioThatShows(one.name) == nullptr;
  });
  return switches;
}

// The list for a screen. Programs get the whole one.
int ListBriefly() {
  const auto name = [](const auto& item) { return item.name; };
  PrintWrappedNames("scenarios (--scenario)", simulation::Scenarios(), name);
  PrintWrappedNames("rules with a switch (--without, --show)", ShownOf(simulation::RuleSwitches()),
                    name);
  PrintWrappedNames("plays, which are scripted scenarios (--scenario NAME --story)",
                    simulation::Plays(),
                    [](const simulation::Play& play) { return play.scenario.name; });
  std::printf("isochron sim --list --verbose describes them, and adds the other rules.\n");
  return kExitOk;
}

int List() {
  for (const simulation::Scenario& scenario : simulation::Scenarios()) {
    std::printf("%-16s %s\n", scenario.name, scenario.summary);
  }
  std::printf("\nrules with a switch (--without, --show):\n");
  for (const simulation::RuleSwitch& rule : ShownOf(simulation::RuleSwitches())) {
    std::printf("%-16s %s\n", rule.name, rule.lets_in);
  }
  ListStories();
  const std::vector<simulation::RuleSwitch> clauses = ShownOf(simulation::ClauseSwitches());
  if (!clauses.empty()) std::printf("\nclauses of rules with a switch (--without, --show):\n");
  for (const simulation::RuleSwitch& clause : clauses) {
    std::printf("%-18s %s\n", clause.name, clause.lets_in);
  }
  return kExitOk;
}

std::string ReplayCommand(const simulation::Scenario& scenario, uint64_t seed,
                          const SimPlan& plan) {
  return absl::StrCat(
      "isochron sim --scenario ", scenario.name, " --seeds ", seed,
      plan.without.empty() ? "" : absl::StrCat(" --without ", absl::StrJoin(plan.without, ",")),
      FlagsOf(plan.shape), " --trace trace.txt");
}

void PrintFailure(const simulation::Scenario& scenario, const SimPlan& plan,
                  const simulation::SeedResult& failure, bool verbose) {
  absl::PrintF("\n%s\n",
               DrawStoryAsText(TellStory(scenario, failure.seed, plan.without, plan.shape)));
  if (verbose) {
    simulated::TraceRing tail(kTailLines);
    simulation::RunSeed(scenario, failure.seed, plan.without, &tail, plan.shape);
    std::printf("  the last events before it:\n");
    for (const std::string& line : tail.lines()) std::printf("    %s\n", line.c_str());
  }
  std::printf("  seed %llu: %s\n  replay: %s\n", static_cast<unsigned long long>(failure.seed),
              std::string(failure.violation.message()).c_str(),
              ReplayCommand(scenario, failure.seed, plan).c_str());
}

nlohmann::json ToJson(const simulation::Scenario& scenario,
                      const simulation::CampaignResult& result) {
  nlohmann::json json = {{"scenario", scenario.name},
                         {"seeds", result.seeds},
                         {"events", result.events},
                         {"simulated_ns", result.simulated.count()},
                         {"hash", absl::StrFormat("%016x", result.hash)},
                         {"ok", result.ok()},
                         {"missed_probes", result.missed_probes},
                         {"probes", result.probes}};
  if (result.failure.has_value()) {
    json["failed_seed"] = result.failure->seed;
    json["violation"] = std::string(result.failure->violation.message());
  }
  return json;
}

class SimCommand final : public Command {
 public:
  explicit SimCommand(std::unique_ptr<NodeSimulator> nodes) : nodes_(std::move(nodes)) {}

  CLI::App* Describe(CLI::App* app) override {
    CLI::App* const sim = sim_ = app->add_subcommand("sim", "Run scenarios in the simulated world");
    sim->add_option("--scenario", flags_.scenarios,
                    "Scenarios, comma-separated (--list names them)");
    seeds_ = sim->add_option("--seeds", flags_.seeds, "One seed or a range: 7 or 1-200")
                 ->capture_default_str();
    sim->add_option("--without", flags_.without, "Protocol rules to switch off, comma-separated");
    if (nodes_) flags_.shape.Describe(sim);
    sim->add_option("--trace", flags_.trace,
                    "Write every event of one seed to this file (- is standard output)");
    sim->add_flag("--twice", flags_.twice,
                  "Run each seed twice and compare the hashes of all events");
    sim->add_flag("--verbose", flags_.verbose,
                  "A line for each seed, and the raw events before a failure");
    sim->add_flag("--probes", flags_.probes,
                  "List the rare paths that were reached, and how often");
    sim->add_flag("--json", flags_.json, "A JSON object for each scenario");
    sim->add_flag("--list", flags_.list,
                  "Name the scenarios and rules; --verbose or a pipe adds what they do");
    flags_.story.Describe(sim);
    if (nodes_) nodes_->Describe(sim);
    explore_.Describe(sim);
    return sim;
  }

  int Run() override {
    if (explore_.given()) return explore_.Run(flags_.without, flags_.json);
    if (nodes_) nodes_->AddScenarios();
    if (flags_.list) {
      WarnOfOtherFlags(*sim_, {"--list", "--verbose"}, "with --list");
      return flags_.verbose || !HasScreen(stdout) ? List() : ListBriefly();
    }
    if (nodes_ && nodes_->has_application()) {
      const absl::StatusOr<int> exit = RunWorkload();
      return exit.ok() ? *exit : Refuse(exit.status());
    }
    if (const absl::Status filled = FillInFlags(); !filled.ok()) return Refuse(filled);
    if (flags_.scenarios.empty()) {
      return Refuse(absl::InvalidArgumentError(
          "sim needs --scenario NAME[,NAME] or --show RULE: isochron sim --list names them"));
    }
    const absl::StatusOr<SimPlan> plan = Understand(flags_);
    if (!plan.ok()) return Refuse(plan.status());
    if (!flags_.trace.empty()) return Trace(*plan);
    WatchForInterrupts();
    if (flags_.story.wanted()) return Tell(*plan);
    int exit = kExitOk;
    for (const simulation::Scenario* scenario : plan->scenarios) {
      if (!RunScenario(*scenario, *plan)) exit = kExitFailed;
      if (Interrupted()) return kExitFailed;
    }
    return exit;
  }

 private:
  // Sets the flags that other flags imply.
  absl::Status FillInFlags() {
    if (flags_.story.wanted() && seeds_->empty()) flags_.seeds = flags_.story.default_seeds();
    return flags_.story.Imply(&flags_.scenarios, &flags_.without);
  }

  int Tell(const SimPlan& plan) const {
    WarnOfIdleFlags(*sim_, {"--twice", "--probes", "--verbose"}, "on a story");
    const simulation::Scenario& scenario = *plan.scenarios.front();
    const auto replay = [&](uint64_t seed) { return ReplayCommand(scenario, seed, plan); };
    return flags_.story.Tell({scenario, plan.seeds, plan.without, plan.shape, replay});
  }

  // Whether all seeds passed.
  bool RunScenario(const simulation::Scenario& scenario, const SimPlan& plan) {
    simulation::CampaignOptions options{.first_seed = plan.seeds.first,
                                        .last_seed = plan.seeds.last,
                                        .without = plan.without,
                                        .twice = flags_.twice,
                                        .on_seed = {},
                                        .shape = plan.shape};
    const bool live = IsTerminal() && !flags_.json;
    options.on_seed = [&](const simulation::SeedResult& seed) {
      if (flags_.verbose) {
        absl::FPrintF(flags_.json ? stderr : stdout, "%-16s seed %-8d %s  %s events  hash %016x\n",
                      scenario.name, seed.seed, seed.violation.ok() ? "ok    " : "FAILED",
                      FormatCount(seed.events), seed.hash);
      } else if (live) {
        absl::PrintF("\r%-16s seed %d of %d-%d ", scenario.name, seed.seed, plan.seeds.first,
                     plan.seeds.last);
        std::fflush(stdout);
      }
      return !Interrupted();
    };
    const simulation::CampaignResult result = simulation::RunCampaign(scenario, options);
    if (flags_.json) {
      const auto replace = nlohmann::json::error_handler_t::replace;  // Keys need not be UTF-8.
      std::printf("%s\n", ToJson(scenario, result).dump(-1, ' ', false, replace).c_str());
      return result.ok();
    }
    absl::PrintF("%s%-16s seeds %d-%d  %s  %s events, %s simulated  hash %016x\n", live ? "\r" : "",
                 scenario.name, plan.seeds.first, plan.seeds.first + result.seeds - 1,
                 !result.ok()    ? "FAILED"
                 : Interrupted() ? "stopped"
                                 : "ok",
                 FormatCount(result.events), runtime::FormatDuration(result.simulated),
                 result.hash);
    if (result.failure.has_value()) PrintFailure(scenario, plan, *result.failure, flags_.verbose);
    for (const std::string& probe : result.missed_probes) {
      absl::PrintF("  no seed reached the required probe %s\n", probe);
    }
    if (!result.failure.has_value() && !plan.without.empty()) {
      absl::PrintF("  These seeds did not need the rule. Try: isochron sim --show %s\n",
                   *plan.without.begin());
    }
    if (flags_.probes) {
      for (const auto& [probe, count] : result.probes) {
        absl::PrintF("  %-40s %s\n", probe, FormatCount(count));
      }
    }
    return result.ok();
  }

  int Trace(const SimPlan& plan) {
    WarnOfIdleFlags(*sim_, {"--twice", "--probes", "--verbose", "--json"}, "with --trace");
    std::ofstream file;
    if (flags_.trace != "-") {
      file.open(flags_.trace);
      if (!file) {
        return Refuse(absl::InvalidArgumentError(
            absl::StrCat("the trace file '", flags_.trace, "' cannot be written")));
      }
    }
    StreamTrace trace(flags_.trace == "-" ? &std::cout : &file);
    const simulation::SeedResult result =
        simulation::RunSeed(*plan.scenarios[0], plan.seeds.first, plan.without, &trace, plan.shape);
    absl::FPrintF(stderr, "%s seed %d: %s, %s events, hash %016x\n", plan.scenarios[0]->name,
                  result.seed, result.violation.ok() ? "ok" : result.violation.message(),
                  FormatCount(result.events), result.hash);
    return result.violation.ok() ? kExitOk : kExitFailed;
  }

  absl::StatusOr<int> RunWorkload() {
    if (seeds_->empty()) flags_.seeds = "1-20";
    ASSIGN_OR_RETURN(const SimPlan plan, Understand(flags_));
    std::ofstream file;
    if (!flags_.trace.empty() && flags_.trace != "-") file.open(flags_.trace);
    if (!file) return absl::InvalidArgumentError("cannot write " + flags_.trace);
    StreamTrace trace(file.is_open() ? &file : &std::cout);
    const SharedSimFlags shared{.seeds = plan.seeds,
                                .shape = plan.shape,
                                .without = plan.without,
                                .trace = flags_.trace.empty() ? nullptr : &trace,
                                .twice = flags_.twice,
                                .verbose = flags_.verbose,
                                .json = flags_.json};
    ASSIGN_OR_RETURN(const ApplicationVerdict verdict, nodes_->RunApplication(shared));
    if (verdict.story) {
      RETURN_IF_ERROR(flags_.story.Write({*verdict.story}));
    } else {
      WarnOfIdleFlags(*sim_, {"--svg", "--html"}, "on a run that has no story to tell");
    }
    return verdict.exit;
  }

  const std::unique_ptr<NodeSimulator> nodes_;
  CLI::App* sim_ = nullptr;
  SimFlags flags_;
  ExploreFlags explore_;
  const CLI::Option* seeds_ = nullptr;
};

}  // namespace

std::unique_ptr<Command> MakeSimCommandWith(std::unique_ptr<NodeSimulator> nodes) {
  return std::make_unique<SimCommand>(std::move(nodes));
}

}  // namespace cli
