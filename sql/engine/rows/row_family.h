// A row family is a row together with all rows and index entries interleaved in it. No shard
// boundary splits a family.
#ifndef SQL_ENGINE_ROWS_ROW_FAMILY_H_
#define SQL_ENGINE_ROWS_ROW_FAMILY_H_

#include "sql/engine/catalog/catalog.h"
#include "storage/key_range.h"

namespace sql {

// Returns the nearest key at or before `key` at which a shard may start. This is the key of the
// family's root row, or `key` itself if it is not inside a family.
storage::Key FamilyStart(const Catalog& catalog, const storage::Key& key);

}  // namespace sql

#endif  // SQL_ENGINE_ROWS_ROW_FAMILY_H_
