#include "sql/exec/row_access.h"

#include <utility>

#include "runtime/status_macros.h"
#include "sql/types/error.h"
#include "txn/gateway/first_error.h"

namespace sql {

using runtime::Task;

namespace {

txn::LockMode ModeOf(RowLock lock) {
  return lock == RowLock::kExclusive ? txn::LockMode::kExclusive : txn::LockMode::kShared;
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

}  // namespace

Task<absl::StatusOr<std::vector<txn::ScanPage>>> RowAccess::ScanEach(
    std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) {
  std::vector<txn::ScanPage> pages;
  for (txn::ScanQuery& query : queries) {
    CO_ASSIGN_OR_RETURN(txn::ScanPage page, co_await Scan(std::move(query), lock));
    if (program != nullptr) page.rows = program->Run(std::move(page.rows));
    pages.push_back(std::move(page));
  }
  co_return pages;
}

Task<absl::StatusOr<txn::Values>> TransactionRows::Get(std::vector<txn::Key> keys, RowLock lock) {
  return transaction_.Get(std::move(keys), ModeOf(lock));
}

Task<absl::StatusOr<txn::ScanPage>> TransactionRows::Scan(txn::ScanQuery query, RowLock lock) {
  return transaction_.Scan(std::move(query), ModeOf(lock));
}

absl::Status TransactionRows::Put(txn::Key key, std::string value) {
  return transaction_.Put(std::move(key), std::move(value));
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
  std::vector<Task<absl::Status>> tasks;
  for (size_t i = 0; i < queries.size(); ++i) {
    Task<absl::Status> scan = ScanInto(&reads_, std::move(queries[i]), program, &pages[i]);
    if (reads_.timestamp()) {
      tasks.push_back(std::move(scan));
    } else {
      // The first scan runs alone, because it chooses the snapshot's timestamp.
      CO_RETURN_IF_ERROR(co_await std::move(scan));
    }
  }
  if (!tasks.empty()) CO_RETURN_IF_ERROR(co_await txn::AllOrFirstError(std::move(tasks)));
  co_return pages;
}

absl::Status SnapshotRows::Put(txn::Key, std::string) { return ReadOnlyError(); }

absl::Status SnapshotRows::Delete(txn::Key) { return ReadOnlyError(); }

}  // namespace sql
