// The OIDs of functions (pg_proc.oid) and their descriptions, shared by all views and functions.
//
// The OIDs differ from PostgreSQL's. They are assigned in registration order, with aggregates last.
#ifndef SQL_EXPRESSION_NUMBERED_FUNCTIONS_H_
#define SQL_EXPRESSION_NUMBERED_FUNCTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/expression/function.h"
#include "sql/types/type.h"

namespace sql {

struct NumberedFunction {
  int64_t oid = 0;
  std::string name;
  std::vector<Type> arguments;
  Type result;
  const Function* function = nullptr;  // Null for an aggregate.
};

// Returns all functions except operators, sorted by OID.
const std::vector<NumberedFunction>& NumberedFunctions();
// Returns null if no function has this OID.
const NumberedFunction* FindNumberedFunction(int64_t oid);
// Looks up "length" or "length(text)". Fails with 42883 if unknown, and with 42725 if ambiguous.
absl::StatusOr<int64_t> FindFunctionOid(absl::string_view text);

// Returns the result of pg_get_function_arguments(), such as "text, integer".
std::string ArgumentsText(const NumberedFunction& function);
// Returns the result of pg_get_functiondef().
std::string DefinitionText(const NumberedFunction& function);

}  // namespace sql

#endif  // SQL_EXPRESSION_NUMBERED_FUNCTIONS_H_
