// Converts the statements that define operators and casts.
#ifndef SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_OPERATOR_H_
#define SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_OPERATOR_H_

#include "absl/status/statusor.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/syntax/trees/operator_statement.h"

namespace sql::syntax {

bool IsOperatorOrCast(PgQuery__ObjectType type);
// Whether the statement is CREATE, ALTER, DROP or COMMENT ON for one of these.
bool ConcernsOperatorOrCast(const PgQuery__Node& statement);
absl::StatusOr<Statement::Node> ToOperatorStatement(const PgQuery__Node& statement,
                                                    Conversion* conversion);
absl::StatusOr<OperatorOrCast> ToOperatorOrCast(const PgQuery__Node& object,
                                                Conversion* conversion);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_OPERATOR_H_
