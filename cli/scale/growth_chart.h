// GrowthChart: the text of `isochron scale`, a row for each interval, within 80 columns.
//
// Rows are printed as they come, so the first one fixes the scale of the bars.
#ifndef CLI_SCALE_GROWTH_CHART_H_
#define CLI_SCALE_GROWTH_CHART_H_

#include <string>

#include "cli/scale/growth.h"

namespace cli {

class GrowthChart {
 public:
  // A row has room for the leaders of this many nodes.
  static constexpr int kNodesMax = 24;

  explicit GrowthChart(int nodes_at_end) : nodes_at_end_(nodes_at_end) {}

  static std::string Heading();
  // Returns the row, and below it the splits with their reasons.
  std::string Draw(const GrowthInterval& interval);

 private:
  std::string DrawBar(double rate) const;

  const int nodes_at_end_;
  double full_rate_ = 0;   // A full bar stands for this rate.
  std::string not_split_;  // The last such reason that was shown, without its figures.
};

// Breaks a text into lines of 80 columns. The first begins with `label`, and the others with as
// many spaces.
std::string Paragraph(const std::string& label, const std::string& text);

}  // namespace cli

#endif  // CLI_SCALE_GROWTH_CHART_H_
