// The slices of a table without a primary key (SH-SLICES).
//
// Hidden row ids rise with time, so all inserts would go to the shard with the table's end. But any
// unused id would do. The negative ones are therefore divided into slices, of which each part of a
// busy shard gets some. A transaction inserts into a slice of a shard that it writes anyway.
#ifndef SQL_ENGINE_CATALOG_LAYOUT_ROW_ID_SLICES_H_
#define SQL_ENGINE_CATALOG_LAYOUT_ROW_ID_SLICES_H_

#include <cstddef>
#include <cstdint>

#include "sql/engine/catalog/objects/table.h"
#include "storage/key_range.h"

namespace sql {

inline constexpr size_t kRowIdSlices = 1024;
// The bits of an id that are left within a slice.
inline constexpr int kSliceBits = 53;

// Whether the table stores rows in the order of hidden ids, and several sessions may write it.
bool HasSlices(const Table& table);

// These take a number up to kRowIdSlices, which stands for the end of the last slice.
int64_t FirstIdOfSlice(size_t slice);
storage::Key StartOfSlice(const Table& table, size_t slice);
// Returns the first slice that starts at or after `key`.
size_t FirstSliceFrom(const Table& table, const storage::Key& key);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_LAYOUT_ROW_ID_SLICES_H_
