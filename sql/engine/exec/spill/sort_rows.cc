#include "sql/engine/exec/spill/sort_rows.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/spill/merge_sort.h"
#include "sql/engine/types/text/blanks.h"

namespace sql {

namespace {

// Sorting moves these entries instead of rows. Most comparisons need only the abbreviation.
struct SortEntry {
  uint64_t abbreviation = 0;
  Row* row = nullptr;
};

bool SortsAsBytes(const Type& type) {
  return !type.array && type.collation.compares_bytes() &&
         (type.id == TypeId::kText || type.id == TypeId::kVarchar || type.id == TypeId::kBytea ||
          type.id == TypeId::kBpchar);
}

absl::string_view SortedBytes(const Type& type, const Datum& value) {
  return type.id == TypeId::kBpchar ? WithoutBlanks(value.text()) : absl::string_view(value.text());
}

// Returns the number of leading bytes in which all strings of the column agree, up to a limit.
size_t SharedBytes(const SortColumn& column, const std::vector<Row>& rows) {
  constexpr size_t kSharedBytesMax = 64;
  if (!SortsAsBytes(column.type)) return 0;
  std::optional<absl::string_view> shared;
  for (const Row& row : rows) {
    if (row[column.slot].is_null()) continue;
    const absl::string_view text = SortedBytes(column.type, row[column.slot]);
    if (!shared) shared = text.substr(0, kSharedBytesMax);
    shared->remove_suffix(
        static_cast<size_t>(shared->end() - std::ranges::mismatch(*shared, text).in1));
    if (shared->empty()) break;
  }
  return shared.value_or("").size();
}

// Maps a value to a number, so that a smaller number implies an earlier place in the order.
uint64_t Abbreviate(const SortColumn& column, const Datum& value, size_t shared_bytes) {
  if (value.is_null()) return column.order.nulls_first ? 0 : ~uint64_t{0};
  uint64_t number = 0;
  switch (column.type.array ? TypeId::kUnknown : column.type.id) {
    case TypeId::kSmallint:
    case TypeId::kInteger:
    case TypeId::kBigint:
    case TypeId::kDate:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
      number = static_cast<uint64_t>(value.integer()) ^ (uint64_t{1} << 63);
      break;
    default:
      if (!SortsAsBytes(column.type)) break;
      const absl::string_view bytes = SortedBytes(column.type, value).substr(shared_bytes, 8);
      for (size_t i = 0; i < bytes.size(); ++i)
        number |= uint64_t{static_cast<uint8_t>(bytes[i])} << (56 - (8 * i));
  }
  return column.order.descending ? ~number : number;
}

}  // namespace

int CompareRows(absl::Span<const SortColumn> columns, const Row& a, const Row& b) {
  for (const SortColumn& column : columns) {
    const int compared = CompareForSort(column.type, column.order, a[column.slot], b[column.slot]);
    if (compared != 0) return compared;
  }
  return 0;
}

absl::Status SortRows(absl::Span<const SortColumn> columns, std::vector<Row>* rows) {
  if (columns.empty() || rows->size() < 2) return absl::OkStatus();
  std::vector<SortEntry> entries;
  entries.reserve(rows->size());
  const size_t shared_bytes = SharedBytes(columns[0], *rows);
  for (Row& row : *rows) {
    entries.push_back({Abbreviate(columns[0], row[columns[0].slot], shared_bytes), &row});
  }
  std::vector<SortEntry> spare(entries.size() / 2);
  const auto less = [columns](const SortEntry& a, const SortEntry& b) {
    if (a.abbreviation != b.abbreviation) return a.abbreviation < b.abbreviation;
    return CompareRows(columns, *a.row, *b.row) < 0;
  };
  RETURN_IF_ERROR(MergeSort(absl::MakeSpan(entries), spare.data(), less));
  std::vector<Row> sorted;
  sorted.reserve(rows->size());
  for (const SortEntry& entry : entries) sorted.push_back(std::move(*entry.row));
  *rows = std::move(sorted);
  return absl::OkStatus();
}

}  // namespace sql
