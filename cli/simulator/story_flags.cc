#include "cli/simulator/story_flags.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <fstream>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/common/terminal.h"
#include "runtime/base/edit_distance.h"
#include "runtime/base/status_macros.h"
#include "simulation/protocol/rules.h"
#include "simulation/protocol/story/narrator.h"
#include "simulation/protocol/story/plays.h"

namespace cli {
namespace {

// Ends an error with the name that differs least from `typed`, whatever its case. If none is
// close, it says where the names are.
std::string NearestOf(const std::vector<std::string>& names, const std::string& typed) {
  std::string advice = "; isochron sim --list names them";
  size_t least = std::min<size_t>(typed.size(), 3);
  for (const std::string& name : names) {
    const std::string known = absl::AsciiStrToLower(name);
    const std::string word = absl::AsciiStrToLower(typed);
    // A name without its first part, such as commit-wait, counts as one mistake.
    const size_t distance =
        known.ends_with("-" + word) ? 1 : runtime::EditDistance(word, known, least);
    if (distance >= least) continue;
    least = distance;
    advice = absl::StrCat("; did you mean ", name, "?");
  }
  return advice;
}

std::vector<std::string> RuleNames(bool with_switch) {
  std::vector<std::string> names;
  for (const simulation::ShownRule& rule : simulation::ShownRules()) {
    if (!with_switch || simulation::FindSwitch(rule.name) != nullptr) names.push_back(rule.name);
  }
  return names;
}

// Only the core lacks scenarios and plays.
absl::Status NeedsCompleteNodes(const std::string& name) {
  return absl::InvalidArgumentError(
      name + " needs nodes with SQL, which the core lacks; scripts/demo builds the whole database");
}

// Tells the plays about Paxos, commit wait and two-phase commit. A play whose first rule has a
// switch is told again without that rule.
std::vector<simulation::Story> TellTour(uint64_t seed) {
  std::vector<simulation::Play> plays = simulation::PaxosPlays();
  for (const simulation::Play& play : simulation::Plays()) {
    const std::string name = play.scenario.name;
    if (name == "phone-call" || name == "half-transfer") plays.push_back(play);
  }
  std::vector<simulation::Story> stories;
  for (const simulation::Play& play : plays) {
    stories.push_back(TellStory(play.scenario, seed, {}));
    if (play.rules.empty()) continue;
    const std::string& rule = play.rules.front();
    const std::string& wording = simulation::FindShownRule(rule)->wording;
    stories.back().rule = wording;
    if (simulation::FindSwitch(rule) != nullptr)
      stories.emplace_back(TellStory(play.scenario, seed, {rule})).rule = wording;
  }
  return stories;
}

// Returns the first seed that reaches the cue or, if that is empty, that fails; or else the last.
uint64_t FindTellingSeed(const StorySearch& search, const std::string& cue) {
  uint64_t seed = search.seeds.first;
  for (; seed < search.seeds.last && !Interrupted(); ++seed) {
    if (IsTerminal()) absl::FPrintF(stderr, "%s, seed %d\r", search.scenario.name, seed);
    const bool tells =
        cue.empty()
            ? !RunSeed(search.scenario, seed, search.without, nullptr, search.shape).violation.ok()
            : ReachesCue(search.scenario, seed, search.shape, cue);
    if (tells) break;
  }
  return seed;
}

}  // namespace

absl::Status WriteStoryFile(const std::string& path, const std::string& text) {
  if (std::ofstream(path) << text << std::flush) return absl::OkStatus();
  return absl::InvalidArgumentError("cannot write " + path);
}

absl::StatusOr<const simulation::Scenario*> ScenarioNamed(const std::string& name) {
  if (const simulation::Scenario* const found = simulation::FindScenarioOrPlay(name)) return found;
  if (name.starts_with("sql-") && simulation::FindScenario("sql-bank") == nullptr)
    return NeedsCompleteNodes(name);
  std::vector<std::string> names;
  for (const simulation::Scenario& scenario : simulation::Scenarios())
    names.emplace_back(scenario.name);
  for (const simulation::Play& play : simulation::Plays()) names.emplace_back(play.scenario.name);
  return absl::InvalidArgumentError(
      absl::StrCat("there is no scenario '", name, "'", NearestOf(names, name)));
}

absl::Status CheckSwitchNamed(const std::string& rule) {
  if (simulation::FindSwitch(rule) != nullptr)
    return simulation::ScenarioThatShows(rule) ? absl::OkStatus() : NeedsCompleteNodes(rule);
  return absl::InvalidArgumentError(absl::StrCat("there is no switch for a rule '", rule, "'",
                                                 NearestOf(RuleNames(/*with_switch=*/true), rule)));
}

void StoryFlags::Describe(CLI::App* sim) {
  sim->add_flag("--story", story_,
                "Tell one run in sentences and a diagram: the first seed that fails, or the last")
      ->excludes("--json", "--trace");
  sim->add_option("--show", show_,
                  "Tell what goes wrong without this rule or, if it has no switch, show it at work")
      ->excludes("--json", "--trace", "--without");
  sim->add_option("--svg", svg_, "Like --story, and also draw the story into this file")
      ->excludes("--json", "--trace");
  sim->add_option("--html", html_,
                  "Like --story, and also write a page that plays the run; alone: a tour of Paxos")
      ->excludes("--json", "--trace");
  sim->add_option("--at", at_, "Like --story, about this moment of a long run, such as 12s")
      ->excludes("--json", "--trace");
}

absl::Status StoryFlags::Imply(std::string* scenarios, std::string* without) {
  if (simulation::CheckRuleHasSwitch(show_).ok()) *without = show_;
  if (!show_.empty() && simulation::ScenarioThatShows(show_) == nullptr) {
    const simulation::ShownRule* const known = simulation::FindShownRule(show_);
    if (known != nullptr && !known->outside_simulator) return NeedsCompleteNodes(show_);
    if (known != nullptr)
      return absl::InvalidArgumentError(show_ + " acts outside the simulator, so it has no story");
    return absl::InvalidArgumentError(absl::StrCat(
        "there is no rule '", show_, "'", NearestOf(RuleNames(/*with_switch=*/false), show_)));
  }
  if (!scenarios->empty()) return absl::OkStatus();
  if (!without->empty()) RETURN_IF_ERROR(CheckSwitchNamed(*without));
  const std::string& rule = show_.empty() ? *without : show_;
  if (!rule.empty()) *scenarios = simulation::ScenarioThatShows(rule)->name;
  tour_ = rule.empty() && !html_.empty();
  if (tour_) *scenarios = simulation::PaxosPlays().front().scenario.name;
  return absl::OkStatus();
}

absl::Status StoryFlags::Write(const std::vector<simulation::Story>& stories) const {
  if (!svg_.empty()) RETURN_IF_ERROR(WriteStoryFile(svg_, DrawStoryAsSvg(stories.front())));
  if (html_.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(WriteStoryFile(html_, DrawStoriesAsHtml(stories)));
  absl::PrintF("  Open %s in a browser. The arrow keys step, and the space bar plays.\n", html_);
  return absl::OkStatus();
}

int StoryFlags::Tell(const StorySearch& search) const {
  const simulation::Scenario& scenario = search.scenario;
  const simulation::ShownRule* const rule = simulation::FindShownRule(show_);
  const bool at_work = rule != nullptr && search.without.empty();
  simulation::Focus focus{.cue = at_work && rule->scenario == &scenario ? rule->cue : ""};
  if (!at_.empty()) {
    const absl::StatusOr<runtime::Duration> at = ParseDuration(at_);
    if (!at.ok()) return Refuse(at.status());
    if (simulation::FindScenario(scenario.name) == nullptr)
      return Refuse(absl::InvalidArgumentError("--at is not for plays, which are told whole"));
    focus.seconds = std::chrono::duration<double>(*at).count();
  }
  const uint64_t seed =
      at_work && focus.cue.empty() ? search.seeds.first : FindTellingSeed(search, focus.cue);
  if (Interrupted()) return kExitFailed;
  std::vector<simulation::Story> stories =
      tour_ ? TellTour(seed)
            : std::vector{TellStory(scenario, seed, search.without, search.shape, focus)};
  if (!html_.empty() && !search.without.empty())
    stories.push_back(TellStory(scenario, seed, {}, search.shape, focus));
  for (simulation::Story& story : stories) {
    if (rule != nullptr) story.rule = rule->wording;
  }
  if (!tour_) {
    absl::PrintF("%s\n  replay: %s\n", DrawStoryAsText(stories.front()),
                 search.replay_command(seed));
  }
  if (!search.without.empty()) {
    absl::PrintF("  with all rules: isochron sim --scenario %s --seeds %d --story\n", scenario.name,
                 seed);
  }
  if (const absl::Status written = Write(stories); !written.ok()) return Refuse(written);
  const bool should_fail = rule != nullptr && !at_work;
  return stories.front().violated == should_fail ? kExitOk : kExitFailed;
}

void ListStories() {
  absl::PrintF("\nplays, which are scripted scenarios (--scenario NAME --story):\n");
  for (const simulation::Play& play : simulation::Plays())
    absl::PrintF("%-16s %s\n", play.scenario.name, play.scenario.summary);
  absl::PrintF("\nother rules, and the play or scenario that shows each at work (--show):\n");
  for (const simulation::ShownRule& rule : simulation::ShownRules()) {
    if (rule.scenario != nullptr && !simulation::CheckRuleHasSwitch(rule.name).ok())
      absl::PrintF("%-18s %s\n", rule.name, rule.scenario->name);
  }
}

}  // namespace cli
