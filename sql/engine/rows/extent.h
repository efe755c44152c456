// KeyExtent: the stretch of one number line that a range or a network covers. An ordered index on
// extents finds the values that overlap another, which GiST does in PostgreSQL.
//
//   key of a value:  [level, start]
//
// An extent of level n is shorter than 8^n. So one that overlaps [a, b] starts in (a - 8^n, b], and
// a search reads one range of keys for each level. The last level has all longer extents. Positions
// are coarse and bounds count as inclusive, so the caller must test each value that it finds.
// An extension may register other extents for its types, such as those with several axes.
// Format: docs/formats.md, "Rows".
#ifndef SQL_ENGINE_ROWS_EXTENT_H_
#define SQL_ENGINE_ROWS_EXTENT_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/types/datum.h"
#include "storage/key_encoding.h"

namespace sql {

struct KeyExtent {
  int64_t first = 0;
  int64_t last = 0;
};

// The extents of an extension's type.
struct ExtentRules {
  TypeId type;
  // Appends an integer and a text. `value` is not null.
  void (*append)(TypeId type, const Datum& value, storage::KeyBuilder* key);
  // Implements OverlappingKeys().
  std::vector<storage::KeyRange> (*overlapping)(const storage::Key& prefix, TypeId column,
                                                TypeId type, const Datum& value);
};

// Whether the type is a range, a multirange, inet or cidr.
bool HasExtent(const Type& type);

// `value` may be null.
void AppendExtentToKey(const Type& type, const Datum& value, storage::KeyBuilder* key);
absl::Status SkipExtentInKey(const Type& type, storage::KeyReader* key);

// Returns the ranges of the keys that go on from `prefix` with an extent that may overlap `value`,
// or with an empty range. The first of them has the key of `value` itself. `column` is the type of
// the indexed values.
std::vector<storage::KeyRange> OverlappingKeys(const storage::Key& prefix, const Type& column,
                                               const Type& type, const Datum& value);

}  // namespace sql

#endif  // SQL_ENGINE_ROWS_EXTENT_H_
