// Types and values that have outlived an ALTER TYPE, ALTER DOMAIN or ALTER TABLE.
//
// A type is identified by its OID, and stays the same type when its definition changes. Whatever
// keeps a Type or a value across statements, such as a prepared statement or a cursor, brings it up
// to date with these functions.
#ifndef SQL_ENGINE_TYPES_ALTERED_TYPES_H_
#define SQL_ENGINE_TYPES_ALTERED_TYPES_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

// Whether the types have the same OID and modifier. Unlike ==, it does not compare definitions.
bool SameType(const Type& a, const Type& b);

// Returns the defined type with this OID, or nullopt if it was dropped.
using TypeFinder = std::function<std::optional<Type>(uint32_t oid)>;
// Returns `type` with the definitions that `find` gives. A dropped type keeps its last definition.
Type PresentType(const Type& type, const TypeFinder& find);

// Converts values that were made under other definitions of `types`. A label gets its present name,
// a dropped attribute goes, and an added one is null. Fails with 22P02 if a label does not exist,
// and with 42804 if an attribute has changed its type.
absl::Status UpdateValues(const std::vector<Type>& types, Row* values);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_ALTERED_TYPES_H_
