#include "sql/engine/liveness/node_liveness.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "runtime/base/backoff.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

uint64_t NodeLiveness::Incarnation::GetOrBegin(runtime::World* world) {
  uint64_t present = number_;
  if (present != 0) return present;
  const uint64_t drawn = world->random().Next() | 1;
  return number_.compare_exchange_strong(present, drawn) ? drawn : present;
}

void NodeLiveness::Lease::Extend(Timestamp to) {
  int64_t known = until_nanoseconds;
  while (known < to.nanoseconds()) {
    if (until_nanoseconds.compare_exchange_strong(known, to.nanoseconds())) return;
  }
}

Task<void> NodeLiveness::Close() {
  *open_ = nullptr;
  co_await scope_.Close();
}

void NodeLiveness::Cover(std::shared_ptr<Lease> lease) {
  home_.Post([open = open_, written = std::move(lease)] {
    if (NodeLiveness* const self = *open) self->CoverAtHome(written);
  });
}

void NodeLiveness::CoverAtHome(const std::shared_ptr<Lease>& lease) {
  lease->due = runtime::Now() + lease->terms.renewal;
  if (std::ranges::count(leases_, lease) == 0) leases_.push_back(lease);
  covered_.Set();
  if (!std::exchange(renewing_, true)) scope_.Spawn(RenewWhileNeeded());
}

Task<void> NodeLiveness::RenewWhileNeeded() {
  for (runtime::Backoff backoff(kLeaseRetryMin, kLeaseRetryMax); !scope_.closed();) {
    // The time is taken first. A lease that is written under a later incarnation therefore ends
    // no earlier than this renewal will tell its holder.
    const Timestamp now = truetime_.Now().earliest;
    const uint64_t incarnation = incarnation_->get();
    std::erase_if(leases_, [incarnation](const std::shared_ptr<Lease>& lease) {
      return incarnation == 0 || lease->incarnation != incarnation;
    });
    if (leases_.empty()) break;
    runtime::MonotonicTime due = leases_.front()->due;
    for (const std::shared_ptr<Lease>& lease : leases_) due = std::min(due, lease->due);
    if (runtime::Now() < due) {
      covered_.Reset();
      (co_await runtime::WithDeadline(due, AwaitNewLease())).IgnoreError();
    } else if ((co_await Renew(incarnation, now, leases_)).ok()) {
      backoff.Reset();
    } else {
      (co_await runtime::SleepFor(backoff.Next())).IgnoreError();
    }
  }
  renewing_ = false;
}

Task<absl::Status> NodeLiveness::AwaitNewLease() { co_return co_await covered_.Wait(); }

Task<absl::Status> NodeLiveness::Renew(uint64_t incarnation, Timestamp now, Leases leases) {
  Timestamp expiry = Timestamp::Max();
  for (const std::shared_ptr<Lease>& lease : leases) expiry = std::min(expiry, lease->until());
  if (truetime_.Now().latest >= expiry) {
    world_.experiments().Probe("sql.incarnation_expired");
    incarnation_->End(incarnation);
    co_return absl::OkStatus();
  }
  const std::unique_ptr<txn::Transaction> transaction = gateway_.Begin();
  CO_ASSIGN_OR_RETURN(const bool created, co_await PutLivenessRecord(incarnation, world_.node(),
                                                                     now, transaction.get()));
  transaction->CommitBy(expiry);
  CO_RETURN_IF_ERROR((co_await transaction->Commit()).status());
  for (const std::shared_ptr<Lease>& lease : leases) {
    lease->Extend(now + lease->terms.length);
    lease->due = runtime::Now() + lease->terms.renewal;
  }
  // A node that adds a record deletes the old ones, so an idle cluster need not look for them.
  if (created && !scope_.closed()) scope_.Spawn(DeleteOldRecords());
  co_return absl::OkStatus();
}

Task<void> NodeLiveness::DeleteOldRecords() {
  (co_await DeleteOldLivenessRecords(&gateway_, truetime_.Now().earliest)).IgnoreError();
}

}  // namespace sql
