#include "server/monitor/figures.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"

namespace server {

namespace {

constexpr Figure kFigures[] = {
    {"requests", Figure::Kind::kRate, "isochron_sql_request_seconds_count"},
    {"commits", Figure::Kind::kRate, "isochron_sql_commits_total"},
    {"aborts", Figure::Kind::kRate, "isochron_sql_aborts_total"},
    {"errors", Figure::Kind::kRate, "isochron_sql_errors_total"},
    {"p50_seconds", Figure::Kind::kMedian, "isochron_sql_request_seconds_bucket"},
    {"p99_seconds", Figure::Kind::kTail, "isochron_sql_request_seconds_bucket"},
    {"lock_waits", Figure::Kind::kRate, "isochron_lock_wait_seconds_count"},
    {"longest_lock_wait_seconds", Figure::Kind::kPeak, "isochron_longest_lock_wait_seconds"},
    {"oldest_transaction_seconds", Figure::Kind::kPeak, "isochron_oldest_transaction_seconds"},
    {"connections", Figure::Kind::kLevel, "isochron_sql_connections"},
    {"cpu_cores", Figure::Kind::kRate, "isochron_cpu_seconds_total"},
    {"memory_bytes", Figure::Kind::kPeak, "isochron_memory_resident_bytes"},
    {"memory_limit_bytes", Figure::Kind::kLevel, "isochron_memory_limit_bytes"},
    {"disk_free_bytes", Figure::Kind::kLevel, "isochron_disk_free_bytes"},
    {"disk_size_bytes", Figure::Kind::kLevel, "isochron_disk_size_bytes"},
    {"data_bytes", Figure::Kind::kLevel, "isochron_data_bytes"},
    {"log_sync_p99_seconds", Figure::Kind::kTail, "isochron_log_commit_seconds_bucket"},
    {"leaders", Figure::Kind::kLevel, "isochron_paxos_leaders"},
    {"shards_missing_replicas", Figure::Kind::kPeak, "isochron_shards_missing_replicas"},
    {"epsilon_seconds", Figure::Kind::kPeak, "isochron_truetime_epsilon_seconds"},
    {"stream_lag_seconds", Figure::Kind::kPeak, "isochron_stream_lag_seconds"},
};

MetricsReading SeriesOf(const MetricsReading& reading, const std::string& metric) {
  if (const auto plain = reading.find(metric); plain != reading.end()) return {*plain};
  return {reading.lower_bound(metric + '{'),
          reading.lower_bound(metric + static_cast<char>('{' + 1))};
}

// `buckets` has cumulative counts. Returns the upper bound of the quantile's bucket.
double QuantileOfBuckets(const MetricsReading& buckets, double fraction) {
  std::map<double, double> by_bound;
  for (const auto& [series, count] : buckets)
    by_bound[std::strtod(series.c_str() + series.rfind("le=\"") + 4, nullptr)] += count;
  if (by_bound.empty() || by_bound.rbegin()->second == 0) return 0;
  double quantile = 0;
  for (const auto& [bound, count] : by_bound) {
    if (std::isfinite(bound)) quantile = bound;
    if (count >= fraction * by_bound.rbegin()->second) break;
  }
  return quantile;
}

double ValueOfFigure(const Figure& figure, const MetricsReading& before,
                     const MetricsReading& after, double seconds) {
  MetricsReading series = SeriesOf(after, figure.metric);
  double result = 0;
  if (figure.kind == Figure::Kind::kLevel || figure.kind == Figure::Kind::kPeak) {
    for (const auto& [name, value] : series)
      result = figure.keeps_maximum() ? std::max(result, value) : result + value;
    return result;
  }
  for (const auto& [name, value] : SeriesOf(before, figure.metric)) series[name] -= value;
  if (figure.kind != Figure::Kind::kRate)
    return QuantileOfBuckets(series, figure.kind == Figure::Kind::kTail ? 0.99 : 0.5);
  for (const auto& [name, increase] : series) result += increase;
  return result / seconds;
}

}  // namespace

absl::Span<const Figure> Figures() { return kFigures; }

MetricsReading ParseMetrics(absl::string_view prometheus_text) {
  MetricsReading reading;
  for (const absl::string_view line : absl::StrSplit(prometheus_text, '\n', absl::SkipEmpty())) {
    const size_t blank = line.rfind(' ');
    double value = 0;
    if (line[0] != '#' && absl::SimpleAtod(line.substr(blank + 1), &value))
      reading[std::string(line.substr(0, blank))] = value;
  }
  return reading;
}

std::vector<float> FiguresBetween(const MetricsReading& before, const MetricsReading& after,
                                  double seconds) {
  std::vector<float> values;
  for (const Figure& figure : kFigures)
    values.push_back(static_cast<float>(ValueOfFigure(figure, before, after, seconds)));
  return values;
}

}  // namespace server
