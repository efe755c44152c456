#include "cli/terminal/timeline_summary.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <set>

#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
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

// Returns an index of kMainSteps.
size_t MainStepOf(const std::string& step) {
  if (step == "prepare" || step == "participant prepare") return 1;
  if (step == "replication" || step == "leader's disk") return 2;
  if (step == "commit wait" || step == kWholeWaitStep) return 3;
  return step == "apply" || step == "messages" ? 4 : 0;
}

double TimeOfStep(const std::vector<TimelineBar>& bars, const char* step) {
  double sum = 0;
  for (const TimelineBar& bar : bars) sum += bar.step == step ? bar.lasted_ms : 0;
  return sum;
}

std::string TimeInUtc(const char* format, int64_t nanoseconds) {
  return absl::FormatTime(format, absl::FromUnixNanos(nanoseconds), absl::UTCTimeZone());
}

}  // namespace

std::vector<TimelineBar> SummarizeTimeline(const std::vector<TimelineBar>& bars) {
  std::array<std::set<std::string>, kMainSteps.size()> crossed;
  for (const TimelineBar& bar : bars) {
    if (!bar.crossed.empty()) crossed[MainStepOf(bar.step)].insert(bar.crossed);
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
    TimelineBar part = summary[MainStepOf(bar.step)];
    if (bar.client && leaves_out_client) part = {.step = "", .client = true};
    part.began_ms = bar.began_ms;
    part.lasted_ms = bar.beside ? std::max(0.0, bar.lasted_ms - exposed) : bar.lasted_ms;
    part.beside = bar.beside;
    summary.push_back(part);
  }
  return summary;
}

std::string DescribeCommitTimes(const std::vector<TimelineBar>& bars,
                                runtime::Timestamp committed) {
  if (std::ranges::find(bars, "replication", &TimelineBar::step) == bars.end()) return "";
  const int64_t stamp = committed.nanoseconds();
  // Commit wait lasts until the interval's start has passed the timestamp. So its whole length is
  // the distance between the two.
  const double wait_ms = TimeOfStep(bars, kWholeWaitStep);
  std::string text =
      absl::StrFormat("commit timestamp   %s UTC\n", TimeInUtc("%Y-%m-%d %H:%M:%E6S", stamp));
  if (wait_ms <= 0) return text;
  absl::StrAppendFormat(&text, "TrueTime interval  [%s, %s] when the leader chose it\n",
                        TimeInUtc("%H:%M:%E6S", stamp - std::llround(wait_ms * 1e6)),
                        TimeInUtc("%H:%M:%E6S", stamp));
  return text;
}

}  // namespace cli
