// Converts subscripts and field selections, in expressions and in the targets of SET.
#ifndef SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_INDIRECTION_H_
#define SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_INDIRECTION_H_

#include "absl/status/statusor.h"
#include "sql/engine/syntax/conversion/convert.h"

namespace sql::syntax {

// Applies a chain of [index], [lower:upper], .name and .* to `base`.
absl::StatusOr<ExpressionPtr> ToIndirection(ExpressionPtr base, PgNodes chain,
                                            Conversion* conversion);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_INDIRECTION_H_
