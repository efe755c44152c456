#include "sql/frame/passing_rows.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/cluster_level.h"
#include "runtime/features.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/publication.h"
#include "sql/exec/moved_rows.h"
#include "sql/exec/stream_events.h"
#include "sql/rows/row_codec.h"
#include "sql/types/format.h"
#include "txn/gateway/write_reader.h"

namespace sql {
namespace {

void WarnOfPassingRows(const Frame& frame, const Table& table) {
  if (std::exchange(frame.transaction()->insertions().warned, true)) return;
  frame.notices().push_back(
      {.sqlstate = sqlstate::kWarning,
       .message = absl::StrCat("change streams omit the rows of \"", table.name,
                               "\" that this transaction inserts and deletes"),
       .hint = "They send such rows after isochron finalize has raised the cluster to level 3."});
}

// Whether the transaction has removed a row from the key before it has put the present one there.
absl::StatusOr<bool> HasRefilled(const txn::WriteBuffer* writes, const txn::Key& key) {
  const txn::WriteReader marks(writes, MoveMarksOf(key), /*backward=*/false);
  RETURN_IF_ERROR(marks.status());
  return marks.valid();
}

// A rewrite writes all old rows of a table anew, so they look like inserted ones. If the
// transaction has rewritten the table, this returns the key that the row would have had before.
absl::StatusOr<std::optional<txn::Key>> KeyBeforeRewrite(const Catalog& committed,
                                                         const Table& table, const Row& row) {
  const Table* const old = committed.FindTable(table.id);
  if (old == nullptr || old->primary().id >= table.primary().id ||
      old->replication.truncations != table.replication.truncations)
    return std::nullopt;
  const runtime::Timestamp no_time(0);  // No old row has a pending commit timestamp.
  ASSIGN_OR_RETURN(const Row before,
                   DecodePassingValues(*old, EncodePassingValues(table, row), no_time));
  ASSIGN_OR_RETURN(const Row again,
                   DecodePassingValues(table, EncodePassingValues(*old, before), no_time));
  for (const IndexColumn& key : old->primary().columns) {
    const std::optional<size_t> i = table.FindColumn(old->columns[key.column].id);
    if (!i || again[*i].is_null()) return std::nullopt;
    const Type& type = table.columns[*i].type;
    if (ToText(type, again[*i], {}) != ToText(type, row[*i], {})) return std::nullopt;
  }
  return IndexCodec(committed, *old, old->primary()).KeyOf(before);
}

// Makes the row's event name its key from before a rewrite. It deletes that key, so that a version
// shows the stream whether the key had a row.
absl::Status UseEarlierKey(SqlTransaction* transaction, txn::Key key, PassingRow* row) {
  ASSIGN_OR_RETURN(const auto written, txn::FindWrite(*transaction->writes(), key));
  ASSIGN_OR_RETURN(const bool refilled, HasRefilled(transaction->writes(), key));
  row->refilled |= refilled || (written.has_value() && !written->has_value());
  row->key = key;
  return transaction->Delete(std::move(key));
}

absl::Status RecordPassingRow(const Frame& frame, const Table& table, const StoredRow& written) {
  std::vector<size_t> all(table.columns.size());
  std::iota(all.begin(), all.end(), 0);
  const IndexCodec codec(frame.catalog(), table, table.primary());
  ASSIGN_OR_RETURN(const std::optional<Row> row, codec.Decode(written.key, written.value, all));
  if (!row) return absl::OkStatus();  // It belongs to an interleaved table.
  if (!frame.session().database.world().level().Allows(runtime::feature::kStreamEvents)) {
    WarnOfPassingRows(frame, table);
    return absl::OkStatus();
  }
  SqlTransaction& transaction = *frame.transaction();
  ASSIGN_OR_RETURN(const bool refilled, HasRefilled(transaction.writes(), written.key));
  PassingRow passing{table.id, written.key, refilled, EncodePassingValues(table, *row)};
  ASSIGN_OR_RETURN(std::optional<txn::Key> earlier,
                   KeyBeforeRewrite(transaction.committed_catalog(), table, *row));
  if (earlier && *earlier != written.key)
    RETURN_IF_ERROR(UseEarlierKey(&transaction, *std::move(earlier), &passing));
  return WriteEvent(TableOfKey(written.key), transaction.underlying().id(),
                    transaction.TakeMarkNumber(), passing,
                    [&](txn::Key mark) { return transaction.Delete(std::move(mark)); });
}

// Returns the first rows that the transaction has written in `*rest`, and removes their keys from
// that range.
absl::StatusOr<std::vector<StoredRow>> TakeWrittenRows(const txn::WriteBuffer* writes,
                                                       txn::KeyRange* rest) {
  constexpr size_t kKeysMax = 256;
  constexpr size_t kBytesMax = 1 << 20;
  std::vector<StoredRow> rows;
  txn::WriteReader reader(writes, *rest, /*backward=*/false);
  for (size_t keys = 0, bytes = 0; reader.valid() && keys < kKeysMax && bytes < kBytesMax; ++keys) {
    if (std::optional<std::string> value = reader.ReadValue()) {
      bytes += value->size();
      rows.push_back({reader.key(), *std::move(value)});
    }
    reader.Next();
  }
  RETURN_IF_ERROR(reader.status());
  rest->start = reader.valid() ? reader.key() : rest->end;
  return rows;
}

}  // namespace

bool MayHavePassingRows(const Frame& frame, const Table& table) {
  if (!frame.transaction()->insertions().Has(table.id)) return false;
  const Catalog& catalog = frame.catalog();
  return std::ranges::any_of(PublicationsOf(catalog), [&](const Publication* publication) {
    return (publication->actions & (Publication::kInsert | Publication::kDelete)) != 0 &&
           HowPublished(catalog, *publication, table).table != nullptr;
  });
}

absl::Status RecordIfWritten(const Frame& frame, const Table& table, const txn::Key& key) {
  ASSIGN_OR_RETURN(auto written, txn::FindWrite(*frame.transaction()->writes(), key));
  std::optional<std::string> value = std::move(written).value_or(std::nullopt);
  return value ? RecordPassingRow(frame, table, {key, *std::move(value)}) : absl::OkStatus();
}

runtime::Task<absl::Status> RecordWrittenRows(const Frame* frame, TableId id) {
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): it must last through the waits.
  const std::shared_ptr<const Catalog> catalog = frame->visible_catalog();
  const Table* const table = catalog->FindTable(id);
  if (table == nullptr || !MayHavePassingRows(*frame, *table)) co_return absl::OkStatus();
  txn::KeyRange rest = IndexCodec(*catalog, *table, table->primary()).All();
  while (!rest.empty()) {
    CO_ASSIGN_OR_RETURN(const std::vector<StoredRow> rows,
                        TakeWrittenRows(frame->transaction()->writes(), &rest));
    for (const StoredRow& row : rows) CO_RETURN_IF_ERROR(RecordPassingRow(*frame, *table, row));
    CO_RETURN_IF_ERROR(co_await runtime::Yield());
  }
  co_return absl::OkStatus();
}

}  // namespace sql
