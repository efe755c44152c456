// The extents (sql/engine/rows/extent.h) of shapes and cubes, which have up to three axes.
//
//   key of a value:  [axes and level, its lower corner on the Z-order curve]
//
// The level bounds the longest side of the box around a value. So a value that overlaps a given box
// has its corner in a slightly larger box, which a few stretches of the curve cover. A search reads
// these for each level, and all values with another number of axes. A cube counts by its first
// three dimensions. The caller must test each value that it finds.
// Format: docs/formats.md, "Rows".
#ifndef SQL_EXTENSIONS_SPATIAL_SPATIAL_EXTENT_H_
#define SQL_EXTENSIONS_SPATIAL_SPATIAL_EXTENT_H_

#include <vector>

#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"
#include "storage/key_encoding.h"

namespace sql {

// Appends an integer and a text. `value` is not null.
void AppendSpatialExtent(TypeId type, const Datum& value, storage::KeyBuilder* key);

// Implements OverlappingKeys() for an index on the type `column`.
std::vector<storage::KeyRange> KeysAround(const storage::Key& prefix, TypeId column, TypeId type,
                                          const Datum& value);

}  // namespace sql

#endif  // SQL_EXTENSIONS_SPATIAL_SPATIAL_EXTENT_H_
