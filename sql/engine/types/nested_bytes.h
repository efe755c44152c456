// The size limit of a type that contains other types.
//
// A stored type repeats a nested definition for each field that has it, and so does each walk over
// a type. Without a limit, forty types that each use the last one twice would never end.
#ifndef SQL_ENGINE_TYPES_NESTED_BYTES_H_
#define SQL_ENGINE_TYPES_NESTED_BYTES_H_

#include <cstddef>

#include "absl/status/status.h"
#include "sql/engine/types/type.h"

namespace sql {

// Returns the memory of the type's definition with all those repetitions, in constant time.
size_t NestedBytesOf(const Type& type);
// Fails with 54000 if `bytes` exceeds the limit.
absl::Status CheckNestedBytes(size_t bytes);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_NESTED_BYTES_H_
