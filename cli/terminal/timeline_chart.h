// Where a transaction's time went, as bars in a terminal.
#ifndef CLI_TERMINAL_TIMELINE_CHART_H_
#define CLI_TERMINAL_TIMELINE_CHART_H_

#include <string>
#include <vector>

namespace cli {

struct TimelineBar {
  std::string step;
  double began_ms = 0;  // Relative to the start of the transaction.
  double lasted_ms = 0;
  std::string detail = {};
  // The bar overlaps other steps, like the part of commit wait that runs during replication.
  bool beside = false;
  // The transaction waited for its client. Such a bar gets no line if its step has no name.
  bool client = false;
  std::string place = {};    // Where the step ran, such as "shard 2, node 1".
  std::string crossed = {};  // The regions between which it travelled, such as "us to eu".
};

// Whether the waits for the client would dwarf the rest, as a user's typing does.
bool ClientDominates(const std::vector<TimelineBar>& bars);

// Draws the bars on a common scale, with a total and a legend, in about `width` characters. Bars of
// the same step and place share a line. Dominant waits for the client are left out of the scale.
std::vector<std::string> DrawTimeline(const std::vector<TimelineBar>& bars, int width);

}  // namespace cli

#endif  // CLI_TERMINAL_TIMELINE_CHART_H_
