#include "sql/migration/build.h"

#include <algorithm>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/catalog/catalog_rows.h"
#include "sql/migration/build_keys.h"
#include "sql/migration/commits.h"
#include "txn/gateway/first_error.h"

namespace sql {

using runtime::Task;

namespace {

// The size of a step. It is small enough for one log entry.
constexpr size_t kStepEntries = 2000;
constexpr size_t kStepBytes = 512 << 10;
constexpr size_t kParallelSteps = 4;

}  // namespace

Build::Build(txn::Gateway* gateway, uint64_t claim, std::unique_ptr<RowJob> job,
             std::set<TableId> roots)
    : gateway_(*gateway), claim_(claim), job_(std::move(job)), roots_(std::move(roots)) {
  job_->RunOnline(claim);
}

Task<absl::Status> Build::Copy() {
  snapshot_ = gateway_.BeginReadOnly(txn::ReadBound::Strong());
  std::optional<txn::KeyRange> rest = job_->range();
  std::vector<RowJob::Entries> steps;
  // The next steps are read while the previous ones are written.
  while (rest || !steps.empty()) {
    std::vector<Task<absl::Status>> tasks;
    for (RowJob::Entries& entries : std::exchange(steps, {})) {
      tasks.push_back(Write({}, std::move(entries)));
    }
    tasks.push_back(ReadSteps(&rest, &steps));
    CO_RETURN_IF_ERROR(co_await txn::AllOrFirstError(std::move(tasks)));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Build::ReadSteps(std::optional<txn::KeyRange>* rest,
                                    std::vector<RowJob::Entries>* steps) {
  SnapshotRows source(snapshot_.get());
  const size_t indexes = std::clamp<size_t>(job_->outputs().size(), 1, kStepEntries);
  while (*rest && steps->size() < kParallelSteps) {
    const txn::ScanQuery query{
        .range = **rest, .rows_max = kStepEntries / indexes, .bytes_max = kStepBytes / indexes};
    CO_ASSIGN_OR_RETURN(txn::ScanPage page, co_await snapshot_->Scan(query));
    *rest = std::move(page.rest);
    CO_ASSIGN_OR_RETURN(RowJob::Entries entries, co_await job_->Add(&source, std::move(page.rows)));
    steps->push_back(std::move(entries));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Build::Write(std::vector<txn::Key> deleted, RowJob::Entries added) {
  if (deleted.empty() && added.empty()) co_return absl::OkStatus();
  co_return co_await RunExactlyOnce(&gateway_,
                                    std::bind_front(&Build::TryWrite, this, &deleted, &added));
}

Task<absl::Status> Build::TryWrite(const std::vector<txn::Key>* deleted,
                                   const RowJob::Entries* added, txn::Transaction* transaction) {
  // SC-CLAIM: once the claim is revoked, the entries are removed, and no step may add more.
  const txn::Key definition = DefinitionKey(job_->inputs().front()->id);
  CO_ASSIGN_OR_RETURN(const txn::Values found,
                      co_await transaction->Get({definition}, txn::LockMode::kShared));
  Table table;
  if (found.front()) {
    CO_ASSIGN_OR_RETURN(table, DecodeTable(*found.front()));
  }
  if (table.build_claim != claim_) {
    co_return absl::AbortedError(
        "another node ended the schema change because this node stopped responding");
  }
  for (const txn::Key& key : *deleted) CO_RETURN_IF_ERROR(transaction->Delete(key));
  TransactionRows target(transaction);
  co_return co_await job_->Store(&target, added);
}

Task<absl::Status> Build::CatchUp(std::shared_ptr<txn::ReadOnly> later) {
  // All old entries go first, because a unique value may have moved from one row to another.
  for (const Pass pass : {Pass::kRetract, Pass::kAdd}) {
    for (const TableId root : roots_) CO_RETURN_IF_ERROR(co_await Replay(root, pass, later.get()));
  }
  snapshot_ = std::move(later);
  co_return absl::OkStatus();
}

Task<absl::Status> Build::Replay(TableId root, Pass pass, txn::ReadOnly* later) {
  txn::Key previous;
  for (std::optional<txn::KeyRange> rest = ChangeLogRange(root, claim_); rest;) {
    const txn::ScanQuery query{.range = *rest};
    CO_ASSIGN_OR_RETURN(txn::ScanPage page, co_await later->Scan(query));
    rest = std::move(page.rest);
    std::vector<txn::Key> keys;
    for (const txn::ScannedRow& logged : page.rows) {
      CO_ASSIGN_OR_RETURN(txn::Key key, ChangedRow(logged.key));
      if (key != std::exchange(previous, key)) keys.push_back(std::move(key));
    }
    if (!keys.empty()) CO_RETURN_IF_ERROR(co_await ReplayRows(std::move(keys), pass, later));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Build::ReplayRows(std::vector<txn::Key> keys, Pass pass, txn::ReadOnly* later) {
  txn::ReadOnly* const versions = pass == Pass::kRetract ? snapshot_.get() : later;
  CO_ASSIGN_OR_RETURN(txn::Values values, co_await versions->Get(keys));
  std::vector<txn::ScannedRow> rows;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (values[i]) rows.push_back({std::move(keys[i]), *std::move(values[i])});
  }
  SnapshotRows source(later);
  if (pass == Pass::kRetract) {
    CO_ASSIGN_OR_RETURN(auto deleted, co_await job_->Retract(&source, std::move(rows)));
    co_return co_await Write(std::move(deleted), {});
  }
  CO_ASSIGN_OR_RETURN(RowJob::Entries added, co_await job_->Add(&source, std::move(rows)));
  co_return co_await Write({}, std::move(added));
}

}  // namespace sql
