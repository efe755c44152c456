#include "sql/engine/frame/transaction/explicit_locks.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/experiments.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/local_reads.h"
#include "sql/engine/frame/features.h"
#include "sql/engine/migration/build_keys.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

RowLock RowLockOf(txn::LockMode mode) {
  if (mode == txn::LockMode::kExistence) return RowLock::kExistence;
  if (mode == txn::LockMode::kDelete) return RowLock::kDelete;
  return mode == txn::LockMode::kExclusive ? RowLock::kExclusive : RowLock::kShared;
}

Task<absl::Status> TakeAgain(txn::Lock lock, SqlTransaction* attempt) {
  if (txn::IsPoint(lock.range)) {
    std::vector<txn::Key> key = {std::move(lock.range.start)};
    co_return (co_await attempt->Get(std::move(key), RowLockOf(lock.mode))).status();
  }
  co_return co_await txn::LockAllRows(attempt, std::move(lock.range), RowLockOf(lock.mode));
}

// Whether the other holders of a lock that begins at `key` leave their traces at its keys. They do
// not if the block itself has given the table's rows new keys.
bool HasTraces(const Catalog& catalog, const Table& table, const txn::Key& key) {
  if (HasLocalReads(catalog, table.id)) return false;
  return key.starts_with(IndexPrefix(table.id, IndexId(0))) ||
         (!table.indexes.empty() && key.starts_with(IndexPrefix(table.id, table.primary().id)));
}

// A schema change conflicts with the locks on its table, and may give the rows other keys.
bool WasAltered(std::set<TableId> tables, const Catalog& old, const Catalog& newest) {
  if (old.version() == newest.version()) return false;
  for (const Table* table : old.tables()) {
    if (table->interleave_in && tables.contains(RootOf(old, *table).id)) tables.insert(table->id);
  }
  return std::ranges::any_of(tables, [&](TableId id) {
    const Table* const table = newest.FindTable(id);
    return table == nullptr || table->revision != old.FindTable(id)->revision;
  });
}

}  // namespace

void ExplicitLocks::Add(const NotedLocks& locks, std::shared_ptr<const Catalog> catalog,
                        uint64_t savepoint) {
  // Those of this step end no later than the ones that cannot be regained anyway.
  if (!empty() && !steps_.back().traced) return;
  Step step{.locks = {},
            .catalog = std::move(catalog),
            .since = database_.catalogs().truetime().Now().earliest,
            .savepoint = savepoint,
            .traced = !locks.widened && count_ + locks.modes.size() <= NotedLocks::kMax &&
                      database_.world().level().Allows(runtime::feature::kRowMarks)};
  if (step.traced) step.locks = locks.List();
  // Nobody else can lock a table that the block has created.
  std::erase_if(step.locks, [&step](const txn::Lock& lock) {
    return step.catalog->FindTable(TableOfKey(lock.range.start)) == nullptr;
  });
  count_ += step.locks.size();
  steps_.push_back(std::move(step));
}

void ExplicitLocks::RollBackTo(uint64_t savepoint) {
  while (!empty() && steps_.back().savepoint >= savepoint) {
    count_ -= steps_.back().locks.size();
    steps_.pop_back();
  }
  lost_ = lost_ && !empty();
}

Task<absl::StatusOr<ExplicitLocks::Verdict>> ExplicitLocks::Regain(SqlTransaction* attempt) {
  if (lost_ && !steps_.back().traced) co_return Verdict::kUntraced;
  LockMarks& marks = attempt->lock_marks();
  // No step is added during a replay.
  for (const Step& step : steps_) {
    for (const txn::Lock& lock : step.locks) {
      // A statement can give the same result from other rows, as with SKIP LOCKED.
      if (lost_ && !marks.all().Has(lock)) CO_RETURN_IF_ERROR(co_await TakeAgain(lock, attempt));
      marks.Inherit(lock);
    }
  }
  if (!lost_) co_return Verdict::kHeld;
  // From here on no lock is taken again unnoticed, so the traces are complete.
  attempt->underlying().PromiseLocks();
  CO_ASSIGN_OR_RETURN(const CatalogLease newest, co_await database_.catalogs().ReadNewest());
  for (const Step& step : steps_) {
    CO_ASSIGN_OR_RETURN(const Verdict verdict, co_await Check(&step, newest.catalog.get()));
    if (verdict != Verdict::kHeld) co_return verdict;
  }
  database_.world().experiments().Probe("sql.replay.explicit_lock_regained");
  lost_ = false;
  co_return Verdict::kHeld;
}

Task<absl::StatusOr<ExplicitLocks::Verdict>> ExplicitLocks::Check(const Step* step,
                                                                  const Catalog* newest) {
  std::set<TableId> tables;
  for (const txn::Lock& lock : step->locks) {
    const Table& table = *step->catalog->FindTable(TableOfKey(lock.range.start));
    if (!HasTraces(*step->catalog, table, lock.range.start)) co_return Verdict::kUntraced;
    tables.insert(table.id);
  }
  if (WasAltered(std::move(tables), *step->catalog, *newest)) co_return Verdict::kTaken;
  const absl::StatusOr<bool> taken =
      co_await HasOtherHolder(&database_, step->locks, step->since, Holders::kAll);
  if (absl::IsOutOfRange(taken.status())) co_return Verdict::kUntraced;
  CO_RETURN_IF_ERROR(taken.status());
  if (!*taken) co_return Verdict::kHeld;
  database_.world().experiments().Probe("sql.replay.explicit_lock_taken");
  co_return Verdict::kTaken;
}

}  // namespace sql
