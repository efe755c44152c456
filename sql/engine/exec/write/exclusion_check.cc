#include "sql/engine/exec/write/exclusion_check.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/write/constraints.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "txn/gateway/snapshots/unread_ranges.h"

namespace sql {

using runtime::Task;

namespace {

absl::StatusOr<Row> ValuesOfEntry(const IndexCodec& codec, const std::vector<size_t>& columns,
                                  const std::string& key, const std::string& value) {
  ASSIGN_OR_RETURN(std::optional<Row> values, codec.Decode(key, value, columns));
  if (!values) return InternalError("an entry does not belong to its index");
  return *std::move(values);
}

// The search for the conflicts of one batch of entries.
class ConflictSearch {
 public:
  // The ranges of the index that may have conflicts.
  struct Probes {
    std::vector<txn::KeyRange> ranges;
    std::vector<size_t> entries;  // For each range, the entry that it is searched for.
  };

  ConflictSearch(const Catalog& catalog, const Table& table, const Index& index,
                 const Expression* conflict, Batch entries, EntryState state)
      : table_(table),
        index_(index),
        codec_(catalog, table, index),
        columns_(KeyColumnsOf(index)),
        conflict_(*conflict),
        written_(state == EntryState::kWritten),
        entries_(std::move(entries)),
        values_(entries_.size()),
        present_(entries_.size(), !written_) {}

  // `own` gets the ranges that have the entries' own keys.
  absl::Status Plan(Probes* own, Probes* others) {
    for (size_t i = 0; i < entries_.size(); ++i) {
      Row& entry = entries_[i];
      entry.resize(2);
      if (written_) place_of_key_[entry[0].text()] = i;
      ASSIGN_OR_RETURN(values_[i],
                       ValuesOfEntry(codec_, columns_, entry[0].text(), entry[1].text()));
      if (std::ranges::any_of(values_[i], &Datum::is_null)) continue;
      Probes* list = own;
      for (txn::KeyRange& range : RangesFor(values_[i])) {
        list->ranges.push_back(std::move(range));
        std::exchange(list, others)->entries.push_back(i);
      }
    }
    return absl::OkStatus();
  }

  absl::Status Test(size_t i, const std::vector<txn::ScannedRow>& found) {
    Row& entry = entries_[i];
    for (const txn::ScannedRow& other : found) {
      if (written_ && other.key == entry[0].text()) {
        present_[i] = other.value == entry[1].text();
        continue;
      }
      const auto place = place_of_key_.find(other.key);
      if (HasConflict(entry) || (place != place_of_key_.end() && place->second > i)) continue;
      ASSIGN_OR_RETURN(Row both, ValuesOfEntry(codec_, columns_, other.key, other.value));
      both.insert(both.begin(), values_[i].begin(), values_[i].end());
      ASSIGN_OR_RETURN(const bool conflicts, Holds(conflict_, {.row = &both}));
      if (conflicts) entry.insert(entry.end(), {Datum(other.key), Datum(other.value)});
    }
    return absl::OkStatus();
  }

  bool IsSettled(size_t i) const { return present_[i] && HasConflict(entries_[i]); }

  Batch TakeConflicts() {
    Batch conflicts;
    for (size_t i = 0; i < entries_.size(); ++i) {
      if (IsSettled(i)) conflicts.push_back(std::move(entries_[i]));
    }
    return conflicts;
  }

 private:
  static bool HasConflict(const Row& entry) { return entry.size() > 2; }

  std::vector<txn::KeyRange> RangesFor(const Row& values) const {
    Row prefix;
    for (const IndexColumn& key : index_.columns) {
      const Datum& value = values[prefix.size()];
      if (key.by_extent) return codec_.Overlapping(prefix, table_.columns[key.column].type, value);
      if (key.exclusion_operator != "=") break;
      prefix.push_back(value);
    }
    return {codec_.WithPrefix(prefix)};
  }

  const Table& table_;
  const Index& index_;
  const IndexCodec codec_;
  const std::vector<size_t> columns_;
  const Expression& conflict_;
  const bool written_;
  Batch entries_;
  Batch values_;  // Those of Index::columns, for each entry.
  std::vector<bool> present_;
  absl::flat_hash_map<txn::Key, size_t> place_of_key_;
};

Task<absl::Status> RunProbes(RowAccess* rows, RowLock lock, ConflictSearch::Probes probes,
                             ConflictSearch* search) {
  constexpr size_t kProbesAtOnce = 256, kEntriesPerPage = 64;
  txn::UnreadRanges unread(std::move(probes.ranges));
  while (!unread.done()) {
    std::vector<txn::ScanQuery> queries = unread.NextQueries(kProbesAtOnce, kEntriesPerPage);
    CO_ASSIGN_OR_RETURN(std::vector<txn::ScanPage> pages,
                        co_await rows->ScanEach(std::move(queries), lock, nullptr));
    for (txn::ScanPage& page : pages) {
      const size_t probe = unread.Advance(&page);
      const size_t entry = probes.entries[probe];
      CO_RETURN_IF_ERROR(Guarded([&] { return search->Test(entry, page.rows); }));
      if (search->IsSettled(entry)) unread.Finish(probe);
    }
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::StatusOr<Batch>> ExcludedEntries(CheckContext context, const Table* table,
                                            const Index* index, Batch entries, EntryState state) {
  CO_ASSIGN_OR_RETURN(const TableRules* const rules, RulesOf(*context.catalog, *table));
  ConflictSearch search(*context.catalog, *table, *index, rules->Of(*index).conflict.get(),
                        std::move(entries), state);
  ConflictSearch::Probes own;
  ConflictSearch::Probes others;
  CO_RETURN_IF_ERROR(Guarded([&] { return search.Plan(&own, &others); }));
  // With shared locks alone, two writers of one range would each wait for the other.
  CO_RETURN_IF_ERROR(
      co_await RunProbes(context.rows, RowLock::kExclusive, std::move(own), &search));
  CO_RETURN_IF_ERROR(
      co_await RunProbes(context.rows, RowLock::kShared, std::move(others), &search));
  co_return search.TakeConflicts();
}

absl::Status ExclusionViolation(const Catalog& catalog, const Table& table, const Index& index,
                                const Row& conflict, const FormatOptions& format, bool building) {
  std::vector<size_t> columns;
  std::vector<std::string> names;
  for (const IndexColumn& key : index.WrittenColumns()) {
    columns.push_back(key.column);
    names.push_back(IndexColumnLabel(catalog, table, key.column));
  }
  const IndexCodec codec(catalog, table, index);
  std::vector<std::string> keys;
  for (const size_t at : {0, 2}) {
    ASSIGN_OR_RETURN(const Row values,
                     ValuesOfEntry(codec, columns, conflict[at].text(), conflict[at + 1].text()));
    std::vector<std::string> texts;
    texts.reserve(columns.size());
    for (const size_t column : columns)
      texts.push_back(ToText(table.columns[column].type, values[texts.size()], format));
    keys.push_back(
        absl::StrCat("(", absl::StrJoin(names, ", "), ")=(", absl::StrJoin(texts, ", "), ")"));
  }
  return SqlError(
      {.sqlstate = sqlstate::kExclusionViolation,
       .message = absl::StrCat(building ? "could not create" : "conflicting key value violates",
                               " exclusion constraint \"", index.name, "\""),
       .detail = building
                     ? absl::StrCat("Key ", keys[1], " conflicts with key ", keys[0], ".")
                     : absl::StrCat("Key ", keys[0], " conflicts with existing key ", keys[1], "."),
       .table = table.name,
       .constraint = index.name,
       .schema = table.schema});
}

Task<absl::StatusOr<Batch>> KeysInConflict(CheckContext context, const Table* table,
                                           const Index* index, Batch keys) {
  if (index->excludes()) return ExcludedEntries(context, table, index, std::move(keys));
  return DuplicatedKeys(context, table, index, std::move(keys));
}

absl::Status ConflictViolation(const Catalog& catalog, const Table& table, const Index& index,
                               const Row& key, const FormatOptions& format) {
  if (index.excludes()) return ExclusionViolation(catalog, table, index, key, format);
  return UniqueViolation(catalog, table, index, key, format);
}

}  // namespace sql
