#include "sql/services/changes/change_sorter.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/write/constraints.h"

namespace sql::changes {
namespace {

// The columns of a sorted entry. Of several entries for one key and phase, the first counts, and
// one with the table 0 cancels the others. `kUniqueKey` is used only among the unique keys.
enum EntryColumn : size_t { kCommitted, kPhase, kRowKey, kTable, kBefore, kAfter, kUniqueKey };

// Changes that free unique keys come before those that take them.
enum Phase : int64_t {
  kLoneMessages,
  kDeletes,
  kFreeingUpdates,
  kOtherUpdates,
  kTakingUpdates,
  kEvents,
  kInserts
};

constexpr int64_t kNoTable = 0;
// The entry of a message has its prefix in `kBefore`, and its content in `kAfter`.
constexpr int64_t kTableOfMessages = -1;

std::unique_ptr<RowSorter> NewEntrySorter(MemoryBudget* budget) {
  return std::make_unique<RowSorter>(std::vector<SortColumn>{{kCommitted, kBigintType},
                                                             {kPhase, kBigintType},
                                                             {kRowKey, {TypeId::kBytea}},
                                                             {kTable, kBigintType}},
                                     budget);
}

std::vector<SortColumn> OrderOfUniqueKeys() {
  return {{kCommitted, kBigintType}, {kUniqueKey, {TypeId::kBytea}}, {kTable, kBigintType}};
}

Datum PackRow(std::optional<Row> row) { return row ? Datum(Array{*std::move(row)}) : Datum(); }

std::optional<Row> UnpackRow(const Datum& row) {
  return row.is_null() ? std::nullopt : std::optional(row.array().elements);
}

// Returns "" if the index has no entry for the row.
absl::StatusOr<storage::Key> UniqueKeyOf(const PublishedTable::UniqueIndex& index, Row row) {
  ASSIGN_OR_RETURN(const bool included, index.rows.Complete(&row));
  if (!included) return "";
  if (!index.shared && index.definition->unique) return index.codec.KeyOf(row);
  const Row key = ValuesAt(row, KeyColumnsOf(*index.definition));
  if (!index.definition->nulls_not_distinct && std::ranges::any_of(key, &Datum::is_null))
    return index.codec.KeyOf(row);
  // The entry of a deferrable key ends with the row's own key, which must not count here.
  return (index.shared ? *index.shared : index.codec).WithPrefix(key).start;
}

// Returns the group of tables whose rows can have the same unique key as a row of this table. All
// tables with keys across partitions form the group 0, and each other table is a group of its own.
TableId KeySpaceOf(const PublishedTable& table) {
  return table.shares_keys ? TableId() : table.stored->id;
}

// Returns the row's keys in all unique indexes. A row may have passed before an index was created,
// so one that an index cannot take has no key there.
std::vector<storage::Key> AllUniqueKeysOf(const PublishedTable& table, const Row& row) {
  std::vector<storage::Key> keys = {table.codec.KeyOf(row)};
  for (const PublishedTable::UniqueIndex& index : table.unique) {
    storage::Key key = UniqueKeyOf(index, row).value_or("");
    if (!key.empty()) keys.push_back(std::move(key));
  }
  return keys;
}

Row EntryOf(runtime::Timestamp committed, Phase phase, std::string key, const RowChange& change) {
  return {Datum(committed.nanoseconds()),
          Datum(int64_t{phase}),
          Datum(std::move(key)),
          Datum(static_cast<int64_t>(change.table->stored->id.value())),
          PackRow(change.before),
          PackRow(change.after),
          Datum()};
}

Row WithoutChange(Row entry) {
  entry[kTable] = Datum(kNoTable);
  entry[kBefore] = entry[kAfter] = Datum();
  return entry;
}

Row HalfOfUpdate(Row entry, Phase phase) {
  entry[kPhase] = Datum(int64_t{phase});
  entry[phase == kDeletes ? kAfter : kBefore] = Datum();
  return entry;
}

}  // namespace

ChangeSorter::ChangeSorter(const MemoryLimits& limits, const SessionFacts* session)
    : session_(session),
      budget_(limits),
      changes_(NewEntrySorter(&budget_)),
      unique_keys_(OrderOfUniqueKeys(), &budget_),
      passing_keys_(OrderOfUniqueKeys(), &budget_) {}

absl::Status ChangeSorter::Add(runtime::Timestamp committed, const std::string& key,
                               RowChange change) {
  // An update that moves a row into or out of a filter becomes an insert or a delete.
  const Publication::Action action = change.action();
  for (std::optional<Row>* row : {&change.before, &change.after}) {
    if (!row->has_value()) continue;
    ASSIGN_OR_RETURN(const bool passes, change.table->Passes(action, **row, session_));
    if (!passes) row->reset();
  }
  if (!change.before && !change.after) return absl::OkStatus();
  Row entry = EntryOf(committed, change.before ? kDeletes : kInserts, key, change);
  if (change.action() == Publication::kUpdate) return AddUpdate(std::move(entry), change);
  return changes_->Add(std::move(entry));
}

absl::Status ChangeSorter::AddPassingRow(runtime::Timestamp committed, const std::string& name,
                                         const PublishedTable& table, const Row& row) {
  ASSIGN_OR_RETURN(const bool inserts, table.Passes(Publication::kInsert, row, session_));
  ASSIGN_OR_RETURN(const bool deletes, table.Passes(Publication::kDelete, row, session_));
  if (inserts)
    RETURN_IF_ERROR(
        changes_->Add(EntryOf(committed, kEvents, name + "1", {.table = &table, .after = row})));
  if (deletes)
    RETURN_IF_ERROR(
        changes_->Add(EntryOf(committed, kEvents, name + "2", {.table = &table, .before = row})));
  if (!inserts && !deletes) return absl::OkStatus();
  passed_.insert(KeySpaceOf(table));
  // The row frees its keys after all updates, whose keys start with a lower byte.
  Row freeing = WithoutChange(EntryOf(committed, kEvents, "\xff", {&table}));
  for (storage::Key& key : AllUniqueKeysOf(table, row)) {
    freeing[kUniqueKey] = Datum(std::move(key));
    RETURN_IF_ERROR(passing_keys_.Add(freeing));
  }
  return passing_rivals_.AddPassingRow(committed, table, row);
}

absl::Status ChangeSorter::AddMessage(runtime::Timestamp committed, const std::string& name,
                                      LogicalMessage message) {
  return changes_->Add({Datum(committed.nanoseconds()),
                        Datum(int64_t{message.transactional ? kEvents : kLoneMessages}),
                        Datum(name), Datum(kTableOfMessages), Datum(std::move(message.prefix)),
                        Datum(std::move(message.content)), Datum()});
}

absl::Status ChangeSorter::AddUpdate(Row entry, const RowChange& change) {
  updated_.insert(KeySpaceOf(*change.table));
  std::vector<storage::Key> freed;
  std::vector<storage::Key> taken;
  for (const PublishedTable::UniqueIndex& index : change.table->unique) {
    ASSIGN_OR_RETURN(storage::Key before, UniqueKeyOf(index, *change.before));
    ASSIGN_OR_RETURN(storage::Key after, UniqueKeyOf(index, *change.after));
    if (before == after) continue;
    if (!before.empty()) freed.push_back(std::move(before));
    if (!after.empty()) taken.push_back(std::move(after));
  }
  entry[kPhase] = Datum(int64_t{kOtherUpdates});
  ASSIGN_OR_RETURN(const bool has_rivals,
                   rivals_.Add(runtime::Timestamp(entry[kCommitted].integer()),
                               entry[kRowKey].text(), change, entry));
  Phase phase = kOtherUpdates;
  if (!has_rivals && freed.empty() != taken.empty())
    phase = taken.empty() ? kFreeingUpdates : kTakingUpdates;
  entry[kPhase] = Datum(int64_t{phase});
  RETURN_IF_ERROR(changes_->Add(entry));
  if (phase != kOtherUpdates) return absl::OkStatus();
  for (storage::Key& key : taken) {
    entry[kUniqueKey] = Datum(std::move(key));
    RETURN_IF_ERROR(unique_keys_.Add(entry));
  }
  for (storage::Key& key : freed) {
    entry[kUniqueKey] = Datum(std::move(key));
    RETURN_IF_ERROR(unique_keys_.Add(WithoutChange(entry)));
  }
  return absl::OkStatus();
}

// A passing row comes after the updates, so it meets only their new keys.
absl::Status ChangeSorter::AddKeysOfUpdates(TablesAtTime tables_at) {
  const std::unique_ptr<RowSorter> all = std::exchange(changes_, NewEntrySorter(&budget_));
  RETURN_IF_ERROR(all->Finish());
  while (all->remaining() > 0) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ASSIGN_OR_RETURN(Row entry, all->Take());
    RETURN_IF_ERROR(changes_->Add(entry));
    if (entry[kTable].integer() <= kNoTable || entry[kBefore].is_null() || entry[kAfter].is_null())
      continue;
    const TableId id(static_cast<uint64_t>(entry[kTable].integer()));
    const runtime::Timestamp committed(entry[kCommitted].integer());
    const PublishedTable& table = tables_at(committed).all().at(id);
    if (!passed_.contains(KeySpaceOf(table))) continue;
    RETURN_IF_ERROR(passing_rivals_.AddBesidePassingRows(committed, table,
                                                         entry[kAfter].array().elements, entry));
    for (storage::Key& key : AllUniqueKeysOf(table, entry[kAfter].array().elements)) {
      entry[kUniqueKey] = Datum(std::move(key));
      RETURN_IF_ERROR(passing_keys_.Add(entry));
    }
  }
  return absl::OkStatus();
}

absl::Status ChangeSorter::Split(Row entry) {
  RETURN_IF_ERROR(changes_->Add(HalfOfUpdate(entry, kDeletes)));
  RETURN_IF_ERROR(changes_->Add(HalfOfUpdate(entry, kInserts)));
  return changes_->Add(WithoutChange(std::move(entry)));
}

// An update that takes a key which only a later change frees becomes a delete and an insert.
absl::Status ChangeSorter::SplitDependentUpdates(RowSorter* keys) {
  RETURN_IF_ERROR(keys->Finish());
  Row freeing;
  while (keys->remaining() > 0) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ASSIGN_OR_RETURN(Row entry, keys->Take());
    if (entry[kTable].integer() == kNoTable) {
      freeing = std::move(entry);
    } else if (!freeing.empty() && freeing[kCommitted].integer() == entry[kCommitted].integer() &&
               freeing[kUniqueKey].text() == entry[kUniqueKey].text() &&
               freeing[kRowKey].text() > entry[kRowKey].text()) {
      RETURN_IF_ERROR(Split(std::move(entry)));
    }
  }
  return absl::OkStatus();
}

absl::Status ChangeSorter::Finish(TablesAtTime tables_at) {
  const runtime::SelfContained sorting;
  const auto split = [this](Row entry) { return Split(std::move(entry)); };
  if (std::ranges::any_of(passed_, [this](TableId table) { return updated_.contains(table); })) {
    RETURN_IF_ERROR(AddKeysOfUpdates(tables_at));
    RETURN_IF_ERROR(SplitDependentUpdates(&passing_keys_));
    RETURN_IF_ERROR(passing_rivals_.Finish(tables_at, split));
  }
  RETURN_IF_ERROR(SplitDependentUpdates(&unique_keys_));
  RETURN_IF_ERROR(rivals_.Finish(tables_at, split));
  RETURN_IF_ERROR(changes_->Finish());
  return Advance();
}

absl::Status ChangeSorter::Advance() {
  ahead_.reset();
  if (changes_->remaining() > 0) {
    ASSIGN_OR_RETURN(ahead_, changes_->Take());
  }
  return runtime::CheckInterrupt();
}

std::optional<runtime::Timestamp> ChangeSorter::next() const {
  if (!ahead_) return std::nullopt;
  return runtime::Timestamp((*ahead_)[kCommitted].integer());
}

absl::StatusOr<size_t> ChangeSorter::Open(runtime::Timestamp committed) {
  const runtime::SelfContained merging;
  current_.Clear();
  lone_messages_ = 0;
  std::pair<int64_t, std::string> last;
  while (next() == committed) {
    Row& entry = *ahead_;
    const std::pair place(entry[kPhase].integer(), entry[kRowKey].text());
    if (std::exchange(last, place) != place && entry[kTable].integer() != kNoTable) {
      if (place.first == kLoneMessages) ++lone_messages_;
      RETURN_IF_ERROR(current_.Add(std::move(entry)));
    }
    RETURN_IF_ERROR(Advance());
  }
  return current_.size();
}

absl::StatusOr<RowChange> ChangeSorter::Take(size_t index, const PublishedTables& tables,
                                             const PublishedTables& earlier) {
  ASSIGN_OR_RETURN(const Row entry, current_.Take(index));
  if (entry[kTable].integer() == kTableOfMessages) {
    return RowChange{.message = LogicalMessage{entry[kPhase].integer() == kEvents,
                                               entry[kBefore].text(), entry[kAfter].text()}};
  }
  const TableId id(static_cast<uint64_t>(entry[kTable].integer()));
  // A passing row may belong to a table that has left the publications with this commit.
  const PublishedTables& defining = tables.all().contains(id) ? tables : earlier;
  return RowChange{&defining.all().at(id), UnpackRow(entry[kBefore]), UnpackRow(entry[kAfter])};
}

}  // namespace sql::changes
