#include "runtime/admission/kernel/admission_queue.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace runtime {
namespace {

// A flow's rate stems from at most this number of its latest transactions.
constexpr int64_t kCountedAdmissionsMax = 256;

}  // namespace

bool AdmissionQueue::HasWaiters(Priority priority) const {
  if (entries_.empty()) return false;
  return std::ranges::any_of(kPriorities, [this, priority](Priority other) {
    return other <= priority && !lanes_[other].flows.empty();
  });
}

std::optional<AdmissionQueue::Ticket> AdmissionQueue::Add(Request request, MonotonicTime now) {
  Lane& lane = lanes_[request.priority];
  if (lane.flows.empty()) {
    lane.stalled_since = now;
    lane.per_tick = 0;
  }
  Flow& flow = lane.flows.try_emplace(request.role, Flow{.counted_since = now}).first->second;
  if (!flow.tickets.empty() && flow.longest_wait >= request.patience) {
    const Duration apart = (now - flow.counted_since) / std::max<int64_t>(flow.admitted, 1);
    if (apart * std::ssize(flow.tickets) > request.patience / 2) return std::nullopt;
  }
  const Ticket ticket = ++last_ticket_;
  flow.tickets.insert(ticket);
  deadlines_.emplace(now + request.patience, ticket);
  entries_.emplace(ticket, Entry{std::move(request), now});
  return ticket;
}

void AdmissionQueue::Remove(Ticket ticket) {
  const auto removed = entries_.extract(ticket);
  if (removed.empty()) return;
  const auto& [request, since] = removed.mapped();
  deadlines_.erase({since + request.patience, ticket});
  std::map<std::string, Flow>& flows = lanes_[request.priority].flows;
  const auto flow = flows.find(request.role);
  flow->second.tickets.erase(ticket);
  if (flow->second.tickets.empty()) flows.erase(flow);
}

AdmissionQueue::Decisions AdmissionQueue::Tick(const ByPriority<bool>& has_room, MonotonicTime now,
                                               Duration stall_min) {
  Decisions decisions;
  bool higher_waits = false;
  for (const Priority priority : kPriorities) {
    Lane& lane = lanes_[priority];
    if (lane.flows.empty()) continue;
    const bool goes_on = has_room[priority] && !higher_waits;
    lane.per_tick = goes_on ? lane.per_tick + 1 : lane.per_tick / 2;
    const Duration stall_max = std::max(kStallMax[priority], stall_min);
    const int64_t overdue = now - lane.stalled_since >= stall_max ? 1 : 0;
    for (int64_t left = goes_on ? lane.per_tick : overdue; left > 0 && !lane.flows.empty(); --left)
      decisions.admitted.push_back(AdmitNext(&lane, now));
    higher_waits = higher_waits || !lane.flows.empty();
  }
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
    decisions.refused.push_back(deadlines_.begin()->second);
    EndWait(decisions.refused.back(), now);
  }
  return decisions;
}

AdmissionQueue::Ticket AdmissionQueue::AdmitNext(Lane* lane, MonotonicTime now) {
  auto next = lane->flows.upper_bound(lane->last_role);
  if (next == lane->flows.end()) next = lane->flows.begin();
  lane->last_role = next->first;
  lane->stalled_since = now;
  Flow& flow = next->second;
  if (++flow.admitted == kCountedAdmissionsMax) {
    flow.admitted /= 2;
    flow.counted_since = now - (now - flow.counted_since) / 2;
  }
  const Ticket ticket = *flow.tickets.begin();
  EndWait(ticket, now);
  return ticket;
}

void AdmissionQueue::EndWait(Ticket ticket, MonotonicTime now) {
  const auto& [request, since] = entries_.at(ticket);
  Flow& flow = lanes_[request.priority].flows.at(request.role);
  flow.longest_wait = std::max(flow.longest_wait, now - since);
  Remove(ticket);
}

}  // namespace runtime
