// Plots commit latency against epsilon, with its spread, its two largest parts and the model.
#include <algorithm>

#include "cli/clock/commit_wait_measure.h"
#include "cli/plot/plot.h"

namespace cli {

std::string DrawCommitWait(std::vector<CommitWaitLine> lines) {
  std::ranges::sort(lines, {}, &CommitWaitLine::epsilon);
  Plot::Series total{"commit, with quartiles", Plot::Colour::kTeal};
  Plot::Series model{"model", Plot::Colour::kGrey, /*dashed=*/true};
  Plot::Series exposed{"exposed commit wait", Plot::Colour::kOrange};
  Plot::Series replication{"replication", Plot::Colour::kBlue};
  for (const CommitWaitLine& line : lines) {
    total.points.push_back({line.epsilon, line.total, line.total_low, line.total_high});
    model.points.push_back({line.epsilon, line.model});
    exposed.points.push_back({line.epsilon, line.exposed});
    replication.points.push_back({line.epsilon, line.replication});
  }
  return DrawPlot({.title = "What a commit costs as clocks grow uncertain",
                   .x_label = "epsilon: half the width of each clock's interval, ms",
                   .y_label = "median, ms",
                   .series = {total, model, exposed, replication}});
}

}  // namespace cli
