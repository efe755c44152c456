// Finds operators by their exact types, and the built-in functions that operators and casts call.
// The choice of an operator for operands is in resolver/routine_choice.h.
#ifndef SQL_ENGINE_EXPRESSION_OPERATOR_LOOKUP_H_
#define SQL_ENGINE_EXPRESSION_OPERATOR_LOOKUP_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/expression/function.h"

namespace sql {

// Splits "schema.+" into its two parts. The first is empty for "+".
std::pair<std::string, std::string> SplitOperatorName(const std::string& name);
// Whether this built-in operator is one instance of a polymorphic operator of PostgreSQL.
bool StandsForPolymorphic(const Function& function);

// Returns the OID of an operator, or 0 if there is none. An empty `schema` means the lookup path.
uint32_t FindOperator(const Catalog& catalog, const std::string& schema, const std::string& name,
                      const std::vector<uint32_t>& types);
// Returns null unless a user has created an operator with this OID in the catalog's database.
const UserOperator* UserOperatorWithOid(const Catalog& catalog, int64_t oid);
bool IsOnSearchPath(const Catalog& catalog, const UserOperator& own);
// These return the OID of the linked operator, or 0 if there is none.
uint32_t CommutatorOf(const Catalog& catalog, const UserOperator& own);
uint32_t NegatorOf(const Catalog& catalog, const UserOperator& own);

// The input and output of regoperator: +(integer,integer). An unknown OID gives its number.
absl::StatusOr<int64_t> ReadOperatorSignature(const Catalog& catalog, absl::string_view text);
std::string OperatorSignatureText(const Catalog& catalog, int64_t oid);
// Returns "operator +(a,b)" or "cast from a to b".
std::string DescribeCallingObject(const Catalog& catalog, const CallingObject& object);
// Implements PrintOptions::operator_schema.
std::string SchemaToPrintOperator(const Catalog& catalog, uint64_t id, const std::string& name,
                                  absl::Span<const Type> operands);

// Returns the functions of this name in pg_catalog and in the built-in extensions of the database.
Overloads BuiltInOverloads(const Catalog& catalog, const std::string& name);
// Returns the function that is declared with these types, or null. Where there is an instance for
// each type in place of a polymorphic function, it returns the instance for dates.
const Function* FindDeclaredWith(const Overloads& overloads, const std::vector<uint32_t>& types);
// Returns the declared result of such a function.
uint32_t DeclaredResultOf(const Function& function, const std::vector<uint32_t>& types);
// Returns the function's OID in pg_proc, or 0 if there is none.
uint32_t OidOfCallee(const Catalog& catalog, const Callee& callee);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_OPERATOR_LOOKUP_H_
