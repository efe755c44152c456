// The lesson of a transaction's timeline: its main steps, and how its timestamp was chosen.
#ifndef CLI_TERMINAL_TIMELINE_SUMMARY_H_
#define CLI_TERMINAL_TIMELINE_SUMMARY_H_

#include <optional>
#include <string>
#include <vector>

#include "cli/terminal/timeline_chart.h"
#include "runtime/base/time.h"

namespace cli {

// Both take the rows of isochron.timeline, in their order.

// Returns bars that DrawTimeline() draws as five lines, or four if no other shard has voted. They
// have the same total. The line of commit wait also has the part that overlaps other steps.
std::vector<TimelineBar> SummarizeTimeline(const std::vector<TimelineBar>& bars);

// Returns a line with the interval and the prepare timestamp of each written shard, and one with
// the commit timestamp. Removes the details of `bars` that these lines show.
std::string TakeCommitTimes(std::vector<TimelineBar>* bars,
                            std::optional<runtime::Timestamp> committed);

}  // namespace cli

#endif  // CLI_TERMINAL_TIMELINE_SUMMARY_H_
