// Performs the plays of scripts.txt, which describes its own language.
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/check.h"
#include "simulation/nodes/story/node_plays.h"
#include "simulation/nodes/story/stage.h"

namespace simulation {
namespace {

using runtime::NodeId;

struct PlayScript {
  std::string name;
  std::string summary;
  std::vector<std::string> rules = {};
  StageOptions options = {};
  std::vector<std::string> steps = {};
};

std::pair<std::string, std::string> CutAt(absl::string_view text, absl::string_view mark) {
  return absl::StrSplit(text, absl::MaxSplits(absl::ByString(mark), 1));
}

std::vector<PlayScript> ReadScripts() {
  std::vector<PlayScript> scripts;
  const std::string joined = absl::StrReplaceAll(embedded::kScripts, {{"\n  ", " "}});
  for (const absl::string_view line : absl::StrSplit(joined, '\n', absl::SkipEmpty())) {
    const auto [verb, rest] = CutAt(line, " ");
    if (verb == "play") {
      scripts.push_back({CutAt(rest, ": ").first, CutAt(rest, ": ").second});
    } else if (verb == "rules") {
      scripts.back().rules = absl::StrSplit(rest, ' ');
    } else if (line == "with level 1") {
      scripts.back().options.level = runtime::Level::k1;
    } else if (line == "with real timers") {
      scripts.back().options.real_timers = true;
    } else if (line == "with small buffers") {
      scripts.back().options.small_buffers = true;
    } else if (verb != "#") {
      scripts.back().steps.emplace_back(line);
    }
  }
  return scripts;
}

class Performance {
 public:
  Performance(simulated::Universe* universe, const StageOptions& options)
      : universe_(*universe), stage_(universe, options) {}

  void Step(const std::string& line);

 private:
  void Speak(Stage::Client* client, const std::string& line);
  // Performs a step whose arguments are numbers.
  void Direct(const std::string& verb, const std::vector<uint32_t>& numbers);

  simulated::Universe& universe_;
  Stage stage_;
  std::map<std::string, Stage::Client*> clients_;
  std::map<std::string, uint64_t> probes_;  // The counts at the first sentence.
};

void Performance::Step(const std::string& line) {
  const auto [verb, rest] = CutAt(line, " ");
  if (verb == "say" && probes_.empty()) probes_ = universe_.probes();
  if (verb == "say") return stage_.Say(rest);
  if (verb == "show") return stage_.Show(rest);
  if (verb == "arrange") return stage_.Arrange(rest);
  if (verb.ends_with(':')) return Speak(clients_.at(verb.substr(0, verb.size() - 1)), rest);
  if (verb == "reached") {
    const auto count = universe_.probes().find(rest);
    if (count == universe_.probes().end() || count->second == probes_[rest])
      universe_.Fail("SQL: the play does not reach " + rest);
    return;
  }
  std::vector<uint32_t> numbers;
  for (const absl::string_view word : absl::StrSplit(rest, ' ')) {
    if (uint32_t number = 0; absl::SimpleAtoi(word, &number)) numbers.push_back(number);
  }
  if (!rest.starts_with("on ")) return Direct(verb, numbers);
  clients_[verb] = stage_.Connect(verb, numbers.at(0));
}

void Performance::Speak(Stage::Client* client, const std::string& line) {
  const auto [sql, expected] = CutAt(line, " => ");
  if (sql != "...") stage_.Send(client, sql, sql);
  if (expected.empty()) return;
  if (expected == "waits") universe_.RunFor(std::chrono::milliseconds(100));
  const std::string answer =
      expected == "waits" ? client->answer.value_or("waits") : stage_.Await(client);
  if (answer != expected)
    universe_.Fail(absl::StrCat("SQL: ", client->name, " gets ", answer, " for ", line));
}

void Performance::Direct(const std::string& verb, const std::vector<uint32_t>& numbers) {
  const uint32_t first = numbers.at(0);
  if (verb == "wait") return universe_.RunFor(std::chrono::milliseconds(first));
  if (verb == "leaders") return stage_.PlaceLeaders(first, numbers.at(1));
  if (verb == "successors") return stage_.AwaitSuccessorsOf(first);
  if (verb == "crash") {
    stage_.ShowFault(first, "crashes");
    return universe_.node(NodeId(first)).Crash();
  }
  CHECK(verb == "isolate" || verb == "rejoin" || verb == "distance") << "unknown step " << verb;
  if (verb != "distance") stage_.ShowFault(first, verb == "isolate" ? "is cut off" : "is back");
  for (const auto& [peer, node] : universe_.nodes()) {
    for (simulated::LinkFaults* link :
         {&universe_.link(peer, NodeId(first)), &universe_.link(NodeId(first), peer)}) {
      link->cut = verb == "isolate";
      if (verb == "distance") link->delay_min = std::chrono::milliseconds(numbers.at(1));
    }
  }
}

}  // namespace

std::vector<Play> ScriptedPlays() {
  static const auto* const scripts = new std::vector<PlayScript>(ReadScripts());
  std::vector<Play> plays;
  for (const PlayScript& script : *scripts) {
    const auto perform = [&script](simulated::Universe* universe) {
      Performance performance(universe, script.options);
      for (const std::string& step : script.steps) {
        if (universe->violation().ok()) performance.Step(step);
      }
    };
    plays.push_back({{script.name.c_str(), script.summary.c_str(), perform}, script.rules});
  }
  return plays;
}

}  // namespace simulation
