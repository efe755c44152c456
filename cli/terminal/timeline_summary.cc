#include "cli/terminal/timeline_summary.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"

namespace cli {
namespace {

constexpr char kWholeWaitStep[] = "whole commit wait";

struct MainStep {
  const char* name;
  const char* meaning;
};
constexpr std::array<MainStep, 5> kMainSteps = {{{"execute", "read and lock rows"},
                                                 {"prepare", "other shards vote"},
                                                 {"replication", "Paxos logs the commit"},
                                                 {"commit wait", "its timestamp passes"},
                                                 {"reply", "apply, and answer"}}};

constexpr size_t kVoteStep = 1;

// Returns an index of kMainSteps.
size_t MainStepOf(const std::string& step, bool has_votes) {
  if (has_votes && (step == "prepare" || step == "participant prepare")) return kVoteStep;
  if (step == "replication" || step == "leader's disk") return 2;
  if (step == "commit wait" || step == kWholeWaitStep) return 3;
  return step == "apply" || step == "messages" ? 4 : 0;
}

double TimeOfStep(const std::vector<TimelineBar>& bars, const char* step) {
  double sum = 0;
  for (const TimelineBar& bar : bars) sum += bar.step == step ? bar.lasted_ms : 0;
  return sum;
}

bool HasStep(const std::vector<TimelineBar>& bars, const char* step) {
  return std::ranges::find(bars, step, &TimelineBar::step) != bars.end();
}

std::string StampLine(const std::string& shard, const std::string& clock,
                      const std::string& prepared) {
  std::string line = absl::StrFormat("%-18s %-34s  %s", shard, clock, prepared);
  absl::StripTrailingAsciiWhitespace(&line);
  return line + "\n";
}

}  // namespace

std::vector<TimelineBar> SummarizeTimeline(const std::vector<TimelineBar>& bars) {
  const bool has_votes = HasStep(bars, "participant prepare");
  std::array<std::set<std::string>, kMainSteps.size()> crossed;
  for (const TimelineBar& bar : bars) {
    if (!bar.crossed.empty()) crossed[MainStepOf(bar.step, has_votes)].insert(bar.crossed);
  }
  // These bars have no length. They give each step a line, in this order.
  std::vector<TimelineBar> summary;
  summary.reserve(kMainSteps.size() + bars.size());
  for (size_t i = 0; i < kMainSteps.size(); ++i) {
    summary.push_back({.step = kMainSteps[i].name,
                       .place = kMainSteps[i].meaning,
                       .crossed = absl::StrJoin(crossed[i], "; ")});
  }
  const bool leaves_out_client = ClientDominates(bars);
  const double exposed = TimeOfStep(bars, "commit wait");
  for (const TimelineBar& bar : bars) {
    if (bar.beside && bar.step != kWholeWaitStep) continue;
    TimelineBar part = summary[MainStepOf(bar.step, has_votes)];
    if (bar.client && leaves_out_client) part = {.step = "", .client = true};
    part.began_ms = bar.began_ms;
    part.lasted_ms = bar.beside ? std::max(0.0, bar.lasted_ms - exposed) : bar.lasted_ms;
    part.beside = bar.beside;
    summary.push_back(part);
  }
  if (!has_votes) summary.erase(summary.begin() + kVoteStep);
  return summary;
}

std::string TakeCommitTimes(std::vector<TimelineBar>* bars,
                            std::optional<runtime::Timestamp> committed) {
  std::vector<std::string> lines;
  for (TimelineBar& bar : *bars) {
    absl::string_view detail = bar.detail;
    if (!absl::ConsumePrefix(&detail, "TrueTime ")) continue;
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(detail, ", prepare timestamp ");
    lines.push_back(StampLine(bar.place, parts.first, parts.second));
    bar.detail.clear();
  }
  const bool two_phases = lines.size() > 1;
  std::string text;
  if (!lines.empty())
    text = StampLine("", "TrueTime interval of its leader", two_phases ? "prepare timestamp" : "");
  text += absl::StrJoin(lines, "");
  if (committed && HasStep(*bars, "replication")) {
    absl::StrAppendFormat(
        &text, "commit timestamp   %s UTC%s\n",
        absl::FormatTime("%Y-%m-%d %H:%M:%E6S", absl::FromUnixNanos(committed->nanoseconds()),
                         absl::UTCTimeZone()),
        two_phases ? ", the maximum" : "");
  }
  return text;
}

}  // namespace cli
