// LOCK TABLE.
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/frame/settings/search_path.h"
#include "sql/session/session_core.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

namespace {

// Shards do not report that a request waits for a lock, so NOWAIT gives up after this time.
constexpr runtime::Duration kNowaitTimeout = std::chrono::milliseconds(500);

}  // namespace

Task<absl::Status> Session::Core::LockTables(const BoundStatement* bound, ResultSink* sink) {
  const auto* const lock = &std::get<syntax::LockTable>(bound->statement->node);
  CO_RETURN_IF_ERROR(RequireBlock("LOCK TABLE"));
  const auto work = [this, lock](const BoundStatement*, SqlTransaction* transaction, ResultSink*) {
    return TakeLocks(lock, transaction);
  };
  // A new attempt of a snapshot would not renew the transaction that holds its locks.
  const bool once =
      block_.transaction()->is_snapshot() && lock->mode != syntax::LockTable::Mode::kAccessShare;
  BlockStep step{.work = work, .statement = bound};
  CO_RETURN_IF_ERROR(co_await (once ? TakeLocks(lock, block_.transaction())
                                    : replayer_.Run(std::move(step), sink)));
  co_return co_await sink->Complete("LOCK TABLE");
}

Task<absl::Status> Session::Core::TakeLocks(const syntax::LockTable* lock,
                                            SqlTransaction* transaction) {
  // ACCESS SHARE only keeps a table readable, and a snapshot does that without a lock.
  const bool needs_locks =
      !transaction->is_snapshot() || lock->mode != syntax::LockTable::Mode::kAccessShare;
  if (needs_locks) transaction = &block_.lock_holder();
  transaction->SetLockTimeout(lock->nowait ? kNowaitTimeout : settings_.effects().lock_timeout);
  CO_ASSIGN_OR_RETURN(catalog_, co_await transaction->Catalog());
  for (const syntax::Name& name : lock->tables) {
    CO_ASSIGN_OR_RETURN(const Table* const table, ResolveTable(catalog(), name, -1));
    if (table->sequence || table->is_type() || table->is_materialized_view()) {
      co_return SqlError(sqlstate::kWrongObjectType,
                         absl::StrCat("cannot lock relation \"", table->name, "\""));
    }
    if (!needs_locks) continue;
    const TableLock wanted{.table = table->id, .mode = lock->mode};
    const absl::Status taken = co_await TakeTableLock(wanted, catalog_.get(), transaction);
    if (lock->nowait && HasState(taken, sqlstate::kLockNotAvailable)) {
      co_return SqlError(sqlstate::kLockNotAvailable,
                         absl::StrCat("could not obtain lock on relation \"", table->name, "\""));
    }
    CO_RETURN_IF_ERROR(taken);
  }
  if (!needs_locks) co_return co_await transaction->FixSnapshot();
  // The previous holder may have changed a table. This statement can still be retried for that.
  co_return (co_await transaction->Catalog()).status();
}

}  // namespace sql
