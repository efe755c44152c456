// Converts the statements that define functions, procedures and aggregates.
#ifndef SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_ROUTINE_H_
#define SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_ROUTINE_H_

#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/syntax/trees/routine_statement.h"

namespace sql::syntax {

// Whether the statement is CREATE, ALTER, DROP or COMMENT ON for routines.
bool ConcernsRoutines(const PgQuery__Node& statement);
absl::StatusOr<Statement::Node> ToRoutineStatement(const PgQuery__Node& statement,
                                                   absl::string_view text, Conversion* conversion);

// Returns nullopt for objects that are not routines.
std::optional<RoutineKind> ToRoutineKind(PgQuery__ObjectType type);
absl::StatusOr<RoutineName> ToRoutineName(RoutineKind kind, const PgQuery__ObjectWithArgs& written,
                                          Conversion* conversion);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_ROUTINE_H_
