#include "simulation/story/narrator.h"

#include <algorithm>
#include <deque>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "paxos/message_batcher.h"
#include "runtime/simulated/universe.h"
#include "simulation/rules.h"

namespace simulation {
namespace {

// The number of rows of each kind in a diagram.
constexpr size_t kSummaryRows = 7;
constexpr size_t kPlayRows = 40;

// Turns the trace's "n2" into "node 2".
std::string LaneOfNode(absl::string_view node) {
  return absl::StrCat("node ", absl::StripPrefix(node, "n"));
}

// Rewrites timestamps in nanoseconds since 1970 as the seconds of the diagram's time column.
std::string WithShortTimestamps(std::string text) {
  const int64_t epoch = simulated::UniverseOptions().epoch.nanoseconds();
  const std::string digits = absl::StrCat(epoch);
  const std::string prefix = digits.substr(0, 6);
  for (size_t at = text.find(prefix); at != std::string::npos; at = text.find(prefix, at + 1)) {
    int64_t time = 0;
    if (at + digits.size() > text.size() ||
        !absl::SimpleAtoi(text.substr(at, digits.size()), &time))
      continue;
    text.replace(at, digits.size(),
                 absl::StrFormat("%.9f s", static_cast<double>(time - epoch) / 1e9));
  }
  return text;
}

class Narrator final : public simulated::TraceSink {
 public:
  void Line(absl::string_view line) override;
  // Returns the sentences that precede the verdict.
  std::vector<std::string> Sentences(const std::set<std::string>& without) const;
  std::vector<StoryEvent> Events() const;
  bool has_testimony() const { return !testimony_.sentences.empty(); }

 private:
  using Kind = StoryEvent::Kind;
  using Words = std::vector<absl::string_view>;

  void OnStage(absl::string_view event);
  void OnTestimony(absl::string_view event);
  std::vector<StoryEvent> EventsOfTestimony() const;
  void OnWorld(absl::string_view event);
  void OnNode(const std::string& lane, const Words& words);
  void Add(Kind kind, const std::string& from, const std::string& to, absl::string_view label);

  double now_ = 0;
  bool ended_ = false;
  bool reading_ = false;  // Whether a client of a play waits for a snapshot read.
  size_t rows_ = 0;
  std::map<Kind, std::deque<std::pair<size_t, StoryEvent>>> latest_;  // With their row numbers.
  std::map<std::string, std::string> open_calls_;                     // The method of each call id.
  std::vector<std::string> script_;                                   // The sentences of a play.
  Story testimony_;
  std::vector<StoryEvent> background_;  // All faults and notes.

  // The facts for the summary of any other run.
  std::set<std::string> nodes_;
  std::set<std::string> active_faults_;
  int faults_ = 0;
  int client_results_ = 0;
  std::string last_election_;
  std::string last_client_result_;
};

void Narrator::Line(absl::string_view line) {
  Words parts = absl::StrSplit(line, absl::MaxSplits(' ', 2));
  if (parts.size() != 3) return;
  if (absl::ConsumePrefix(&parts[2], "testimony ")) return OnTestimony(parts[2]);
  if (ended_ || !absl::SimpleAtod(absl::StripSuffix(parts[0], "s"), &now_)) return;
  if (parts[1] == "world") return OnWorld(parts[2]);
  Words words = absl::StrSplit(parts[2], absl::MaxSplits(' ', 5));
  words.resize(6);
  OnNode(LaneOfNode(parts[1]), words);
}

// Reads the lines that Stage writes: "says|SENTENCE", "arrow|FROM|TO|LABEL" and "fault|LANE|LABEL".
void Narrator::OnStage(absl::string_view event) {
  std::vector<std::string> fields = absl::StrSplit(event, '|');
  fields.resize(4);
  if (fields[0] == "arrow") {
    reading_ = fields[3].starts_with("read");
    return Add(Kind::kClient, fields[1], fields[2], fields[3]);
  }
  if (fields[0] == "fault") return Add(Kind::kFault, fields[1], fields[1], fields[2]);
  if (script_.empty()) {  // The play begins, and its preparation is of no interest.
    latest_.clear();
    open_calls_.clear();
  }
  script_.push_back(fields[1]);
}

// Reads the lines that Testify() writes: "says|SENTENCE" and "arrow|SECONDS|FROM|TO|LABEL".
void Narrator::OnTestimony(absl::string_view event) {
  if (absl::ConsumePrefix(&event, "says|"))
    return testimony_.sentences.push_back(WithShortTimestamps(std::string(event)));
  const std::vector<std::string> fields = absl::StrSplit(event, absl::MaxSplits('|', 4));
  if (double seconds = 0; fields.size() == 5 && absl::SimpleAtod(fields[1], &seconds))
    testimony_.events.push_back({Kind::kClient, seconds, fields[2], fields[3], fields[4]});
}

void Narrator::OnWorld(absl::string_view event) {
  if (absl::StartsWith(event, "VIOLATION")) {
    ended_ = true;
  } else if (absl::ConsumePrefix(&event, "stage ")) {
    OnStage(event);
  } else if (absl::ConsumePrefix(&event, "nemesis ")) {
    const bool ends = absl::ConsumePrefix(&event, "ends ");
    const std::pair<std::string, std::string> fault = absl::StrSplit(event, ' ');
    const std::string name = absl::StrReplaceAll(fault.first, {{"-", " "}});
    const std::string lane = LaneOfNode(fault.second);
    const std::string both = absl::StrCat(name, " (", lane, ")");
    if (ends) {
      active_faults_.erase(both);
    } else {
      active_faults_.insert(both);
      ++faults_;
    }
    Add(Kind::kFault, lane, lane, (ends ? "healed: " : "fault: ") + name);
  } else if (absl::ConsumePrefix(&event, "process ")) {
    ++client_results_;
    last_client_result_ = WithShortTimestamps(absl::StrCat("client ", event));
    Add(Kind::kClient, "clients", "clients", last_client_result_);
  }
}

void Narrator::OnNode(const std::string& lane, const Words& words) {
  const absl::string_view verb = words[0];
  if (verb == "start" && lane != "node 0") {
    nodes_.insert(lane);
  } else if (verb == "call" && LaneOfNode(words[3]) != lane) {  // call ID METHOD PEER
    const std::string method(words[2].substr(words[2].rfind('/') + 1));
    const bool routine =
        method == "KeepAlive" || method == "ConfirmLeader" || method.ends_with("Relayed");
    if (routine || (!script_.empty() && !absl::StrContains(words[2], ".txn."))) return;
    if (method == "Read" && !script_.empty() && !reading_) return;  // It renews a catalog lease.
    open_calls_[std::string(words[1])] = method;
    Add(Kind::kMessage, lane, LaneOfNode(words[3]), method);
  } else if (verb == "reply" || verb == "error") {  // reply ID PEER
    const auto call = open_calls_.extract(std::string(words[1]));
    if (call)
      Add(Kind::kMessage, lane, LaneOfNode(words[2]), absl::StrCat(call.mapped(), ": ", verb));
  } else if (verb == "send" && script_.empty() && client_results_ == 0 &&
             LaneOfNode(words[3]) != lane &&
             words[1] == absl::StrCat("kind=", paxos::kPaxosMessages.value())) {
    Add(Kind::kMessage, lane, LaneOfNode(words[3]), "Paxos messages");
  } else if (words[2] == "paxos.lead_gained") {  // log SEVERITY EVENT FIELD...
    const std::string note = absl::StrCat("leads shard ", absl::StripPrefix(words[3], "group="),
                                          " in ballot ", absl::StripPrefix(words[4], "ballot="));
    last_election_ =
        absl::StrFormat("After the last election, at %.3f s, %s %s.", now_, lane, note);
    Add(Kind::kNote, lane, lane, note);
  } else if (words[2] == "paxos.lead_lost") {
    Add(Kind::kNote, lane, lane,
        absl::StrCat("stops leading shard ", absl::StripPrefix(words[3], "group=")));
  } else if (words[2] == "truetime.state" && faults_ > 0) {
    Add(Kind::kNote, lane, lane, absl::StrCat("clock: ", absl::StripPrefix(words[3], "state=")));
  }
}

void Narrator::Add(Kind kind, const std::string& from, const std::string& to,
                   absl::string_view label) {
  auto& events = latest_[kind];
  // Retries and polls would fill the diagram. A message is shown once between two other events.
  size_t row = rows_;
  for (auto old = events.rbegin();
       kind == Kind::kMessage && old != events.rend() && old->first == row--; ++old) {
    if (old->second.from == from && old->second.to == to && old->second.label == label) return;
  }
  events.emplace_back(++rows_, StoryEvent{kind, now_, from, to, std::string(label)});
  if (kind == Kind::kFault || kind == Kind::kNote) background_.push_back(events.back().second);
  if (events.size() > (script_.empty() ? kSummaryRows : kPlayRows)) events.pop_front();
}

std::vector<StoryEvent> Narrator::EventsOfTestimony() const {
  std::vector<StoryEvent> events = testimony_.events;
  double end = 0;
  for (const StoryEvent& event : events) end = std::max(end, event.seconds);
  const auto last = std::ranges::upper_bound(background_, end, {}, &StoryEvent::seconds);
  events.insert(events.end(), std::ranges::prev(last, 2 * kSummaryRows, background_.begin()), last);
  std::ranges::sort(events, {},
                    [](const StoryEvent& event) { return std::tie(event.seconds, event.label); });
  return events;
}

std::vector<StoryEvent> Narrator::Events() const {
  if (has_testimony()) return EventsOfTestimony();
  std::map<size_t, StoryEvent> rows;
  for (const auto& [kind, events] : latest_) rows.insert(events.begin(), events.end());
  std::vector<StoryEvent> events;
  for (auto& [row, event] : rows) events.push_back(std::move(event));
  return events;
}

std::vector<std::string> Narrator::Sentences(const std::set<std::string>& without) const {
  if (!script_.empty()) return script_;
  if (has_testimony()) return testimony_.sentences;
  std::vector<std::string> sentences = {
      absl::StrFormat("The run has %d nodes and lasts %.3f s.", nodes_.size(), now_)};
  for (const RuleSwitch& rule : RuleSwitches()) {
    if (!without.contains(rule.name)) continue;
    absl::StrAppend(&sentences.back(), " Without ", rule.name, ", the risk is that ", rule.lets_in,
                    ".");
  }
  if (faults_ > 0) {
    sentences.push_back(
        absl::StrCat("It suffers ", faults_, faults_ == 1 ? " fault. " : " faults. ",
                     active_faults_.empty() ? "At the end none is active" : "Active at the end: ",
                     absl::StrJoin(active_faults_, ", "), "."));
  }
  if (!last_election_.empty()) sentences.push_back(last_election_);
  if (client_results_ > 0) {
    sentences.push_back(absl::StrCat("In the last of ", client_results_, " transactions, ",
                                     last_client_result_, "."));
  }
  return sentences;
}

}  // namespace

Story TellStory(const Scenario& scenario, uint64_t seed, const std::set<std::string>& without,
                const ClusterShape& shape) {
  Narrator narrator;
  const absl::Status violation = RunSeed(scenario, seed, without, &narrator, shape).violation;
  Story story{.title = absl::StrCat(scenario.name, ", seed ", seed,
                                    without.empty() ? ", with all rules" : ", without ",
                                    absl::StrJoin(without, " and ")),
              .sentences = narrator.Sentences(without),
              .events = narrator.Events(),
              .violated = !violation.ok()};
  absl::string_view verdict = violation.ok() ? "Every guarantee held." : violation.message();
  // The testimony replaces the checker's report, which follows the first line.
  if (narrator.has_testimony()) verdict = verdict.substr(0, verdict.find('\n'));
  story.sentences.push_back(WithShortTimestamps(std::string(verdict)));
  return story;
}

}  // namespace simulation
