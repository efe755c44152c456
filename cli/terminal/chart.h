// A chart of columns in a terminal, drawn with eighth-block characters.
#ifndef CLI_TERMINAL_CHART_H_
#define CLI_TERMINAL_CHART_H_

#include <string>
#include <vector>

namespace cli {

// Draws `values` (each >= 0) as columns, the newest at the right, in `height` lines of `width`
// characters. Values above `top` are clipped. With fewer values than `width`, the left side stays
// empty.
std::vector<std::string> DrawColumns(const std::vector<double>& values, double top, int width,
                                     int height);

// The smallest of 1, 2 and 5 times a power of ten that is at least `value`; 1 for zero.
double RoundUpForAxis(double value);

}  // namespace cli

#endif  // CLI_TERMINAL_CHART_H_
