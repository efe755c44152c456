#include "sql/engine/frame/passing_rows.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/objects/publication.h"
#include "sql/engine/exec/described_row.h"
#include "sql/engine/exec/moved_rows.h"
#include "sql/engine/exec/stream_events.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/frame/features.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/migration/build_keys.h"
#include "sql/engine/migration/migration.h"
#include "sql/engine/migration/new_row_notes.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/types/error.h"
#include "txn/gateway/writes/write_reader.h"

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

// A transaction notes what its changes of publications have done to a table with new rows. A note
// is an event that no stream sends, so it rolls back with a savepoint.
constexpr uint64_t kNoteOfLeaving = 0;  // The table has left a publication.
constexpr uint64_t kNoteOfJoining = 1;  // It has joined one, or one has changed its rules for it.
uint64_t NoteOfJoining(const Publication& publication) { return 2 + publication.id.value(); }

txn::Key KeyOfTableNote(const Frame& frame, TableId table, uint64_t note) {
  txn::Key key;
  const auto keep = [&key](txn::Key mark) {
    key = std::move(mark);
    return absl::OkStatus();
  };
  WriteEvent(table, frame.transaction()->underlying().id(), ~note,
             PassingRow{.table = {}, .key = {}, .refilled = true}, keep)
      .IgnoreError();
  return key;
}

absl::StatusOr<bool> HasTableNote(const Frame& frame, TableId table, uint64_t note) {
  const txn::WriteBuffer* const writes = frame.transaction()->writes();
  if (!frame.catalog().is_draft() || writes == nullptr) return false;
  ASSIGN_OR_RETURN(const auto written, txn::FindWrite(*writes, KeyOfTableNote(frame, table, note)));
  return written.has_value();
}

// Nothing tells which rules covered a row if a publication changes between the inserts. Release
// 0.2.0 commits such transactions, so they get a warning and no error.
void WarnOfChangedPublications(const Frame& frame, const Table& table) {
  if (std::exchange(frame.transaction()->insertions().warned, true)) return;
  frame.notices().push_back(
      {.sqlstate = sqlstate::kWarning,
       .message = absl::StrCat("change streams may omit or repeat the rows of \"", table.name,
                               "\" that this transaction inserts and deletes"),
       .hint = "Commit the change of the publication before you insert."});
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
  ASSIGN_OR_RETURN(const bool has_joined, HasTableNote(frame, table.id, kNoteOfJoining));
  if (has_joined) {
    WarnOfChangedPublications(frame, table);
    return absl::OkStatus();
  }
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
      if (row) rows.push_back({kNameOfPresentRows + reader.key(), *std::move(row)});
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

runtime::Task<absl::StatusOr<bool>> HasNewRows(const Frame* frame, const Catalog* catalog,
                                               const Table* table, bool removed) {
  bool found = false;
  const auto stop = [&found](const NamedRow&) {
    found = true;
    return absl::CancelledError();
  };
  const absl::Status status = co_await VisitNewRows(frame, catalog, table, removed, stop);
  if (!found) CO_RETURN_IF_ERROR(status);
  co_return found;
}

// Returns how the publication sends the table's inserts. The catalog may lack either object.
PublishedAs HowInsertsAreSent(const Catalog& catalog, ObjectId publication, TableId id) {
  const auto* const found = ObjectAs<Publication>(catalog.Find(publication));
  const Table* const table = catalog.FindTable(id);
  if (found == nullptr || table == nullptr || (found->actions & Publication::kInsert) == 0)
    return {};
  return HowPublished(catalog, *found, *table);
}

// Whether a step has added the table to a publication, or changed its row filter or column list.
bool HasNewRules(const PublishedAs& before, const PublishedAs& after) {
  if (before.table == nullptr || after.table == nullptr) return after.table != nullptr;
  const auto is_same = [](const Column& a, const Column& b) {
    return a.name == b.name && a.type == b.type;
  };
  // A step that changes the columns only adapts the rules to them.
  if (before.table->id == after.table->id &&
      !std::ranges::equal(before.table->columns, after.table->columns, is_same)) {
    return false;
  }
  const auto rules = [](const PublishedAs& as) {
    std::vector<std::string> texts = {as.filter == nullptr ? "" : as.filter->tree};
    for (const size_t i : as.columns) texts.push_back(as.table->columns[i].name);
    std::sort(texts.begin() + 1, texts.end());
    return texts;
  };
  return rules(before) != rules(after);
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
  const Catalog& committed = frame->transaction()->committed_catalog();
  // A stream reads the events of a table only if a committed catalog publishes it.
  const ObjectId owner = HowInsertsAreSent(committed, publication->id, table->id).table != nullptr
                             ? RootOf(*catalog, *table).id
                             : catalog->scope().database;
  const auto describe = [&](const NamedRow& one) -> absl::Status {
    if (filter != nullptr) {
      ASSIGN_OR_RETURN(const bool passes,
                       PassesRowFilter(*frame, *filter, *as.table, *table, one.row.values));
      if (!passes) return absl::OkStatus();
    }
    described.event = one.name;
    described.values = one.row.values;
    return LeaveEvent(*frame, owner, WrapDescribedRow(described));
  };
  CO_RETURN_IF_ERROR(co_await VisitNewRows(frame, catalog, table, /*removed=*/true, describe));
  // KeepNewRows() has recorded all rows of an old table that is dropped.
  if (frame->catalog().Find(table->id) == nullptr && committed.Find(table->id) != nullptr)
    co_return absl::OkStatus();
  co_return co_await VisitNewRows(frame, catalog, table, /*removed=*/false, describe);
}

// Describes the table's new rows for the publications that it has just left.
runtime::Task<absl::Status> FollowLeaving(const Frame* frame, const Catalog* before,
                                          const Table* table) {
  std::vector<const Publication*> left = PublicationsOf(*before);
  std::erase_if(left, [&](const Publication* one) {
    return HowInsertsAreSent(*before, one->id, table->id).table == nullptr ||
           HowInsertsAreSent(frame->catalog(), one->id, table->id).table != nullptr;
  });
  if (left.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const bool has_left, HasTableNote(*frame, table->id, kNoteOfLeaving));
  if (has_left) {
    // A row gets another name when it is removed, so a stream of both publications gets it twice.
    CO_ASSIGN_OR_RETURN(const bool removed, co_await HasNewRows(frame, before, table, true));
    if (removed) WarnOfChangedPublications(*frame, *table);
  }
  const bool dropped = frame->catalog().Find(table->id) == nullptr;
  for (const Publication* publication : left) {
    // After a join, nothing tells which of the new rows the publication has covered.
    CO_ASSIGN_OR_RETURN(const bool has_joined,
                        HasTableNote(*frame, table->id, NoteOfJoining(*publication)));
    if (has_joined && dropped) WarnOfChangedPublications(*frame, *table);
    if (!has_joined)
      CO_RETURN_IF_ERROR(co_await DescribeNewRows(frame, before, publication, table));
  }
  if (dropped) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const bool has_rows, co_await HasNewRows(frame, before, table, false));
  if (!has_rows) co_return absl::OkStatus();
  co_return frame->transaction()->Delete(KeyOfTableNote(*frame, table->id, kNoteOfLeaving));
}

// A stream would judge the table's earlier passing rows by the rules that the step has made.
runtime::Task<absl::Status> FollowJoining(const Frame* frame, const Catalog* before,
                                          const Table* table) {
  std::vector<uint64_t> notes;
  for (const Publication* one : PublicationsOf(frame->catalog())) {
    if (HasNewRules(HowInsertsAreSent(*before, one->id, table->id),
                    HowInsertsAreSent(frame->catalog(), one->id, table->id))) {
      notes.push_back(NoteOfJoining(*one));
    }
  }
  if (notes.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const bool removed, co_await HasNewRows(frame, before, table, true));
  if (removed) WarnOfChangedPublications(*frame, *table);
  CO_ASSIGN_OR_RETURN(const bool has_rows, co_await HasNewRows(frame, before, table, false));
  if (!has_rows) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const bool has_left, HasTableNote(*frame, table->id, kNoteOfLeaving));
  CO_ASSIGN_OR_RETURN(const bool has_joined, HasTableNote(*frame, table->id, kNoteOfJoining));
  if (!has_left && !has_joined && !SendsPassingRows(*before, table->id)) {
    // No publication has covered these rows, so they may be removed without a trace.
    auto& tables = frame->transaction()->insertions().tables;
    tables.erase(std::ranges::find(tables, table->id));
  }
  notes.push_back(kNoteOfJoining);
  for (const uint64_t note : notes)
    CO_RETURN_IF_ERROR(frame->transaction()->Delete(KeyOfTableNote(*frame, table->id, note)));
  co_return absl::OkStatus();
}

}  // namespace

bool MayHavePassingRows(const Frame& frame, const Table& table) {
  if (!frame.transaction()->insertions().Has(table.id)) return false;
  if (SendsPassingRows(frame.catalog(), table.id)) return true;
  if (AllowsEvents(frame)) return HasTableNote(frame, table.id, kNoteOfLeaving).value_or(true);
  return frame.catalog().is_draft() && SendsPassingRows(CatalogBeforeTransaction(frame), table.id);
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
    // A stream cannot decode a table that is created and dropped. FollowLeaving() covers it.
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

runtime::Task<absl::Status> FollowPublications(const Frame* frame, const Catalog* before) {
  if (!AllowsEvents(*frame)) co_return absl::OkStatus();
  // FollowJoining() may shorten the transaction's list.
  const auto tables = frame->transaction()->insertions().tables;
  for (const TableId id : tables) {
    const Table* const table = before->FindTable(id);
    if (table == nullptr) continue;
    CO_RETURN_IF_ERROR(co_await FollowLeaving(frame, before, table));
    CO_RETURN_IF_ERROR(co_await FollowJoining(frame, before, table));
  }
  co_return absl::OkStatus();
}

}  // namespace sql
