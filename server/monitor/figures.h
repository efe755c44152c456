// Figures: the numbers that the history keeps of a node. Each follows from one of its metrics, so
// the console and Prometheus agree.
#ifndef SERVER_MONITOR_FIGURES_H_
#define SERVER_MONITOR_FIGURES_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace server {

struct Figure {
  enum class Kind : uint8_t {
    kLevel,   // A gauge. Over several samples, its mean.
    kPeak,    // A gauge. Over several samples, its maximum.
    kRate,    // A counter's increase in a second.
    kMedian,  // The median of a histogram's new values.
    kTail,    // Their 99th percentile. Over several samples, its maximum.
  };
  const char* name;
  Kind kind;
  const char* metric;

  bool keeps_maximum() const { return kind == Kind::kPeak || kind == Kind::kTail; }
};
// Messages and files rely on the order, so new figures go at the end.
absl::Span<const Figure> Figures();

// The value of each series, by its name with the labels.
using MetricsReading = std::map<std::string, double>;
MetricsReading ParseMetrics(absl::string_view prometheus_text);

// Returns a value for each of Figures(). A missing metric gives 0.
std::vector<float> FiguresBetween(const MetricsReading& before, const MetricsReading& after,
                                  double seconds);

}  // namespace server

#endif  // SERVER_MONITOR_FIGURES_H_
