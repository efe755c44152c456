// The categories of types, by which PostgreSQL chooses among functions (pg_type.typcategory).
#ifndef SQL_ENGINE_EXPRESSION_TYPE_CATEGORY_H_
#define SQL_ENGINE_EXPRESSION_TYPE_CATEGORY_H_

#include <string>

#include "sql/engine/types/type.h"
#include "sql/engine/types/type_record.h"

namespace sql {

TypeCategory CategoryOf(const Type& type);
// Whether the type is the preferred type of its category, which wins ties between overloads.
bool IsPreferred(const Type& type);
// Whether the type is still unresolved, like that of a quoted literal.
inline bool IsUnknown(const Type& type) { return SameKind(type, kUnknownType); }

// Returns the type's name without its modifier, for error messages.
std::string KindName(const Type& type);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_TYPE_CATEGORY_H_
