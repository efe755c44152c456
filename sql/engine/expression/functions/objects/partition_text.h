// The SQL text of partition keys, bounds and constraints, as PostgreSQL shows them.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_PARTITION_TEXT_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_PARTITION_TEXT_H_

#include <string>
#include <vector>

#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/expression/functions/objects/object_text.h"

namespace sql {

// Returns what follows PARTITION BY.
std::string ShownPartitionKey(const Display& display, const Table& table);
// Returns FOR VALUES ..., or DEFAULT.
std::string ShownBound(const Display& display, const PartitionBound& bound);
// Returns a list such as (1, MAXVALUE).
std::string ShownRangeBound(const Display& display, const std::vector<Type>& types,
                            const PartitionEnd& bound);
// Returns the condition that all rows of a partition satisfy. It is empty if any row will do.
std::string ShownPartitionConstraint(const Display& display, const Table& partition);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_PARTITION_TEXT_H_
