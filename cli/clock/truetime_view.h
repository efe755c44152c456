// Formats a clock's state as text or JSON for `isochron truetime`. Does no I/O.
#ifndef CLI_CLOCK_TRUETIME_VIEW_H_
#define CLI_CLOCK_TRUETIME_VIEW_H_

#include <optional>
#include <string>
#include <vector>

#include "truetime/clock_state.h"
#include "truetime/interval.h"
#include "truetime/source.h"

namespace cli {

struct TrueTimePicture {
  std::string source;
  truetime::Interval interval;
  truetime::ClockStateChange state;
  // Earlier state changes, oldest first.
  std::vector<truetime::ClockStateChange> history;
  // The last good reading, if any, and the error of the last attempt if it failed.
  std::optional<truetime::Reading> reading;
  std::string failure;
  // Problems in this host's configuration that undermine the error bound.
  std::vector<std::string> warnings;
  // Epsilon in nanoseconds as it was at each redraw, newest last.
  std::vector<double> epsilons;
};

// A screen of at most `width` columns and `height` lines.
std::vector<std::string> DrawScreen(const TrueTimePicture& picture, int width, int height);

// A short text summary, and a one-line JSON object. The JSON fields are state, source, why,
// warnings, and (in integer nanoseconds) earliest, latest, epsilon and since.
std::string DescribeOnce(const TrueTimePicture& picture);
std::string ToJson(const TrueTimePicture& picture);

}  // namespace cli

#endif  // CLI_CLOCK_TRUETIME_VIEW_H_
