// Draws a story as a picture. Time runs downwards, so an arrow slopes with its delay.
#include <algorithm>
#include <cmath>
#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "simulation/protocol/story/layout.h"

namespace simulation {
namespace {

constexpr int kLanePixels = 96;
constexpr int kRowPixels = 20;
constexpr int kFirstLanePixels = 140;
constexpr int kSlotPixels = 180;
constexpr int kLetterPixels = 8;

constexpr char kStoryStyle[] = R"(<style>
text, circle { fill: currentColor }
path { fill: none; stroke: currentColor; stroke-width: 1.5 }
.title { font-size: 20px; font-weight: bold }
.lane { font-weight: bold; text-anchor: middle }
.label { font-size: 13px; font-weight: bold }
.small { font-size: 12px; color: #66727f }
.lease { color: #f3cf8b; stroke-width: 11 }
.violation { color: #c53434; font-weight: bold }
</style><rect width='100%' height='100%' fill='white'/>
)";

std::string SvgText(int x, int y, const char* style, std::string text) {
  // A violation may quote a key with arbitrary bytes, which XML forbids.
  std::ranges::replace_if(text, [](unsigned char c) { return !absl::ascii_isprint(c); }, '?');
  return absl::StrFormat("<text x='%d' y='%d' class='%s'>%s</text>\n", x, y, style,
                         absl::StrReplaceAll(text, {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}}));
}

int LaneX(int index) { return kFirstLanePixels + index * kLanePixels; }

// Gives each event a row. A pause adds space that grows with the logarithm of its length.
class TimeAxis {
 public:
  TimeAxis(const std::vector<StoryEvent>& events, int top) : top_(top), bottom_(top) {
    std::map<double, int> rows;
    for (const StoryEvent& event : events) {
      ++rows[event.seconds];
      if (event.arrives) rows.try_emplace(*event.arrives);
    }
    double before = rows.empty() ? 0 : rows.begin()->first;
    for (const auto& [seconds, count] : rows) {
      bottom_ += static_cast<int>(10 * std::log10(1 + (seconds - before) * 1000));
      heights_[seconds] = bottom_;
      for (int i = 0; i < count; ++i, bottom_ += kRowPixels) rows_.push_back(bottom_);
      before = seconds;
    }
  }

  int row(size_t event) const { return rows_[event]; }
  int bottom() const { return bottom_; }
  // A moment between two events lies just above the later one.
  int At(double seconds) const {
    const auto next = heights_.lower_bound(seconds);
    if (next == heights_.end()) return bottom_;
    return std::max(top_, next->second - (next->first == seconds ? 0 : kRowPixels / 2));
  }

 private:
  int top_;
  int bottom_;
  std::map<double, int> heights_;
  std::vector<int> rows_;
};

std::string SvgArrow(const StoryEvent& event, const StoryLanes& lanes, const TimeAxis& axis,
                     int y) {
  const int from = LaneX(lanes.at(event.from));
  const int to = LaneX(lanes.at(event.to));
  std::string dot = absl::StrFormat("<circle cx='%d' cy='%d' r='3.5'/>", from, y);
  if (from == to) return dot;
  if (event.lost) {
    return absl::StrFormat("%s<path class='lost' d='M%d %dL%d %dm-4 -4l8 8m0 -8l-8 8'/>", dot, from,
                           y, to + (from < to ? -30 : 30), y + 10);
  }
  const int end = event.arrives ? std::max(y, axis.At(*event.arrives)) : y;
  return absl::StrFormat(
      "%s<path class='arrow' d='M%d %dL%d %d'/>"
      "<path d='M-9 -4L0 0L-9 4' transform='translate(%d %d) rotate(%.0f)'/>",
      dot, from, y, to, end, to, end, std::atan2(end - y, to - from) * 180 / M_PI);
}

// Marks each lane while its node counts a lease of a shard in the diagram.
std::string SvgLeases(const Story& story, const StoryLanes& lanes, const TimeAxis& axis) {
  std::string bars;
  std::map<std::pair<uint32_t, uint64_t>, double> next_change;
  for (size_t i = story.film.replicas.size(); i-- > 0;) {
    const Seen<ReplicaSight>& seen = story.film.replicas[i];
    double& next = next_change.try_emplace({seen.node, seen.shard}, HUGE_VAL).first->second;
    const int end = axis.At(std::min(std::exchange(next, seen.seconds), seen.sight.lease_end));
    const auto lane = lanes.find(absl::StrCat("node ", seen.node));
    if (lane == lanes.end() || end <= axis.At(seen.seconds)) continue;
    if (std::ranges::count(story.events, seen.shard, &StoryEvent::shard) == 0) continue;
    absl::StrAppendFormat(&bars, "<path class='lease' d='M%d %dV%d'/>", LaneX(lane->second),
                          axis.At(seen.seconds), end);
  }
  return bars;
}

std::string SvgLog(const LogTable& table, int* y) {
  const auto left = [](size_t column) { return 140 + static_cast<int>(column) * kSlotPixels; };
  std::string svg = SvgText(32, *y += 36, "label", absl::StrCat("shard ", table.shard));
  for (size_t i = 0; i < table.slots.size(); ++i)
    svg += SvgText(left(i), *y, "small", absl::StrCat("slot ", table.slots[i]));
  for (const auto& [node, log] : table.nodes) {
    svg += SvgText(32, *y + 32, "", absl::StrCat("node ", node));
    for (size_t i = 0; i < table.slots.size(); ++i) {
      if (!log.contains(table.slots[i])) continue;
      const SlotSight& slot = log.at(table.slots[i]);
      absl::StrAppendFormat(
          &svg, "<rect x='%d' y='%d' width='%d' height='38' rx='5' stroke='#3f5fc4' %s/>%s%s",
          left(i), *y + 8, kSlotPixels - 8,
          slot.chosen ? "fill='#e3e9fb'" : "fill='none' stroke-dasharray='4'",
          SvgText(left(i) + 8, *y + 24, "label", slot.value.substr(0, 24)),
          SvgText(left(i) + 8, *y + 40, "small",
                  absl::StrFormat("ballot %s, at %.4f", slot.ballot, slot.timestamp)));
    }
    *y += 44;
  }
  return svg;
}

}  // namespace

std::string DrawStoryAsSvg(const Story& story) {
  static constexpr const char* kColours[] = {"#4c5866", "#0d7a6e", "#3f5fc4", "#c53434", "#8455cf"};
  std::string body = SvgText(32, 44, "title", story.title);
  int y = 80;
  for (size_t i = 0; i < story.sentences.size(); ++i) {
    const char* const style = story.violated && i + 1 == story.sentences.size() ? "violation" : "";
    body += SvgText(32, y, style, absl::StrCat(i + 1, "."));
    for (const std::string& line : WrapSentence(story.sentences[i])) {
      body += SvgText(56, y, style, line);
      y += 24;
    }
  }
  y += kRowPixels;
  const StoryLanes lanes = LanesOf(story);
  const TimeAxis axis(story.events, y + 28);
  body += SvgLeases(story, lanes, axis);
  for (const auto& [name, index] : lanes) {
    absl::StrAppendFormat(&body, "<path color='#ccd3da' d='M%d %dV%d'/>%s", LaneX(index), y + 10,
                          axis.bottom(), SvgText(LaneX(index), y, "lane", name));
  }
  int width = 900;
  const int labels = LaneX(static_cast<int>(lanes.size())) - kLanePixels / 2;
  for (size_t i = 0; i < story.events.size(); ++i) {
    const StoryEvent& event = story.events[i];
    const std::string detail = DetailOf(story, event);
    const int details =
        labels + std::max(12, static_cast<int>(event.label.size()) + 2) * kLetterPixels;
    width = std::max(width, details + static_cast<int>(detail.size()) * (kLetterPixels - 1) + 24);
    y = axis.row(i);
    absl::StrAppendFormat(
        &body, "<g color='%s'>%s%s%s%s</g>", kColours[static_cast<size_t>(event.kind)],
        SvgArrow(event, lanes, axis, y), SvgText(labels, y + 4, "label", event.label),
        SvgText(details, y + 4, "small", detail),
        SvgText(32, y + 4, "small", absl::StrFormat("%.4f s", event.seconds)));
  }
  y = axis.bottom();
  for (const LogTable& table : LogsOf(story)) body += SvgLog(table, &y);
  body += SvgText(32, y += 36, "small",
                  "An amber bar is a lease. A message that ends in a cross has not arrived. A "
                  "dashed entry is accepted, and not known to be chosen.");
  return absl::StrFormat(
      "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %d %d' color='#1c242c' "
      "font-family='Helvetica, Arial, sans-serif' font-size='15'>\n%s%s</svg>\n",
      width, y + 24, kStoryStyle, body);
}

}  // namespace simulation
