#include "sql/engine/migration/build.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <iterator>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/tasks/pacer.h"
#include "runtime/tasks/when.h"
#include "sql/engine/catalog/records/catalog_rows.h"
#include "sql/engine/exec/spill/workspace.h"
#include "sql/engine/migration/build_keys.h"
#include "sql/engine/migration/commits.h"
#include "sql/engine/migration/table_shares.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

// The size of a step that commits with one log entry.
constexpr size_t kSmallStepBytes = 128 << 10;
constexpr size_t kParallelSteps = 2;
// Beyond this backlog, even entries that are in order go to the sorter, which can spill.
constexpr size_t kBacklogBytesMax = 64 << 20;

// The pages that pass the sorter need not follow each other in key order.
absl::StatusOr<std::vector<txn::SortedRows>> AscendingStretchesOf(std::vector<EntryList> lists) {
  constexpr size_t kUncheckedMax = 256;
  const runtime::SelfContained copying;
  std::vector<txn::SortedRows> stretches(1);
  for (EntryList& entries : lists) {
    for (const ListedEntry entry : std::exchange(entries, {})) {
      if (stretches.back().size() % kUncheckedMax == 0) RETURN_IF_ERROR(runtime::CheckInterrupt());
      while (!stretches.back().Add(entry.key, entry.value)) stretches.emplace_back();
    }
  }
  return stretches;
}

}  // namespace

struct Build::Scan {
  TableShares table;
  std::vector<TableShare> shares = {};
};

struct Build::Backlog {
  void Add(EntryList more) {
    bytes += more.bytes();
    buffer_bytes += more.buffer_bytes();
    if (!more.empty()) lists.push_back(std::move(more));
  }
  // Takes entries until they exceed `bytes_min`, or none is left.
  Step Take(size_t bytes_min) {
    Step step;
    for (const size_t before = bytes; before - bytes <= bytes_min && !lists.empty();) {
      const EntryList& taken = step.emplace_back(lists.front().Take(bytes_min - (before - bytes)));
      bytes -= taken.bytes();
      buffer_bytes -= taken.buffer_bytes();
      if (lists.front().empty()) lists.pop_front();
    }
    return step;
  }

  std::deque<EntryList> lists;
  size_t bytes = 0;
  size_t buffer_bytes = 0;
  bool complete = false;
};

Build::Build(txn::Gateway* gateway, uint64_t claim, std::unique_ptr<RowJob> job,
             std::set<TableId> roots)
    : gateway_(*gateway), claim_(claim), job_(std::move(job)), roots_(std::move(roots)) {
  job_->RunOnline(claim);
}

Task<absl::Status> Build::Copy(AttachedJob* listed, bool scans_by_column) {
  listed_ = listed;
  snapshot_ = gateway_.BeginReadOnly(txn::ReadBound::Strong());
  IndexProgress& progress = *job_->context().progress;
  SortedEntries sorted(job_.get(), &gateway_);
  Scan scan{TableShares(job_.get(), snapshot_.get(), gateway_.map(), scans_by_column)};
  progress.Enter(IndexProgress::Phase::kScanning, 0);
  CO_RETURN_IF_ERROR(co_await Load(std::bind_front(&Build::ScanMore, this, &scan, &sorted)));
  progress.Enter(IndexProgress::Phase::kSorting, 0);
  CO_RETURN_IF_ERROR(sorted.Finish());
  progress.Enter(IndexProgress::Phase::kLoading, static_cast<int64_t>(sorted.remaining()));
  co_return co_await Load(std::bind_front(&Build::TakeSorted, &sorted));
}

Task<absl::Status> Build::ReportProgress() {
  const IndexProgress& progress = *job_->context().progress;
  if (progress.phase == IndexProgress::Phase::kScanning) {
    listed_->progress() = {.phase = "scanning rows", .done = progress.done};
  } else if (progress.total > 0) {
    listed_->progress() = {"writing entries", progress.done, progress.total};
  }
  return listed_->Proceed();
}

// The next rows are read while the previous ones are processed.
Task<absl::Status> Build::ScanMore(Scan* scan, SortedEntries* sorted, Backlog* backlog) {
  backlog->complete = scan->table.done();
  std::vector<Task<absl::Status>> tasks;
  if (!scan->table.done()) tasks.push_back(ReadShares(scan));
  tasks.push_back(Derive(std::exchange(scan->shares, {}), sorted, backlog));
  co_return co_await txn::AllOrFirstError(std::move(tasks));
}

Task<absl::Status> Build::ReadShares(Scan* scan) const {
  const Workspace* const workspace = job_->context().memory.workspace;
  const size_t cores = workspace != nullptr && job_->is_self_contained() ? workspace->cores() : 1;
  while (scan->shares.size() < cores && !scan->table.done()) {
    CO_ASSIGN_OR_RETURN(TableShare share, co_await scan->table.Next());
    scan->shares.push_back(std::move(share));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Build::Derive(std::vector<TableShare> shares, SortedEntries* sorted,
                                 Backlog* backlog) {
  const Workspace* const workspace = job_->context().memory.workspace;
  const size_t backlog_max = workspace == nullptr
                                 ? kBacklogBytesMax
                                 : std::min(kBacklogBytesMax, workspace->bytes_max() / 4);
  for (const TableShare& share : shares)
    job_->context().progress->done += static_cast<int64_t>(share.rows());
  while (!shares.empty()) {
    std::vector<Task<absl::StatusOr<SortedEntries::Page>>> tasks;
    tasks.reserve(shares.size());
    for (TableShare& share : shares) tasks.push_back(DeriveBesideLoop(&share));
    for (absl::StatusOr<SortedEntries::Page>& page : co_await runtime::WhenAll(std::move(tasks))) {
      CO_RETURN_IF_ERROR(page.status());
      const bool may_pass = backlog->bytes < backlog_max;
      CO_ASSIGN_OR_RETURN(EntryList in_order, co_await sorted->Add(*std::move(page), may_pass));
      backlog->Add(std::move(in_order));
    }
    std::erase_if(shares, std::mem_fn(&TableShare::done));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<SortedEntries::Page>> Build::DeriveBesideLoop(TableShare* share) {
  runtime::CancelScope scope(co_await runtime::CurrentCancelScope());
  if (job_->is_self_contained()) scope.MarkSelfContained();
  absl::StatusOr<SortedEntries::Page> page = co_await runtime::Under(&scope, DerivePage(share));
  runtime::ReturnToLoop();
  CO_RETURN_IF_ERROR(runtime::CheckInterrupt());  // Interrupted code may stop without an error.
  co_return page;
}

Task<absl::StatusOr<SortedEntries::Page>> Build::DerivePage(TableShare* share) {
  SnapshotRows source(snapshot_.get());
  CO_ASSIGN_OR_RETURN(EntryList entries, co_await share->Derive(job_.get(), &source));
  co_return co_await SortedEntries::MakePage(std::move(entries));
}

Task<absl::Status> Build::TakeSorted(SortedEntries* sorted, Backlog* backlog) {
  CO_ASSIGN_OR_RETURN(EntryList entries, co_await sorted->Take());
  backlog->Add(std::move(entries));
  backlog->complete = sorted->remaining() == 0;
  co_return absl::OkStatus();
}

// The next steps are cut while the previous ones are written.
Task<absl::Status> Build::Load(Supply supply) {
  IndexProgress& progress = *job_->context().progress;
  Backlog backlog;
  std::vector<Step> steps;
  do {
    std::vector<Task<absl::Status>> tasks;
    int64_t count = 0;
    for (Step& step : std::exchange(steps, {})) {
      for (const EntryList& entries : step) count += std::ssize(entries);
      tasks.push_back(WriteChecked(std::move(step)));
    }
    tasks.push_back(CutSteps(&supply, &backlog, &steps));
    CO_RETURN_IF_ERROR(co_await txn::AllOrFirstError(std::move(tasks)));
    if (progress.phase == IndexProgress::Phase::kLoading) progress.done += count;
  } while (!steps.empty());
  co_return co_await ReportProgress();
}

// A step that exceeds the write buffer is staged (TX-STAGE), which spares the shards a lock for
// each key. The last such step also takes the rest. A small build goes in small steps, which hold
// up other commits only briefly. So does an interleaved index, because a staged step locks whole
// ranges.
Task<absl::Status> Build::CutSteps(const Supply* supply, Backlog* backlog,
                                   std::vector<Step>* steps) {
  const txn::GatewayOptions& options = gateway_.options();
  while (steps->size() < kParallelSteps) {
    while (!backlog->complete && backlog->bytes <= 2 * options.write_bytes_max) {
      CO_RETURN_IF_ERROR(co_await (*supply)(backlog));
      CO_RETURN_IF_ERROR(co_await ReportProgress());
    }
    if (backlog->lists.empty()) break;
    const bool staged = options.scratch != nullptr && !job_->SharesRange() &&
                        backlog->buffer_bytes > options.write_bytes_max;
    const bool is_last = backlog->bytes <= 2 * options.write_bytes_max;
    const size_t staged_bytes = is_last ? backlog->bytes : options.write_bytes_max;
    steps->push_back(backlog->Take(staged ? staged_bytes : kSmallStepBytes));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Build::Write(std::vector<txn::Key> deleted, RowJob::Entries added) {
  if (deleted.empty() && added.empty()) co_return absl::OkStatus();
  if (target_ != nullptr) co_return co_await WriteTo(target_, &deleted, &added);
  co_return co_await RunExactlyOnce(&gateway_,
                                    std::bind_front(&Build::TryWrite, this, &deleted, &added));
}

Task<absl::Status> Build::TryWrite(const std::vector<txn::Key>* deleted,
                                   const RowJob::Entries* added, txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await CheckClaim(transaction));
  TransactionRows target(transaction);
  co_return co_await WriteTo(&target, deleted, added);
}

Task<absl::Status> Build::WriteChecked(Step step) {
  if (job_->Excludes()) {
    RowJob::Entries added;
    for (const EntryList& entries : std::exchange(step, {})) {
      for (const ListedEntry entry : entries) added.push_back({.stored = entry.Copy().stored});
    }
    co_return co_await Write({}, std::move(added));
  }
  CO_ASSIGN_OR_RETURN(const std::vector<txn::SortedRows> stretches,
                      AscendingStretchesOf(std::move(step)));
  co_return co_await RunExactlyOnce(&gateway_,
                                    std::bind_front(&Build::TryPutAll, this, &stretches));
}

Task<absl::Status> Build::TryPutAll(const std::vector<txn::SortedRows>* stretches,
                                    txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await CheckClaim(transaction));
  for (const txn::SortedRows& rows : *stretches) CO_RETURN_IF_ERROR(transaction->PutAll(rows));
  co_return absl::OkStatus();
}

// SC-CLAIM: once the claim is revoked, the entries are removed, and no step may add more.
Task<absl::Status> Build::CheckClaim(txn::Transaction* transaction) const {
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
  co_return absl::OkStatus();
}

Task<absl::Status> Build::WriteTo(RowAccess* target, const std::vector<txn::Key>* deleted,
                                  const RowJob::Entries* added) {
  for (const txn::Key& key : *deleted) CO_RETURN_IF_ERROR(target->Delete(key));
  co_return co_await job_->Store(target, added);
}

Task<absl::Status> Build::CatchUp(std::shared_ptr<txn::ReadOnly> later, RowAccess* target) {
  target_ = target;
  // All old entries go first, because a unique value may have moved from one row to another.
  for (const Pass pass : {Pass::kRetract, Pass::kAdd}) {
    for (const TableId root : roots_) CO_RETURN_IF_ERROR(co_await Replay(root, pass, later.get()));
  }
  snapshot_ = std::move(later);
  co_return absl::OkStatus();
}

Task<absl::Status> Build::Replay(TableId root, Pass pass, txn::ReadOnly* later) {
  txn::Key previous;
  txn::RangeReader log(later, {.range = ChangeLogRange(root, claim_)});
  while (!log.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await log.Next());
    std::vector<txn::Key> keys;
    for (const txn::ScannedRow& logged : page) {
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
  for (size_t next = 0; next < rows.size();) {
    CO_ASSIGN_OR_RETURN(RowJob::Entries added,
                        co_await AddSomeRows(job_.get(), &source, &rows, &next));
    CO_RETURN_IF_ERROR(co_await Write({}, std::move(added)));
  }
  co_return absl::OkStatus();
}

}  // namespace sql
