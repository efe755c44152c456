#include "sql/changes/change_sorter.h"

#include <utility>
#include <vector>

#include "runtime/interrupt.h"
#include "runtime/status_macros.h"

namespace sql::changes {
namespace {

// The columns of a sorted entry. Of several entries for one key and phase, the first counts, and
// one with the table 0 cancels the others. `kUniqueKey` is used only among the unique keys.
enum EntryColumn : size_t { kCommitted, kPhase, kRowKey, kTable, kBefore, kAfter, kUniqueKey };

// Changes that free unique keys come before those that take them.
enum Phase : int64_t { kDeletes, kFreeingUpdates, kOtherUpdates, kTakingUpdates, kInserts };

constexpr int64_t kNoTable = 0;

Datum PackRow(std::optional<Row> row) { return row ? Datum(Array{*std::move(row)}) : Datum(); }

std::optional<Row> UnpackRow(const Datum& row) {
  return row.is_null() ? std::nullopt : std::optional(row.array().elements);
}

// Returns "" if the index has no entry for the row.
absl::StatusOr<storage::Key> UniqueKeyOf(const PublishedTable::UniqueIndex& index, Row row) {
  ASSIGN_OR_RETURN(const bool included, index.rows.Complete(&row));
  return included ? index.codec.KeyOf(row) : "";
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
      changes_({{kCommitted, kBigintType},
                {kPhase, kBigintType},
                {kRowKey, {TypeId::kBytea}},
                {kTable, kBigintType}},
               &budget_),
      unique_keys_(
          {{kCommitted, kBigintType}, {kUniqueKey, {TypeId::kBytea}}, {kTable, kBigintType}},
          &budget_) {}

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
  Row entry = {Datum(committed.nanoseconds()),
               Datum(int64_t{change.before ? kDeletes : kInserts}),
               Datum(key),
               Datum(static_cast<int64_t>(change.table->stored->id.value())),
               PackRow(change.before),
               PackRow(change.after),
               Datum()};
  if (change.action() == Publication::kUpdate) return AddUpdate(std::move(entry), change);
  return changes_.Add(std::move(entry));
}

absl::Status ChangeSorter::AddUpdate(Row entry, const RowChange& change) {
  std::vector<storage::Key> freed;
  std::vector<storage::Key> taken;
  for (const PublishedTable::UniqueIndex& index : change.table->unique) {
    ASSIGN_OR_RETURN(storage::Key before, UniqueKeyOf(index, *change.before));
    ASSIGN_OR_RETURN(storage::Key after, UniqueKeyOf(index, *change.after));
    if (before == after) continue;
    if (!before.empty()) freed.push_back(std::move(before));
    if (!after.empty()) taken.push_back(std::move(after));
  }
  Phase phase = kOtherUpdates;
  if (freed.empty() != taken.empty()) phase = taken.empty() ? kFreeingUpdates : kTakingUpdates;
  entry[kPhase] = Datum(int64_t{phase});
  RETURN_IF_ERROR(changes_.Add(entry));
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

// An update that takes a key which only a later update frees becomes a delete and an insert.
absl::Status ChangeSorter::SplitDependentUpdates() {
  RETURN_IF_ERROR(unique_keys_.Finish());
  Row freeing;
  while (unique_keys_.remaining() > 0) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ASSIGN_OR_RETURN(Row entry, unique_keys_.Take());
    if (entry[kTable].integer() == kNoTable) {
      freeing = std::move(entry);
    } else if (!freeing.empty() && freeing[kCommitted].integer() == entry[kCommitted].integer() &&
               freeing[kUniqueKey].text() == entry[kUniqueKey].text() &&
               freeing[kRowKey].text() > entry[kRowKey].text()) {
      RETURN_IF_ERROR(changes_.Add(HalfOfUpdate(entry, kDeletes)));
      RETURN_IF_ERROR(changes_.Add(HalfOfUpdate(entry, kInserts)));
      RETURN_IF_ERROR(changes_.Add(WithoutChange(std::move(entry))));
    }
  }
  return absl::OkStatus();
}

absl::Status ChangeSorter::Finish() {
  const runtime::SelfContained sorting;
  RETURN_IF_ERROR(SplitDependentUpdates());
  RETURN_IF_ERROR(changes_.Finish());
  return Advance();
}

absl::Status ChangeSorter::Advance() {
  ahead_.reset();
  if (changes_.remaining() > 0) {
    ASSIGN_OR_RETURN(ahead_, changes_.Take());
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
  std::pair<int64_t, std::string> last;
  while (next() == committed) {
    Row& entry = *ahead_;
    const std::pair place(entry[kPhase].integer(), entry[kRowKey].text());
    if (std::exchange(last, place) != place && entry[kTable].integer() != kNoTable) {
      RETURN_IF_ERROR(current_.Add(std::move(entry)));
    }
    RETURN_IF_ERROR(Advance());
  }
  return current_.size();
}

absl::StatusOr<RowChange> ChangeSorter::Take(size_t index, const PublishedTables& tables) {
  ASSIGN_OR_RETURN(const Row entry, current_.Take(index));
  return RowChange{&tables.all().at(TableId(static_cast<uint64_t>(entry[kTable].integer()))),
                   UnpackRow(entry[kBefore]), UnpackRow(entry[kAfter])};
}

}  // namespace sql::changes
