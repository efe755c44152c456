#include "sql/engine/frame/transaction/commit.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "runtime/admission/memory_user.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/world/experiments.h"
#include "sql/engine/coordination/held_locks.h"
#include "sql/engine/frame/shared/statement_counts.h"
#include "sql/engine/frame/transaction/lock_timeout.h"
#include "sql/engine/migration/commits.h"
#include "sql/engine/rows/key_names.h"
#include "sql/engine/types/error.h"
#include "txn/gateway/timeline.h"
#include "txn/gateway/writes/write_buffer.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

// A commit request would wait a little before the limit of LimitLockWaits() applies.
Task<absl::Status> LockWritesWithin(runtime::Duration timeout, TransactionCore* core) {
  txn::Transaction* const transaction = core->transaction.get();
  transaction->LimitLockWaits(
      timeout, SqlError(sqlstate::kLockNotAvailable, "canceling statement due to lock timeout"));
  CO_RETURN_IF_ERROR(co_await transaction->Flush());
  co_return co_await WithLockTimeout(timeout, core->options.lock_waited, transaction->LockWrites());
}

// Limits the commit timestamp to what the parts allow, and to the lease of the advisory locks.
Task<absl::Status> SetCommitDeadline(TransactionCore* core, CommitContext* commit) {
  commit->latest = Timestamp::Max();
  CO_RETURN_IF_ERROR(co_await core->parts.DoCommitWork(CommitStage::kDeadline, commit));
  const HeldLocks* const advisory = core->options.advisory_locks;
  if (advisory != nullptr && !commit->transaction->writes().empty()) {
    CO_ASSIGN_OR_RETURN(const Timestamp held_until, advisory->CommitLimit());
    commit->latest = std::min(commit->latest, held_until);
  }
  commit->transaction->CommitBy(commit->latest);
  co_return absl::OkStatus();
}

// TX-REOPEN: the transaction has a new id, and has lost its deadline.
Task<absl::StatusOr<Timestamp>> CommitReopened(TransactionCore* core, CommitContext* commit) {
  if (core->options.shown_id != nullptr) *core->options.shown_id = commit->transaction->id();
  CO_RETURN_IF_ERROR(co_await SetCommitDeadline(core, commit));
  co_return co_await commit->transaction->Commit();
}

// Hands the steps to EXPLAIN and to the statistics. `catalog`, which may be null, names their keys.
void KeepTimeline(const txn::Timeline& timeline, const Catalog* catalog,
                  const SqlTransactionOptions& options) {
  const auto steps = std::make_shared<std::vector<txn::TimelineStep>>(timeline.steps());
  for (txn::TimelineStep& step : *steps) {
    if (catalog != nullptr) step.detail = NameKeysIn(*catalog, step.detail);
  }
  if (options.timeline != nullptr) *options.timeline = *steps;
  constexpr size_t kSampledStepsMax = 500;
  if (options.tally == nullptr || steps->size() > kSampledStepsMax) return;
  options.tally->transaction.KeepTimeline(steps);
}

}  // namespace

Task<absl::Status> PrepareToCommit(TransactionCore* core, CommitContext* commit) {
  CO_RETURN_IF_ERROR(co_await runtime::ClaimForCommit(commit->transaction->writes().bytes()));
  CO_RETURN_IF_ERROR(co_await core->parts.DoCommitWork(CommitStage::kRows, commit));
  CO_RETURN_IF_ERROR(co_await core->parts.DoCommitWork(CommitStage::kWrites, commit));
  if (const std::optional<runtime::Duration> timeout = core->transaction.lock_timeout())
    CO_RETURN_IF_ERROR(co_await LockWritesWithin(*timeout, core));
  CO_RETURN_IF_ERROR(co_await core->parts.DoCommitWork(CommitStage::kLastWrites, commit));
  if (core->catalog.has_changes())
    core->schema.gateway().experiments().Probe("sql.wait.schema_version");
  co_return co_await SetCommitDeadline(core, commit);
}

Task<absl::StatusOr<Timestamp>> CommitPrepared(TransactionCore* core, CommitContext* commit) {
  txn::Gateway* const gateway = &core->schema.gateway();
  txn::Transaction* const transaction = commit->transaction;
  const bool migrates = core->migration != nullptr;
  if (migrates) gateway->experiments().Probe("sql.wait.schema_commit");
  absl::StatusOr<Timestamp> committed = co_await transaction->Commit();
  while (absl::IsAborted(committed.status())) {
    if (!co_await transaction->Reopen()) break;
    committed = co_await CommitReopened(core, commit);
  }
  if (absl::IsUnknown(committed.status())) {
    if (migrates) gateway->experiments().Probe("sql.schema_commit_unknown");
    committed =
        co_await runtime::Shielded(ConcludeCommit(gateway, transaction, committed.status()));
  }
  core->parts.AfterCommit(committed);
  CO_RETURN_IF_ERROR(core->transaction.NoteLoss(committed.status()));
  if (core->options.tally != nullptr) core->options.tally->counts.CountCommit();
  if (const txn::Timeline* const timeline = transaction->timeline())
    KeepTimeline(*timeline, core->catalog.current().get(), core->options);
  // No error may hide that the transaction has committed.
  (co_await core->parts.DoCommitWork(CommitStage::kCommitted, commit)).IgnoreError();
  co_return committed;
}

}  // namespace sql
