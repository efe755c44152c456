#include "txn/kernel/outcomes.h"

#include <algorithm>
#include <set>
#include <utility>

#include "runtime/base/check.h"

namespace txn {

std::ostream& operator<<(std::ostream& out, const Outcome& outcome) {
  if (outcome.committed) return out << "committed at " << *outcome.committed;
  return out << "aborted: " << outcome.why;
}

void Outcomes::Restore(OutcomeMarks marks, Waiting waiting) {
  marks_ = marks;
  waiting_ = std::move(waiting);
  known_.clear();
  recent_.clear();
  unwritten_.clear();
  unwritten_waiting_.clear();
  complete_above_ = marks_.newest;
}

Outcomes::Found Outcomes::Find(const TransactionId& id) const {
  const auto at = known_.find(id);
  if (at == known_.end()) return {.certain = id > complete_above_};
  return {.outcome = at->second ? &*at->second : nullptr};
}

void Outcomes::Change(const TransactionId& id, std::optional<Outcome> outcome) {
  known_.insert_or_assign(id, std::move(outcome));
  unwritten_.push_back(id);
}

void Outcomes::Add(const TransactionId& id, Outcome outcome, std::vector<GroupId> waiting) {
  CHECK(!TooOld(id) || !waiting.empty()) << id << " ended after it was forgotten";
  if (!waiting.empty()) {
    waiting_[id] = std::move(waiting);
    unwritten_waiting_[id] = true;
  }
  Change(id, std::move(outcome));
  marks_.newest = std::max(marks_.newest, id);
}

void Outcomes::Forget(const TransactionId& id) {
  if (waiting_.erase(id) == 0) return;
  // If the waiting record has not reached the store yet, drop its pending write.
  const auto [at, is_stored] = unwritten_waiting_.try_emplace(id, false);
  if (!is_stored) unwritten_waiting_.erase(at);
  if (TooOld(id)) Change(id, std::nullopt);
}

void Outcomes::ForgetBefore(Timestamp begun) {
  marks_.forgotten_before = std::max(marks_.forgotten_before, begun);
}

std::vector<TransactionId> Outcomes::Sweep(const std::vector<TransactionId>& stored,
                                           size_t count_max) {
  const TransactionId end{marks_.forgotten_before, {}, 0};
  std::set<TransactionId> present(stored.begin(), stored.end());
  for (const TransactionId& id : unwritten_) {
    if (id < marks_.swept_before || id >= end) continue;
    if (Find(id).outcome != nullptr) {
      present.insert(id);
    } else {
      present.erase(id);
    }
  }
  std::vector<TransactionId> removed;
  auto at = present.begin();
  for (; at != present.end() && count_max > 0; ++at, --count_max) {
    if (!waiting_.contains(*at)) removed.push_back(*at);
  }
  marks_.swept_before = at != present.end() ? *at : std::max(marks_.swept_before, end);
  for (const TransactionId& id : removed) Change(id, std::nullopt);
  return removed;
}

void Outcomes::Written() {
  for (const TransactionId& id : unwritten_) {
    const auto at = known_.find(id);
    if (at == known_.end()) continue;
    if (id <= complete_above_ || !at->second) {
      known_.erase(at);
    } else {
      recent_.push_back(id);
    }
  }
  unwritten_.clear();
  unwritten_waiting_.clear();
  if (recent_.size() > recent_max_) ForgetLowest();
}

void Outcomes::ForgetLowest() {
  // Evict down to three quarters of the limit, to amortize the cost.
  const auto kept = recent_.end() - static_cast<ptrdiff_t>(recent_max_ - recent_max_ / 4);
  std::nth_element(recent_.begin(), kept - 1, recent_.end());
  complete_above_ = *(kept - 1);
  for (auto id = recent_.begin(); id != kept; ++id) known_.erase(*id);
  recent_.erase(recent_.begin(), kept);
}

}  // namespace txn
