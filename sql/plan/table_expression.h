// Binds a table's DEFAULT and CHECK expressions, which the catalog stores as text. Each is bound
// once and cached in the Catalog object.
#ifndef SQL_PLAN_TABLE_EXPRESSION_H_
#define SQL_PLAN_TABLE_EXPRESSION_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/table.h"
#include "sql/expression/expression.h"
#include "sql/plan/binding.h"

namespace sql {

// Returns the column's DEFAULT expression, or a NULL constant if it has none.
absl::StatusOr<ExpressionPtr> DefaultOf(const Catalog& catalog, const Table& table, size_t column);
// Returns the CHECK expressions, bound to a row of the table.
absl::StatusOr<std::vector<ExpressionPtr>> ChecksOf(const Catalog& catalog, const Table& table);

// Casts `value` for assignment to the column. Fails with 42804 if no such cast exists.
absl::StatusOr<ExpressionPtr> CastForColumn(Binding* binding, const Column& column,
                                            ExpressionPtr value, int position);
// Returns the position of a column that statements may name, or fails with 42703.
absl::StatusOr<size_t> FindColumn(const Table& table, const std::string& name, int position);

}  // namespace sql

#endif  // SQL_PLAN_TABLE_EXPRESSION_H_
