// Encodes Datums in keys, by mapping SQL types to the few key types of storage/key_encoding.h.
//
// The bytes sort in the order of Compare() (sql/engine/types/datum.h), and equal values have equal
// bytes.
// A key can therefore lose information: the numeric 1.50 becomes 1.5. KeyHasAll() detects this, and
// the column is then stored in the row's value as well.
#ifndef SQL_ENGINE_ROWS_KEY_DATUM_H_
#define SQL_ENGINE_ROWS_KEY_DATUM_H_

#include "absl/status/statusor.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"
#include "storage/key_encoding.h"

namespace sql {

inline storage::Ordering OrderingOf(SortOrder order) {
  return {.direction =
              order.descending ? storage::Direction::kDescending : storage::Direction::kAscending,
          .nulls = order.nulls_first ? storage::Nulls::kFirst : storage::Nulls::kLast};
}

// Whether this type can be indexed. json, jsonpath, anonymous records and pseudo-types cannot.
bool IsKeyType(const Type& type);

void AppendToKey(const Type& type, SortOrder order, const Datum& value, storage::KeyBuilder* key);
// Fails with DATA_LOSS if the key is malformed.
absl::StatusOr<Datum> TakeFromKey(const Type& type, SortOrder order, storage::KeyReader* key);
// Like TakeFromKey() without its result. It makes no copy of a text.
absl::Status SkipInKey(const Type& type, SortOrder order, storage::KeyReader* key);
// Whether TakeFromKey() gives back exactly this value.
bool KeyHasAll(const Type& type, const Datum& value);

}  // namespace sql

#endif  // SQL_ENGINE_ROWS_KEY_DATUM_H_
