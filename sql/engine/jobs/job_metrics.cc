#include "sql/engine/jobs/job_metrics.h"

#include <chrono>
#include <utility>

namespace sql {

namespace {

constexpr char kPeriodGauge[] = "isochron_schedule_period_seconds";
constexpr char kSuccessGauge[] = "isochron_schedule_last_success_timestamp_seconds";

double UnixSeconds(runtime::Timestamp time) {
  return static_cast<double>(time.nanoseconds()) / 1e9;
}

}  // namespace

runtime::Counter& JobMetrics::Failures(const std::string& kind) {
  return metrics_.GetCounter("isochron_jobs_failed_total",
                             "Jobs that failed for good while this node ran them",
                             {{"kind", kind}});
}

void JobMetrics::Show(const std::vector<JobSchedule>& schedules, runtime::Timestamp now) {
  std::set<runtime::MetricLabels> gone = std::exchange(shown_, {});
  for (const JobSchedule& schedule : schedules) {
    runtime::MetricLabels labels = {{"kind", schedule.spec.kind}, {"schedule", schedule.name}};
    metrics_.GetGauge(kPeriodGauge, "The time between the jobs of a schedule", labels)
        .Set(std::chrono::duration<double>(schedule.every).count());
    runtime::Gauge& success = metrics_.GetGauge(
        kSuccessGauge, "The Unix time when a schedule's job last succeeded, or its first began",
        labels);
    if (schedule.succeeded != runtime::Timestamp::Min()) {
      success.Set(UnixSeconds(schedule.succeeded));
    } else if (success.value() == 0) {
      success.Set(UnixSeconds(now));
    }
    gone.erase(labels);
    shown_.insert(std::move(labels));
  }
  for (const runtime::MetricLabels& labels : gone) {
    metrics_.RemoveGauge(kPeriodGauge, labels);
    metrics_.RemoveGauge(kSuccessGauge, labels);
  }
}

}  // namespace sql
