#include "runtime/simulated/processor.h"

#include <algorithm>
#include <utility>

#include "runtime/base/check.h"

namespace simulated {
namespace {

Duration ScaleTime(Duration time, double factor) {
  return std::chrono::round<Duration>(factor * time);
}

}  // namespace

void Processor::SetCosts(std::vector<WorkCost> costs) {
  costs_ = std::move(costs);
  Attach(metrics_);
}

void Processor::SetBudget(ProcessorBudget budget) {
  used_ += BackgroundTime();
  budget_ = budget;
  budget_since_ = available_at_ = recorder_.now();
  left_ = quota_ = ScaleTime(budget.period, budget.cores - budget.background);
  CHECK_GT(quota_.count(), 0);
  // The periods of different machines are not in step.
  period_end_ = recorder_.now() + random_.Uniform(Duration(1), budget.period);
}

runtime::ProcessorTime Processor::Read() const {
  return {.cores = budget_ ? budget_->cores : 1, .used = used_ + BackgroundTime()};
}

void Processor::Attach(runtime::Metrics* metrics) {
  metrics_ = metrics;
  meters_.clear();
  if (metrics == nullptr) return;
  for (const WorkCost& cost : costs_) {
    const runtime::Counter& counter = metrics->GetCounter(cost.counter, "", {});
    meters_.push_back({&cost, &counter, counter.value()});
  }
}

Duration Processor::Charge(int items) {
  Duration on_loop = items * item_cost_;
  Duration beside{};
  for (Meter& meter : meters_) {
    const double value = meter.counter->value();
    const double steps = value - std::exchange(meter.charged, value);
    if (steps == 0) continue;
    on_loop += ScaleTime(meter.cost->on_loop, steps);
    beside += ScaleTime(meter.cost->beside, steps);
  }
  used_ += on_loop + beside;
  if (budget_) TakeFromQuota(on_loop + beside);
  return on_loop;
}

Duration Processor::BackgroundTime() const {
  return budget_ ? ScaleTime(recorder_.now() - budget_since_, budget_->background) : Duration();
}

void Processor::TakeFromQuota(Duration time) {
  const Duration period = budget_->period;
  if (recorder_.now() >= period_end_) {
    const int64_t begun = (recorder_.now() - period_end_) / period + 1;
    period_end_ = period_end_ + begun * period;
    left_ = std::min(quota_, left_ + begun * quota_);
  }
  left_ -= time;
  if (left_ <= Duration()) available_at_ = period_end_ + (-left_ / quota_) * period;
}

}  // namespace simulated
