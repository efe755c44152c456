#include "sql/engine/catalog/leases/loop_lease.h"

#include <algorithm>
#include <utility>

#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "truetime/truetime.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

constexpr size_t kTermsMax = 8;
// A commit does not use a lease that leaves it less time than this.
constexpr runtime::Duration kCommitTimeMin = kLeaseReach / 4;

bool UsesOneOf(const LoopLease::ObjectIds& used, const std::set<TableId>& objects) {
  return std::ranges::any_of(used, [&objects](TableId id) { return objects.contains(id); });
}

}  // namespace

// --- Snapshots ---

LeaseTerm::LeaseTerm(std::shared_ptr<const LeasedCatalog> catalog,
                     const truetime::TrueTime* truetime)
    : catalog_(std::move(catalog)), truetime_(*truetime), certain_(catalog_->from) {}

bool LeaseTerm::Covers(Timestamp timestamp) {
  if (timestamp <= certain_) return true;
  if (timestamp > leased_ || timestamp > truetime_.Now().earliest + kLeaseReach) return false;
  certain_ = used_ = timestamp;
  return true;
}

bool LoopLease::IsCurrent() const { return IsCurrentAt(truetime_.Now()); }

bool LoopLease::IsCurrentAt(truetime::Interval now) const {
  return !state_.announced && truetime_.Before(state_.end, now);
}

bool LoopLease::IsCutOff() const {
  if (state_.region == nullptr) return false;
  const Timestamp now = truetime_.Now().latest;
  const bool has_own = !state_.announced && now + 2 * kCommitTimeMin < state_.end;
  return !has_own && now + kCommitTimeMin < state_.region_end;
}

Task<void> LoopLease::AwaitOutcomes() {
  while (state_.announced && runtime::Now() < state_.patient_until) {
    if (!co_await runtime::WithDeadline(state_.patient_until, AwaitNews())) break;
  }
}

// --- Commits ---

std::unique_ptr<LoopLease::Commit> LoopLease::Commit::Begin(std::shared_ptr<LoopLease> lease,
                                                            const ObjectIds& objects) {
  const LeaseState& state = lease->state_;
  if (state.end == Timestamp::Min() || UsesOneOf(objects, state.changing)) return nullptr;
  const Timestamp deadline = std::min(state.end, lease->truetime_.Now().earliest + kLeaseReach);
  if (!lease->truetime_.Before(deadline - kCommitTimeMin)) return nullptr;
  return std::make_unique<Commit>(std::move(lease), InFlight{objects, deadline});
}

LoopLease::Commit::Commit(std::shared_ptr<LoopLease> lease, InFlight listed)
    : lease_(std::move(lease)),
      listed_(lease_->commits_.insert(lease_->commits_.end(), std::move(listed))) {}

LoopLease::Commit::~Commit() {
  if (!ended_) lease_->unknown_through_ = std::max(lease_->unknown_through_, deadline());
  lease_->commits_.erase(listed_);
  lease_->Notify();
}

// --- Changes ---

void LoopLease::Update(LeaseState state) {
  if (!terms_.empty()) {
    LeaseTerm& last = *terms_.front();
    last.certain_ = std::max(last.certain_, std::min(last.leased_, state.passed));
    last.leased_ = Timestamp::Min();
    if (state.catalog->begins_at_from && state.catalog->version == last.catalog().version + 1) {
      last.certain_ = std::max(last.certain_, state.catalog->from - runtime::Duration(1));
    }
  }
  if (state.catalog != state_.catalog) {
    terms_.push_front(std::make_shared<LeaseTerm>(state.catalog, &truetime_));
    if (terms_.size() > kTermsMax) terms_.pop_back();
  }
  if (!terms_.empty() && !state.announced) terms_.front()->leased_ = state.end;
  state_ = std::move(state);
  Notify();
}

Timestamp LoopLease::LastDeadline(const std::set<TableId>& objects) const {
  Timestamp last = Timestamp::Min();
  for (const InFlight& commit : commits_) {
    if (UsesOneOf(commit.objects, objects)) last = std::max(last, commit.deadline);
  }
  return last;
}

Task<Timestamp> LoopLease::Drain(const std::set<TableId>* objects) {
  // A commit may be waiting for a lock that the change holds. Its deadline then ends the wait.
  const runtime::MonotonicTime give_up = runtime::Now() + kLeaseReach;
  while (LastDeadline(*objects) != Timestamp::Min()) {
    if (!co_await runtime::WithDeadline(give_up, AwaitNews())) break;
  }
  const Timestamp read = terms_.empty() ? Timestamp::Min() : terms_.front()->used_;
  co_return std::max({read, unknown_through_, LastDeadline(*objects)});
}

Task<bool> LoopLease::AwaitNews() { co_return (co_await news_.Wait()).ok(); }

void LoopLease::Notify() {
  news_.Set();
  news_.Reset();
}

}  // namespace sql
