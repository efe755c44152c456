// The default name of a result column that has no alias.
#ifndef SQL_ENGINE_PLAN_BIND_COLUMN_NAME_H_
#define SQL_ENGINE_PLAN_BIND_COLUMN_NAME_H_

#include <string_view>

#include "sql/engine/syntax/trees/expression.h"

namespace sql {

// As in PostgreSQL, returns the name of the column, function or cast type, or else "?column?".
std::string_view ColumnNameOf(const syntax::Expression& expression);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_COLUMN_NAME_H_
