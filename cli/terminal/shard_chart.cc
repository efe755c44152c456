#include "cli/terminal/shard_chart.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace cli {
namespace {

using Cells = std::vector<std::optional<std::string>>;

constexpr int kNodeWidth = 9;
// The width of a shard's line without its nodes and its contents.
constexpr int kFiguresWidth = 30;

std::string Text(const Cells& row, size_t column) { return row.at(column).value_or(""); }

double Number(const Cells& row, size_t column) {
  double number = 0;
  return absl::SimpleAtod(Text(row, column), &number) ? number : 0;
}

std::string Size(double bytes) {
  for (const char* const unit : {"B", "kB", "MB"}) {
    if (bytes < 1000) return absl::StrFormat("%.0f %s", bytes, unit);
    bytes /= 1024;
  }
  return absl::StrFormat("%.1f GB", bytes);
}

std::string Middle(const std::string& text, int width) {
  const int left = std::max(0, (width - CellsOf(text)) / 2);
  return absl::StrCat(
      std::string(static_cast<size_t>(left), ' '), text,
      std::string(static_cast<size_t>(std::max(0, width - left - CellsOf(text))), ' '));
}

std::string NodeLine(const ResultTable& nodes, const std::string& title,
                     std::string (*tell)(const Cells& node)) {
  std::string line = absl::StrFormat("%-12s", title);
  for (const Cells& node : nodes.rows) absl::StrAppend(&line, Middle(tell(node), kNodeWidth));
  return line;
}

std::string State(const Cells& node) {
  if (Text(node, 2) != "t") return "silent";
  return Text(node, 3) == "t" ? "drained" : "";
}

// Returns a shard's bound as it follows `tables`, or "" if the bound lies between two tables.
std::string Bound(const char* word, absl::string_view key, const std::string& tables) {
  if (!absl::StrContains(key, " (") && !absl::StartsWith(key, "index ")) return "";
  if (absl::StartsWith(key, tables + " (")) key.remove_prefix(tables.size() + 1);
  return absl::StrCat(" ", word, " ", key);
}

// Whether an array of nodes, such as "{1,2}", has this one.
bool ListsNode(const std::string& array, const std::string& node) {
  const std::vector<std::string> nodes = absl::StrSplit(array, absl::ByAnyChar("{,}"));
  return std::ranges::count(nodes, node) > 0;
}

const char* MarkOf(const Cells& shard, const std::string& node) {
  if (node == Text(shard, 5)) return "●";
  if (ListsNode(Text(shard, 9), node)) return "w";
  if (ListsNode(Text(shard, 10), node)) return "r";
  return ListsNode(Text(shard, 4), node) ? "○" : "·";
}

std::string ShardLine(const ResultTable& nodes, const Cells& shard) {
  std::string line = absl::StrFormat("shard %-6s", Text(shard, 0));
  for (const Cells& node : nodes.rows) {
    absl::StrAppend(&line, Middle(MarkOf(shard, Text(node, 0)), kNodeWidth));
  }
  absl::StrAppend(&line, absl::StrFormat("%7s %6.0f/s  ", Size(Number(shard, 6)), Number(shard, 7)),
                  NameShardContents(Text(shard, 3), Text(shard, 1), Text(shard, 2)));
  const std::string whole = Text(shard, 8);
  return whole.empty() ? line : absl::StrCat(line, "  (whole: ", whole, ")");
}

// Whether the shard only waits for future tables.
bool IsSpare(const Cells& shard) {
  return NameShardContents(Text(shard, 3), Text(shard, 1), Text(shard, 2)) == "no tables" &&
         !Text(shard, 5).empty() && Number(shard, 6) == 0;
}

std::string OperationLine(const Cells& operation) {
  std::string what = Text(operation, 1);
  // The view names a key behind a table after the number of a table that does not exist.
  constexpr absl::string_view kAtTable = " at table ";
  const size_t at = what.rfind(std::string(kAtTable));
  if (uint64_t id = 0;
      at != std::string::npos && absl::SimpleAtoi(what.substr(at + kAtTable.size()), &id))
    what.replace(at, std::string::npos, " between tables");
  return absl::StrCat(Text(operation, 0), ": ", what, ", because ", Text(operation, 2));
}

// Breaks a line at the spaces behind column `indent`, and indents the further lines to there.
std::vector<std::string> FoldLine(const std::string& line, int indent, int width) {
  constexpr int kRoomMin = 16;
  if (CellsOf(line) <= width || width - indent < kRoomMin) return {line};
  std::vector<std::string> lines;
  for (const absl::string_view word : absl::StrSplit(line, ' ')) {
    const std::string longer = lines.empty() ? "" : absl::StrCat(lines.back(), " ", word);
    if (lines.empty()) {
      lines.emplace_back(word);
    } else if (CellsOf(longer) <= width || CellsOf(lines.back()) <= indent) {
      lines.back() = longer;
    } else {
      lines.push_back(absl::StrCat(std::string(static_cast<size_t>(indent), ' '), word));
    }
  }
  return lines;
}

std::string CutLine(std::string line, int width) {
  while (CellsOf(line) > width) {
    // Remove the last UTF-8 character, which may have several bytes.
    while (line.size() > 1 && (line.back() & 0xC0) == 0x80) line.pop_back();
    line.pop_back();
  }
  return line;
}

}  // namespace

std::string NameShardContents(const std::string& tables, const std::string& start_key,
                              const std::string& end_key) {
  const bool system = start_key == "the first key" || start_key == "the system's rows";
  if (tables.empty()) return system ? "the system's rows" : "no tables";
  return absl::StrCat(system ? "the system's rows, " : "", tables, Bound("from", start_key, tables),
                      Bound("below", end_key, tables));
}

std::vector<std::string> DrawShards(const ShardTables& tables, int width, LongLines long_lines) {
  width = std::max(width, 40);
  std::vector<std::string> lines = {
      NodeLine(tables.nodes, "", [](const Cells& node) { return "node " + Text(node, 0); }),
      NodeLine(tables.nodes, "zone", [](const Cells& node) { return Text(node, 1); }),
      NodeLine(tables.nodes, "leads", [](const Cells& node) { return Text(node, 4); }),
      NodeLine(tables.nodes, "requests/s",
               [](const Cells& node) { return absl::StrFormat("%.0f", Number(node, 5)); }),
  };
  if (std::ranges::any_of(tables.nodes.rows,
                          [](const Cells& node) { return !State(node).empty(); })) {
    lines.push_back(NodeLine(tables.nodes, "", State));
  }
  lines.emplace_back();
  const auto add = [&](const std::string& line, int indent) {
    const int room = long_lines == LongLines::kFold ? width : CellsOf(line);
    std::ranges::move(FoldLine(line, indent, room), std::back_inserter(lines));
  };
  const int contents = kFiguresWidth + kNodeWidth * static_cast<int>(tables.nodes.rows.size());
  std::vector<std::string> spare;
  for (const Cells& shard : tables.shards.rows) {
    if (IsSpare(shard)) {
      spare.push_back(Text(shard, 0));
    } else {
      add(ShardLine(tables.nodes, shard), contents);
    }
  }
  if (!spare.empty()) add("empty shards, for new tables: " + absl::StrJoin(spare, ", "), 2);
  lines.emplace_back();
  lines.emplace_back("● leads   ○ has a replica");
  if (std::ranges::any_of(tables.shards.rows, [](const Cells& shard) {
        return Text(shard, 9) != "{}" || Text(shard, 10) != "{}";
      })) {
    lines.back() += "   w is a witness   r has a read-only replica";
  }
  if (!tables.operations.rows.empty()) lines.emplace_back();
  for (const Cells& operation : tables.operations.rows) add(OperationLine(operation), 2);
  if (long_lines == LongLines::kFold) return lines;
  for (std::string& line : lines) line = CutLine(std::move(line), width);
  return lines;
}

}  // namespace cli
