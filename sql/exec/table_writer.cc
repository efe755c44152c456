#include "sql/exec/table_writer.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/constraints.h"
#include "sql/types/error.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

TableWriter::TableWriter(const Table* table, const std::vector<size_t>* assigned,
                         ExecutionContext* context)
    : table_(*table), context_(*context), locked_(context->writes) {
  parts_.reserve(table_.indexes.size());
  for (const Index& index : table_.indexes) {
    Part& part = parts_.emplace_back(Part{.index = &index,
                                          .codec = IndexCodec(*context->catalog, table_, index),
                                          .primary = &index == &table_.primary()});
    part.touched = assigned == nullptr || IsTouched(part, *assigned);
    part.doubtful = index.unique && index.state == Index::State::kFilling;
    if (part.doubtful) part.owner = part.codec.OwnerColumns();
    needs_old_rows_ = needs_old_rows_ || part.touched;
  }
}

// Whether the index contains an assigned column. In the primary index, only key columns count.
bool TableWriter::IsTouched(const Part& part, const std::vector<size_t>& assigned) const {
  return std::any_of(assigned.begin(), assigned.end(), [&](size_t column) {
    if (!part.primary) return part.codec.Covers({column});
    return std::any_of(part.index->columns.begin(), part.index->columns.end(),
                       [&](const IndexColumn& key) { return key.column == column; });
  });
}

// Whether uniqueness applies to `row`. Keys that contain a null never conflict.
bool TableWriter::IsUniqueIn(const Part& part, const Row& row) {
  if (part.primary) return true;
  return part.index->unique &&
         std::none_of(part.index->columns.begin(), part.index->columns.end(),
                      [&](const IndexColumn& column) { return row[column.column].is_null(); });
}

void TableWriter::AddEntry(const Part& part, const Change& change,
                           std::vector<Entry>* entries) const {
  const bool updates = change.before != nullptr && change.after != nullptr;
  if (updates && !part.touched) {
    if (part.primary) {
      entries->push_back(
          {.part = &part, .change = &change, .added = part.codec.Encode(*change.after)});
    }
    return;
  }
  Entry entry = {.part = &part, .change = &change};
  if (change.after != nullptr) {
    entry.added = part.codec.Encode(*change.after);
    entry.is_checked = IsUniqueIn(part, *change.after);
  }
  if (change.before != nullptr) entry.removed = part.codec.KeyOf(*change.before);
  if (updates && *entry.removed == entry.added->key) {
    if (!part.primary && part.codec.Encode(*change.before).value == entry.added->value) return;
    if (!part.doubtful) {
      entry.removed.reset();
      entry.is_checked = false;
    }
  }
  entries->push_back(std::move(entry));
}

Task<absl::Status> TableWriter::Write(std::vector<Change> changes) {
  std::vector<Entry> entries;
  entries.reserve(changes.size() * parts_.size());
  CO_RETURN_IF_ERROR(Guarded([&] {
    for (const Change& change : changes) {
      for (const Part& part : parts_) AddEntry(part, change, &entries);
    }
  }));
  std::vector<txn::Key> keys;
  for (const Entry& entry : entries) {
    if (entry.is_checked) keys.push_back(entry.added->key);
    if (entry.removed && entry.part->doubtful) keys.push_back(*entry.removed);
  }
  if (!keys.empty()) CO_RETURN_IF_ERROR(co_await locked_.Read(std::move(keys)));
  CO_RETURN_IF_ERROR(Guarded([&] { return Check(&entries); }));
  // The writes below make the cached reads stale.
  locked_.Forget();
  for (Entry& entry : entries) {
    if (entry.removed) CO_RETURN_IF_ERROR(context_.writes->Delete(*std::move(entry.removed)));
  }
  for (Entry& entry : entries) {
    if (!entry.added) continue;
    CO_RETURN_IF_ERROR(
        context_.writes->Put(std::move(entry.added->key), std::move(entry.added->value)));
  }
  co_return absl::OkStatus();
}

absl::StatusOr<bool> TableWriter::IsOwn(const Entry& entry) const {
  const std::optional<std::string>& value = locked_.At(*entry.removed);
  if (!value) return false;
  const std::vector<size_t>& owner = entry.part->owner;
  ASSIGN_OR_RETURN(const std::optional<Row> named,
                   entry.part->codec.Decode(*entry.removed, *value, owner));
  if (!named) return false;
  for (size_t i = 0; i < owner.size(); ++i) {
    const Datum& own = (*entry.change->before)[owner[i]];
    if (CompareForSort(table_.columns[owner[i]].type, {}, own, (*named)[i]) != 0) return false;
  }
  return true;
}

absl::Status TableWriter::Check(std::vector<Entry>* entries) {
  for (Entry& entry : *entries) {
    if (entry.removed && entry.part->doubtful) {
      ASSIGN_OR_RETURN(const bool own, IsOwn(entry));
      if (!own) entry.removed.reset();
    }
    if (entry.removed) locked_.NoteWrite(*entry.removed, false);
  }
  for (const Entry& entry : *entries) {
    if (!entry.is_checked) continue;
    if (locked_.At(entry.added->key)) {
      return UniqueViolation(table_, *entry.part->index, *entry.change->after, context_);
    }
    locked_.NoteWrite(entry.added->key, true);
  }
  return absl::OkStatus();
}

Task<absl::Status> TableWriter::ReadConflicts(const std::vector<Row>* rows) {
  std::vector<txn::Key> keys;
  CO_RETURN_IF_ERROR(Guarded([&] {
    for (const Row& row : *rows) {
      for (txn::Key& key : UniqueKeys(row, nullptr)) keys.push_back(std::move(key));
    }
  }));
  co_return co_await locked_.Read(std::move(keys));
}

std::vector<txn::Key> TableWriter::UniqueKeys(const Row& row, const Index* index) const {
  std::vector<txn::Key> keys;
  for (const Part& part : parts_) {
    if (index != nullptr && part.index != index) continue;
    if (IsUniqueIn(part, row)) keys.push_back(part.codec.KeyOf(row));
  }
  return keys;
}

absl::StatusOr<std::optional<txn::Key>> TableWriter::ConflictOf(const Row& row,
                                                                const Index* index) const {
  for (const Part& part : parts_) {
    if ((index != nullptr && part.index != index) || !IsUniqueIn(part, row)) continue;
    txn::Key key = part.codec.KeyOf(row);
    const std::optional<std::string>& value = locked_.At(key);
    if (!value) continue;
    if (part.primary || index == nullptr) return key;
    return part.codec.RowKey(key, *value);
  }
  return std::nullopt;
}

Task<absl::StatusOr<std::vector<Row>>> TableWriter::ReadRows(std::vector<txn::Key> keys) {
  CO_RETURN_IF_ERROR(co_await locked_.Read(keys));
  std::vector<size_t> all(table_.columns.size());
  std::iota(all.begin(), all.end(), 0);
  std::vector<Row> rows;
  rows.reserve(keys.size());
  for (const txn::Key& key : keys) {
    const std::optional<std::string>& value = locked_.At(key);
    std::optional<Row> row;
    if (value) {
      CO_ASSIGN_OR_RETURN(row, parts_.front().codec.Decode(key, *value, all));
    }
    if (!row) co_return SqlError(sqlstate::kDataCorrupted, "an entry of a unique index has no row");
    rows.push_back(*std::move(row));
  }
  co_return rows;
}

}  // namespace sql
