#include "cluster/levels/level_report.h"

#include "absl/strings/str_cat.h"

namespace cluster {

LevelReport ReportLevel(runtime::Level level, const ShardDirectory& directory) {
  const runtime::Release& own = directory.self().release;
  LevelReport report{.level = level, .newest = own.newest, .nodes_behind = {}, .advice = {}};
  if (level >= own.newest) return report;
  for (const auto& [node, record] : directory.known().nodes()) {
    if (record.release.newest < own.newest) report.nodes_behind.push_back(node);
  }
  report.advice = absl::StrCat(
      report.nodes_behind.empty() ? ""
                                  : absl::StrCat("upgrade all nodes to ", own.number, ", then "),
      "run isochron finalize when you no longer need the way back to ", runtime::ReleaseOf(level));
  return report;
}

}  // namespace cluster
