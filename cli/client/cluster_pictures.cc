#include "cli/client/cluster_pictures.h"

#include <algorithm>
#include <cstdio>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/common/terminal.h"
#include "cli/terminal/timeline_chart.h"
#include "cli/terminal/timeline_summary.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/time.h"
#include "sql/engine/frame/settings/exact_time.h"

namespace cli {
namespace {

absl::StatusOr<ResultTable> AskEscaped(SqlClient* client, const std::string& query) {
  ASSIGN_OR_RETURN(ResultTable table, client->Ask(query));
  return Escaped(std::move(table));
}

double MillisecondsOf(const std::optional<std::string>& text) {
  double number = 0;
  return absl::SimpleAtod(text.value_or(""), &number) ? number : 0;
}

// The full timeline leaves out shorter steps.
constexpr double kShownMinMs = 0.005;

absl::StatusOr<std::vector<TimelineBar>> AskTimeline(SqlClient* client) {
  ASSIGN_OR_RETURN(const ResultTable steps,
                   AskEscaped(client,
                              "SELECT step, began_ms, lasted_ms, detail, beside, shard, t.* "
                              "FROM isochron.timeline t"));
  constexpr size_t kCrossed = 12;  // The view of release 0.1.0 lacks this column.
  std::vector<TimelineBar> bars;
  bars.reserve(steps.rows.size());
  for (const auto& row : steps.rows) {
    bars.push_back({.step = row[0].value_or(""),
                    .began_ms = MillisecondsOf(row[1]),
                    .lasted_ms = MillisecondsOf(row[2]),
                    .detail = row[3].value_or(""),
                    .beside = row[4] == "t",
                    .client = row[0] == "session",
                    .place = row[5] ? "shard " + *row[5] : "this node",
                    .crossed = row.size() > kCrossed ? row[kCrossed].value_or("") : ""});
  }
  return bars;
}

// Adds the leader to each bar's shard. Returns a line about each of these shards.
absl::StatusOr<std::string> NameLeaders(SqlClient* client, std::vector<TimelineBar>* bars) {
  ASSIGN_OR_RETURN(const ResultTable shards,
                   AskEscaped(client,
                              "SELECT shard, leader, tables, start_key, end_key, "
                              "array_to_string(nodes, ', ') FROM isochron.shards"));
  std::string legend;
  for (const auto& row : shards.rows) {
    const std::string name = "shard " + row[0].value_or("");
    if (std::ranges::find(*bars, name, &TimelineBar::place) == bars->end()) continue;
    for (TimelineBar& bar : *bars) {
      if (bar.place == name && row[1]) absl::StrAppend(&bar.place, ", node ", *row[1]);
    }
    absl::StrAppend(
        &legend, name, ": ",
        NameShardContents(row[2].value_or(""), row[3].value_or(""), row[4].value_or("")),
        "; replicas on ", row[5].value_or(""), row[1] ? "; now led by node " + *row[1] : "", "\n");
  }
  return legend;
}

absl::StatusOr<std::optional<runtime::Timestamp>> AskCommitTimestamp(SqlClient* client) {
  ASSIGN_OR_RETURN(const ResultTable shown, client->Ask("SHOW isochron.commit_timestamp"));
  const absl::StatusOr<runtime::Timestamp> committed =
      sql::ParseExactTime(shown.rows.at(0).at(0).value_or(""));
  return committed.ok() ? std::optional(*committed) : std::nullopt;
}

}  // namespace

absl::StatusOr<ShardTables> AskShardTables(SqlClient* client) {
  ShardTables tables;
  ASSIGN_OR_RETURN(tables.nodes, AskEscaped(client,
                                            "SELECT node, zone, live, drained, leads, requests "
                                            "FROM isochron.nodes ORDER BY node"));
  ASSIGN_OR_RETURN(tables.shards, AskEscaped(client, "TABLE isochron.shards"));
  constexpr size_t kShardColumns = 11;  // The view of release 0.1.0 lacks the last two.
  for (auto& row : tables.shards.rows) row.resize(kShardColumns, "{}");
  ASSIGN_OR_RETURN(tables.operations,
                   AskEscaped(client,
                              "SELECT state, what, reason FROM "
                              "isochron.operations ORDER BY began DESC LIMIT 6"));
  return tables;
}

absl::StatusOr<std::string> PictureOfShards(SqlClient* client) {
  ASSIGN_OR_RETURN(ShardTables tables, AskShardTables(client));
  // The master's past operations would push the picture off the screen.
  std::erase_if(tables.operations.rows, [](const auto& row) { return row.at(0) == "done"; });
  const int width = HasScreen(stdout) ? TerminalWidth() : std::numeric_limits<int>::max();
  return absl::StrJoin(DrawShards(tables, width, LongLines::kFold), "\n") + "\n";
}

absl::StatusOr<std::string> PictureOfTimeline(SqlClient* client, TimelineDetail detail, int width) {
  ASSIGN_OR_RETURN(std::vector<TimelineBar> bars, AskTimeline(client));
  // Interactive sessions record timelines by default. A script has to enable them.
  ASSIGN_OR_RETURN(const ResultTable setting, client->Ask("SHOW isochron.keep_timeline"));
  const bool kept = setting.rows.at(0).at(0) == "on";
  if (bars.empty()) {
    return kept ? "No transaction of this session has written anything yet.\n"
                : "No timeline is kept: SET isochron.keep_timeline = on, and commit.\n";
  }
  // While no timeline is kept, the last timestamp may belong to a later commit.
  ASSIGN_OR_RETURN(const std::optional<runtime::Timestamp> committed, AskCommitTimestamp(client));
  std::string notes = TakeCommitTimes(&bars, kept ? committed : std::nullopt);
  if (detail == TimelineDetail::kSummary) {
    bars = SummarizeTimeline(bars);
  } else {
    std::erase_if(bars, [](const TimelineBar& bar) { return bar.lasted_ms < kShownMinMs; });
    ASSIGN_OR_RETURN(const std::string shards, NameLeaders(client, &bars));
    notes.insert(0, shards);
  }
  return absl::StrCat(absl::StrJoin(DrawTimeline(bars, width), "\n"), "\n", notes);
}

}  // namespace cli
