// The lesson of a transaction's timeline: five steps, the commit timestamp, and the interval.
#ifndef CLI_TERMINAL_TIMELINE_SUMMARY_H_
#define CLI_TERMINAL_TIMELINE_SUMMARY_H_

#include <string>
#include <vector>

#include "cli/terminal/timeline_chart.h"
#include "runtime/time.h"

namespace cli {

// Both take the rows of isochron.timeline, in their order.

// Returns bars that DrawTimeline() draws as five lines, with the same total. The line of commit
// wait also has the part that overlaps other steps.
std::vector<TimelineBar> SummarizeTimeline(const std::vector<TimelineBar>& bars);

// Returns lines with the timestamp, and with the leader's interval at the moment when it chose it.
// Returns "" if the transaction has logged no commit.
std::string DescribeCommitTimes(const std::vector<TimelineBar>& bars, runtime::Timestamp committed);

}  // namespace cli

#endif  // CLI_TERMINAL_TIMELINE_SUMMARY_H_
