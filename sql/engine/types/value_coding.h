// Serializes types with their definitions, and values without the help of their types.
//
// The encoding of types is stable (docs/formats.md). That of values is only for messages and
// temporary files.
#ifndef SQL_ENGINE_TYPES_VALUE_CODING_H_
#define SQL_ENGINE_TYPES_VALUE_CODING_H_

#include <string>

#include "absl/status/statusor.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"
#include "storage/coding.h"

namespace sql {

void AppendType(const Type& type, std::string* out);
// The result is meaningless if `in` has failed.
Type TakeType(storage::Decoder* in);

void AppendDatum(const Datum& value, std::string* out);
// Fails with DATA_LOSS on malformed input.
absl::StatusOr<Datum> TakeDatum(storage::Decoder* in);
// Whether two values have the same encoding. Unlike Compare(), it tells 1.5 from 1.50.
bool AreIdentical(const Datum& a, const Datum& b);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_VALUE_CODING_H_
