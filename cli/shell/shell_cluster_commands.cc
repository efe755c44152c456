// The backslash commands that show the catalog and the cluster, and \demo.
#include <cstdio>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/client/cluster_pictures.h"
#include "cli/common/terminal.h"
#include "cli/demo/demo_control.h"
#include "cli/shell/describe.h"
#include "cli/shell/shell_commands.h"
#include "runtime/base/status_macros.h"

namespace cli {

absl::Status ShellCommands::Describe() {
  ASSIGN_OR_RETURN(
      const std::vector<Description> descriptions,
      DescribeObjects(name_, Argument(0), std::bind_front(&ShellSession::Ask, &session_)));
  for (const Description& one : descriptions) RETURN_IF_ERROR(session_.Print(one.table, one.title));
  return absl::OkStatus();
}

absl::Status ShellCommands::ShowDefinition() {
  const auto find = name_ == "\\sf" ? DefinitionOfRoutine : DefinitionOfView;
  ASSIGN_OR_RETURN(const std::string definition,
                   find(Joined(), std::bind_front(&ShellSession::Ask, &session_)));
  return session_.Page(definition + "\n");
}

bool ShellCommands::ShowsPictures() const {
  const TableStyle& style = session_.print.style;
  return style.layout == TableStyle::Layout::kAligned && !style.only_rows &&
         style.expanded != TableStyle::Expanded::kOn;
}

absl::Status ShellCommands::Shards() {
  if (ShowsPictures()) {
    ASSIGN_OR_RETURN(const std::string picture, PictureOfShards(&session_.client()));
    return session_.Page(picture);
  }
  ASSIGN_OR_RETURN(const ResultTable shards,
                   session_.Ask("SELECT shard, start_key, end_key, tables, nodes, leader, bytes, "
                                "round(requests) AS requests, not_split FROM isochron.shards"));
  return session_.Print(shards);
}

absl::Status ShellCommands::Timeline() {
  const auto detail = name_.ends_with('+') ? TimelineDetail::kAll : TimelineDetail::kSummary;
  ASSIGN_OR_RETURN(const std::string picture,
                   PictureOfTimeline(&session_.client(), detail, TerminalWidth()));
  std::fputs(picture.c_str(), stdout);
  return absl::OkStatus();
}

absl::Status ShellCommands::TrueTime() {
  // The short columns fit into 80 characters.
  const std::string columns =
      ShowsPictures()
          ? "to_char(earliest, 'HH24:MI:SS.US') AS earliest, to_char(latest, 'HH24:MI:SS.US') AS "
            "latest, round(1000 * extract(epoch FROM epsilon), 3) || ' ms' AS epsilon"
          : "earliest, latest, epsilon";
  ASSIGN_OR_RETURN(const ResultTable clocks, session_.Ask("SELECT node, state, " + columns +
                                                          ", source FROM isochron.truetime"));
  return session_.Print(clocks);
}

absl::Status ShellCommands::Demo() {
  const auto move = [this](const std::vector<SqlTarget>& nodes) -> absl::StatusOr<SqlClient*> {
    RETURN_IF_ERROR(session_.Connect(nodes));
    return &session_.client();
  };
  ASSIGN_OR_RETURN(const std::string reply, RunDemoCommand(&session_.client(), Joined(), move));
  std::fputs(reply.c_str(), stdout);
  return absl::OkStatus();
}

}  // namespace cli
