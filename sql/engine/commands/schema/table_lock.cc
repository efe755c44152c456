#include "sql/engine/commands/schema/table_lock.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/records/catalog_rows.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/frame/identity.h"
#include "sql/engine/frame/settings/search_path.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/table_markers.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/syntax/trees/resolved.h"
#include "sql/engine/types/error.h"
#include "storage/key_encoding.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

// Takes a lock on which the client may rely. `draws` is for LockMarks.
Task<absl::Status> LockExplicitly(SqlTransaction* transaction, txn::KeyRange range, RowLock lock,
                                  uint64_t draws) {
  CO_RETURN_IF_ERROR(co_await txn::LockAllRows(transaction, range, lock));
  transaction->lock_marks().Note({std::move(range), ModeOf(lock)}, draws);
  co_return absl::OkStatus();
}

using TableLockMode = syntax::LockTable::Mode;

// Shards do not report that a request waits for a lock, so NOWAIT gives up after this time.
constexpr runtime::Duration kNowaitTimeout = std::chrono::milliseconds(500);

struct TableLock {
  TableId table;
  TableLockMode mode;
  bool only = false;  // It leaves out the tables that inherit from this one.
};

// PostgreSQL's names, in the order of TableLockMode.
constexpr const char* kLockModeNames[] = {
    "AccessShareLock", "RowShareLock",          "RowExclusiveLock", "ShareUpdateExclusiveLock",
    "ShareLock",       "ShareRowExclusiveLock", "ExclusiveLock",    "AccessExclusiveLock"};

// A marker key, with the weakest table lock modes that lock it shared and exclusively.
struct LockMarker {
  const char* name;
  TableLockMode shared_from;
  TableLockMode exclusive_from;
};
constexpr LockMarker kLockMarkers[] = {
    {"a", TableLockMode::kAccessShare, TableLockMode::kAccessExclusive},
    {kRowShareMarker, TableLockMode::kRowShare, TableLockMode::kExclusive},
    {kSoleWriterMarker, TableLockMode::kRowExclusive, TableLockMode::kShareRowExclusive},
};

bool IsLockable(const Table& table) {
  return !table.sequence && !table.is_type() && !table.is_materialized_view();
}

// Lists the relations that a query names in FROM. A regclass constant or a row type is none.
class RelationsInFrom final : public syntax::TreeVisitor {
 public:
  void Visit(syntax::FromItem* item) override {
    const auto* const name = std::get_if<syntax::TableName>(&item->node);
    if (name != nullptr) only.try_emplace(TableId(name->id), true).first->second &= name->only;
  }

  std::map<TableId, bool> only;  // Whether each mention has ONLY.
};

// Returns the locks that a lock on a view takes too.
absl::StatusOr<std::vector<TableLock>> LockedWithView(const Catalog& catalog, const Table& table,
                                                      TableLockMode mode) {
  std::vector<TableLock> below;
  if (table.kind != Table::Kind::kView) return below;
  const Definition& query = table.view->query;
  RelationsInFrom read;
  if (query.resolved()) {
    ASSIGN_OR_RETURN(syntax::Tree tree, OpenTree(catalog, query));
    syntax::Walk(&tree, &read);
  }
  for (const Dependency& used : query.uses) {
    if (query.resolved() && !read.only.contains(used.object)) continue;
    const Table* const inner = catalog.FindTable(used.object);
    if (inner != nullptr && inner != &table && IsLockable(*inner))
      below.push_back({inner->id, mode, read.only[inner->id]});
  }
  return below;
}

// Locks the table, those below it, and the relations that it reads if it is a view. `catalog` has
// the table, and `transaction` is not a snapshot. `draws` is for LockMarks::Note(). It adds the
// OIDs of all these relations to `locked`.
Task<absl::Status> TakeTableLock(TableLock lock, uint64_t draws, const Catalog* catalog,
                                 SqlTransaction* transaction, std::set<int64_t>* locked) {
  const auto exclusive_from = [&](TableLockMode mode) {
    return lock.mode >= mode ? RowLock::kExclusive : RowLock::kShared;
  };
  const auto mark = [&](const std::string& name, RowLock how) {
    return LockExplicitly(transaction, MarkerRange(lock.table, name), how, draws);
  };
  const Table& table = *catalog->FindTable(lock.table);
  locked->insert(OidOf(table));
  CO_ASSIGN_OR_RETURN(const std::vector<TableLock> below,
                      LockedWithView(*catalog, table, lock.mode));
  for (const TableLock& inner : below)
    CO_RETURN_IF_ERROR(co_await TakeTableLock(inner, draws, catalog, transaction, locked));
  for (const LockMarker& marker : kLockMarkers) {
    if (lock.mode < marker.shared_from) break;
    CO_RETURN_IF_ERROR(co_await mark(marker.name, exclusive_from(marker.exclusive_from)));
  }
  // From SHARE on, a mode excludes the two below SHARE by locking the range that has their keys.
  if (lock.mode == TableLockMode::kRowExclusive) {
    CO_RETURN_IF_ERROR(co_await mark(RowExclusiveMarker(*transaction->id()), RowLock::kExclusive));
  } else if (lock.mode == TableLockMode::kShareUpdateExclusive) {
    CO_RETURN_IF_ERROR(co_await mark(absl::StrCat(kWritersMarker, "u"), RowLock::kExclusive));
  } else if (lock.mode >= TableLockMode::kShare) {
    CO_RETURN_IF_ERROR(co_await mark(kWritersMarker, RowLock::kShared));
  }
  const std::vector<const Table*> parts = table.partitioning || lock.only
                                              ? catalog->PartitionsOf(table)
                                              : DescendantsOf(*catalog, table);
  for (const Table* part : parts)
    CO_RETURN_IF_ERROR(co_await TakeTableLock({part->id, lock.mode, /*only=*/true}, draws, catalog,
                                              transaction, locked));
  if (lock.mode < TableLockMode::kShare) co_return absl::OkStatus();
  for (const Index& index : table.indexes) {
    txn::KeyRange entries = IndexCodec(*catalog, table, index).All();
    // Only a delete lock excludes FOR KEY SHARE and the checks of foreign keys.
    const RowLock how =
        lock.mode >= TableLockMode::kExclusive ? RowLock::kDelete : RowLock::kShared;
    Task<absl::Status> locking = &index == &table.primary()
                                     ? LockExplicitly(transaction, std::move(entries), how, draws)
                                     : txn::LockAllRows(transaction, std::move(entries), how);
    CO_RETURN_IF_ERROR(co_await std::move(locking));
    // Locking the primary index stops all writers. Only readers can bypass it through other
    // indexes.
    if (lock.mode < TableLockMode::kExclusive) break;
  }
  co_return absl::OkStatus();
}

// Like TakeTableLock(), and shows the lock in pg_locks from now until the transaction ends.
Task<absl::Status> TakeShownLock(TableLock lock, Frame* frame, SqlTransaction* transaction) {
  std::vector<ShownTableLock>& shown = frame->session().record.table_locks;
  const Catalog& catalog = frame->catalog();
  ShownTableLock entry{.database = static_cast<int64_t>(catalog.scope().database.value()),
                       .relation = OidOf(*catalog.FindTable(lock.table)),
                       .mode = kLockModeNames[static_cast<size_t>(lock.mode)]};
  shown.push_back(entry);
  std::set<int64_t> locked;
  const absl::Status taken =
      co_await TakeTableLock(lock, frame->session().inputs.draws(), &catalog, transaction, &locked);
  shown.pop_back();
  CO_RETURN_IF_ERROR(taken);
  entry.granted = true;
  for (const ShownTableLock& held : shown) {
    if (held.mode == entry.mode) locked.erase(held.relation);
  }
  for (const int64_t relation : locked) shown.emplace_back(entry).relation = relation;
  co_return absl::OkStatus();
}

// Any one of these allows the mode.
PrivilegeSet PrivilegesToLock(TableLockMode mode) {
  if (mode == TableLockMode::kAccessShare) return privilege::kSelect;
  const PrivilegeSet changes = privilege::kUpdate | privilege::kDelete | privilege::kTruncate;
  return mode == TableLockMode::kRowExclusive ? changes | privilege::kInsert : changes;
}

// The owner of each view needs the right to lock what it reads, or with security_invoker the user.
absl::Status CheckRightsBelow(const Catalog& catalog, const Table& view, TableLockMode mode,
                              std::set<TableId>* checked) {
  if (view.kind != Table::Kind::kView || !checked->insert(view.id).second) return absl::OkStatus();
  const Rights rights = view.view->security_invoker == true
                            ? Rights(catalog)
                            : Rights(catalog, OwnerOf(catalog, view));
  ASSIGN_OR_RETURN(const std::vector<TableLock> below, LockedWithView(catalog, view, mode));
  for (const TableLock& lock : below) {
    const Table* const inner = catalog.FindTable(lock.table);
    RETURN_IF_ERROR(rights.Require(*inner, PrivilegesToLock(mode)));
    RETURN_IF_ERROR(CheckRightsBelow(catalog, *inner, mode, checked));
  }
  return absl::OkStatus();
}

Task<absl::Status> LockNamedTables(Frame* frame, ResultSink*) {
  const auto& lock = frame->node<syntax::LockTable>();
  SqlTransaction* transaction = frame->transaction();
  // ACCESS SHARE only keeps a table readable, and a snapshot does that without a lock.
  const bool needs_locks = !transaction->is_snapshot() || lock.mode != TableLockMode::kAccessShare;
  if (needs_locks && frame->block().open()) transaction = &frame->block().lock_holder();
  if (needs_locks && transaction->is_snapshot()) co_return ReadOnlyViolation("LOCK TABLE");
  CO_RETURN_IF_ERROR(transaction->KeepLocks());
  transaction->SetLockTimeout(lock.nowait ? kNowaitTimeout
                                          : frame->settings().effects().lock_timeout);
  CO_ASSIGN_OR_RETURN(const auto catalog, co_await transaction->Catalog());
  frame->UseCatalog(catalog);
  CO_RETURN_IF_ERROR(transaction == frame->transaction() ? co_await UseRightsInForce(frame)
                                                         : CheckIdentity(*frame));
  for (size_t i = 0; i < lock.tables.size(); ++i) {
    const syntax::Name& name = lock.tables[i];
    CO_ASSIGN_OR_RETURN(const Table* const table, ResolveTable(frame->catalog(), name, -1));
    if (!IsLockable(*table)) {
      co_return SqlError(sqlstate::kWrongObjectType,
                         absl::StrCat("cannot lock relation \"", table->name, "\""));
    }
    const Rights rights(frame->catalog());
    if (name.size() > 1)
      CO_RETURN_IF_ERROR(rights.RequireOnSchema(table->schema, privilege::kUsage));
    CO_RETURN_IF_ERROR(rights.Require(*table, PrivilegesToLock(lock.mode)));
    std::set<TableId> checked;
    CO_RETURN_IF_ERROR(CheckRightsBelow(frame->catalog(), *table, lock.mode, &checked));
    if (!needs_locks) continue;
    frame->session().inputs.NoteExplicitLock();
    const TableLock wanted{.table = table->id, .mode = lock.mode, .only = lock.only[i]};
    const absl::Status taken = co_await TakeShownLock(wanted, frame, transaction);
    if (lock.nowait && HasState(taken, sqlstate::kLockNotAvailable)) {
      co_return SqlError(sqlstate::kLockNotAvailable,
                         absl::StrCat("could not obtain lock on relation \"", table->name, "\""));
    }
    CO_RETURN_IF_ERROR(taken);
    // The locks of a snapshot are in a transaction that runs no steps.
    if (transaction != frame->transaction()) transaction->underlying().PromiseLocks();
  }
  if (!needs_locks) co_return co_await transaction->reader().FixSnapshot();
  // The previous holder may have changed a table. This statement can still be retried for that.
  co_return (co_await transaction->Catalog()).status();
}

}  // namespace

Task<absl::Status> RunLockTable(Frame* frame, ResultSink* sink) {
  // A new attempt of a snapshot would not renew the transaction that holds its locks. So the work
  // runs in the block's transaction directly, and not as a step that could be repeated.
  SqlTransaction* const transaction = frame->block().transaction();
  const bool once = transaction != nullptr && transaction->is_snapshot() &&
                    frame->node<syntax::LockTable>().mode != TableLockMode::kAccessShare;
  if (once) {
    Frame locking(frame, &frame->statement(), transaction);
    CO_RETURN_IF_ERROR(co_await LockNamedTables(&locking, sink));
  } else {
    BlockStep step{.work = &LockNamedTables, .statement = &frame->statement()};
    CO_RETURN_IF_ERROR(co_await Transact(frame, std::move(step), /*writes=*/true, sink));
  }
  co_return co_await sink->Complete("LOCK TABLE");
}

Task<absl::Status> TakeSchemaLock(TableId table, SqlTransaction* transaction) {
  return txn::LockAllRows(transaction, MarkerRange(table, kLockMarkers[0].name),
                          RowLock::kExclusive);
}

Task<absl::Status> TakeRoleLock(std::string name, SqlTransaction* transaction) {
  return txn::LockAllRows(
      transaction, storage::PrefixRange(DefinitionKey(kBuiltInOwner) + std::move(name) + '\0'),
      RowLock::kExclusive);
}

}  // namespace sql
