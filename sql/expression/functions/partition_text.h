// The SQL text of partition keys, bounds and constraints, as PostgreSQL shows them.
#ifndef SQL_EXPRESSION_FUNCTIONS_PARTITION_TEXT_H_
#define SQL_EXPRESSION_FUNCTIONS_PARTITION_TEXT_H_

#include <string>
#include <vector>

#include "sql/catalog/table.h"
#include "sql/expression/functions/object_text.h"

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

#endif  // SQL_EXPRESSION_FUNCTIONS_PARTITION_TEXT_H_
