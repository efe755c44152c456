// Converts the clauses that CREATE TABLE and ALTER TABLE share.
#ifndef SQL_SYNTAX_CONVERT_TABLE_H_
#define SQL_SYNTAX_CONVERT_TABLE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/syntax/convert.h"

namespace sql::syntax {

// Appends the column's constraints to `constraints`.
absl::StatusOr<ColumnDefinition> ToColumnDefinition(const PgQuery__ColumnDef& written,
                                                    std::vector<Constraint>* constraints,
                                                    Conversion* conversion);
// `column` names the column of a column constraint, and is empty for a table constraint.
absl::StatusOr<Constraint> ToConstraint(const PgQuery__Constraint& written,
                                        const std::string& column, Conversion* conversion);
// Text is compared bytewise. Fails with 0A000 if the collation requires another order.
absl::Status CheckCollation(PgNodes name, int position);
// Converts the storage parameters of `WITH (name = value, ...)`.
absl::StatusOr<std::vector<StorageParameter>> ToStorage(PgNodes options, Conversion* conversion);

}  // namespace sql::syntax

#endif  // SQL_SYNTAX_CONVERT_TABLE_H_
