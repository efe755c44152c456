#include "runtime/metrics/metrics.h"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <atomic>
#include <bit>
#include <cmath>
#include <cstdint>
#include <mutex>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace runtime {
namespace {

class PrometheusCounter final : public Counter {
 public:
  explicit PrometheusCounter(prometheus::Counter* counter) : counter_(counter) {}
  void Add(double amount) override { counter_->Increment(amount); }
  double value() const override { return counter_->Value(); }

 private:
  prometheus::Counter* const counter_;
};

class PrometheusGauge final : public Gauge {
 public:
  explicit PrometheusGauge(prometheus::Gauge* gauge) : gauge_(gauge) {}
  void Set(double value) override { gauge_->Set(value); }
  void Add(double amount) override { gauge_->Increment(amount); }
  double value() const override { return gauge_->Value(); }
  prometheus::Gauge* gauge() const { return gauge_; }

 private:
  prometheus::Gauge* const gauge_;
};

// Upper bucket edges in seconds: 1 us * 2^(i/4), past one minute.
const std::vector<double>& BucketEdges() {
  static const auto* const edges = [] {
    auto* made = new std::vector<double>;
    for (int i = 0; made->empty() || made->back() < 60; ++i)
      made->push_back(1e-6 * std::exp2(i / 4.0));
    return made;
  }();
  return *edges;
}

// Returns the first bucket whose edge is not below `latency`, or the number of edges.
size_t BucketOf(Duration latency) {
  const std::vector<double>& edges = BucketEdges();
  const double seconds = static_cast<double>(latency.count()) * 1e-9;
  // Every fourth edge is a power of two, in microseconds.
  const auto microseconds = static_cast<uint64_t>(std::max<int64_t>(latency.count() / 1000, 1));
  size_t bucket = std::min(4 * static_cast<size_t>(std::bit_width(microseconds) - 1), edges.size());
  while (bucket < edges.size() && edges[bucket] < seconds) ++bucket;
  return bucket;
}

// The library's histogram takes a mutex and searches all edges. So it gets the counts only when
// somebody reads them.
class PrometheusLatency final : public LatencyHistogram {
 public:
  explicit PrometheusLatency(prometheus::Histogram* histogram)
      : histogram_(histogram), unread_(BucketEdges().size() + 1) {}

  void Record(Duration latency) override {
    unread_[BucketOf(latency)].fetch_add(1, std::memory_order_relaxed);
    unread_nanoseconds_.fetch_add(latency.count(), std::memory_order_relaxed);
  }

  // Passes the new counts to the library, and returns all.
  prometheus::ClientMetric::Histogram Collect() const {
    const std::lock_guard lock(collecting_);
    std::vector<double> counts;
    counts.reserve(unread_.size());
    for (std::atomic<uint64_t>& count : unread_)
      counts.push_back(static_cast<double>(count.exchange(0)));
    const auto nanoseconds = static_cast<double>(unread_nanoseconds_.exchange(0));
    histogram_->ObserveMultiple(counts, nanoseconds * 1e-9);
    return histogram_->Collect().histogram;
  }

  uint64_t count() const override { return Collect().sample_count; }

  Duration Quantile(double fraction) const override {
    const prometheus::ClientMetric::Histogram collected = Collect();
    if (collected.sample_count == 0) return Duration::zero();
    const double rank = fraction * static_cast<double>(collected.sample_count);
    for (const auto& bucket : collected.bucket) {
      if (static_cast<double>(bucket.cumulative_count) < rank) continue;
      if (std::isinf(bucket.upper_bound)) break;
      return Duration(std::llround(bucket.upper_bound * 1e9));
    }
    return Duration::max();
  }

 private:
  prometheus::Histogram* const histogram_;
  mutable std::vector<std::atomic<uint64_t>> unread_;
  mutable std::atomic<int64_t> unread_nanoseconds_ = 0;
  mutable std::mutex collecting_;
};

// Metrics of one kind, keyed by name and labels.
template <typename Face>
using Faces = std::map<std::pair<std::string, MetricLabels>, std::unique_ptr<Face>>;

template <typename Face, typename Make>
Face& FindOrMake(Faces<Face>& faces, const std::string& name, const MetricLabels& labels,
                 Make make) {
  std::unique_ptr<Face>& face = faces[{name, labels}];
  if (face == nullptr) face = std::make_unique<Face>(&make());
  return *face;
}

}  // namespace

struct Metrics::State {
  prometheus::Registry registry;
  // Guards the maps, not the metrics in them, which are atomic.
  std::mutex mutex;
  Faces<PrometheusCounter> counters;
  Faces<PrometheusGauge> gauges;
  Faces<PrometheusLatency> latencies;
  std::map<std::string, prometheus::Family<prometheus::Gauge>*> gauge_families;
};

Metrics::Metrics() : state_(std::make_unique<State>()) {}
Metrics::~Metrics() = default;

Counter& Metrics::GetCounter(const std::string& name, const std::string& help,
                             const MetricLabels& labels) {
  const std::lock_guard lock(state_->mutex);
  return FindOrMake(state_->counters, name, labels, [&]() -> prometheus::Counter& {
    return prometheus::BuildCounter().Name(name).Help(help).Register(state_->registry).Add(labels);
  });
}

Gauge& Metrics::GetGauge(const std::string& name, const std::string& help,
                         const MetricLabels& labels) {
  const std::lock_guard lock(state_->mutex);
  return FindOrMake(state_->gauges, name, labels, [&]() -> prometheus::Gauge& {
    auto& family = prometheus::BuildGauge().Name(name).Help(help).Register(state_->registry);
    state_->gauge_families[name] = &family;
    return family.Add(labels);
  });
}

void Metrics::RemoveGauge(const std::string& name, const MetricLabels& labels) {
  const std::lock_guard lock(state_->mutex);
  const auto found = state_->gauges.find({name, labels});
  if (found == state_->gauges.end()) return;
  state_->gauge_families.at(name)->Remove(found->second->gauge());
  state_->gauges.erase(found);
}

LatencyHistogram& Metrics::GetLatencyHistogram(const std::string& name, const std::string& help,
                                               const MetricLabels& labels) {
  const std::lock_guard lock(state_->mutex);
  return FindOrMake(state_->latencies, name, labels, [&]() -> prometheus::Histogram& {
    return prometheus::BuildHistogram()
        .Name(name)
        .Help(help)
        .Register(state_->registry)
        .Add(labels, BucketEdges());
  });
}

std::string Metrics::PrometheusText() const {
  const std::lock_guard lock(state_->mutex);
  for (const auto& entry : state_->latencies) entry.second->Collect();
  std::string text = prometheus::TextSerializer().Serialize(state_->registry.Collect());
  std::string family;
  for (const auto& [key, latency] : state_->latencies) {
    const auto& [name, labels] = key;
    if (name != family) absl::StrAppend(&text, "# TYPE ", name, "_quantile gauge\n");
    family = name;
    std::string prefix = absl::StrCat(name, "_quantile{");
    for (const auto& [label, value] : labels) absl::StrAppend(&prefix, label, "=\"", value, "\",");
    for (const char* fraction : {"0.5", "0.99", "0.999"}) {
      const Duration edge = latency->Quantile(std::stod(fraction));
      absl::StrAppend(&text, prefix, "quantile=\"", fraction, "\"} ",
                      static_cast<double>(edge.count()) * 1e-9, "\n");
    }
  }
  return text;
}

}  // namespace runtime
