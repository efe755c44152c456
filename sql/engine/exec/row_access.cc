#include "sql/engine/exec/row_access.h"

#include <algorithm>
#include <set>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/exec/spill/batch_meter.h"
#include "sql/engine/types/error.h"
#include "txn/calls/program_page.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/writes/sorted_rows.h"

namespace sql {

using runtime::Task;

namespace {

bool IsNoWait(RowLock lock) {
  return lock == RowLock::kSharedNoWait || lock == RowLock::kExclusiveNoWait ||
         lock == RowLock::kDeleteNoWait;
}

// Returns one part of a read's result.
template <typename T>
Task<absl::StatusOr<T>> ReadPart(txn::Transaction* transaction, txn::ReadQuery query,
                                 T txn::ReadResult::* part) {
  CO_ASSIGN_OR_RETURN(txn::ReadResult result, co_await transaction->Read(std::move(query)));
  co_return std::move(result.*part);
}

Task<absl::StatusOr<txn::ScanPage>> ReadPage(txn::Transaction* transaction, txn::ReadQuery query) {
  CO_ASSIGN_OR_RETURN(txn::ReadResult result, co_await transaction->Read(std::move(query)));
  co_return std::move(result.pages.front());
}

Task<absl::StatusOr<std::vector<bool>>> LockFreeKeys(txn::Transaction* transaction,
                                                     std::vector<txn::Key> keys,
                                                     txn::LockMode mode) {
  return ReadPart(transaction,
                  {.keys = std::move(keys), .lock = mode, .at_conflict = txn::AtConflict::kSkip},
                  &txn::ReadResult::locked);
}

Task<absl::Status> LockAtOnce(txn::Transaction* transaction, std::vector<txn::Key> keys,
                              txn::LockMode mode) {
  if (keys.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const std::vector<bool> granted,
                      co_await LockFreeKeys(transaction, std::move(keys), mode));
  if (std::ranges::count(granted, false) == 0) co_return absl::OkStatus();
  co_return SqlError(sqlstate::kLockNotAvailable, "could not obtain lock on row");
}

Task<absl::StatusOr<txn::Values>> GetAtOnce(txn::Transaction* transaction,
                                            std::vector<txn::Key> keys, txn::LockMode mode) {
  CO_RETURN_IF_ERROR(co_await LockAtOnce(transaction, keys, mode));
  co_return co_await transaction->Get(std::move(keys), mode);
}

// Locks the page's rows without waiting. The scan itself then adds the gaps between them.
Task<absl::StatusOr<txn::ScanPage>> ScanAtOnce(txn::Transaction* transaction, txn::ScanQuery query,
                                               txn::LockMode mode) {
  CO_ASSIGN_OR_RETURN(txn::ScanPage page, co_await transaction->Scan(query, txn::kNoLock));
  std::vector<txn::Key> keys;
  for (txn::ScannedRow& row : page.rows) keys.push_back(std::move(row.key));
  CO_RETURN_IF_ERROR(co_await LockAtOnce(transaction, std::move(keys), mode));
  co_return co_await transaction->Scan(std::move(query), mode);
}

// Such scans are those of partitions in several regions. The gateway sends them in one round trip.
bool AreOfDifferentTables(const std::vector<txn::ScanQuery>& queries) {
  std::set<TableId> tables;
  return std::ranges::all_of(queries, [&tables](const txn::ScanQuery& query) {
    return tables.insert(TableOfKey(query.range.start)).second;
  });
}

absl::Status ReadOnlyError() {
  return SqlError(sqlstate::kReadOnlyTransaction, "cannot write in a read-only transaction");
}

Task<absl::Status> ScanInto(txn::ReadOnly* reads, txn::ScanQuery query, txn::RowProgramPtr program,
                            txn::ScanPage* page) {
  CO_ASSIGN_OR_RETURN(*page,
                      co_await (program == nullptr ? reads->Scan(std::move(query))
                                                   : reads->ScanWith(std::move(query), program)));
  co_return absl::OkStatus();
}

// Runs a scan of a snapshot beside others. The first to start chooses the timestamp. If that takes
// the answer of a replica, the others go into `later`.
Task<absl::Status> ScanOrPostpone(const txn::ReadOnly* reads, Task<absl::Status> scan,
                                  bool* started, std::vector<Task<absl::Status>>* later) {
  if (!std::exchange(*started, true) || reads->timestamp()) co_return co_await std::move(scan);
  later->push_back(std::move(scan));
  co_return absl::OkStatus();
}

}  // namespace

txn::LockMode ModeOf(RowLock lock) {
  switch (lock) {
    case RowLock::kExistence:
      return txn::LockMode::kExistence;
    case RowLock::kDelete:
    case RowLock::kDeleteNoWait:
    case RowLock::kDeleteSameRow:
      return txn::LockMode::kDelete;
    case RowLock::kExclusive:
    case RowLock::kExclusiveNoWait:
    case RowLock::kExclusiveSameRow:
    case RowLock::kForWrite:
      return txn::LockMode::kExclusive;
    default:
      return txn::LockMode::kShared;
  }
}

Task<absl::StatusOr<storage::VersionPage>> RowAccess::ScanVersions(storage::VersionQuery) {
  co_return storage::VersionPage();
}

absl::Status RowAccess::PutAll(const txn::SortedRows& rows) {
  return rows.ForEach([this](absl::string_view key, absl::string_view value) {
    return Put(txn::Key(key), std::string(value));
  });
}

Task<absl::Status> RowAccess::LockUnchanged(std::vector<txn::Key>, RowLock) {
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::vector<txn::ScanPage>>> RowAccess::ScanEach(
    std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) {
  std::vector<txn::ScanPage> pages;
  for (txn::ScanQuery& query : queries) {
    CO_ASSIGN_OR_RETURN(txn::ScanPage page, co_await Scan(std::move(query), lock));
    if (program != nullptr) CO_RETURN_IF_ERROR(txn::RunOnFetchedPage(*program, &page));
    pages.push_back(std::move(page));
  }
  co_return pages;
}

Task<absl::StatusOr<std::vector<bool>>> RowAccess::LockExistence(std::vector<txn::Key> keys) {
  CO_ASSIGN_OR_RETURN(const txn::Values values, co_await Get(std::move(keys), RowLock::kShared));
  std::vector<bool> exist;
  for (const auto& value : values) exist.push_back(value.has_value());
  co_return exist;
}

Task<absl::StatusOr<std::vector<bool>>> RowAccess::TryLock(std::vector<txn::Key> keys,
                                                           RowLock lock) {
  CO_ASSIGN_OR_RETURN(const txn::Values values, co_await Get(std::move(keys), lock));
  co_return std::vector<bool>(values.size(), true);
}

txn::ReadQuery TransactionRows::QueryFor(RowLock lock) const {
  if (lock == RowLock::kNone) return {.lock = txn::kNoLock};
  if (for_update_ && IsShared(lock)) return {.lock = txn::LockMode::kUpdate};
  // A locking clause always takes its locks.
  return {.lock = ModeOf(lock),
          .lock_is_optional = lock == RowLock::kPlain,
          .may_lock_later = lock == RowLock::kForWrite};
}

Task<absl::StatusOr<txn::Values>> TransactionRows::GetColumns(std::vector<txn::Key> keys,
                                                              RowLock lock, ColumnUse use) {
  if (IsNoWait(lock)) return GetAtOnce(&transaction_, std::move(keys), ModeOf(lock));
  txn::ReadQuery read = QueryFor(lock);
  read.keys = std::move(keys);
  read.columns = use.columns;
  read.shown = use.shown;
  return ReadPart(&transaction_, std::move(read), &txn::ReadResult::values);
}

Task<absl::StatusOr<txn::ScanPage>> TransactionRows::Scan(txn::ScanQuery query, RowLock lock) {
  if (IsNoWait(lock)) return ScanAtOnce(&transaction_, std::move(query), ModeOf(lock));
  txn::ReadQuery read = QueryFor(lock);
  read.scans.push_back(std::move(query));
  return ReadPage(&transaction_, std::move(read));
}

Task<absl::StatusOr<std::vector<txn::ScanPage>>> TransactionRows::ScanEach(
    std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) {
  if (queries.empty() || IsNoWait(lock))
    return RowAccess::ScanEach(std::move(queries), lock, std::move(program));
  // Reading a few small pages one by one costs less than the two round trips of reading at once.
  const bool large = std::ranges::any_of(
      queries, [](const txn::ScanQuery& query) { return query.rows_max > kBatchRows; });
  txn::ReadQuery read = QueryFor(lock);
  read.at_once =
      (queries.size() > 2 && !AreOfDifferentTables(queries)) || (program != nullptr && large);
  read.scans = std::move(queries);
  read.program = std::move(program);
  return ReadPart(&transaction_, std::move(read), &txn::ReadResult::pages);
}

Task<absl::StatusOr<std::vector<bool>>> TransactionRows::LockExistence(std::vector<txn::Key> keys) {
  return txn::LockExistence(&transaction_, std::move(keys), /*lock_is_optional=*/true);
}

Task<absl::StatusOr<std::vector<bool>>> TransactionRows::TryLock(std::vector<txn::Key> keys,
                                                                 RowLock lock) {
  return LockFreeKeys(&transaction_, std::move(keys), ModeOf(lock));
}

absl::Status TransactionRows::Put(txn::Key key, std::string value) {
  return transaction_.Put(std::move(key), std::move(value));
}

absl::Status TransactionRows::Update(txn::Key key, std::string value, txn::ColumnMask columns) {
  return transaction_.Update(std::move(key), std::move(value), columns);
}

absl::Status TransactionRows::Delete(txn::Key key) { return transaction_.Delete(std::move(key)); }

Task<absl::StatusOr<txn::Values>> SnapshotRows::Get(std::vector<txn::Key> keys, RowLock) {
  return reads_.Get(std::move(keys));
}

Task<absl::StatusOr<txn::ScanPage>> SnapshotRows::Scan(txn::ScanQuery query, RowLock) {
  return reads_.Scan(std::move(query));
}

Task<absl::StatusOr<std::vector<txn::ScanPage>>> SnapshotRows::ScanEach(
    std::vector<txn::ScanQuery> queries, RowLock, txn::RowProgramPtr program) {
  std::vector<txn::ScanPage> pages(queries.size());
  std::vector<Task<absl::Status>> scans;
  scans.reserve(queries.size());
  for (size_t i = 0; i < queries.size(); ++i)
    scans.push_back(ScanInto(&reads_, std::move(queries[i]), program, &pages[i]));
  while (!scans.empty()) {
    bool started = false;
    std::vector<Task<absl::Status>> later;
    if (scans.size() > 1 && !reads_.timestamp()) {
      for (Task<absl::Status>& scan : scans)
        scan = ScanOrPostpone(&reads_, std::move(scan), &started, &later);
    }
    CO_RETURN_IF_ERROR(co_await txn::AllOrFirstError(std::move(scans)));
    scans = std::move(later);
  }
  co_return pages;
}

absl::Status SnapshotRows::Put(txn::Key, std::string) { return ReadOnlyError(); }

absl::Status SnapshotRows::Delete(txn::Key) { return ReadOnlyError(); }

}  // namespace sql
