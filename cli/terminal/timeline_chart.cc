#include "cli/terminal/timeline_chart.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace cli {
namespace {

constexpr int kScaleMin = 20;

// Draws a bar from `begin` to `end`, at least one cell wide.
std::string DrawBar(int begin, int end, const char* full) {
  std::string bar(static_cast<size_t>(begin), ' ');
  for (int i = begin; i < std::max(end, begin + 1); ++i) bar += full;
  return bar;
}

}  // namespace

std::vector<std::string> DrawTimeline(const std::vector<TimelineBar>& bars, int width) {
  double total = 0;
  double client = 0;
  size_t name_width = 5;
  for (const TimelineBar& bar : bars) {
    total = std::max(total, bar.began_ms + bar.lasted_ms);
    if (bar.client) client += bar.lasted_ms;
    name_width = std::max(name_width, bar.step.size());
  }
  const bool leaves_out = client > total / 2;
  const double drawn_ms = leaves_out ? total - client : total;
  const int scale = std::max(kScaleMin, width - static_cast<int>(name_width) - 38);
  const auto place = [&](double ms) {
    return drawn_ms <= 0 ? 0 : static_cast<int>(std::lround(ms / drawn_ms * scale));
  };
  std::vector<std::string> lines;
  double left_out = 0;
  for (const TimelineBar& bar : bars) {
    std::string line =
        absl::StrFormat("%-*s %8.3f ms", static_cast<int>(name_width), bar.step, bar.lasted_ms);
    if (leaves_out && bar.client) {
      left_out += bar.lasted_ms;
      lines.push_back(line + "  (the client's own time)");
      continue;
    }
    const double began = bar.began_ms - left_out;
    const int begin = std::clamp(place(began), 0, scale - 1);
    const int end = std::min(place(began + bar.lasted_ms), scale);
    absl::StrAppend(&line, " ", DrawBar(begin, end, bar.beside ? "░" : "█"));
    if (!bar.detail.empty()) {
      const int drawn = std::max(end, begin + 1);
      absl::StrAppend(&line, std::string(static_cast<size_t>(std::max(0, scale - drawn)), ' '),
                      "  ", bar.detail);
    }
    lines.push_back(std::move(line));
  }
  lines.push_back(absl::StrFormat("%-*s %8.3f ms", static_cast<int>(name_width),
                                  leaves_out ? "rest" : "total", drawn_ms));
  return lines;
}

}  // namespace cli
