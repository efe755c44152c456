// Serializes expressions for programs that run on other nodes (scan_program.h). The
// format is never stored on disk, and both nodes must run the same version.
#ifndef SQL_ENGINE_EXEC_SCAN_PROGRAM_CODING_H_
#define SQL_ENGINE_EXEC_SCAN_PROGRAM_CODING_H_

#include <string>

#include "absl/status/statusor.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/types/value_coding.h"
#include "storage/coding.h"

namespace sql {

// Whether an expression means the same on every node: it depends on nothing but its row.
bool IsPortable(const Expression& expression);
// CHECKs that the expression is portable.
void AppendExpression(const Expression& expression, std::string* out);
// Fails with DATA_LOSS on malformed input.
absl::StatusOr<ExpressionPtr> TakeExpression(storage::Decoder* in);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_PROGRAM_CODING_H_
