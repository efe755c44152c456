#include "sql/engine/catalog/layout/row_id_slices.h"

#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/buckets.h"
#include "storage/key_encoding.h"

namespace sql {

bool HasSlices(const Table& table) {
  if (table.kind != Table::Kind::kStored || table.indexes.empty()) return false;
  const Index& primary = table.primary();
  return table.columns[primary.columns.front().column].hidden && primary.columns.size() == 1 &&
         BucketsOf(primary) == 0 && !table.partitioning && !table.temporary();
}

int64_t FirstIdOfSlice(size_t slice) {
  return (static_cast<int64_t>(slice) - int64_t{kRowIdSlices}) * (int64_t{1} << kSliceBits);
}

storage::Key StartOfSlice(const Table& table, size_t slice) {
  const Index& primary = table.primary();
  return storage::KeyBuilder(IndexPrefix(table.id, primary.id))
      .AppendInt64(FirstIdOfSlice(slice), {})
      .Take();
}

size_t FirstSliceFrom(const Table& table, const storage::Key& key) {
  size_t low = 0;
  for (size_t high = kRowIdSlices; low < high;) {
    const size_t middle = (low + high) / 2;
    if (StartOfSlice(table, middle) < key) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

}  // namespace sql
