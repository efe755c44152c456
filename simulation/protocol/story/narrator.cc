#include "simulation/protocol/story/narrator.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <map>
#include <ranges>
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
#include "runtime/simulated/universe.h"
#include "simulation/protocol/rules.h"
#include "simulation/protocol/story/camera.h"
#include "simulation/protocol/story/captions.h"

namespace simulation {
namespace {

// The number of rows of each kind in the diagram of a run that is no play.
constexpr size_t kSummaryRows = 7;
// The length of such a run's film, in transmissions.
constexpr ptrdiff_t kFilmedTransmissions = 2000;
constexpr double kNeverFilmed = std::numeric_limits<double>::infinity();

struct FilmedStretch {
  double begin = kNeverFilmed;
  double end = kNeverFilmed;
};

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
  // A play is filmed from its first sentence on, and any other run during `stretch`.
  Narrator(Focus focus, FilmedStretch stretch) : focus_(std::move(focus)), stretch_(stretch) {}

  void Attached(simulated::Universe* universe) override;
  void Line(absl::string_view line) override;
  void Departed(const simulated::Traffic& traffic) override;
  void Arrived(const simulated::Traffic& traffic) override {
    // Messages that were filmed may arrive after the end of the stretch.
    if (camera_) camera_->Arrived(traffic);
  }

  // Returns the sentences that precede the verdict.
  std::vector<std::string> Sentences(const std::set<std::string>& without) const;
  // Returns the stretch that a second run should film.
  FilmedStretch StretchOfInterest() const;
  Film TakeFilm();
  // Chooses the rows of the diagram.
  std::vector<StoryEvent> Events(const Film& film) const;
  bool has_testimony() const { return !testimony_.sentences.empty(); }
  bool is_play() const { return !script_.empty(); }
  bool cued() const { return cued_at_.has_value(); }

 private:
  using Kind = StoryEvent::Kind;
  using Words = std::vector<absl::string_view>;

  double TrueNow() const { return SecondsOf(universe_->true_time()); }
  bool filming() const { return camera_ && TrueNow() <= stretch_.end; }
  // The moment that the story is about.
  double Climax() const;
  void OnStage(absl::string_view event);
  void OnTestimony(absl::string_view event);
  void OnWorld(absl::string_view event);
  void OnNode(absl::string_view node, const Words& words);
  void Add(Kind kind, const std::string& from, const std::string& to, absl::string_view label);
  std::vector<StoryEvent> EventsOfTestimony() const;
  std::vector<StoryEvent> EventsOfPlay(const Film& film) const;

  const Focus focus_;
  const FilmedStretch stretch_;
  simulated::Universe* universe_ = nullptr;
  std::optional<Camera> camera_;
  double now_ = 0;
  bool ended_ = false;
  std::optional<double> cued_at_;
  std::vector<double> departures_;
  std::vector<std::string> script_;  // The sentences of a play.
  std::set<std::string> hidden_;     // What a play keeps in the background: "paxos", "shard 1".
  Story testimony_;
  std::vector<StoryEvent> background_;  // All faults and changes of leaders and clocks.

  // The facts for the summary of any other run.
  std::set<std::string> nodes_;
  std::set<std::string> active_faults_;
  int faults_ = 0;
  int client_results_ = 0;
  std::string last_election_;
  std::string last_client_result_;
};

void Narrator::Attached(simulated::Universe* universe) {
  universe_ = universe;
  universe->AddWatcher([this] {
    if (filming()) camera_->Look();
    if (!camera_ && TrueNow() >= stretch_.begin) camera_.emplace(universe_);
  });
}

void Narrator::Departed(const simulated::Traffic& traffic) {
  if (ended_ || traffic.from == traffic.to) return;
  departures_.push_back(TrueNow());
  if (filming()) camera_->Departed(traffic);
}

void Narrator::Line(absl::string_view line) {
  Words parts = absl::StrSplit(line, absl::MaxSplits(' ', 2));
  if (parts.size() != 3) return;
  if (absl::ConsumePrefix(&parts[2], "testimony ")) return OnTestimony(parts[2]);
  if (ended_) return;
  now_ = TrueNow();
  if (!cued_at_ && !focus_.cue.empty() && absl::StrContains(parts[2], focus_.cue)) {
    cued_at_ = now_;
    const std::string lane = parts[1] == "world" ? "cluster" : LaneOfNode(parts[1]);
    Add(Kind::kNote, lane, lane, "the moment of " + focus_.cue);
  }
  if (parts[1] == "world") return OnWorld(parts[2]);
  Words words = absl::StrSplit(parts[2], absl::MaxSplits(' ', 5));
  words.resize(6);
  OnNode(parts[1], words);
}

// Reads the lines that a Voice writes.
void Narrator::OnStage(absl::string_view event) {
  std::vector<std::string> fields = absl::StrSplit(event, absl::MaxSplits('|', 3));
  fields.resize(4);
  if (fields[0] == "arrow") return Add(Kind::kClient, fields[1], fields[2], fields[3]);
  if (fields[0] == "fault") return Add(Kind::kFault, fields[1], fields[1], fields[2]);
  if (fields[0] == "hides") hidden_.insert(fields[1]);
  if (fields[0] == "shows") hidden_.erase(fields[1]);
  if (fields[0] != "says") return;
  if (!camera_) camera_.emplace(universe_);  // The play's preparation is of no interest.
  script_.push_back(fields[1]);
  Add(Kind::kSentence, "", "", fields[1]);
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

void Narrator::OnNode(absl::string_view node, const Words& words) {
  const auto number = [](absl::string_view text) {
    uint32_t value = 0;
    return absl::SimpleAtoi(absl::StripSuffix(absl::StripPrefix(text, "n"), "B"), &value) ? value
                                                                                          : 0;
  };
  const std::string lane = LaneOfNode(node);
  if (words[0] == "start" && lane != "node 0") {
    nodes_.insert(lane);
  } else if (words[0] == "lost" && filming()) {  // lost KIND to PEER SIZE
    camera_->Dropped(runtime::NodeId(number(node)), runtime::NodeId(number(words[3])),
                     number(words[4]));
  } else if (words[2] == "paxos.lead_gained") {  // log SEVERITY EVENT FIELD...
    const std::string note = absl::StrCat("leads shard ", absl::StripPrefix(words[3], "group="),
                                          " in ballot ", absl::StripPrefix(words[4], "ballot="));
    last_election_ =
        absl::StrFormat("After the last election, at %.3f s, %s %s.", now_, lane, note);
    background_.push_back({Kind::kNote, now_, lane, lane, note});
  } else if (words[2] == "paxos.lead_lost") {
    background_.push_back(
        {Kind::kNote, now_, lane, lane,
         absl::StrCat("stops leading shard ", absl::StripPrefix(words[3], "group="))});
  } else if (words[2] == "truetime.state" && (faults_ > 0 || words[3] == "state=disrupted")) {
    Add(Kind::kNote, lane, lane, absl::StrCat("clock: ", absl::StripPrefix(words[3], "state=")));
  }
}

void Narrator::Add(Kind kind, const std::string& from, const std::string& to,
                   absl::string_view label) {
  const StoryEvent event{kind, now_, from, to, std::string(label)};
  if (kind == Kind::kFault || kind == Kind::kNote) background_.push_back(event);
  if (filming()) camera_->Add(event);
}

double Narrator::Climax() const {
  if (focus_.seconds) return std::min(*focus_.seconds, now_);
  if (!testimony_.events.empty())
    return std::ranges::max(testimony_.events, {}, &StoryEvent::seconds).seconds;
  return ended_ ? now_ : cued_at_.value_or(now_);
}

FilmedStretch Narrator::StretchOfInterest() const {
  const auto climax = std::ranges::upper_bound(departures_, Climax());
  const auto end = std::ranges::next(climax, kFilmedTransmissions / 4, departures_.end());
  const auto begin = std::ranges::prev(end, kFilmedTransmissions, departures_.begin());
  return {begin == departures_.begin() ? 0 : *begin, end == departures_.end() ? now_ : *end};
}

Film Narrator::TakeFilm() {
  Film film = camera_ ? std::move(*camera_).Finish() : Film();
  for (StoryEvent& event : film.events)
    event.routine |= hidden_.contains(absl::StrCat("shard ", event.shard));
  return film;
}

std::vector<StoryEvent> Narrator::EventsOfTestimony() const {
  std::vector<StoryEvent> events = testimony_.events;
  const auto last = std::ranges::upper_bound(background_, Climax(), {}, &StoryEvent::seconds);
  events.insert(events.end(), std::ranges::prev(last, 2 * kSummaryRows, background_.begin()), last);
  std::ranges::sort(events, {},
                    [](const StoryEvent& event) { return std::tie(event.seconds, event.label); });
  return events;
}

std::vector<StoryEvent> Narrator::EventsOfPlay(const Film& film) const {
  std::vector<StoryEvent> events;
  // Retries and polls would fill the diagram. A message is shown once between two other events.
  std::set<std::tuple<std::string, std::string, std::string, uint64_t>> shown;
  for (const StoryEvent& event : film.events) {
    if (event.routine || event.kind == Kind::kSentence) continue;
    if (event.kind == Kind::kPaxos && hidden_.contains("paxos")) continue;
    if (!event.travels()) shown.clear();
    if (shown.emplace(event.from, event.to, event.label, event.shard).second)
      events.push_back(event);
  }
  return events;
}

std::vector<StoryEvent> Narrator::Events(const Film& film) const {
  if (has_testimony()) return EventsOfTestimony();
  if (is_play()) return EventsOfPlay(film);
  // The last events of each kind before the climax. The faults may be older than the film.
  const double climax = Climax();
  std::map<Kind, size_t> counts;
  std::vector<StoryEvent> events;
  const auto take = [&](const StoryEvent& event) {
    if (!event.routine && event.seconds <= climax && ++counts[event.kind] <= kSummaryRows)
      events.insert(events.begin(), event);
  };
  std::for_each(film.events.rbegin(), film.events.rend(), take);
  const double begin = film.events.empty() ? now_ : film.events.front().seconds;
  const auto older = std::ranges::lower_bound(background_, begin, {}, &StoryEvent::seconds);
  std::for_each(std::reverse_iterator(older), background_.rend(), take);
  // Then the first ones after it.
  const size_t rows = events.size() + 2 * kSummaryRows;
  for (const StoryEvent& event : film.events) {
    if (!event.routine && event.seconds > climax && events.size() < rows) events.push_back(event);
  }
  return events;
}

std::vector<std::string> Narrator::Sentences(const std::set<std::string>& without) const {
  if (!script_.empty()) return script_;
  if (has_testimony()) return testimony_.sentences;
  std::vector<std::string> sentences = {
      absl::StrFormat("The run has %d nodes and lasts %.3f s.", nodes_.size(), now_)};
  for (const std::string& name : without) {
    const RuleSwitch* const rule = FindSwitch(name);
    if (rule == nullptr) continue;
    absl::StrAppend(&sentences.back(), " Without ", name, ", the risk is that ", rule->lets_in,
                    ".");
  }
  if (cued_at_) {
    sentences.push_back(absl::StrFormat(
        "At %.4f s its trace has \"%s\". The diagram shows that moment.", *cued_at_, focus_.cue));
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

bool ReachesCue(const Scenario& scenario, uint64_t seed, const ClusterShape& shape,
                const std::string& cue) {
  Narrator narrator({.cue = cue}, {});
  RunSeed(scenario, seed, {}, &narrator, shape);
  return narrator.cued();
}

Story TellStory(const Scenario& scenario, uint64_t seed, const std::set<std::string>& without,
                const ClusterShape& shape, const Focus& focus) {
  Narrator narrator(focus, {});
  const SeedResult result = RunSeed(scenario, seed, without, &narrator, shape);
  Story story{.title = absl::StrCat(scenario.name, ", seed ", seed,
                                    without.empty() ? ", with all rules" : ", without ",
                                    absl::StrJoin(without, " and ")),
              .sentences = narrator.Sentences(without),
              .events = {},
              .violated = !result.violation.ok(),
              .film = narrator.TakeFilm(),
              .hash = result.hash};
  if (!narrator.is_play()) {
    Narrator second(focus, narrator.StretchOfInterest());
    story.hash = RunSeed(scenario, seed, without, &second, shape).hash;
    story.film = second.TakeFilm();
  }
  story.events = narrator.Events(story.film);
  absl::string_view verdict = story.violated ? result.violation.message() : "Every guarantee held.";
  // The testimony replaces the checker's report, which follows the first line.
  if (narrator.has_testimony()) verdict = verdict.substr(0, verdict.find('\n'));
  story.sentences.push_back(WithShortTimestamps(std::string(verdict)));
  return story;
}

}  // namespace simulation
