// Users' routines as the catalog shows them, to the last blank as PostgreSQL does. Names have their
// schema only if the catalog's search path needs it.
#ifndef SQL_ENGINE_EXPRESSION_ROUTINE_TEXT_H_
#define SQL_ENGINE_EXPRESSION_ROUTINE_TEXT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/expression/evaluate.h"

namespace sql {

// Returns the name of a type that a routine may declare.
std::string DeclaredTypeName(const Catalog& catalog, uint32_t type);
// Returns the text of regprocedure: f(integer,text).
std::string SignatureText(const Catalog& catalog, const Routine& routine);

// These give the results of pg_get_function_arguments(), or without `defaults` of
// pg_get_function_identity_arguments(), and of the other functions of that family.
absl::StatusOr<std::string> ArgumentsText(const SessionFacts& session, const Routine& routine,
                                          bool defaults);
std::string ResultText(const Catalog& catalog, const Routine& routine);
absl::StatusOr<std::string> DefaultText(const SessionFacts& session,
                                        const Routine::Parameter& parameter);
// Requires Routine::statements.
absl::StatusOr<std::string> SqlBodyText(const SessionFacts& session, const Routine& routine);
absl::StatusOr<std::string> DefinitionText(const SessionFacts& session, const Routine& routine);

const char* LanguageName(const Routine& routine);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_ROUTINE_TEXT_H_
