#include "simulation/nodes/application/episode.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "sql/engine/types/error.h"

namespace simulation {

using runtime::MonotonicTime;

namespace {

double SecondsAt(MonotonicTime time) { return static_cast<double>(time.nanoseconds()) / 1e9; }
std::string ClientLane(const ScriptRun& run) { return absl::StrCat("client ", run.client); }

// Tells which transaction broke an invariant, and what ran beside it.
class BreachTeller {
 public:
  BreachTeller(const Application& application, const Episode& episode, const Breach& breach,
               runtime::Timestamp epoch)
      : application_(application), episode_(episode), breach_(breach), epoch_(epoch) {}

  Story Tell() {
    const auto culprit = std::ranges::find_if(episode_.runs, [this](const ScriptRun& run) {
      return std::ranges::count(run.requests, std::optional(breach_.broken),
                                &ScriptRun::Request::commit) > 0;
    });
    if (culprit != episode_.runs.end()) {
      TellCulprit(*culprit);
    } else {
      TellSuspects();
    }
    TellFault();
    story_.sentences.push_back(DescribeBreach(breach_));
    story_.violated = true;
    std::multimap<double, StoryEvent> by_time;
    for (StoryEvent& event : std::exchange(story_.events, {}))
      by_time.emplace(event.seconds, event);
    for (auto& [seconds, event] : by_time) story_.events.push_back(std::move(event));
    return std::move(story_);
  }

 private:
  MonotonicTime When(runtime::Timestamp timestamp) const {
    return MonotonicTime() + (timestamp - epoch_);
  }

  void TellCulprit(const ScriptRun& culprit) {
    Show(culprit);
    std::vector<const ScriptRun*> rivals;
    for (const ScriptRun& run : episode_.runs) {
      const auto commits_meanwhile = [&](const ScriptRun::Request& request) {
        return request.commit && When(*request.commit) > culprit.began &&
               *request.commit < breach_.broken;
      };
      if (&run != &culprit && std::ranges::any_of(run.requests, commits_meanwhile))
        rivals.push_back(&run);
    }
    if (!rivals.empty()) {
      Show(*std::ranges::max(rivals, {},
                             [&](const ScriptRun* run) { return Likeness(culprit, *run); }));
      story_.sentences.back() += " It commits in the meantime.";
    }
    if (rivals.size() > 1) {
      absl::StrAppend(&story_.sentences.back(), " Of the ", rivals.size(),
                      " scripts that do, it has the most values in common with the first.");
    }
    const double seconds = SecondsAt(When(breach_.broken));
    story_.sentences.push_back(
        absl::StrFormat("The invariants hold until %s commits, with the timestamp %.4f s.",
                        ClientLane(culprit), seconds));
    Add(StoryEvent::Kind::kFault, When(breach_.broken), ClientLane(culprit), ClientLane(culprit),
        "this commit breaks the invariant");
  }

  // A shared value counts the more, the fewer runs have it.
  double Likeness(const ScriptRun& culprit, const ScriptRun& rival) const {
    double likeness = 0;
    for (const auto& variable : culprit.variables) {
      const auto has = [&](const ScriptRun& run) {
        return std::ranges::count(run.variables, variable) > 0;
      };
      if (has(rival))
        likeness += 1 / static_cast<double>(std::ranges::count_if(episode_.runs, has));
    }
    return likeness;
  }

  void TellSuspects() {
    story_.sentences.push_back(
        absl::StrFormat("The invariants hold at %.4f s, but not at %.4f s. No client has learned "
                        "of a commit between these times.",
                        SecondsAt(When(breach_.held)), SecondsAt(When(breach_.broken))));
    for (const ScriptRun& run : episode_.runs) {
      const auto in_doubt = [this](const ScriptRun::Request& request) {
        return request.sent <= When(breach_.broken) && request.answered >= When(breach_.held);
      };
      if (std::ranges::any_of(run.requests, in_doubt)) Show(run);
    }
  }

  void TellFault() {
    if (episode_.fault == kNoFault || episode_.struck > When(breach_.broken)) {
      story_.sentences.emplace_back("No fault is in force.");
      return;
    }
    const std::string lane = absl::StrCat("node ", episode_.victim.value());
    story_.sentences.push_back(absl::StrFormat("The fault '%s' strikes %s from %.4f s to %.4f s.",
                                               episode_.fault, lane, SecondsAt(episode_.struck),
                                               SecondsAt(episode_.healed)));
    Add(StoryEvent::Kind::kFault, episode_.struck, lane, lane, episode_.fault);
  }

  void Show(const ScriptRun& run) {
    std::string sentence =
        absl::StrCat("Client ", run.client, " runs ", application_.scripts[run.script].name);
    for (const char* joint = " with "; const auto& [name, value] : run.variables) {
      absl::StrAppend(&sentence, std::exchange(joint, ", "), name, " = ",
                      OneLine(workload::script::ToText(value), 40));
    }
    if (run.retries > 0) absl::StrAppend(&sentence, ", in ", run.retries + 1, " tries");
    story_.sentences.push_back(sentence + ".");
    for (const ScriptRun::Request& request : run.requests) {
      const std::string node = absl::StrCat("node ", request.node.value());
      Add(StoryEvent::Kind::kClient, request.sent, ClientLane(run), node, request.text);
      const bool unheard = request.commit && !request.status.ok();
      Add(StoryEvent::Kind::kClient, request.answered, node, ClientLane(run),
          (unheard ? "it has committed, but " : "") + request.answer);
    }
  }

  void Add(StoryEvent::Kind kind, MonotonicTime time, const std::string& from,
           const std::string& to, const std::string& label) {
    story_.events.push_back({.kind = kind,
                             .seconds = SecondsAt(time),
                             .from = from,
                             .to = to,
                             .label = OneLine(label, 80)});
  }

  const Application& application_;
  const Episode& episode_;
  const Breach& breach_;
  const runtime::Timestamp epoch_;
  Story story_;
};

}  // namespace

Outage OutageOf(const Episode& episode) {
  Outage outage{
      .fault = episode.fault,
      .victim = episode.fault == kNoFault ? "" : absl::StrCat("node ", episode.victim.value()),
      .lasted = episode.healed - episode.struck};
  // A client waits from the start of a script until one ends that no fault has cut short.
  std::map<int, MonotonicTime> waits_since;
  std::set<int> clients;
  std::multimap<MonotonicTime, int> changes;  // +1 where a wait begins, and -1 where it ends.
  const auto add_wait = [&](MonotonicTime since, MonotonicTime until) {
    outage.of_one = std::max(outage.of_one, until - since);
    changes.insert({{since, 1}, {until, -1}});
  };
  for (const ScriptRun& run : episode.runs) {
    clients.insert(run.client);
    waits_since.try_emplace(run.client, run.began);
    if (IsCausedByFault(run.status)) {
      ++outage.abandoned;
    } else {
      add_wait(waits_since.extract(run.client).mapped(), run.ended);
    }
  }
  for (const auto& [client, since] : waits_since) add_wait(since, episode.runs.back().ended);
  MonotonicTime before;
  for (int waiting = 0; const auto& [time, change] : changes) {
    if (waiting == std::ssize(clients)) outage.of_all = std::max(outage.of_all, time - before);
    waiting += change;
    before = time;
  }
  return outage;
}

void AddEpisode(const Episode& episode, ApplicationFigures* figures) {
  const auto add = [&episode](ApplicationFigures::Timings& timings, bool ok,
                              runtime::Duration took) {
    if (ok) (episode.fault == kNoFault ? timings.calm : timings.under_faults).push_back(took);
    if (!ok) ++timings.errors;
  };
  for (const ScriptRun& run : episode.runs) {
    ApplicationFigures::OfScript& of_script = figures->scripts[run.script];
    add(of_script.whole, run.status.ok(), run.ended - run.began);
    of_script.retries += run.retries;
    for (const ScriptRun::Request& request : run.requests) {
      add(of_script.commands[request.command], request.status.ok(),
          request.answered - request.sent);
      if (request.status.ok()) continue;
      const sql::ErrorReport report = sql::ReportOf(request.status);
      ApplicationFigures::Error& error = figures->errors[report.sqlstate];
      if (error.count++ == 0) error.example = report.message;
    }
  }
}

std::string DescribeBreach(const Breach& breach) {
  const UserStatement& invariant = *breach.invariant;
  return absl::StrCat("The invariant \"",
                      OneLine(invariant.comment.empty() ? invariant.text : invariant.comment, 120),
                      "\" (", invariant.place, ") is broken: ", breach.evidence);
}

Story TellBreach(const Application& application, const Episode& episode, const Breach& breach,
                 runtime::Timestamp epoch) {
  return BreachTeller(application, episode, breach, epoch).Tell();
}

}  // namespace simulation
