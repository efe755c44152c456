#include "sql/engine/frame/cursor_row.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/time.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/exec/moved_rows.h"
#include "sql/engine/exec/row_access.h"
#include "sql/engine/frame/query_run.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/attempt_cursors.h"
#include "sql/engine/frame/transaction/readers/outdated_snapshot.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "storage/store/scans/version_scan.h"
#include "txn/gateway/writes/write_reader.h"

namespace sql {

using runtime::Task;

namespace {

// Shows FollowTrails() the deletions and marks of a transaction as if they were the last commit.
Task<absl::StatusOr<storage::VersionPage>> ScanOwnDeletions(const SqlTransaction* transaction,
                                                            storage::VersionQuery query) {
  storage::VersionPage page;
  for (const txn::KeyRange& range : query.ranges) {
    txn::WriteReader writes(transaction->writes(), range, /*backward=*/false);
    for (; writes.valid(); writes.Next()) {
      if (writes.deleted())
        page.versions.push_back({.key = writes.key(), .timestamp = runtime::Timestamp::Max()});
    }
    CO_RETURN_IF_ERROR(writes.status());
  }
  co_return page;
}

// `identity` has the values of the table's IdentifyingColumns().
txn::Key KeyOfIdentity(const Catalog& catalog, const Table& table, const Row& identity) {
  if (table.partitioning) return identity.front().text();
  const std::vector<size_t> columns = table.IdentifyingColumns();
  Row row(table.columns.size());
  for (size_t i = 0; i < columns.size(); ++i) row[columns[i]] = identity[i];
  return IndexCodec(catalog, table, table.primary()).KeyOf(row);
}

// Returns the identity of the row at `key`, if there is one. The transaction holds its lock.
Task<absl::StatusOr<std::optional<Row>>> IdentityAt(const Frame* frame, const Table* table,
                                                    txn::Key key) {
  if (table->partitioning) co_return Row{Datum(key)};
  std::vector<txn::Key> keys = {key};
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await frame->transaction()->Get(std::move(keys), RowLock::kExclusive));
  const std::optional<std::string>& value = values.front();
  if (!value) co_return std::nullopt;
  const IndexCodec codec(frame->catalog(), *table, table->primary());
  co_return codec.Decode(key, *value, table->IdentifyingColumns());
}

// Follows a row through the commits after the reader's snapshot, and locks it where it is now.
Task<absl::Status> FollowCommittedMoves(SqlTransaction* transaction, const Table* table,
                                        std::vector<RowTrail>* trails) {
  // A row may move on while its lock is awaited.
  for (;;) {
    std::vector<txn::Key> key = {trails->front().key};
    CO_RETURN_IF_ERROR((co_await transaction->Get(std::move(key), RowLock::kExclusive)).status());
    CO_ASSIGN_OR_RETURN(const std::vector<size_t> advanced,
                        co_await FollowTrails(VersionsIn(&transaction->reader()), table, trails));
    if (advanced.empty()) co_return absl::OkStatus();
  }
}

// Follows a row through the transaction's moves after the number `mark`.
Task<absl::Status> FollowOwnMoves(SqlTransaction* transaction, const Table* table, uint64_t mark,
                                  std::vector<RowTrail>* trails) {
  if (!transaction->has_deletions() || transaction->writes() == nullptr) co_return absl::OkStatus();
  trails->front().since = {runtime::Timestamp::Max(), mark};
  const VersionSource deletions = std::bind_front(ScanOwnDeletions, transaction);
  const absl::Status followed = (co_await FollowTrails(deletions, table, trails)).status();
  if (!absl::IsAborted(followed)) co_return followed;
  // A retry would meet the same error, so the statement fails at once.
  co_return SqlError(sqlstate::kLimitExceeded,
                     absl::StrCat("the cursor's row of \"", table->name,
                                  "\" has moved too often, or its key is too long to follow"));
}

// No mark leads to the rows of a table that another transaction has rewritten or truncated.
Task<absl::Status> CheckSameKeys(const Frame* frame, const Table* table, runtime::Timestamp since) {
  CO_ASSIGN_OR_RETURN(const CatalogLease lease,
                      co_await frame->session().database.catalogs().AtOrKept(since));
  const Table* const before = lease.catalog->FindTable(table->id);
  const Table* const now = frame->transaction()->committed_catalog().FindTable(table->id);
  if (table->partitioning || before == nullptr || now == nullptr ||
      before->primary().id == now->primary().id) {
    co_return absl::OkStatus();
  }
  co_return SnapshotOutdated("update", "The table was rebuilt after the cursor was opened.");
}

// As in PostgreSQL, a row that has left its partition counts as deleted. But if it leaves while the
// statement waits for it, the statement fails.
Task<absl::Status> UpdateIdentity(const Frame* frame, const Table* table, CursorOpening opening,
                                  Row* identity) {
  // An outer join may have found no row.
  if (identity->size() != table->IdentifyingColumns().size() || identity->front().is_null())
    co_return absl::OkStatus();
  SqlTransaction* const transaction = frame->transaction();
  if (opening.snapshot) CO_RETURN_IF_ERROR(co_await CheckSameKeys(frame, table, *opening.snapshot));
  // A replay may have given the key's columns other types.
  const auto encode = [&]() -> absl::StatusOr<txn::Key> {
    return KeyOfIdentity(frame->catalog(), *table, *identity);
  };
  CO_ASSIGN_OR_RETURN(const txn::Key first, Guarded(encode));
  std::vector<RowTrail> trails = {{.key = first}};
  // Nobody else can move a row after this transaction has, so the commits come first.
  if (opening.snapshot) {
    const runtime::Timestamp begun = frame->session().database.catalogs().truetime().Now().earliest;
    const runtime::Timestamp outer = transaction->reader().UseSnapshot(*opening.snapshot);
    const absl::Status followed = co_await FollowCommittedMoves(transaction, table, &trails);
    transaction->reader().UseSnapshot(outer);
    CO_RETURN_IF_ERROR(followed);
    const RowTrail& last = trails.front();
    if (!last.deleted && TableOfKey(last.key) != TableOfKey(first) && last.since.first > begun)
      co_return SnapshotOutdated("update", "The cursor's row was moved to another partition.");
  }
  CO_RETURN_IF_ERROR(co_await FollowOwnMoves(transaction, table, opening.mark, &trails));
  const RowTrail trail = std::move(trails.front());
  if (!trail.deleted && trail.key == first) co_return absl::OkStatus();
  std::optional<Row> present;
  if (!trail.deleted && TableOfKey(trail.key) == TableOfKey(first)) {
    CO_ASSIGN_OR_RETURN(present, co_await IdentityAt(frame, table, trail.key));
  }
  *identity = present.value_or(Row(identity->size()));
  co_return absl::OkStatus();
}

// Returns the query that has WHERE CURRENT OF. It may be inside EXPLAIN or COPY.
BoundStatement QueryAtCursor(const BoundStatement& written) {
  if (const auto* const explain = std::get_if<syntax::Explain>(&written.statement->node))
    return written.Within(*explain->statement);
  const auto* const copy = std::get_if<syntax::Copy>(&written.statement->node);
  return copy != nullptr && copy->query != nullptr ? written.Within(*copy->query) : written;
}

// A statement that will be refused must lock no row.
absl::Status CheckRightsBeforeLocks(const Frame& frame) {
  const BoundStatement query = QueryAtCursor(frame.statement());
  ASSIGN_OR_RETURN(const PlannedPtr plan,
                   query.Plan(frame.visible_catalog(), &frame.session().database.sizes(),
                              frame.transaction()->isolation(), &frame));
  return CheckRightsOf(*plan, frame);
}

}  // namespace

Task<absl::Status> WorkOnCursorRow(Frame* frame, BlockStep::Work work, ResultSink* sink) {
  if (frame->statement().cursor_row == nullptr) co_return co_await work(frame, sink);
  SqlTransaction* const transaction = frame->transaction();
  CursorRow row = *frame->statement().cursor_row;
  CursorOpening opening = AttemptCursors::OpeningOf(transaction, row.cursor);
  // Such a transaction writes only temporary tables, which nobody else changes.
  if (transaction->read_only()) opening.snapshot.reset();
  // A move deletes the old key.
  if (!opening.snapshot && !transaction->has_deletions()) co_return co_await work(frame, sink);
  transaction->SetLockTimeout(frame->settings().effects().lock_timeout);
  CO_RETURN_IF_ERROR(co_await frame->UseCatalogOfTransaction());
  if (opening.snapshot) CO_RETURN_IF_ERROR(CheckRightsBeforeLocks(*frame));
  // The row is local, so the map does not change during the waits.
  for (auto& entry : row.keys) {
    const Table* table = frame->catalog().FindTable(entry.first);
    // A statement cannot use the row of a table that the cursor reads twice.
    if (table == nullptr || row.keys.count(entry.first) > 1) continue;
    const bool of_union = row.unions.contains(entry.first);
    if (of_union) table = &UnionOf(frame->catalog(), *table);
    if (of_union == table->is_union())
      CO_RETURN_IF_ERROR(co_await UpdateIdentity(frame, table, opening, &entry.second));
  }
  BoundStatement statement = frame->statement();
  statement.cursor_row = std::make_shared<const CursorRow>(std::move(row));
  Frame inner(frame, &statement, transaction);
  co_return co_await work(&inner, sink);
}

}  // namespace sql
