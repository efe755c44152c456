#include "sql/engine/liveness/node_lease.h"

#include <algorithm>
#include <utility>

#include "paxos/features.h"
#include "runtime/base/backoff.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/world.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Task;

namespace {

// An unsafe clock could choose a distant end, and no other node could take the work before it.
Task<absl::Status> StoreIfSafe(const truetime::TrueTime* truetime, const NodeLease::Store* store,
                               LeaseMark mark, txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(truetime->CheckSafe());
  co_return co_await (*store)(mark, transaction);
}

}  // namespace

NodeLease::NodeLease(NodeLiveness* liveness, txn::Gateway* gateway, LeaseTerms terms)
    : liveness_(*liveness),
      gateway_(*gateway),
      incarnation_(liveness->incarnation_),
      lease_(std::make_shared<NodeLiveness::Lease>(terms)) {
  CHECK(terms.length <= kLeaseLengthMax);
}

bool NodeLease::kept() const {
  const uint64_t incarnation = lease_->incarnation;
  return incarnation != 0 && incarnation == incarnation_->get() &&
         liveness_.truetime_.Now().latest < until();
}

LeaseMark NodeLease::NewMark() {
  // The renewal loop may be stuck in a call, and not yet know that the incarnation has expired.
  if (!kept()) incarnation_->End(lease_->incarnation);
  // Without an incarnation the lease is never kept(), so its holder renews the row itself.
  if (liveness_.world_.level().Allows(runtime::feature::kNodeLiveness)) {
    named_ = incarnation_->GetOrBegin(&liveness_.world_);
  }
  return {.until = std::max(until(), liveness_.truetime_.Now().latest + lease_->terms.length),
          .incarnation = named_};
}

Task<absl::Status> NodeLease::Write(Store store) {
  LeaseMark mark;
  const txn::Gateway::Body write = [&](txn::Transaction* transaction) {
    mark = NewMark();
    return StoreIfSafe(&liveness_.truetime_, &store, mark, transaction);
  };
  CO_RETURN_IF_ERROR((co_await gateway_.Run(write)).status());
  lease_->Extend(mark.until);
  lease_->incarnation = mark.incarnation;
  if (mark.incarnation != 0) liveness_.Cover(lease_);
  written_.Set();
  co_return absl::OkStatus();
}

Task<absl::Status> NodeLease::KeepWhile(std::function<bool()> wanted, Store store) {
  for (runtime::Backoff backoff(kLeaseRetryMin, kLeaseRetryMax); wanted();) {
    if (!kept() && !(co_await Write(store)).ok()) {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(backoff.Next()));
      continue;
    }
    backoff.Reset();
    // If the record's renewals fail, this wakes up when the lease ends.
    const runtime::Timestamp now = std::min(until(), liveness_.truetime_.Now().latest);
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(
        std::clamp(until() - now, kLeaseRetryMin, lease_->terms.renewal)));
  }
  co_return absl::OkStatus();
}

void NodeLease::End(bool row_is_clear) {
  lease_->incarnation = 0;
  const uint64_t named = std::exchange(named_, 0);
  if (!row_is_clear) incarnation_->End(named);
}

}  // namespace sql
