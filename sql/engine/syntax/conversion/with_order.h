// The order in which the queries of a WITH clause are converted and bound.
#ifndef SQL_ENGINE_SYNTAX_CONVERSION_WITH_ORDER_H_
#define SQL_ENGINE_SYNTAX_CONVERSION_WITH_ORDER_H_

#include <pg_query/pg_query.pb-c.h>

#include <vector>

namespace sql::syntax {

// In WITH RECURSIVE, each query comes after those that it reads. Queries that read each other, and
// those of a plain WITH, keep their written order.
std::vector<const PgQuery__CommonTableExpr*> InOrderOfUse(const PgQuery__WithClause& with);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_CONVERSION_WITH_ORDER_H_
