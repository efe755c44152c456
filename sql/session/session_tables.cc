// Statements on whole tables: LOCK TABLE, and the session's part in a schema change.
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/session/search_path.h"
#include "sql/session/session_core.h"
#include "sql/syntax/schema_statement.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

namespace {

// Shards do not report that a request waits for a lock, so NOWAIT gives up after this time.
constexpr runtime::Duration kNowaitTimeout = std::chrono::milliseconds(500);

}  // namespace

Task<absl::Status> Session::Core::LockTables(const syntax::LockTable* lock, ResultSink* sink) {
  CO_RETURN_IF_ERROR(RequireBlock("LOCK TABLE"));
  const Work work = [this, lock](SqlTransaction* transaction, ResultSink*) {
    return TakeLocks(lock, transaction);
  };
  CO_RETURN_IF_ERROR(co_await InBlock(work, sink));
  co_return co_await sink->Complete("LOCK TABLE");
}

Task<absl::Status> Session::Core::TakeLocks(const syntax::LockTable* lock,
                                            SqlTransaction* transaction) {
  transaction->SetLockTimeout(lock->nowait ? kNowaitTimeout : settings_.effects().lock_timeout);
  CO_ASSIGN_OR_RETURN(catalog_, co_await transaction->Catalog());
  for (const syntax::Name& name : lock->tables) {
    CO_ASSIGN_OR_RETURN(const Table* const table, ResolveTable(catalog(), name, -1));
    if (transaction->is_snapshot() || table->kind != Table::Kind::kStored) {
      // ACCESS SHARE only keeps a table readable. Snapshots and system views need no lock for that.
      if (lock->mode != syntax::LockTable::Mode::kAccessShare) {
        co_return NotSupported(
            "a lock stronger than ACCESS SHARE in a read-only transaction or on a system view");
      }
      CO_RETURN_IF_ERROR(co_await transaction->FixSnapshot());
      continue;
    }
    const TableLock wanted{.table = table->id, .mode = lock->mode};
    const absl::Status taken = co_await TakeTableLock(wanted, catalog_.get(), transaction);
    if (lock->nowait && HasState(taken, sqlstate::kLockNotAvailable)) {
      co_return SqlError(sqlstate::kLockNotAvailable,
                         absl::StrCat("could not obtain lock on relation \"", table->name, "\""));
    }
    CO_RETURN_IF_ERROR(taken);
    block_.locks().insert(wanted);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Session::Core::RetakeLocks(SqlTransaction* transaction) {
  transaction->SetLockTimeout(settings_.effects().lock_timeout);
  CO_ASSIGN_OR_RETURN(catalog_, co_await transaction->Catalog());
  // No other statement of this session runs, so the set does not change during the waits.
  for (const TableLock& lock : block_.locks()) {
    if (catalog_->FindTable(lock.table) == nullptr) continue;
    CO_RETURN_IF_ERROR(co_await TakeTableLock(lock, catalog_.get(), transaction));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Session::Core::RunDdl(const syntax::Statement* statement, std::string command,
                                         ResultSink* sink) {
  CO_RETURN_IF_ERROR(CheckWritable(command));
  CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await database_.catalogs().Newest());
  catalog_ = std::move(lease.catalog);
  CO_ASSIGN_OR_RETURN(DdlTargets targets, ResolveDdlTargets(catalog(), *statement));
  syntax::Statement rest;
  if (!targets.skipped.empty()) {
    for (const syntax::Name& name : targets.skipped) {
      Warn("00000", absl::StrCat("relation \"", name.back(), "\" does not exist, skipping"));
    }
    if (targets.found.empty()) co_return co_await sink->Complete(std::move(command));
    syntax::Drop drop = *syntax::CommandAs<syntax::Drop>(*statement);
    drop.names = std::move(targets.found);
    rest.node =
        syntax::SchemaChange{command, std::make_shared<syntax::SchemaCommand>(std::move(drop))};
    statement = &rest;
  }
  // The change runs in transactions of its own, which would wait for this block's table locks.
  const bool unlocks =
      block_.is_explicit() && !block_.locks().empty() && !block_.transaction()->used();
  if (unlocks) {
    Warn("01000", "table locks are released while the schema changes, and taken again afterwards");
    block_.Restart();
  }
  const bool implicit = block_.open() && !block_.is_explicit();
  progress_.lasting = true;
  HeldResults held(sink, 0);
  absl::Status status = co_await ChangeSchema(statement, &held);
  if (status.ok() && implicit) progress_.schema_changed = true;
  if (status.ok() && block_.open()) block_.NoteSchemaChange();
  if (unlocks) {
    const Work work = [this](SqlTransaction* transaction, ResultSink*) {
      return RetakeLocks(transaction);
    };
    status.Update(co_await InBlock(work, /*sink=*/nullptr));
  }
  CO_RETURN_IF_ERROR(status);
  co_return co_await held.Release();
}

void Session::Core::WarnOfKeptDdl() {
  notices_.push_back({.sqlstate = "01000",
                      .message = "schema changes of this transaction were not rolled back",
                      .detail = "A schema change takes effect as soon as its statement ends."});
}

}  // namespace sql
