// JobMetrics: the counter of failed jobs, and the gauges of each schedule.
//
// Owner:       the JobRunner, on its loop.
#ifndef SQL_ENGINE_JOBS_JOB_METRICS_H_
#define SQL_ENGINE_JOBS_JOB_METRICS_H_

#include <set>
#include <string>
#include <vector>

#include "runtime/base/time.h"
#include "runtime/metrics/metrics.h"
#include "sql/engine/jobs/jobs.h"

namespace sql {

class JobMetrics {
 public:
  // `metrics` must outlive this object.
  explicit JobMetrics(runtime::Metrics* metrics) : metrics_(*metrics) {}

  runtime::Counter& Failures(const std::string& kind);
  // Sets the gauges of these schedules, and removes those of all others. A schedule without a known
  // success counts from the first call that shows it.
  void Show(const std::vector<JobSchedule>& schedules, runtime::Timestamp now);

 private:
  runtime::Metrics& metrics_;
  std::set<runtime::MetricLabels> shown_;
};

}  // namespace sql

#endif  // SQL_ENGINE_JOBS_JOB_METRICS_H_
