// Built-in functions as the catalog shows them, and the lookup of any function by its signature.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTION_TEXT_H_
#define SQL_ENGINE_EXPRESSION_FUNCTION_TEXT_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/types/type.h"

namespace sql {

// Looks up "length" or "length(text)". Fails with 42883 if unknown, and with 42725 if ambiguous.
absl::StatusOr<int64_t> FindFunctionOid(const Catalog& catalog, absl::string_view text);

// Returns the OID of one of the function's types, which may be "any", anyelement or anyarray.
int64_t DeclaredTypeOid(const Function& function, const Type& type);
// Returns the result of pg_get_function_arguments(), such as "text, integer".
std::string ArgumentsText(const Function& function);
// Returns the result of pg_get_function_result(), such as "SETOF text".
std::string ResultText(const Function& function);
// Returns the result of pg_get_functiondef().
std::string DefinitionText(const Function& function);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTION_TEXT_H_
