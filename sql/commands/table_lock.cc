#include "sql/commands/table_lock.h"

#include <string>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/rows/row_codec.h"
#include "storage/key_encoding.h"

namespace sql {
namespace {

using TableLockMode = syntax::LockTable::Mode;

// A marker key, with the weakest table lock modes that lock it shared and exclusively.
struct LockMarker {
  const char* name;
  TableLockMode shared_from;
  TableLockMode exclusive_from;
};
constexpr LockMarker kLockMarkers[] = {
    {"a", TableLockMode::kAccessShare, TableLockMode::kAccessExclusive},
    {"b", TableLockMode::kRowShare, TableLockMode::kExclusive},
    {"c", TableLockMode::kRowExclusive, TableLockMode::kShareRowExclusive},
};

txn::KeyRange MarkerRange(TableId table, const std::string& name) {
  return storage::PrefixRange(IndexPrefix(table, IndexId(0)) + name);
}

}  // namespace

runtime::Task<absl::Status> TakeSchemaLock(TableId table, SqlTransaction* transaction) {
  return transaction->Lock(MarkerRange(table, kLockMarkers[0].name), RowLock::kExclusive);
}

runtime::Task<absl::Status> TakeTableLock(TableLock lock, const Catalog* catalog,
                                          SqlTransaction* transaction) {
  const auto exclusive_from = [&](TableLockMode mode) {
    return lock.mode >= mode ? RowLock::kExclusive : RowLock::kShared;
  };
  const auto mark = [&](const std::string& name, RowLock how) {
    return transaction->Lock(MarkerRange(lock.table, name), how);
  };
  const Table& table = *catalog->FindTable(lock.table);
  if (table.kind == Table::Kind::kView) {
    for (const Dependency& used : table.view->dependencies) {
      CO_RETURN_IF_ERROR(co_await TakeTableLock({used.object, lock.mode}, catalog, transaction));
    }
  }
  for (const LockMarker& marker : kLockMarkers) {
    if (lock.mode < marker.shared_from) break;
    CO_RETURN_IF_ERROR(co_await mark(marker.name, exclusive_from(marker.exclusive_from)));
  }
  // SHARE excludes the two modes below it by locking the range that holds their keys. ROW EXCLUSIVE
  // does not exclude itself, so each transaction has its own key there.
  if (lock.mode == TableLockMode::kRowExclusive) {
    CO_RETURN_IF_ERROR(
        co_await mark("dr" + txn::ToText(*transaction->id()) + ";", RowLock::kExclusive));
  } else if (lock.mode == TableLockMode::kShareUpdateExclusive) {
    CO_RETURN_IF_ERROR(co_await mark("du", RowLock::kExclusive));
  } else if (lock.mode == TableLockMode::kShare) {
    CO_RETURN_IF_ERROR(co_await mark("d", RowLock::kShared));
  }
  if (lock.mode < TableLockMode::kShare) co_return absl::OkStatus();
  for (const Index& index : table.indexes) {
    txn::KeyRange entries = IndexCodec(*catalog, table, index).All();
    CO_RETURN_IF_ERROR(
        co_await transaction->Lock(std::move(entries), exclusive_from(TableLockMode::kExclusive)));
    // Locking the primary index stops all writers. Only readers can bypass it through other
    // indexes.
    if (lock.mode < TableLockMode::kExclusive) break;
  }
  co_return absl::OkStatus();
}

}  // namespace sql
