#include "sql/engine/migration/online_builds.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/admission/account.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/records/removals.h"
#include "sql/engine/migration/build_keys.h"
#include "sql/engine/migration/commits.h"
#include "sql/engine/migration/features.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

// Writers are held up after a round with at most kLastRoundRows changes. If they are faster than
// the build, that happens after kRoundsMax rounds.
constexpr size_t kLastRoundRows = 500;
constexpr int kRoundsMax = 10;

Task<absl::Status> DeletePage(const std::vector<txn::ScannedRow>* page,
                              txn::Transaction* transaction) {
  for (const txn::ScannedRow& row : *page) CO_RETURN_IF_ERROR(transaction->Delete(row.key));
  co_return absl::OkStatus();
}

JobSpec DescribeBuild(const RowJob& job) {
  const Table& table = *job.inputs().front();
  std::vector<std::string> indexes;
  for (const IndexId index : job.outputs()) indexes.push_back(table.FindIndex(index)->name);
  return {
      .kind = indexes.empty() ? "validation" : "index build",
      .description = absl::StrCat(indexes.empty() ? "constraints" : absl::StrJoin(indexes, ", "),
                                  " on ", table.schema, ".", table.name),
      .user = job.context().session->login_user()};
}

}  // namespace

OnlineBuilds::~OnlineBuilds() {
  EndJobs(absl::CancelledError());
  if (released_ != nullptr) released_->Set();
}

void OnlineBuilds::EndJobs(const absl::Status& outcome, size_t first) {
  for (auto job = jobs_.lower_bound(first); job != jobs_.end(); job = jobs_.erase(job)) {
    job->second->End(outcome);
  }
}

// --- Starting ---

Task<absl::Status> OnlineBuilds::Start(std::unique_ptr<RowJob> job, runtime::Random* random) {
  CO_ASSIGN_OR_RETURN(std::unique_ptr<RowAccess> locks, co_await job->context().lock_tables());
  if (claim_ == 0) {
    const uint64_t claim = random->Next() | 1;
    CO_ASSIGN_OR_RETURN(released_, co_await service_.Hold(claim));
    claim_ = claim;
  }
  std::set<TableId> roots;
  for (const Table* input : job->inputs()) roots.insert(RootOf(*catalog_.current(), *input).id);
  const Table& table = *job->inputs().front();
  std::vector<RemovedIndex> outputs;
  for (const IndexId index : job->outputs()) {
    outputs.push_back(RemovalOf(*catalog_.current(), table, index, claim_));
  }
  std::set<TableId> tables = roots;
  tables.insert(table.id);
  CO_RETURN_IF_ERROR(co_await Claim(std::move(tables), &outputs));
  locks.reset();

  Build build(&service_.gateway(), claim_, std::move(job), std::move(roots));
  const std::shared_ptr<AttachedJob> listed = jobs_[started_] =
      service_.Attach(DescribeBuild(build.job()));
  const bool by_column = service_.catalogs().world().level().Allows(runtime::feature::kColumnScans);
  const absl::Status copied =
      co_await runtime::WithPriority(runtime::Priority::kJob, build.Copy(listed.get(), by_column));
  if (!copied.ok()) {
    EndJobs(copied, started_);
    co_return copied;
  }
  unfinished_.emplace(started_++, std::move(build));
  // SC-CLAIM: the entries are kept if, and only if, these deletions commit.
  for (const RemovedIndex& output : outputs) CO_RETURN_IF_ERROR(rows_.Delete(RemovalKey(output)));
  co_return absl::OkStatus();
}

// Commits new revisions of the tables, which differ only in the claim and the reserved index ids.
// With the client's age, this does not wait for a transaction that waits for the client.
Task<absl::Status> OnlineBuilds::Claim(std::set<TableId> tables,
                                       const std::vector<RemovedIndex>* outputs) {
  CO_RETURN_IF_ERROR(co_await RunChangeExactlyOnce(
      &service_.gateway(), &service_.catalogs(),
      std::bind_front(&OnlineBuilds::TryClaim, this, &tables, outputs), age_));
  for (const TableId id : tables) ++*catalog_.Use(id).revision;
  claimed_.merge(tables);
  co_return co_await catalog_.Refresh();
}

Task<absl::Status> OnlineBuilds::TryClaim(const std::set<TableId>* tables,
                                          const std::vector<RemovedIndex>* outputs,
                                          TransactionCatalog* claiming,
                                          txn::Transaction* transaction) {
  const Catalog& committed = *catalog_.committed();
  std::vector<RemovedIndex> removals = *outputs;
  CatalogChanges changes;
  for (const TableId id : *tables) {
    auto table = std::make_shared<Table>(*committed.FindTable(id));
    if (table->build_claim != 0 && table->build_claim != claim_) {
      co_return absl::AbortedError("another transaction is changing table \"" + table->name + "\"");
    }
    table->next_index = catalog_.current()->FindTable(id)->next_index;
    removals.push_back(RemovalOf(committed, *table, kNoIndex, claim_));
    changes[id] = std::move(table);
  }
  for (const RemovedIndex& removal : removals) {
    CO_RETURN_IF_ERROR(transaction->Put(RemovalKey(removal), EncodeRemoved(removal)));
  }
  CO_RETURN_IF_ERROR(claiming->Advance(catalog_.committed()));
  claiming->Change(changes);
  co_return (co_await claiming->PrepareCommit(transaction, claim_)).status();
}

// --- Finishing ---

bool OnlineBuilds::IsUnfinished(TableId table) const {
  if (finishing_) return false;
  return std::ranges::any_of(unfinished_, [table](const auto& entry) {
    const Build& build = entry.second;
    return build.roots().contains(table) || build.job().inputs().front()->id == table;
  });
}

bool OnlineBuilds::IsFilling(TableId table) const {
  return std::ranges::any_of(unfinished_, [table](const auto& entry) {
    const RowJob& job = entry.second.job();
    return job.inputs().front()->id == table && !job.outputs().empty();
  });
}

bool OnlineBuilds::MustFinishWithStatement() const {
  return std::ranges::any_of(unfinished_,
                             [](const auto& entry) { return entry.second.job().SharesRange(); });
}

Task<absl::Status> OnlineBuilds::Finish() {
  if (unfinished_.empty() || !failure_.ok()) co_return failure_;
  finishing_ = true;
  const absl::Cleanup finished = [this] { finishing_ = false; };
  // If the rounds rested, they would fall behind the writers, and the last one would hold those up.
  failure_ = co_await runtime::OnAccount(nullptr, Complete());
  if (failure_.ok()) {
    unfinished_.clear();
  } else {
    EndJobs(failure_, unfinished_.begin()->first);
  }
  co_return failure_;
}

Task<absl::Status> OnlineBuilds::Complete() {
  for (const auto& job : jobs_) CO_RETURN_IF_ERROR(co_await job.second->Proceed());
  std::set<TableId> open_logs;
  for (const auto& [number, build] : unfinished_) {
    std::ranges::set_difference(build.roots(), locked_logs_,
                                std::inserter(open_logs, open_logs.end()));
  }
  for (int round = 1;; ++round) {
    const std::shared_ptr<txn::ReadOnly> snapshot =
        service_.gateway().BeginReadOnly(txn::ReadBound::Strong());
    for (auto& [number, build] : unfinished_) {
      // A writer that waits for the locked log may hold locks where interleaved entries belong. If
      // the client's transaction waits for it in turn, the deadlock is found (TX-DEADLOCK).
      const bool in_client = open_logs.empty() && build.job().SharesRange();
      CO_RETURN_IF_ERROR(co_await build.CatchUp(snapshot, in_client ? &rows_ : nullptr));
    }
    if (open_logs.empty()) co_return absl::OkStatus();
    size_t changes = 0;
    for (const TableId root : open_logs) {
      CO_ASSIGN_OR_RETURN(const size_t trimmed, co_await TrimLog(root, snapshot.get()));
      changes += trimmed;
    }
    if (changes > kLastRoundRows && round < kRoundsMax) continue;
    for (const TableId root : open_logs) CO_RETURN_IF_ERROR(co_await LockLog(root));
    open_logs.clear();
  }
}

Task<absl::Status> OnlineBuilds::LockLog(TableId root) {
  CO_RETURN_IF_ERROR(
      co_await txn::LockAllRows(&rows_, ChangeLogRange(root, claim_), RowLock::kShared));
  locked_logs_.insert(root);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<size_t>> OnlineBuilds::TrimLog(TableId root, txn::ReadOnly* replayed) {
  size_t trimmed = 0;
  txn::RangeReader log(replayed, {.range = ChangeLogRange(root, claim_)});
  while (!log.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await log.Next());
    trimmed += page.size();
    if (page.empty()) continue;
    CO_RETURN_IF_ERROR(
        co_await RunExactlyOnce(&service_.gateway(), std::bind_front(DeletePage, &page)));
  }
  co_return trimmed;
}

void OnlineBuilds::RollBackTo(size_t started) {
  EndJobs(absl::CancelledError(), started);
  unfinished_.erase(unfinished_.lower_bound(started), unfinished_.end());
  if (unfinished_.empty()) failure_ = absl::OkStatus();
}

}  // namespace sql
