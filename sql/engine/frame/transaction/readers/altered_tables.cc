#include "sql/engine/frame/transaction/readers/altered_tables.h"

#include <algorithm>

#include "sql/engine/catalog/key_space.h"
#include "sql/engine/migration/build_keys.h"
#include "sql/engine/rows/row_codec.h"

namespace sql {

namespace {

// Whether PostgreSQL rewrites the table for this work too. It then takes the newest rows, and they
// become the transaction's own.
bool ConvertsRows(const RowWork& work, const Table& old, const Table& table) {
  if (!work.rewrite || work.keeps_values) return false;
  return std::ranges::any_of(table.columns, [&](const Column& column) {
    return !column.hidden && (work.new_values.contains(column.id) ||
                              (column.generated() && !old.FindColumn(column.id).has_value()));
  });
}

bool IsInIndexOf(const Table* table, const txn::Key& key) {
  return table != nullptr && std::ranges::any_of(table->indexes, [&](const Index& index) {
           return key.starts_with(IndexPrefix(table->id, index.id));
         });
}

}  // namespace

// A change of an interleaved table changes its root too.
bool AlteredTables::IsAltered(const Table& table) const {
  const Catalog& current = *catalog_.current();
  if (catalog_.HasChanged(table.id)) return true;
  for (const Table* up = &RootOf(current, table); up != nullptr; up = current.ParentOf(*up)) {
    if (catalog_.HasChanged(up->id)) return true;
  }
  return false;
}

// --- Reads ---

AlteredTables::Source AlteredTables::SourceOf(absl::Span<const txn::Key> keys,
                                              const Catalog* snapshot) const {
  if (!catalog_.has_changes()) return Source::kSnapshot;
  Source all = Source::kEither;
  for (const txn::Key& key : keys) {
    const Source own = SourceOfKey(key, snapshot);
    if (own == Source::kEither || own == all) continue;
    if (all != Source::kEither) return snapshot != nullptr ? Source::kNone : Source::kNewest;
    all = own;
  }
  return all;
}

AlteredTables::Source AlteredTables::SourceOfKey(const txn::Key& key,
                                                 const Catalog* snapshot) const {
  const TableId id = TableOfKey(key);
  const Table* const table = catalog_.current()->FindTable(id);
  if (table == nullptr) return catalog_.HasChanged(id) ? Source::kNewest : Source::kSnapshot;
  if (!IsAltered(*table)) return Source::kSnapshot;
  if (snapshot == nullptr) return Source::kNewest;
  if (catalog_.committed()->FindTable(id) == nullptr) return Source::kNewest;
  const auto locked = written_.find(RootOf(*catalog_.current(), *table).id);
  if (locked == written_.end()) return Source::kNewest;
  const bool written = locked->second;
  if (work_.mixed.contains(id)) return written ? Source::kNone : Source::kNewest;
  if (IsInIndexOf(snapshot->FindTable(id), key))
    return written ? Source::kSnapshot : Source::kEither;
  return written && !work_.replaced.contains(id) ? Source::kNone : Source::kNewest;
}

bool AlteredTables::HasUnfitIndexes(const std::vector<TableId>& tables) const {
  return std::ranges::any_of(work_.checked, [&](TableId id) {
    const Catalog& current = *catalog_.current();
    const Table* table = current.FindTable(id);
    if (table == nullptr || work_.replaced.contains(id)) return false;
    const auto locked = written_.find(RootOf(current, *table).id);
    if (locked == written_.end() || !locked->second) return false;
    while (table != nullptr && std::ranges::count(tables, table->id) == 0)
      table = current.ParentOf(*table);
    return table != nullptr;
  });
}

// --- Schema changes ---

bool AlteredTables::WritesAmongRows(const RowWork& work) const {
  const Table* const table = catalog_.current()->FindTable(work.table);
  if (table == nullptr || catalog_.committed()->FindTable(work.table) == nullptr) return false;
  return std::ranges::any_of(table->indexes, [&](const Index& index) {
    return table->SharesRange(index) &&
           (work.rewrite || std::ranges::count(work.fill, index.id) > 0);
  });
}

bool AlteredTables::WritesAmongRows(const SchemaStep& step) const {
  return std::ranges::any_of(step.edit.row_work,
                             [this](const RowWork& work) { return WritesAmongRows(work); });
}

void AlteredTables::Note(const SchemaStep& step) {
  const Catalog& current = *catalog_.current();
  std::set<TableId> copied;
  for (const RowWork& work : step.edit.row_work) {
    const Table* const old = step.before->FindTable(work.table);
    const Table* const table = current.FindTable(work.table);
    if (old == nullptr || table == nullptr) continue;
    work_.checked.insert(work.table);
    if (WritesAmongRows(work)) work_.mixed.insert(RootOf(current, *table).id);
    if (work.rewrite && !ConvertsRows(work, *old, *table)) copied.insert(work.table);
  }
  std::set<TableId> ids = step.affected;
  for (const auto& change : step.changes) ids.insert(change.first);
  for (const TableId id : ids) {
    const Table* const old = step.before->FindTable(id);
    const Table* const table = current.FindTable(id);
    if (old == nullptr || table == nullptr || table->kind != Table::Kind::kStored) continue;
    if (table->primary().id != old->primary().id && !copied.contains(id)) work_.replaced.insert(id);
    for (const Table* const part : current.TreeOf(RootOf(current, *table))) {
      if (!part->partitioning && !written_.contains(part->id)) unlocked_.insert(part->id);
    }
  }
}

std::vector<TableId> AlteredTables::Unlocked() {
  // Nobody else writes a new table, and a change may have been rolled back.
  std::erase_if(unlocked_, [this](TableId id) {
    const Table* const table = catalog_.current()->FindTable(id);
    return table == nullptr || catalog_.committed()->FindTable(id) == nullptr || !IsAltered(*table);
  });
  return {unlocked_.begin(), unlocked_.end()};
}

void AlteredTables::NoteLocked(const std::vector<TableId>& tables) {
  for (const TableId id : tables) {
    unlocked_.erase(id);
    uncompared_.insert(id);
    written_[id] = true;
  }
}

void AlteredTables::NoteCompared(TableId table, bool written) {
  uncompared_.erase(table);
  written_[table] = written;
}

txn::KeyRange AlteredTables::RowsOf(TableId table) const {
  const Catalog& committed = *catalog_.committed();
  const Table& stored = *committed.FindTable(table);
  return IndexCodec(committed, stored, stored.primary()).All();
}

}  // namespace sql
