// What stands in CREATE TABLE and ALTER TABLE alike.
#ifndef SQL_SYNTAX_CONVERT_TABLE_H_
#define SQL_SYNTAX_CONVERT_TABLE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/syntax/convert.h"

namespace sql::syntax {

// Constraints that are written at the column go to `constraints`.
absl::StatusOr<ColumnDefinition> ToColumnDefinition(const PgQuery__ColumnDef& written,
                                                    std::vector<Constraint>* constraints,
                                                    Conversion* conversion);
// `column`: at which it is written; empty: it stands by itself.
absl::StatusOr<Constraint> ToConstraint(const PgQuery__Constraint& written,
                                        const std::string& column, Conversion* conversion);
// Texts are compared by their bytes. 0A000: the collation means another order.
absl::Status CheckCollation(PgNodes name, int position);
// WITH (name = value, ...)
absl::StatusOr<std::vector<StorageParameter>> ToStorage(PgNodes options, Conversion* conversion);

}  // namespace sql::syntax

#endif  // SQL_SYNTAX_CONVERT_TABLE_H_
