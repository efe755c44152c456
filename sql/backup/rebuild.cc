#include "sql/backup/rebuild.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/cluster_level.h"
#include "runtime/experiments.h"
#include "runtime/features.h"
#include "runtime/status_macros.h"
#include "runtime/world.h"
#include "sql/check/constraint_check.h"
#include "sql/check/index_check.h"
#include "sql/migration/peer_job.h"
#include "sql/session/owner_session.h"
#include "sql/types/error.h"
#include "txn/gateway/range_reader.h"

namespace sql::backup {

using runtime::Task;

namespace {

// Does the work on one table. Nobody else writes it, so it reads snapshots.
class TableRebuild {
 public:
  TableRebuild(LoopShared* node, JobRun* run, const BeforeRebuild* before, const Table* table,
               const StaleTable* stale)
      : world_(node->catalogs().world()),
        gateway_(node->gateway()),
        run_(*run),
        before_(*before),
        table_(*table),
        stale_(*stale) {}

  Task<absl::Status> Rebuild(OwnerSession* session);
  Task<absl::Status> Validate(OwnerSession* session);

 private:
  using Page = std::vector<txn::ScannedRow>;

  // Reads the entries of one index, each page at a new snapshot.
  txn::RangeReader Entries(const IndexCodec* codec);
  // These two return whether a rebuild would change nothing.
  Task<absl::StatusOr<bool>> Fits(OwnerSession* session);
  Task<absl::StatusOr<bool>> IndexFits(OwnerSession* session, const Index* index);
  // Returns whether all generated columns were right. It corrects them only if `writes`.
  Task<absl::StatusOr<bool>> Regenerate(OwnerSession* session, bool writes);
  Task<absl::Status> Clear(const IndexCodec* index);
  Task<absl::Status> Fill(OwnerSession* session);
  // These three are the bodies of transactions.
  Task<absl::Status> Put(const std::vector<StoredRow>* rows, txn::Transaction* transaction);
  Task<absl::Status> Delete(const Page* entries, txn::Transaction* transaction);
  Task<absl::Status> Store(const RowJob* job, const RowJob::Entries* entries,
                           txn::Transaction* transaction);

  runtime::World& world_;
  txn::Gateway& gateway_;
  JobRun& run_;
  const BeforeRebuild& before_;
  const Table& table_;
  const StaleTable& stale_;
};

Task<absl::Status> TableRebuild::Rebuild(OwnerSession* session) {
  if (!stale_.rows && stale_.indexes.empty()) co_return absl::OkStatus();
  // A node of an earlier release could not take over a job that has changed its rows.
  if (!world_.level().Allows(runtime::feature::kKeyLibraries)) {
    CO_ASSIGN_OR_RETURN(const bool fits, co_await Fits(session));
    if (fits) co_return absl::OkStatus();
    CO_RETURN_IF_ERROR(co_await world_.level().Require(runtime::feature::kKeyLibraries,
                                                       "a rebuild during a restore"));
  }
  CO_RETURN_IF_ERROR(co_await before_());
  if (stale_.rows) CO_RETURN_IF_ERROR((co_await Regenerate(session, /*writes=*/true)).status());
  for (const IndexId index : stale_.indexes) {
    const IndexCodec codec(*session->context().after, table_, *table_.FindIndex(index));
    CO_RETURN_IF_ERROR(co_await Clear(&codec));
  }
  world_.experiments().Probe("backup.wait.rebuild");
  if (!stale_.indexes.empty()) CO_RETURN_IF_ERROR(co_await Fill(session));
  co_return absl::OkStatus();
}

Task<absl::StatusOr<bool>> TableRebuild::Fits(OwnerSession* session) {
  for (const IndexId index : stale_.indexes) {
    CO_ASSIGN_OR_RETURN(const bool fits, co_await IndexFits(session, table_.FindIndex(index)));
    if (!fits) co_return false;
  }
  if (!stale_.rows) co_return true;
  co_return co_await Regenerate(session, /*writes=*/false);
}

Task<absl::StatusOr<bool>> TableRebuild::IndexFits(OwnerSession* session, const Index* index) {
  const RowJobContext context = session->context();
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway_.BeginReadOnly({});
  SnapshotRows entries(snapshot.get());
  check::pb::Report report;
  check::Problems problems(context.after.get(), &report);
  const check::Subject subject{&table_, context, &entries, &problems};
  check::IndexCheck comparison(&subject, index);
  CO_RETURN_IF_ERROR(comparison.Bind());
  const IndexCodec codec(*context.after, table_, table_.primary());
  uint64_t right = 0;
  for (txn::RangeReader reader = Entries(&codec); !reader.done();) {
    CO_ASSIGN_OR_RETURN(const Page page, co_await reader.Next());
    CO_ASSIGN_OR_RETURN(const uint64_t more, co_await comparison.FindEntries(&page));
    session->DropNotices();
    if (problems.count() > 0) co_return false;
    right += more;
  }
  txn::RangeReader all_entries = Entries(&comparison.codec());
  CO_ASSIGN_OR_RETURN(const uint64_t stored, co_await all_entries.Count());
  co_return stored == right;
}

txn::RangeReader TableRebuild::Entries(const IndexCodec* codec) {
  txn::RangeReader entries(txn::NewestPages(&gateway_), {.range = codec->All()});
  entries.Keep([codec](const txn::ScannedRow& row) { return codec->Has(row.key); });
  return entries;
}

Task<absl::StatusOr<bool>> TableRebuild::Regenerate(OwnerSession* session, bool writes) {
  bool right = true;
  const RowJobContext context = session->context();
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<RowJob> job,
                      MakeTableJob({.table = table_.id, .rewrite = true}, context));
  const IndexCodec codec(*context.after, table_, table_.primary());
  for (txn::RangeReader reader = Entries(&codec); !reader.done();) {
    CO_ASSIGN_OR_RETURN(const Page page, co_await reader.Next());
    std::vector<StoredRow> changed;
    for (const txn::ScannedRow& old : page) {
      CO_ASSIGN_OR_RETURN(RowJob::Entries entries, co_await job->Add(nullptr, {old}));
      StoredRow& row = entries.front().stored;  // The primary index comes first.
      if (row.key != old.key)
        co_return absl::FailedPreconditionError("the primary key of a row would change");
      if (row.value != old.value) changed.push_back(std::move(row));
    }
    session->DropNotices();
    if (changed.empty()) continue;
    right = false;
    if (!writes) break;
    CO_RETURN_IF_ERROR(
        (co_await gateway_.Run(std::bind_front(&TableRebuild::Put, this, &changed))).status());
  }
  co_return right;
}

Task<absl::Status> TableRebuild::Clear(const IndexCodec* index) {
  for (txn::RangeReader reader = Entries(index); !reader.done();) {
    CO_ASSIGN_OR_RETURN(const Page page, co_await reader.Next());
    CO_RETURN_IF_ERROR(
        (co_await gateway_.Run(std::bind_front(&TableRebuild::Delete, this, &page))).status());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> TableRebuild::Fill(OwnerSession* session) {
  const RowJobContext context = session->context();
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<RowJob> job,
                      MakeTableJob({.table = table_.id, .fill = stale_.indexes}, context));
  const IndexCodec codec(*context.after, table_, table_.primary());
  for (txn::RangeReader reader = Entries(&codec); !reader.done();) {
    CO_ASSIGN_OR_RETURN(Page page, co_await reader.Next());
    CO_ASSIGN_OR_RETURN(const RowJob::Entries entries, co_await job->Add(nullptr, std::move(page)));
    session->DropNotices();
    const txn::Gateway::Body store =
        std::bind_front(&TableRebuild::Store, this, job.get(), &entries);
    CO_RETURN_IF_ERROR((co_await gateway_.Run(store)).status());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> TableRebuild::Put(const std::vector<StoredRow>* rows,
                                     txn::Transaction* transaction) {
  for (const StoredRow& row : *rows) CO_RETURN_IF_ERROR(transaction->Put(row.key, row.value));
  co_return co_await run_.Fence(transaction);
}

Task<absl::Status> TableRebuild::Delete(const Page* entries, txn::Transaction* transaction) {
  for (const txn::ScannedRow& entry : *entries) CO_RETURN_IF_ERROR(transaction->Delete(entry.key));
  co_return co_await run_.Fence(transaction);
}

Task<absl::Status> TableRebuild::Store(const RowJob* job, const RowJob::Entries* entries,
                                       txn::Transaction* transaction) {
  TransactionRows rows(transaction);
  const absl::Status stored = co_await job->Store(&rows, entries);
  // An outdated run may have met the entries of a later one.
  CO_RETURN_IF_ERROR(co_await run_.Fence(transaction));
  co_return stored;
}

Task<absl::Status> TableRebuild::Validate(OwnerSession* session) {
  const RowJobContext context = session->context();
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway_.BeginReadOnly({});
  SnapshotRows parents(snapshot.get());
  check::pb::Report report;
  check::Problems problems(context.after.get(), &report);
  const check::Subject subject{&table_, context, &parents, &problems};
  if (!stale_.indexes.empty())
    CO_RETURN_IF_ERROR(co_await CompareWithPeers(&table_, context, &parents));
  check::ConstraintCheck constraints(&subject);
  std::vector<check::Problem> unchecked;
  CO_RETURN_IF_ERROR(constraints.Bind(stale_.sound_constraints, &unchecked));
  for (const check::Problem& problem : unchecked) problems.Add(&table_, problem);
  const IndexCodec codec(*context.after, table_, table_.primary());
  for (txn::RangeReader reader = Entries(&codec); !reader.done() && problems.count() == 0;) {
    CO_ASSIGN_OR_RETURN(const Page page, co_await reader.Next());
    CO_ASSIGN_OR_RETURN(const std::vector<Row> rows,
                        TableRows(*context.after, table_).DecodeAll(page));
    CO_RETURN_IF_ERROR(co_await constraints.Test(&rows));
    session->DropNotices();
  }
  if (problems.count() == 0) co_return absl::OkStatus();
  const check::pb::Problem& first = report.problems(0);
  co_return absl::FailedPreconditionError(absl::StrCat(first.problem(), " (", first.object(), ")"));
}

absl::Status RefuseStaleTable(const Table& table, const StaleTable& stale,
                              const absl::Status& error) {
  if (!check::IsCausedByData(error)) return error;
  return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                   .message = absl::StrCat("cannot restore table \"", table.name,
                                           "\" with the present definition of \"", stale.cause,
                                           "\": ", ReportOf(error).message),
                   .hint = "Restore into another database, which gets the backup's definition."});
}

}  // namespace

Task<absl::Status> RebuildTables(Database* database, JobRun* run,
                                 std::shared_ptr<const Catalog> catalog, const StaleTables* stale,
                                 BeforeRebuild before) {
  LoopShared& node = database->core();
  run->progress() = {"rebuilding", 0, 2 * std::ssize(stale->tables)};
  // A foreign key is tested against the new index of its parent.
  for (const auto pass : {&TableRebuild::Rebuild, &TableRebuild::Validate}) {
    for (const auto& [id, work] : stale->tables) {
      const Table* const table = catalog->FindTable(id);
      TableRebuild rebuild(&node, run, &before, table, &work);
      const runtime::Timestamp now = node.catalogs().truetime().Now().latest;
      const absl::Status done = co_await OwnerSession::Run({database, run->id(), catalog, now},
                                                           table, std::bind_front(pass, &rebuild));
      if (!done.ok()) co_return RefuseStaleTable(*table, work, done);
      ++run->progress().done;
    }
  }
  co_return absl::OkStatus();
}

}  // namespace sql::backup
