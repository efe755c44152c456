// Converts the statements that define operators and casts.
#ifndef SQL_SYNTAX_CONVERT_OPERATOR_H_
#define SQL_SYNTAX_CONVERT_OPERATOR_H_

#include "absl/status/statusor.h"
#include "sql/syntax/convert.h"
#include "sql/syntax/operator_statement.h"

namespace sql::syntax {

bool IsOperatorOrCast(PgQuery__ObjectType type);
// Whether the statement is CREATE, ALTER, DROP or COMMENT ON for one of these.
bool ConcernsOperatorOrCast(const PgQuery__Node& statement);
absl::StatusOr<Statement::Node> ToOperatorStatement(const PgQuery__Node& statement,
                                                    Conversion* conversion);
absl::StatusOr<OperatorOrCast> ToOperatorOrCast(const PgQuery__Node& object,
                                                Conversion* conversion);

}  // namespace sql::syntax

#endif  // SQL_SYNTAX_CONVERT_OPERATOR_H_
