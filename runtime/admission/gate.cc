#include "runtime/admission/gate.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/event.h"

namespace runtime {
namespace {

// If a tick comes later than this, the process has stood still.
constexpr Duration kTickGapMax = std::chrono::milliseconds(100);
// A crowd shrinks only if the node admits fewer transactions than it can finish.
constexpr Duration kStallInCrowd = std::chrono::milliseconds(100);
// One long run may be an accident, such as a cold cache.
constexpr int kLongRunsOfReport = 2;
constexpr size_t kEstimatesMax = 1024;
// All loops share the throttle's counter, so each adds to it in batches.
constexpr uint64_t kStatementsToldAtOnce = 8;

}  // namespace

// One waiting transaction. It lives in the frame of Wait().
struct Gate::Place {
  Place(Gate* owner, AdmissionQueue::Ticket own_ticket, Priority priority)
      : gate(*owner), ticket(own_ticket), waiting(*owner->waiting_[priority]) {
    gate.places_.emplace(ticket, this);
    waiting.Add(1);
  }
  ~Place() {
    waiting.Add(-1);
    gate.queue_.Remove(ticket);
    gate.places_.erase(ticket);
    if (gate.places_.empty()) gate.Stop();
  }

  Gate& gate;
  const AdmissionQueue::Ticket ticket;
  Gauge& waiting;
  bool admitted = false;
  Event decided;
};

Gate::Gate(Throttle* throttle, Metrics* metrics)
    : throttle_(*throttle),
      waits_(metrics->GetLatencyHistogram(
          "isochron_admission_wait_seconds",
          "How long the transactions that were queued waited until they started", {})) {
  for (const Priority priority : kPriorities) {
    const MetricLabels labels{{"priority", kPriorityNames[priority]}};
    waiting_[priority] = &metrics->GetGauge(
        "isochron_admission_waiting", "New transactions that wait for room on the node", labels);
    refused_[priority] =
        &metrics->GetCounter("isochron_admission_refused_total",
                             "New transactions refused because the node was overloaded", labels);
  }
}

Task<absl::Status> Gate::Wait(AdmissionQueue::Request request) {
  const Priority priority = request.priority;
  if (const auto ticket = queue_.Add(std::move(request), queue_time_)) {
    const MonotonicTime began = Now();
    if (!running()) {
      ticked_at_ = began;
      Executor::Current().StartTimer(*this, began + AdmissionQueue::kTickEvery);
    }
    Place place(this, *ticket, priority);
    CO_RETURN_IF_ERROR(co_await place.decided.Wait());
    if (place.admitted) {
      waits_.Record(Now() - began);
      co_return absl::OkStatus();
    }
  }
  refused_[priority]->Add();
  co_return absl::ResourceExhaustedError("the node is overloaded");
}

void Gate::Fire() {
  const MonotonicTime now = Now();
  queue_time_ = queue_time_ + std::min(now - std::exchange(ticked_at_, now), kTickGapMax);
  ByPriority<bool> has_room;
  for (const Priority priority : kPriorities) has_room[priority] = throttle_.HasRoom(priority);
  const AdmissionQueue::Decisions decisions =
      queue_.Tick(has_room, queue_time_, throttle_.IsCrowded() ? kStallInCrowd : Duration(0));
  for (const AdmissionQueue::Ticket ticket : decisions.admitted) {
    Place& place = *places_.at(ticket);
    place.admitted = true;
    place.decided.Set();
  }
  for (const AdmissionQueue::Ticket ticket : decisions.refused) places_.at(ticket)->decided.Set();
  Executor::Current().StartTimer(*this, now + AdmissionQueue::kTickEvery);
}

Priority Gate::Estimate(int64_t kind) const {
  const auto found = long_runs_.find(kind);
  const bool is_report = found != long_runs_.end() && found->second == kLongRunsOfReport;
  return is_report ? Priority::kReport : Priority::kShort;
}

void Gate::NoteWork(int64_t kind, Duration work) {
  if (work < Account::kShortWorkMax) {
    long_runs_.erase(kind);
    return;
  }
  if (long_runs_.size() == kEstimatesMax && !long_runs_.contains(kind)) long_runs_.clear();
  int& runs = long_runs_[kind];
  runs = std::min(runs + 1, kLongRunsOfReport);
}

void Gate::NoteShortStatement() {
  if (++untold_statements_ == kStatementsToldAtOnce)
    throttle_.NoteShortWork(std::exchange(untold_statements_, 0));
}

}  // namespace runtime
