// Draws a story for a terminal. A row cannot slope, so a slow message gets two: sent, and arrived.
#include <algorithm>
#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "simulation/protocol/story/layout.h"

namespace simulation {
namespace {

constexpr int kLaneColumns = 9;
constexpr double kSlowSeconds = 0.05;

enum class ArrowPart : uint8_t { kWhole, kLost, kDeparture, kArrival };

std::string TextRow(const StoryEvent& event, const StoryLanes& lanes, ArrowPart part,
                    const std::string& detail) {
  int from = lanes.at(event.from) * kLaneColumns;
  int to = lanes.at(event.to) * kLaneColumns;
  const bool right = from < to;
  const int bend = to + (right ? -kLaneColumns : kLaneColumns) / 2;
  const char* tail = event.kind == StoryEvent::Kind::kFault ? "×" : "●";
  const char* head = right ? "▶" : "◀";
  if (part != ArrowPart::kWhole) (part == ArrowPart::kArrival ? from : to) = bend;
  if (part == ArrowPart::kLost) head = "×";
  if (part == ArrowPart::kDeparture) head = right ? "╮" : "╭";
  if (part == ArrowPart::kArrival) tail = right ? "╰" : "╯";
  const auto cell = [&](int x) {
    if (x == from) return tail;
    if (x == to) return head;
    if (x > std::min(from, to) && x < std::max(from, to))
      return event.kind == StoryEvent::Kind::kClient ? "━" : "─";
    return x % kLaneColumns == 0 ? "│" : " ";
  };
  std::string row =
      absl::StrFormat("%10.4f s   ", part == ArrowPart::kArrival ? *event.arrives : event.seconds);
  for (int x = 0; x <= (std::ssize(lanes) - 1) * kLaneColumns; ++x) row += cell(x);
  return absl::StrCat(row, "  ", event.label, detail.empty() ? "" : "  (" + detail + ")", "\n");
}

std::string TextRows(const Story& story, const StoryLanes& lanes) {
  std::multimap<double, std::string> rows;
  for (const StoryEvent& event : story.events) {
    ArrowPart part = event.lost ? ArrowPart::kLost : ArrowPart::kWhole;
    if (event.arrives > event.seconds + kSlowSeconds) {
      part = ArrowPart::kDeparture;
      rows.emplace(*event.arrives,
                   TextRow(event, lanes, ArrowPart::kArrival,
                           absl::StrFormat("arrives; sent at %.4f", event.seconds)));
    }
    rows.emplace(event.seconds, TextRow(event, lanes, part, DetailOf(story, event)));
  }
  std::string text;
  for (const auto& [seconds, row] : rows) text += row;
  return text;
}

std::string TextLog(const LogTable& table) {
  std::vector<std::string> lines = {absl::StrFormat("  shard %-5d", table.shard)};
  for (const auto& [node, log] : table.nodes) lines.push_back(absl::StrFormat("  node %-6d", node));
  for (const uint64_t slot : table.slots) {
    absl::StrAppend(&lines.front(), "slot ", slot);
    for (size_t row = 1; const auto& [node, log] : table.nodes) {
      const auto found = log.find(slot);
      lines[row++] += found == log.end()
                          ? "-"
                          : absl::StrCat(found->second.value, " (", found->second.ballot, ")",
                                         found->second.chosen ? "" : "?");
    }
    const size_t width = std::ranges::max(lines, {}, &std::string::size).size() + 3;
    for (std::string& line : lines) line.resize(width, ' ');
  }
  std::string text = "\n";
  for (const std::string& line : lines)
    absl::StrAppend(&text, absl::StripTrailingAsciiWhitespace(line), "\n");
  return text;
}

}  // namespace

std::string DrawStoryAsText(const Story& story) {
  std::string text = story.title + "\n\n";
  for (const std::string& line : WrapSentence(story.rule)) absl::StrAppend(&text, "  ", line, "\n");
  if (!story.rule.empty()) text += "\n";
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
  text += TextRows(story, lanes);
  const std::vector<LogTable> logs = LogsOf(story);
  if (!logs.empty())
    text += "\n  The logs at the end: value (ballot), with ? unless known to be chosen.\n";
  for (const LogTable& table : logs) text += TextLog(table);
  return text;
}

}  // namespace simulation
