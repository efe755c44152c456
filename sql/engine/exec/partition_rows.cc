#include "sql/engine/exec/partition_rows.h"

#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/value_coding.h"

namespace sql {

Datum PackExtras(const Row& row, const std::vector<size_t>& slots) {
  if (slots.empty()) return {};
  std::string bytes;
  for (const size_t slot : slots) AppendDatum(row[slot], &bytes);
  return Datum(std::move(bytes));
}

const PartitionTree::Leaf& PartitionRows::LeafAt(size_t leaf) const {
  const auto found = redefined_.find(leaf);
  return found != redefined_.end() ? found->second : tree_.leaves()[leaf];
}

void PartitionRows::Redefine(size_t leaf, const Table* table) {
  const PartitionTree::Leaf& planned = tree_.leaves()[leaf];
  std::vector<size_t> columns = planned.columns;
  for (size_t& column : columns) {
    if (column == PartitionTree::Leaf::kAbsent) continue;
    column = *table->FindColumn(planned.table->columns[column].id);
  }
  redefined_[leaf] = {table, std::move(columns)};
  codecs_.erase(leaf);
}

const IndexCodec& PartitionRows::CodecOf(size_t leaf) {
  const Table& table = *LeafAt(leaf).table;
  return codecs_.try_emplace(leaf, catalog_, table, table.primary()).first->second;
}

absl::StatusOr<Row> PartitionRows::AsStored(const Row& row) {
  const size_t leaf = tree_.SourceOf(row);
  Row stored = ValuesFor(leaf, row);
  const Table& table = *LeafAt(leaf).table;
  const size_t first_key = table.primary().columns.front().column;
  if (!table.columns[first_key].hidden) return stored;
  RETURN_IF_ERROR(
      CodecOf(leaf).ReadKeyColumn(row[tree_.row_key_column()].text(), first_key, &stored));
  return stored;
}

Row PartitionRows::ValuesFor(size_t leaf, const Row& row) const {
  const auto& [table, columns] = LeafAt(leaf);
  Row stored(table->columns.size());
  for (size_t i = 0; i < columns.size(); ++i) {
    if (columns[i] != PartitionTree::Leaf::kAbsent) stored[columns[i]] = row[i];
  }
  if (!tree_.table().is_union() || tree_.ExtrasOf(leaf).empty()) return stored;
  storage::Decoder extras(row[tree_.extras_column()].text());
  for (const size_t column : tree_.ExtrasOf(leaf)) {
    absl::StatusOr<Datum> value = TakeDatum(&extras);
    if (!value.ok()) BrokenInvariant("the row of a child table has lost a column");
    stored[column] = std::move(value).value_or(Datum());
  }
  return stored;
}

void PartitionRows::TakeValues(size_t leaf, Row stored, Row* row) const {
  (*row)[tree_.table_oid_column()] = Datum(int64_t{OidOf(*LeafAt(leaf).table)});
  if (tree_.table().is_union())
    (*row)[tree_.extras_column()] = PackExtras(stored, tree_.ExtrasOf(leaf));
  const std::vector<size_t>& columns = LeafAt(leaf).columns;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (columns[i] != PartitionTree::Leaf::kAbsent) (*row)[i] = std::move(stored[columns[i]]);
  }
}

void PartitionRows::Take(size_t leaf, Row stored, Row* row) {
  (*row)[tree_.row_key_column()] = Datum(CodecOf(leaf).KeyOf(stored));
  TakeValues(leaf, std::move(stored), row);
}

}  // namespace sql
