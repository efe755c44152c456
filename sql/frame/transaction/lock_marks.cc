#include "sql/frame/transaction/lock_marks.h"

#include <cstddef>
#include <memory>
#include <utility>

#include "runtime/cluster_level.h"
#include "runtime/features.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/local_reads.h"
#include "sql/frame/shared/loop_shared.h"
#include "sql/frame/transaction/sql_transaction.h"
#include "storage/key_encoding.h"
#include "txn/gateway/write_reader.h"

namespace sql {

using runtime::Timestamp;

namespace {

// With more locked rows, a table gets its mark even if all of them are written.
constexpr size_t kLockedRowsMax = 1000;

txn::Key LockMarksOf(TableId table) { return IndexPrefix(table, IndexId(0)) + "l"; }

// The marks are sorted by time, so a replay passes none of the old ones.
txn::Key LockMarksAt(TableId table, Timestamp time) {
  return storage::KeyBuilder(LockMarksOf(table)).AppendInt64(time.nanoseconds(), {}).Take();
}

}  // namespace

void LockMarks::NoteRow(const txn::Key& key, uint64_t draws) {
  if (rows_.size() == kLockedRowsMax) return NoteTable(TableOfKey(key), draws);
  draws_before_ = draws_before_.value_or(draws);
  rows_.insert(key);
}

void LockMarks::NoteTable(TableId table, uint64_t draws) {
  draws_before_ = draws_before_.value_or(draws);
  tables_.insert(table);
}

absl::Status LockMarks::Write(uint64_t draws, LoopShared* database, SqlTransaction* transaction) {
  const txn::WriteBuffer* const writes = transaction->writes();
  if (draws_before_.value_or(draws) == draws || writes == nullptr || writes->empty() ||
      !database->world().level().Allows(runtime::feature::kRowMarks)) {
    return absl::OkStatus();
  }
  for (const txn::Key& key : std::exchange(rows_, {})) {
    ASSIGN_OR_RETURN(const auto written, txn::FindWrite(*writes, key));
    if (!written.has_value()) tables_.insert(TableOfKey(key));
  }
  const Timestamp now = database->catalogs().truetime().Now().latest;
  txn::Transaction& underlying = transaction->underlying();
  for (const TableId table : std::exchange(tables_, {})) {
    // A write there would wait for the promise to pass (TX-LOCAL-READS). A replay assumes a mark.
    if (HasLocalReads(transaction->committed_catalog(), table)) continue;
    txn::Key mark = LockMarksAt(table, now);
    txn::AppendTransactionId(underlying.id(), &mark);
    RETURN_IF_ERROR(underlying.Delete(std::move(mark)));
  }
  return absl::OkStatus();
}

runtime::Task<absl::StatusOr<bool>> HasLockMarks(LoopShared* database, std::set<TableId> tables,
                                                 Timestamp since) {
  std::optional<storage::VersionQuery> rest =
      storage::VersionQuery{.ranges = {}, .after = since, .rows_max = 1};
  for (const TableId table : tables) {
    rest->ranges.push_back(
        {LockMarksAt(table, since), storage::PrefixRange(LockMarksOf(table)).end});
  }
  const std::unique_ptr<txn::ReadOnly> newest = database->gateway().BeginReadOnly(
      txn::ReadBound::At(database->catalogs().truetime().Now().latest));
  while (rest.has_value()) {
    CO_ASSIGN_OR_RETURN(storage::VersionPage page, co_await newest->ScanVersions(*rest));
    if (!page.versions.empty()) co_return true;
    rest = std::move(page.rest);
  }
  co_return false;
}

}  // namespace sql
