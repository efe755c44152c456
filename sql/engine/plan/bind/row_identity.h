// What tells the rows of a table apart: its primary key, or its hidden row id. The system column
// ctid and WHERE CURRENT OF find a row by these values.
#ifndef SQL_ENGINE_PLAN_BIND_ROW_IDENTITY_H_
#define SQL_ENGINE_PLAN_BIND_ROW_IDENTITY_H_

#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/plan/bind/scope.h"
#include "sql/engine/plan/binding.h"

namespace sql {

// Whether the item of FROM is a table or a materialized view.
bool HasStoredRows(const Scope::TableEntry& range);
// Returns the stored table to which the name of a system column belongs, or null.
const Scope::TableEntry* RangeOfSystemColumn(const Scope& scope, const syntax::Name& name);
// Returns the identifying columns of such an item.
std::vector<ExpressionPtr> IdentityOfRow(const Binding& binding, const Scope::TableEntry& range);
// Returns the ctid that postgres_fdw sees (row_addresses.h).
ExpressionPtr AddressOfRow(const Binding& binding, const Scope::TableEntry& range);
// If the condition is `ctid = $1` for such a ctid, adds the tests by which an index finds the row.
absl::StatusOr<ExpressionPtr> WithKeyOfAddress(Binding* binding, ExpressionPtr condition);
// Returns the conditions of WHERE CURRENT OF on the table that a statement changes.
absl::StatusOr<std::vector<ExpressionPtr>> BindCurrentOf(Binding* binding,
                                                         const Scope::TableEntry& target);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_ROW_IDENTITY_H_
