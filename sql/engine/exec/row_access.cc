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

template <typename T>
Task<absl::StatusOr<T>> PartOfRead(ReadTask read, T txn::ReadResult::* part) {
  absl::StatusOr<txn::ReadResult> result = co_await std::move(read);
  if (!result.ok()) co_return std::move(result).status();
  co_return std::move((*result).*part);
}

Task<absl::StatusOr<txn::ScanPage>> PageOfRead(ReadTask read) {
  CO_ASSIGN_OR_RETURN(txn::ReadResult result, co_await std::move(read));
  co_return std::move(result.pages.front());
}

// These two are the reverse of the two above.
template <typename T>
ReadTask ReadOfPart(Task<absl::StatusOr<T>> read, T txn::ReadResult::* part) {
  txn::ReadResult result;
  CO_ASSIGN_OR_RETURN(result.*part, co_await std::move(read));
  co_return result;
}

ReadTask ReadOfPage(Task<absl::StatusOr<txn::ScanPage>> read) {
  txn::ReadResult result;
  CO_ASSIGN_OR_RETURN(result.pages.emplace_back(), co_await std::move(read));
  co_return result;
}

ReadTask LockFreeKeys(txn::Transaction* transaction, std::vector<txn::Key> keys,
                      txn::LockMode mode) {
  return transaction->Read(
      {.keys = std::move(keys), .lock = mode, .at_conflict = txn::AtConflict::kSkip});
}

Task<absl::Status> LockAtOnce(txn::Transaction* transaction, std::vector<txn::Key> keys,
                              txn::LockMode mode) {
  if (keys.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const txn::ReadResult granted,
                      co_await LockFreeKeys(transaction, std::move(keys), mode));
  if (std::ranges::count(granted.locked, false) == 0) co_return absl::OkStatus();
  co_return SqlError(sqlstate::kLockNotAvailable, "could not obtain lock on row");
}

ReadTask GetAtOnce(txn::Transaction* transaction, std::vector<txn::Key> keys, txn::LockMode mode) {
  CO_RETURN_IF_ERROR(co_await LockAtOnce(transaction, keys, mode));
  txn::ReadQuery query{.keys = std::move(keys), .lock = mode};
  co_return co_await transaction->Read(std::move(query));
}

// Locks the page's rows without waiting. The scan itself then adds the gaps between them.
Task<absl::StatusOr<txn::ScanPage>> ScanAtOnce(txn::Transaction* transaction, txn::ScanQuery query,
                                               txn::LockMode mode) {
  CO_ASSIGN_OR_RETURN(txn::ScanPage page, co_await transaction->Scan(query, txn::kNoLock));
  std::vector<txn::Key> keys;
  keys.reserve(page.rows.size());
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

// Reading a few small pages one by one costs less than the two round trips of reading at once.
bool PaysToScanAtOnce(const RowRead& read) {
  const auto is_large = [](const txn::ScanQuery& query) { return query.rows_max > kBatchRows; };
  return (read.scans.size() > 2 && !AreOfDifferentTables(read.scans)) ||
         (read.program != nullptr && std::ranges::any_of(read.scans, is_large));
}

// Like ScanAtOnce(). The rows of all pages come first, because the holder of a row in one bucket
// also has gaps in the others, and a scan would wait for those.
ReadTask ScanEachAtOnce(txn::Transaction* transaction, RowRead read, txn::LockMode mode) {
  txn::ReadQuery query{.lock = txn::kNoLock};
  query.at_once = PaysToScanAtOnce(read);
  query.scans = std::move(read.scans);
  CO_ASSIGN_OR_RETURN(txn::ReadResult seen, co_await transaction->Read(txn::ReadQuery(query)));
  std::vector<txn::Key> keys;
  for (txn::ScanPage& page : seen.pages) {
    for (txn::ScannedRow& row : page.rows) keys.push_back(std::move(row.key));
  }
  CO_RETURN_IF_ERROR(co_await LockAtOnce(transaction, std::move(keys), mode));
  query.lock = mode;
  query.program = std::move(read.program);
  co_return co_await transaction->Read(std::move(query));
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

ReadTask ScanConcurrently(txn::ReadOnly* reads, RowRead read) {
  if (read.offered.empty()) {
    for (txn::ScanQuery& query : read.scans)
      read.offered.emplace_back(std::move(query), read.program);
  }
  std::vector<txn::ScanPage> pages(read.offered.size());
  std::vector<Task<absl::Status>> scans;
  scans.reserve(pages.size());
  for (auto& [query, program] : read.offered)
    scans.push_back(ScanInto(reads, std::move(query), std::move(program), &pages[scans.size()]));
  while (!scans.empty()) {
    bool started = false;
    std::vector<Task<absl::Status>> later;
    if (scans.size() > 1 && !reads->timestamp()) {
      for (Task<absl::Status>& scan : scans)
        scan = ScanOrPostpone(reads, std::move(scan), &started, &later);
    }
    CO_RETURN_IF_ERROR(co_await txn::AllOrFirstError(std::move(scans)));
    scans = std::move(later);
  }
  co_return txn::ReadResult{.pages = std::move(pages)};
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

ReadTask RefusedRead(absl::Status error) { co_return error; }

Task<absl::StatusOr<txn::Values>> RowAccess::Get(std::vector<txn::Key> keys, RowLock lock) {
  return PartOfRead(Read({.keys = std::move(keys), .lock = lock}), &txn::ReadResult::values);
}

Task<absl::StatusOr<txn::ScanPage>> RowAccess::Scan(txn::ScanQuery query, RowLock lock) {
  RowRead read{.kind = RowRead::Kind::kScans, .lock = lock};
  read.scans.push_back(std::move(query));
  return PageOfRead(Read(std::move(read)));
}

Task<absl::StatusOr<std::vector<txn::ScanPage>>> RowAccess::ScanEach(
    std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) {
  return PartOfRead(Read({.kind = RowRead::Kind::kScans,
                          .scans = std::move(queries),
                          .lock = lock,
                          .program = std::move(program)}),
                    &txn::ReadResult::pages);
}

Task<absl::StatusOr<std::vector<bool>>> RowAccess::TryLock(std::vector<txn::Key> keys,
                                                           RowLock lock) {
  return PartOfRead(Read({.kind = RowRead::Kind::kFreeKeys, .keys = std::move(keys), .lock = lock}),
                    &txn::ReadResult::locked);
}

ReadTask RowAccess::ReadInSteps(RowRead read) {
  txn::ReadResult result;
  for (txn::ScanQuery& query : read.scans) {
    CO_ASSIGN_OR_RETURN(txn::ScanPage page, co_await Scan(std::move(query), read.lock));
    if (read.program != nullptr) CO_RETURN_IF_ERROR(txn::RunOnFetchedPage(*read.program, &page));
    result.pages.push_back(std::move(page));
  }
  const bool grants_all = read.kind == RowRead::Kind::kFreeKeys;
  if (grants_all || read.kind == RowRead::Kind::kExistence) {
    const RowLock lock = grants_all ? read.lock : RowLock::kShared;
    CO_ASSIGN_OR_RETURN(const txn::Values values, co_await Get(std::move(read.keys), lock));
    for (const auto& value : values) result.locked.push_back(grants_all || value.has_value());
  }
  co_return result;
}

absl::Status RowAccess::PutEach(const txn::SortedRows& rows) {
  return rows.ForEach([this](absl::string_view key, absl::string_view value) {
    return Put(txn::Key(key), std::string(value));
  });
}

txn::ReadQuery TransactionRows::QueryFor(RowLock lock) const {
  if (lock == RowLock::kNone) return {.lock = txn::kNoLock};
  if (for_update_ && IsShared(lock)) return {.lock = txn::LockMode::kUpdate};
  // A locking clause always takes its locks.
  return {.lock = ModeOf(lock),
          .lock_is_optional = lock == RowLock::kPlain,
          .may_lock_later = lock == RowLock::kForWrite};
}

ReadTask TransactionRows::Read(RowRead read) {
  const txn::LockMode mode = ModeOf(read.lock);
  txn::ReadQuery query = QueryFor(read.lock);
  switch (read.kind) {
    case RowRead::Kind::kKeys:
      if (IsNoWait(read.lock)) return GetAtOnce(&transaction_, std::move(read.keys), mode);
      query.keys = std::move(read.keys);
      query.columns = read.columns;
      query.shown = read.shown;
      break;
    case RowRead::Kind::kScans:
      if (IsNoWait(read.lock) && read.is_basic())
        return ReadOfPage(ScanAtOnce(&transaction_, std::move(read.scans.front()), mode));
      if (read.scans.empty()) return ReadInSteps(std::move(read));
      if (IsNoWait(read.lock)) return ScanEachAtOnce(&transaction_, std::move(read), mode);
      query.at_once = PaysToScanAtOnce(read);
      query.scans = std::move(read.scans);
      query.program = std::move(read.program);
      break;
    case RowRead::Kind::kExistence:
      return ReadOfPart(
          txn::LockExistence(&transaction_, std::move(read.keys), /*lock_is_optional=*/true),
          &txn::ReadResult::locked);
    case RowRead::Kind::kFreeKeys:
      return LockFreeKeys(&transaction_, std::move(read.keys), mode);
    case RowRead::Kind::kUnchanged:
      return ReadInSteps(std::move(read));
  }
  return transaction_.Read(std::move(query));
}

absl::Status TransactionRows::Write(RowWrite&& write) {
  if (write.rows != nullptr) return transaction_.PutAll(*write.rows);
  if (write.deletes) return transaction_.Delete(std::move(write.key));
  return transaction_.Update(std::move(write.key), std::move(write.value), write.columns);
}

ReadTask SnapshotRows::Read(RowRead read) {
  if (read.kind == RowRead::Kind::kKeys)
    return ReadOfPart(reads_.Get(std::move(read.keys)), &txn::ReadResult::values);
  if (!read.wants_rows()) return ReadInSteps(std::move(read));
  if (read.is_basic()) return ReadOfPage(reads_.Scan(std::move(read.scans.front())));
  return ScanConcurrently(&reads_, std::move(read));
}

absl::Status SnapshotRows::Write(RowWrite&& /*write*/) {
  return SqlError(sqlstate::kReadOnlyTransaction, "cannot write in a read-only transaction");
}

}  // namespace sql
