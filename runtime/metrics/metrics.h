// Metrics: counters, gauges and latency histograms of one node, and their Prometheus text.
//
//   Counter& sent = metrics.GetCounter("isochron_messages_sent_total", "Messages queued", {});
//
// A metric lives as long as the Metrics object, unless it is removed. The same name and labels
// return the same metric. Look it up once and keep the reference. Updates are lock-free and
// thread-safe. The implementation wraps prometheus-cpp.
#ifndef RUNTIME_METRICS_METRICS_H_
#define RUNTIME_METRICS_METRICS_H_

#include <map>
#include <memory>
#include <string>

#include "runtime/base/time.h"

namespace runtime {

using MetricLabels = std::map<std::string, std::string>;

// A value that only increases.
class Counter {
 public:
  virtual ~Counter() = default;
  virtual void Add(double amount = 1) = 0;  // Requires amount >= 0.
  virtual double value() const = 0;
};

// A value that can increase and decrease.
class Gauge {
 public:
  virtual ~Gauge() = default;
  virtual void Set(double value) = 0;
  virtual void Add(double amount) = 0;
  virtual double value() const = 0;
};

// A histogram of durations from 1 us to over a minute. Bucket bounds grow by a factor of 2^(1/4),
// so quantiles are accurate to 19 %.
class LatencyHistogram {
 public:
  virtual ~LatencyHistogram() = default;
  virtual void Record(Duration latency) = 0;
  virtual uint64_t count() const = 0;
  // The upper edge of the bucket that holds the given fraction (0.5, 0.99, 0.999); zero when empty.
  virtual Duration Quantile(double fraction) const = 0;
};

class Metrics {
 public:
  Metrics();
  ~Metrics();
  Metrics(const Metrics&) = delete;
  Metrics& operator=(const Metrics&) = delete;

  // `name` must be a valid Prometheus name ([a-zA-Z_:][a-zA-Z0-9_:]*). Counter names end in _total,
  // histogram names in _seconds.
  Counter& GetCounter(const std::string& name, const std::string& help, const MetricLabels& labels);
  Gauge& GetGauge(const std::string& name, const std::string& help, const MetricLabels& labels);
  LatencyHistogram& GetLatencyHistogram(const std::string& name, const std::string& help,
                                        const MetricLabels& labels);
  // For a gauge whose subject has ceased to exist. No reference to it may be used afterwards.
  void RemoveGauge(const std::string& name, const MetricLabels& labels);

  // Returns all metrics in the Prometheus text format. Each histogram has an extra gauge per
  // quantile (<name>_quantile{quantile="0.5|0.99|0.999"}).
  std::string PrometheusText() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace runtime

#endif  // RUNTIME_METRICS_METRICS_H_
