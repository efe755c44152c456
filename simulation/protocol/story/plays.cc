#include "simulation/protocol/story/plays.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "simulation/protocol/rules.h"
#include "simulation/protocol/story/embedded.h"

namespace simulation {
namespace {

// Drops the emphasis and the targets of links.
std::string WithoutMarkdown(std::string text) {
  for (size_t link = text.find("]("); link != std::string::npos; link = text.find("](")) {
    text.erase(link, text.find(')', link) + 1 - link);
    text.erase(text.rfind('[', link), 1);
  }
  return absl::StrReplaceAll(text, {{"*", ""}, {"`", ""}});
}

// A rule is an item of a list that begins with its name in bold.
std::vector<ShownRule> ReadProtocol() {
  std::vector<ShownRule> rules;
  bool in_rule = false;
  for (absl::string_view line : absl::StrSplit(embedded::kProtocol, '\n')) {
    if (absl::ConsumePrefix(&line, "- **")) {
      const absl::string_view name = line.substr(0, line.find('*'));
      rules.push_back({std::string(name), absl::StrCat(name, ":", line.substr(name.size()))});
      in_rule = true;
    } else if (absl::ConsumePrefix(&line, "| **") && absl::ConsumeSuffix(&line, " |")) {
      // A row of a table has the rule's name, its wording, and what happens without it.
      std::vector<std::string> cells = absl::StrSplit(line, " | ");
      cells.resize(3);
      const std::string name = cells[0].substr(0, cells[0].find('*'));
      rules.push_back({name, absl::StrCat(name, ": ", cells[1], " Without it ", cells[2], ".")});
    } else if (in_rule && absl::StartsWith(line, "  ")) {
      line = absl::StripAsciiWhitespace(line);
      absl::StrAppend(&rules.back().wording, absl::StartsWith(line, "- ") ? "\n" : " ", line);
    } else {
      in_rule = false;
    }
  }
  for (ShownRule& rule : rules) rule.wording = WithoutMarkdown(rule.wording);
  return rules;
}

void FindScenarioOf(ShownRule* rule) {
  for (const RuleSwitch& known : RuleSwitches()) {
    if (rule->name == known.name) rule->scenario = FindScenario(known.scenario);
  }
  for (const absl::string_view line : absl::StrSplit(embedded::kMoments, '\n')) {
    std::vector<std::string> words = absl::StrSplit(line, absl::MaxSplits(' ', 2));
    words.resize(3);
    if (words[0] != rule->name) continue;
    rule->scenario = FindScenario(words[1]);
    rule->cue = words[2];
    rule->outside_simulator = words[1] == "none";
  }
  for (const Play& play : Plays()) {
    if (std::ranges::count(play.rules, rule->name) > 0) rule->scenario = &play.scenario;
  }
}

std::vector<Play>& KnownPlays() {
  static auto* const plays = [] {
    auto* const all = new std::vector<Play>(ClockPlays());
    for (Play& play : PaxosPlays()) all->push_back(std::move(play));
    return all;
  }();
  return *plays;
}

}  // namespace

const std::vector<Play>& Plays() { return KnownPlays(); }

void AddPlays(const std::vector<Play>& more) {
  KnownPlays().insert(KnownPlays().end(), more.begin(), more.end());
}

const Scenario* FindScenarioOrPlay(absl::string_view name) {
  for (const Play& play : Plays()) {
    if (name == play.scenario.name) return &play.scenario;
  }
  return FindScenario(name);
}

const std::vector<ShownRule>& ShownRules() {
  static const auto* const rules = [] {
    auto* const all = new std::vector<ShownRule>(ReadProtocol());
    for (ShownRule& rule : *all) FindScenarioOf(&rule);
    for (const RuleSwitch& clause : ClauseSwitches()) {
      const absl::string_view name = clause.name;
      const auto rule = std::ranges::find(*all, name.substr(0, name.find('/')), &ShownRule::name);
      all->push_back({clause.name, rule->wording, FindScenario(clause.scenario)});
    }
    return all;
  }();
  return *rules;
}

const ShownRule* FindShownRule(absl::string_view rule) {
  for (const ShownRule& known : ShownRules()) {
    if (rule == known.name) return &known;
  }
  return nullptr;
}

const Scenario* ScenarioThatShows(absl::string_view rule) {
  const ShownRule* const known = FindShownRule(rule);
  return known == nullptr ? nullptr : known->scenario;
}

}  // namespace simulation
