#include "sql/services/backup/rebuild.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/migration/peer_job.h"
#include "sql/engine/plan/definitions/key_libraries.h"
#include "sql/engine/print/names.h"
#include "sql/engine/session/owner_session.h"
#include "sql/engine/types/error.h"
#include "sql/services/backup/features.h"
#include "sql/services/backup/rerouting.h"
#include "sql/services/check/constraint_check.h"
#include "sql/services/check/index_check.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::backup {

using runtime::Task;

namespace {

// Does the work on one table. Nobody else writes it, so it reads snapshots.
class TableRebuild {
 public:
  TableRebuild(LoopShared* node, JobRun* run, const BeforeRebuild* before, const Table* table,
               StaleTable* stale)
      : world_(node->catalogs().world()),
        gateway_(node->gateway()),
        run_(*run),
        before_(*before),
        table_(*table),
        stale_(*stale) {}

  Task<absl::Status> Reroute(OwnerSession* session);
  Task<absl::Status> Rebuild(OwnerSession* session);
  Task<absl::Status> Validate(OwnerSession* session);

 private:
  using Page = std::vector<txn::ScannedRow>;

  // Whether a node of an earlier release might take over the job, and not finish these writes.
  bool LacksLevel() const;
  Task<absl::Status> BeginWrites();
  Task<absl::Status> Recompute(OwnerSession* session);
  // Reads the entries of one index, each page at a new snapshot.
  txn::RangeReader Entries(const IndexCodec* codec);
  // These two return whether a rebuild would change nothing.
  Task<absl::StatusOr<bool>> Fits(OwnerSession* session);
  Task<absl::StatusOr<bool>> IndexFits(OwnerSession* session, const Index* index);
  // Returns whether all generated columns were right. It corrects them only if `writes`.
  Task<absl::StatusOr<bool>> Regenerate(OwnerSession* session, bool writes);
  Task<absl::Status> Clear(const IndexCodec* index);
  Task<absl::Status> Fill(OwnerSession* session);
  // Lists the problems that new OIDs may have caused, and fails at any other.
  absl::Status Judge(const check::pb::Report& report);
  // These four are the bodies of transactions.
  Task<absl::Status> Move(const ReroutedRows* moved, txn::Transaction* transaction);
  Task<absl::Status> Put(const std::vector<StoredRow>* rows, txn::Transaction* transaction);
  Task<absl::Status> Delete(const Page* entries, txn::Transaction* transaction);
  Task<absl::Status> Store(const RowJob* job, const RowJob::Entries* entries,
                           txn::Transaction* transaction);

  runtime::World& world_;
  txn::Gateway& gateway_;
  JobRun& run_;
  const BeforeRebuild& before_;
  const Table& table_;
  StaleTable& stale_;
};

bool TableRebuild::LacksLevel() const {
  return !world_.level().Allows(stale_.writes_for_oids ? runtime::feature::kOidRebuilds
                                                       : runtime::feature::kKeyLibraries);
}

Task<absl::Status> TableRebuild::BeginWrites() {
  if (stale_.writes_for_oids)
    CO_RETURN_IF_ERROR(co_await world_.level().Require(runtime::feature::kOidRebuilds));
  CO_RETURN_IF_ERROR(co_await world_.level().Require(runtime::feature::kKeyLibraries,
                                                     "a rebuild during a restore"));
  co_return co_await before_();
}

Task<absl::Status> TableRebuild::Reroute(OwnerSession* session) {
  if (!stale_.rerouted) co_return absl::OkStatus();
  const RowJobContext context = session->context();
  const IndexCodec codec(*context.after, table_, table_.primary());
  for (txn::RangeReader reader = Entries(&codec); !reader.done();) {
    CO_ASSIGN_OR_RETURN(const Page page, co_await reader.Next());
    CO_ASSIGN_OR_RETURN(const ReroutedRows moved, co_await RerouteRows(&context, &table_, &page));
    if (moved.rows.empty()) continue;
    CO_RETURN_IF_ERROR(co_await BeginWrites());
    world_.experiments().Probe("backup.rows_rerouted");
    CO_RETURN_IF_ERROR(
        (co_await gateway_.Run(std::bind_front(&TableRebuild::Move, this, &moved))).status());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> TableRebuild::Move(const ReroutedRows* moved, txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await run_.Fence(transaction));
  TransactionRows rows(transaction);
  CO_ASSIGN_OR_RETURN(const txn::Values old, co_await rows.Get(moved->old_keys, RowLock::kShared));
  if (!old.front()) co_return absl::OkStatus();  // An earlier attempt has committed.
  std::set<txn::Key> keys;
  for (const StoredRow& row : moved->rows) keys.insert(row.key);
  std::vector<txn::Key> wanted(keys.begin(), keys.end());
  CO_ASSIGN_OR_RETURN(const txn::Values taken,
                      co_await rows.Get(std::move(wanted), RowLock::kShared));
  if (keys.size() < moved->rows.size() ||
      std::ranges::any_of(taken, [](const auto& value) { return value.has_value(); }))
    co_return absl::FailedPreconditionError("two rows of a partition would have the same key");
  for (const txn::Key& key : moved->old_keys) CO_RETURN_IF_ERROR(transaction->Delete(key));
  co_return co_await Put(&moved->rows, transaction);
}

Task<absl::Status> TableRebuild::Rebuild(OwnerSession* session) {
  const absl::Status done = co_await Recompute(session);
  // No restore can avoid new OIDs, so a failure here would make the backup useless.
  stale_.unbuilt = stale_.cause.empty() && !LacksLevel() && check::IsCausedByData(done) &&
                   !absl::IsDataLoss(done);
  co_return stale_.unbuilt ? absl::OkStatus() : done;
}

Task<absl::Status> TableRebuild::Recompute(OwnerSession* session) {
  if (!stale_.rows && stale_.indexes.empty()) co_return absl::OkStatus();
  if (stale_.cause.empty() || LacksLevel()) {
    CO_ASSIGN_OR_RETURN(const bool fits, co_await Fits(session));
    if (fits) co_return absl::OkStatus();
  }
  CO_RETURN_IF_ERROR(co_await BeginWrites());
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
      // Such a row stays as it is, and Validate() lists its column.
      if (row.key != old.key && stale_.cause.empty()) continue;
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
  if (!stale_.indexes.empty() && !stale_.unbuilt)
    CO_RETURN_IF_ERROR(co_await CompareWithPeers(&table_, context, &parents));
  check::ConstraintCheck constraints(&subject);
  std::vector<check::Problem> unchecked;
  CO_RETURN_IF_ERROR(constraints.Bind(stale_.sound_constraints, &unchecked));
  for (const check::Problem& problem : unchecked) problems.Add(&table_, problem);
  const IndexCodec codec(*context.after, table_, table_.primary());
  for (txn::RangeReader reader = Entries(&codec); !reader.done();) {
    CO_RETURN_IF_ERROR(Judge(report));
    CO_ASSIGN_OR_RETURN(const Page page, co_await reader.Next());
    CO_ASSIGN_OR_RETURN(const std::vector<Row> rows,
                        TableRows(*context.after, table_).DecodeAll(page));
    CO_RETURN_IF_ERROR(co_await constraints.Test(&rows));
    session->DropNotices();
  }
  co_return Judge(report);
}

absl::Status TableRebuild::Judge(const check::pb::Report& report) {
  for (const check::pb::Problem& problem : report.problems()) {
    const auto constraint =
        std::ranges::find(stale_.renumbered_constraints, problem.object(),
                          [](const auto& name) { return "constraint " + QuoteIdentifier(name); });
    if (constraint != stale_.renumbered_constraints.end()) {
      stale_.broken_constraints.insert(*constraint);
    } else if (stale_.cause.empty()) {
      stale_.broken_parts.insert(problem.object());
    } else {
      return absl::FailedPreconditionError(
          absl::StrCat(problem.problem(), " (", problem.object(), ")"));
    }
  }
  return absl::OkStatus();
}

void InvalidateConstraint(TableId id, const std::string& name, CatalogChanges* changes) {
  const std::shared_ptr<Object> copy = CopyObject(*changes->at(id));
  Table& table = *copy->As<Table>();
  std::string above;  // The name of the constraint in the table's parents.
  for (Check& check : table.checks) {
    if (check.name != name) continue;
    check.validated = false;
    above = name;
  }
  for (ForeignKey& key : table.foreign_keys) {
    if (key.name != name) continue;
    key.validated = false;
    above = key.parent;
  }
  (*changes)[id] = copy;
  if (above.empty()) return;
  if (table.partition) InvalidateConstraint(table.partition->parent, above, changes);
  for (const TableId parent : table.parents) InvalidateConstraint(parent, above, changes);
}

// Queries avoid an outdated index, and writes fail until REINDEX
// (sql/engine/plan/definitions/key_libraries.h).
void OutdateIndexes(TableId id, const std::vector<IndexId>& indexes, CatalogChanges* changes) {
  const std::shared_ptr<Object> copy = CopyObject(*changes->at(id));
  for (Index& index : copy->As<Table>()->indexes) {
    if (std::ranges::count(indexes, index.id) > 0) index.libraries = {MarkOfUnbuiltIndex()};
  }
  (*changes)[id] = copy;
}

absl::Status RefuseStaleTable(const Table& table, const StaleTable& stale,
                              const absl::Status& error) {
  if (!check::IsCausedByData(error)) return error;
  if (stale.cause.empty()) {
    return SqlError(sqlstate::kNotInPrerequisiteState,
                    absl::StrCat("cannot restore table \"", table.name,
                                 "\" with new OIDs: ", ReportOf(error).message));
  }
  return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                   .message = absl::StrCat("cannot restore table \"", table.name,
                                           "\" with the present definition of \"", stale.cause,
                                           "\": ", ReportOf(error).message),
                   .hint = "Restore into another database, which gets the backup's definition."});
}

}  // namespace

Task<absl::Status> RebuildTables(Database* database, JobRun* run,
                                 std::shared_ptr<const Catalog> catalog, StaleTables* stale,
                                 BeforeRebuild before) {
  LoopShared& node = database->core();
  run->progress() = {"rebuilding", 0, 3 * std::ssize(stale->tables)};
  // A foreign key is tested against the new index of its parent.
  for (const auto pass :
       {&TableRebuild::Reroute, &TableRebuild::Rebuild, &TableRebuild::Validate}) {
    for (auto& [id, work] : stale->tables) {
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

void MarkBrokenParts(const StaleTables& rebuilt, CatalogChanges* changes) {
  for (const auto& [id, stale] : rebuilt.tables) {
    if (stale.unbuilt) OutdateIndexes(id, stale.indexes, changes);
    for (const std::string& name : stale.broken_constraints)
      InvalidateConstraint(id, name, changes);
  }
}

}  // namespace sql::backup
