#include "sql/frame/passing_rows.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/cluster_level.h"
#include "runtime/features.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/publication.h"
#include "sql/exec/described_row.h"
#include "sql/exec/moved_rows.h"
#include "sql/exec/stream_events.h"
#include "sql/expression/evaluate.h"
#include "sql/migration/build_keys.h"
#include "sql/migration/migration.h"
#include "sql/migration/new_row_notes.h"
#include "sql/plan/definition_binder.h"
#include "sql/rows/row_codec.h"
#include "txn/gateway/write_reader.h"

namespace sql {
namespace {

// The transaction's writes are read in batches of this size.
constexpr size_t kWrittenKeysMax = 256;
constexpr size_t kWrittenBytesMax = 1 << 20;

bool AllowsEvents(const Frame& frame) {
  return frame.session().database.world().level().Allows(runtime::feature::kStreamEvents);
}

bool SendsPassingRows(const Catalog& catalog, TableId id) {
  const Table* const table = catalog.FindTable(id);
  if (table == nullptr) return false;
  return std::ranges::any_of(PublicationsOf(catalog), [&](const Publication* publication) {
    return (publication->actions & (Publication::kInsert | Publication::kDelete)) != 0 &&
           HowPublished(catalog, *publication, *table).table != nullptr;
  });
}

// Returns the catalog without the transaction's changes, in the frame's database.
Catalog CatalogBeforeTransaction(const Frame& frame) {
  return {frame.transaction()->committed_catalog(), {.database = frame.catalog().scope().database}};
}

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

// Whether the transaction has written the table's old rows anew, so that they look inserted.
bool HasRewrittenOldRows(const Frame& frame, const Table& table) {
  const Table* const old = frame.transaction()->committed_catalog().FindTable(table.id);
  return old != nullptr && old->primary().id < table.primary().id &&
         old->replication.truncations == table.replication.truncations;
}

// Whether the table, or one that is interleaved in it, is rewritten and may have passing rows.
bool NeedsMarksWithin(const Frame& frame, const Table& table) {
  if (HasRewrittenOldRows(frame, table) && MayHavePassingRows(frame, table)) return true;
  const auto users = frame.catalog().objects().Listed<Table>(ObjectSet::List::UsersOf(table.id));
  return std::ranges::any_of(users, [&](const Table* user) {
    return user->interleave_in == table.id && NeedsMarksWithin(frame, *user);
  });
}

// Returns the event for a row that the transaction has written. Returns nullopt if the row is known
// to be old, or belongs to an interleaved table.
absl::StatusOr<std::optional<PassingRow>> EventOfWrittenRow(const Frame& frame,
                                                            const IndexCodec& codec,
                                                            const Table& table,
                                                            const StoredRow& written) {
  std::vector<size_t> all(table.columns.size());
  std::iota(all.begin(), all.end(), 0);
  ASSIGN_OR_RETURN(const std::optional<Row> row, codec.Decode(written.key, written.value, all));
  if (!row) return std::nullopt;
  ASSIGN_OR_RETURN(const bool refilled, HasRefilled(frame.transaction()->writes(), written.key));
  // Below level 3 there are no marks, so any row may be new.
  if (!refilled && HasRewrittenOldRows(frame, table) && AllowsEvents(frame)) return std::nullopt;
  return PassingRow{table.id, written.key, refilled, EncodePassingValues(table, *row)};
}

absl::Status LeaveEvent(const Frame& frame, ObjectId owner, const StreamEvent& event) {
  SqlTransaction& transaction = *frame.transaction();
  return WriteEvent(owner, transaction.underlying().id(), transaction.TakeMarkNumber(), event,
                    [&](txn::Key mark) { return transaction.Delete(std::move(mark)); });
}

absl::Status RecordPassingRow(const Frame& frame, const Table& table, const PassingRow& row) {
  if (AllowsEvents(frame)) return LeaveEvent(frame, TableOfKey(row.key), row);
  WarnOfPassingRows(frame, table);
  return absl::OkStatus();
}

// A row that the transaction has written, with a name that gives its place among the events.
struct NamedRow {
  std::string name;
  PassingRow row;
};
using NamedRows = std::vector<NamedRow>;

// Returns the first rows of the table that the transaction has written in `*rest`, and removes
// their keys from that range.
absl::StatusOr<NamedRows> TakeWrittenRows(const Frame& frame, const Catalog& catalog,
                                          const Table& table, txn::KeyRange* rest) {
  const IndexCodec codec(catalog, table, table.primary());
  NamedRows rows;
  txn::WriteReader reader(frame.transaction()->writes(), *rest, /*backward=*/false);
  for (size_t keys = 0, bytes = 0;
       reader.valid() && keys < kWrittenKeysMax && bytes < kWrittenBytesMax; ++keys) {
    if (std::optional<std::string> value = reader.ReadValue()) {
      bytes += value->size();
      ASSIGN_OR_RETURN(std::optional<PassingRow> row,
                       EventOfWrittenRow(frame, codec, table, {reader.key(), *std::move(value)}));
      // These rows follow those that are removed already.
      if (row) rows.push_back({"\xff" + reader.key(), *std::move(row)});
    }
    reader.Next();
  }
  RETURN_IF_ERROR(reader.status());
  rest->start = reader.valid() ? reader.key() : rest->end;
  return rows;
}

// Does the same for the rows that the transaction has recorded. `*rest` is a range of events.
absl::StatusOr<NamedRows> TakeRecordedRows(const Frame& frame, TableId table, txn::KeyRange* rest) {
  std::vector<EventPiece> events;
  txn::WriteReader reader(frame.transaction()->writes(), *rest, /*backward=*/false);
  for (size_t bytes = 0; reader.valid(); reader.Next()) {
    ASSIGN_OR_RETURN(std::optional<EventPiece> piece, PieceOfMark(reader.key()));
    if (!piece) continue;
    bytes += piece->bytes.size();
    if (!events.empty() && events.back().name == piece->name) {
      events.back().bytes += piece->bytes;
    } else if (events.size() < kWrittenKeysMax && bytes < kWrittenBytesMax) {
      events.push_back(*std::move(piece));
    } else {
      break;
    }
  }
  RETURN_IF_ERROR(reader.status());
  rest->start = reader.valid() ? reader.key() : rest->end;
  NamedRows rows;
  for (EventPiece& whole : events) {
    ASSIGN_OR_RETURN(StreamEvent event, DecodeEvent(whole.bytes));
    auto* const row = std::get_if<PassingRow>(&event);
    if (row != nullptr && row->table == table)
      rows.push_back({std::move(whole.name), std::move(*row)});
  }
  return rows;
}

// Returns the rows without those that the transaction has only updated. It has locked their keys,
// so a snapshot shows which of these had a row before.
runtime::Task<absl::StatusOr<NamedRows>> WithoutOldRows(const Frame* frame, NamedRows rows) {
  std::vector<txn::Key> keys;
  for (const NamedRow& one : rows) {
    if (!one.row.refilled) keys.push_back(one.row.key);
  }
  if (keys.empty()) co_return rows;
  const auto reads = frame->session().database.gateway().BeginReadOnly(txn::ReadBound::Strong());
  CO_ASSIGN_OR_RETURN(const txn::Values old, co_await reads->Get(std::move(keys)));
  NamedRows kept;
  size_t next = 0;
  for (NamedRow& one : rows) {
    if (one.row.refilled || !old[next++].has_value()) kept.push_back(std::move(one));
  }
  co_return kept;
}

// Passes the rows that the transaction has inserted into the table to `visit`: those that are still
// there, or those that it has `removed`.
runtime::Task<absl::Status> VisitNewRows(const Frame* frame, const Catalog* catalog,
                                         const Table* table, bool removed,
                                         std::function<absl::Status(const NamedRow&)> visit) {
  txn::KeyRange rest = removed ? EventsOf(RootOf(*catalog, *table).id)
                               : IndexCodec(*catalog, *table, table->primary()).All();
  while (!rest.empty()) {
    absl::StatusOr<NamedRows> written = removed ? TakeRecordedRows(*frame, table->id, &rest)
                                                : TakeWrittenRows(*frame, *catalog, *table, &rest);
    CO_RETURN_IF_ERROR(written.status());
    CO_ASSIGN_OR_RETURN(const NamedRows rows, co_await WithoutOldRows(frame, *std::move(written)));
    for (const NamedRow& row : rows) CO_RETURN_IF_ERROR(visit(row));
    CO_RETURN_IF_ERROR(co_await runtime::Yield());
  }
  co_return absl::OkStatus();
}

// Whether the catalog has both objects, and the publication has the table.
bool IsInPublication(const Catalog& catalog, ObjectId publication, TableId id) {
  const auto* const found = ObjectAs<Publication>(catalog.Find(publication));
  const Table* const table = catalog.FindTable(id);
  return found != nullptr && table != nullptr &&
         HowPublished(catalog, *found, *table).table != nullptr;
}

// Whether the row filter lets the row pass. It holds back only a row that it can judge.
absl::StatusOr<bool> PassesRowFilter(const Frame& frame, const Expression& filter,
                                     const Table& shown, const Table& stored,
                                     const std::string& values) {
  ASSIGN_OR_RETURN(const Row row, DecodePassingValues(stored, values, runtime::Timestamp(0)));
  Row as_shown;
  as_shown.reserve(shown.columns.size());
  for (const Column& column : shown.columns)
    as_shown.push_back(column.hidden ? Datum() : row[*stored.FindColumn(column.name)]);
  return Holds(filter, {.row = &as_shown, .session = &frame}).value_or(true);
}

runtime::Task<absl::Status> DescribeNewRows(const Frame* frame, const Catalog* catalog,
                                            const Publication* publication, const Table* table) {
  const PublishedAs as = HowPublished(*catalog, *publication, *table);
  DescribedRow described{.table = table->id,
                         .publication = publication->name,
                         .schema = as.table->schema,
                         .name = as.table->name};
  for (const size_t i : as.columns) {
    const std::string& name = as.table->columns[i].name;
    described.columns.emplace_back(table->columns[*table->FindColumn(name)].id, name);
  }
  ExpressionPtr filter;
  if (as.filter != nullptr) {
    CO_ASSIGN_OR_RETURN(filter, BindTableExpression(*catalog, *as.filter, as.table, kBooleanType));
  }
  const auto describe = [&](const NamedRow& one) -> absl::Status {
    if (filter != nullptr) {
      ASSIGN_OR_RETURN(const bool passes,
                       PassesRowFilter(*frame, *filter, *as.table, *table, one.row.values));
      if (!passes) return absl::OkStatus();
    }
    described.event = one.name;
    described.values = one.row.values;
    return LeaveEvent(*frame, catalog->scope().database, WrapDescribedRow(described));
  };
  for (const bool removed : {true, false})
    CO_RETURN_IF_ERROR(co_await VisitNewRows(frame, catalog, table, removed, describe));
  co_return absl::OkStatus();
}

}  // namespace

bool HasLeftPublications(const Frame& frame, TableId id) {
  return frame.catalog().is_draft() && !SendsPassingRows(frame.catalog(), id) &&
         SendsPassingRows(CatalogBeforeTransaction(frame), id);
}

bool MayHavePassingRows(const Frame& frame, const Table& table) {
  return frame.transaction()->insertions().Has(table.id) &&
         (SendsPassingRows(frame.catalog(), table.id) || HasLeftPublications(frame, table.id));
}

absl::Status RecordIfWritten(const Frame& frame, const Table& table, const txn::Key& key) {
  ASSIGN_OR_RETURN(auto written, txn::FindWrite(*frame.transaction()->writes(), key));
  std::optional<std::string> value = std::move(written).value_or(std::nullopt);
  if (!value) return absl::OkStatus();
  const IndexCodec codec(frame.catalog(), table, table.primary());
  ASSIGN_OR_RETURN(const std::optional<PassingRow> row,
                   EventOfWrittenRow(frame, codec, table, {key, *std::move(value)}));
  return row ? RecordPassingRow(frame, table, *row) : absl::OkStatus();
}

bool MarksAllArrivals(const Frame& frame, const txn::Key& key) {
  if (!frame.catalog().is_draft()) return false;
  // The key starts with the id of the outermost table. A needless mark in that family is harmless.
  const Table* const root = frame.catalog().FindTable(TableOfKey(key));
  return root != nullptr && NeedsMarksWithin(frame, *root);
}

runtime::Task<absl::Status> KeepNewRows(const Frame* frame, const SchemaStep* step) {
  SqlTransaction* const transaction = frame->transaction();
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): it must last through the waits.
  const std::shared_ptr<const Catalog> catalog = frame->visible_catalog();
  for (const auto& change : step->changes) {
    const Table* const table = catalog->FindTable(change.first);
    if (table == nullptr || !MayHavePassingRows(*frame, *table)) continue;
    const auto rewrites = [table](const RowWork& work) {
      return work.rewrite && work.table == table->id;
    };
    const bool dropped = change.second == nullptr;
    // A stream cannot decode a table that is created and dropped. DescribeLeavingRows() covers it.
    if (dropped && transaction->committed_catalog().Find(table->id) == nullptr) continue;
    std::function<absl::Status(const NamedRow&)> keep;
    if (dropped || std::ranges::count(step->edit.truncated, table->id) > 0) {
      keep = [=](const NamedRow& one) { return RecordPassingRow(*frame, *table, one.row); };
    } else if (AllowsEvents(*frame) && std::ranges::any_of(step->edit.row_work, rewrites)) {
      keep = [=](const NamedRow& one) {
        return transaction->Put(PrefixOfNewRowNotes(*table) + one.row.key, "");
      };
    } else {
      continue;
    }
    CO_RETURN_IF_ERROR(
        co_await VisitNewRows(frame, catalog.get(), table, /*removed=*/false, std::move(keep)));
  }
  co_return absl::OkStatus();
}

runtime::Task<absl::Status> DescribeLeavingRows(const Frame* frame, const Catalog* before) {
  const SqlTransaction::Insertions& insertions = frame->transaction()->insertions();
  if (insertions.tables.empty() || !AllowsEvents(*frame)) co_return absl::OkStatus();
  for (const Publication* publication : PublicationsOf(*before)) {
    if ((publication->actions & Publication::kInsert) == 0) continue;
    for (const TableId id : insertions.tables) {
      if (IsInPublication(frame->transaction()->committed_catalog(), publication->id, id) ||
          IsInPublication(frame->catalog(), publication->id, id) ||
          !IsInPublication(*before, publication->id, id)) {
        continue;
      }
      CO_RETURN_IF_ERROR(
          co_await DescribeNewRows(frame, before, publication, before->FindTable(id)));
    }
  }
  co_return absl::OkStatus();
}

}  // namespace sql
