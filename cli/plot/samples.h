// Statistics of measured values. Each is 0 for no values.
#ifndef CLI_PLOT_SAMPLES_H_
#define CLI_PLOT_SAMPLES_H_

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <numeric>
#include <vector>

#include "runtime/base/time.h"

namespace cli {

using Samples = std::vector<double>;

inline double InMilliseconds(runtime::Duration length) {
  return std::chrono::duration<double, std::milli>(length).count();
}

inline double MeanOf(const Samples& samples) {
  if (samples.empty()) return 0;
  return std::accumulate(samples.begin(), samples.end(), 0.0) / static_cast<double>(samples.size());
}

// The sample standard deviation.
inline double DeviationOf(const Samples& samples) {
  if (samples.size() < 2) return 0;
  const double mean = MeanOf(samples);
  double squares = 0;
  for (const double sample : samples) squares += (sample - mean) * (sample - mean);
  return std::sqrt(squares / static_cast<double>(samples.size() - 1));
}

// The smallest value that `percent` of the values do not exceed. `percent` is in (0, 100].
inline double PercentileOf(Samples samples, double percent) {
  if (samples.empty()) return 0;
  const double rank = std::ceil(percent * static_cast<double>(samples.size()) / 100);
  const auto at = samples.begin() + static_cast<ptrdiff_t>(rank) - 1;
  std::nth_element(samples.begin(), at, samples.end());
  return *at;
}

inline double MedianOf(const Samples& samples) { return PercentileOf(samples, 50); }

}  // namespace cli

#endif  // CLI_PLOT_SAMPLES_H_
