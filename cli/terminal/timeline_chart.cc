#include "cli/terminal/timeline_chart.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"

namespace cli {
namespace {

constexpr int kScaleMin = 20;

// One line of the chart.
struct TimelineLane {
  const TimelineBar* first;
  double lasted_ms = 0;
  std::vector<std::string> cells = {};
};

std::string PlaceOf(const TimelineBar& bar) {
  return bar.crossed.empty() ? bar.place : absl::StrCat(bar.place, " [", bar.crossed, "]");
}

TimelineLane* LaneOf(const TimelineBar& bar, std::vector<TimelineLane>* lanes) {
  for (TimelineLane& lane : *lanes) {
    if (lane.first->step == bar.step && PlaceOf(*lane.first) == PlaceOf(bar)) return &lane;
  }
  return &lanes->emplace_back(TimelineLane{.first = &bar});
}

// Fills the cells from `begin` to `end`, and at least one.
void FillLane(int begin, int end, const char* full, TimelineLane* lane) {
  end = std::max(end, begin + 1);
  if (std::ssize(lane->cells) < end) lane->cells.resize(end, " ");
  std::fill(lane->cells.begin() + begin, lane->cells.begin() + end, full);
}

}  // namespace

bool ClientDominates(const std::vector<TimelineBar>& bars) {
  double total = 0;
  double client = 0;
  for (const TimelineBar& bar : bars) {
    total = std::max(total, bar.began_ms + bar.lasted_ms);
    if (bar.client) client += bar.lasted_ms;
  }
  return client > total / 2;
}

std::vector<std::string> DrawTimeline(const std::vector<TimelineBar>& bars, int width) {
  double total = 0;
  double client = 0;
  int name_width = 5;
  int place_width = 0;
  for (const TimelineBar& bar : bars) {
    total = std::max(total, bar.began_ms + bar.lasted_ms);
    if (bar.client) client += bar.lasted_ms;
    name_width = std::max(name_width, static_cast<int>(bar.step.size()));
    place_width = std::max(place_width, static_cast<int>(PlaceOf(bar).size()));
  }
  const auto label = [&](const std::string& step, const std::string& place, double ms) {
    return absl::StrFormat("%-*s  %-*s %8.3f ms ", name_width, step, place_width, place, ms);
  };
  const bool leaves_out = ClientDominates(bars);
  const double drawn_ms = leaves_out ? total - client : total;
  const int scale =
      std::max<int>(kScaleMin, width - static_cast<int>(label("", "", total).size()) - 1);
  const auto cell = [&](double ms) {
    return drawn_ms <= 0 ? 0 : static_cast<int>(std::lround(ms / drawn_ms * scale));
  };
  std::vector<TimelineLane> lanes;
  double left_out = 0;
  for (const TimelineBar& bar : bars) {
    TimelineLane* const lane = LaneOf(bar, &lanes);
    lane->lasted_ms += bar.lasted_ms;
    if (leaves_out && bar.client) {
      left_out += bar.lasted_ms;
      lane->cells = {"(the client's own time)"};
      continue;
    }
    if (bar.lasted_ms <= 0) continue;
    const double began = bar.began_ms - left_out;
    FillLane(std::clamp(cell(began), 0, scale - 1), std::min(cell(began + bar.lasted_ms), scale),
             bar.beside ? "░" : "█", lane);
  }
  std::vector<std::string> lines;
  lines.reserve(lanes.size());
  for (const TimelineLane& lane : lanes) {
    if (lane.first->step.empty()) continue;
    lines.push_back(label(lane.first->step, PlaceOf(*lane.first), lane.lasted_ms) +
                    absl::StrJoin(lane.cells, ""));
  }
  lines.push_back(label("total", "", drawn_ms) + (leaves_out ? "(without the client's time)" : ""));
  lines.emplace_back();
  lines.emplace_back("█ adds to the total   ░ runs at the same time as other steps");
  if (std::ranges::any_of(bars, [](const TimelineBar& bar) { return !bar.crossed.empty(); }))
    lines.back() += "   [ ] crossed regions";
  for (const TimelineBar& bar : bars) {
    if (!bar.detail.empty()) lines.push_back(absl::StrCat(bar.step, ": ", bar.detail));
  }
  return lines;
}

}  // namespace cli
