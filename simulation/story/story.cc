#include "simulation/story/story.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace simulation {
namespace {

constexpr size_t kSentenceColumns = 90;
constexpr int kLaneColumns = 9;
constexpr int kLanePixels = 170;
constexpr int kRowPixels = 30;
constexpr int kFirstLanePixels = 190;

// Puts the clients first, and then the nodes by number.
struct LaneOrder {
  static auto Key(const std::string& lane) {
    return std::pair(lane.starts_with("node") ? lane.size() : 0, lane);
  }
  bool operator()(const std::string& a, const std::string& b) const { return Key(a) < Key(b); }
};
using StoryLanes = std::map<std::string, int, LaneOrder>;  // The index of each lane.

StoryLanes LanesOf(const Story& story) {
  StoryLanes lanes;
  for (const StoryEvent& event : story.events) lanes[event.from] = lanes[event.to] = 0;
  for (int next = 0; auto& [name, index] : lanes) index = next++;
  return lanes;
}

std::vector<std::string> WrapSentence(const std::string& sentence) {
  std::vector<std::string> lines;
  for (absl::string_view rest : absl::StrSplit(sentence, '\n', absl::SkipEmpty())) {
    while (rest.size() > kSentenceColumns) {
      const size_t blank = rest.rfind(' ', kSentenceColumns);
      if (blank == absl::string_view::npos) break;
      lines.emplace_back(rest.substr(0, blank));
      rest.remove_prefix(blank + 1);
    }
    lines.emplace_back(rest);
  }
  return lines;
}

std::string TextRow(const StoryEvent& event, const StoryLanes& lanes) {
  const int from = lanes.at(event.from) * kLaneColumns;
  const int to = lanes.at(event.to) * kLaneColumns;
  const auto cell = [&](int x) {
    if (x == from) return event.kind == StoryEvent::Kind::kFault ? "×" : "●";
    if (x == to) return from < to ? "▶" : "◀";
    if (x > std::min(from, to) && x < std::max(from, to))
      return event.kind == StoryEvent::Kind::kClient ? "━" : "─";
    return x % kLaneColumns == 0 ? "│" : " ";
  };
  std::string row = absl::StrFormat("%10.4f s   ", event.seconds);
  for (int x = 0; x <= (std::ssize(lanes) - 1) * kLaneColumns; ++x) row += cell(x);
  return absl::StrCat(row, "  ", event.label, "\n");
}

std::string SvgText(int x, int y, const char* style, std::string text) {
  // A violation may quote a key with arbitrary bytes, which XML forbids.
  std::ranges::replace_if(text, [](unsigned char c) { return !absl::ascii_isprint(c); }, '?');
  return absl::StrFormat("<text x='%d' y='%d' class='%s'>%s</text>\n", x, y, style,
                         absl::StrReplaceAll(text, {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}}));
}

std::string SvgRow(const StoryEvent& event, const StoryLanes& lanes, int y) {
  static constexpr const char* kColours[] = {"#66727f", "#0d7a6e", "#3f5fc4", "#c53434"};
  const int from = kFirstLanePixels + lanes.at(event.from) * kLanePixels;
  const int to = kFirstLanePixels + lanes.at(event.to) * kLanePixels;
  std::string row = absl::StrFormat("<g color='%s'><circle cx='%d' cy='%d' r='4'/>",
                                    kColours[static_cast<size_t>(event.kind)], from, y);
  if (from != to) {
    const int back = from < to ? -8 : 8;
    absl::StrAppendFormat(&row, "<path d='M%d %dH%dm%d -4l%d 4l%d 4'/>", from, y, to, back, -back,
                          back);
  }
  return absl::StrCat(
      row, SvgText(std::min(from, to) + 12, from == to ? y + 4 : y - 6, "label", event.label),
      "</g>", SvgText(32, y + 4, "time", absl::StrFormat("%.4f s", event.seconds)));
}

constexpr char kStoryStyle[] = R"(<style>
text, circle { fill: currentColor }
path { fill: none; stroke: currentColor; stroke-width: 1.5 }
.title { font-size: 20px; font-weight: bold }
.lane { font-weight: bold; text-anchor: middle }
.label { font-size: 13px; stroke: white; stroke-width: 4; paint-order: stroke }
.time { font-size: 12px; color: #66727f }
.violation { color: #c53434; font-weight: bold }
</style><rect width='100%' height='100%' fill='white'/>
)";

}  // namespace

std::string DrawStoryAsText(const Story& story) {
  std::string text = story.title + "\n\n";
  for (int number = 0; const std::string& sentence : story.sentences) {
    std::string margin = absl::StrFormat("%3d. ", ++number);
    for (const std::string& line : WrapSentence(sentence)) {
      absl::StrAppend(&text, margin, line, "\n");
      margin.assign(margin.size(), ' ');
    }
  }
  const StoryLanes lanes = LanesOf(story);
  text += "\n             ";
  for (const auto& [name, index] : lanes) absl::StrAppendFormat(&text, "%-*s", kLaneColumns, name);
  absl::StripTrailingAsciiWhitespace(&text);
  text += "\n";
  for (const StoryEvent& event : story.events) text += TextRow(event, lanes);
  return text;
}

std::string DrawStoryAsSvg(const Story& story) {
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
  const int bottom = y + (static_cast<int>(story.events.size()) + 1) * kRowPixels;
  for (const auto& [name, index] : lanes) {
    const int x = kFirstLanePixels + index * kLanePixels;
    absl::StrAppendFormat(&body, "<path color='#dde2e7' d='M%d %dV%d'/>%s", x, y + 10, bottom,
                          SvgText(x, y, "lane", name));
  }
  for (const StoryEvent& event : story.events) {
    y += kRowPixels;
    body += SvgRow(event, lanes, y + 10);
  }
  const int width =
      kFirstLanePixels + std::max(5, static_cast<int>(lanes.size())) * kLanePixels + 80;
  return absl::StrFormat(
      "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %d %d' color='#1c242c' "
      "font-family='Helvetica, Arial, sans-serif' font-size='15'>\n%s%s</svg>\n",
      width, bottom + 24, kStoryStyle, body);
}

}  // namespace simulation
