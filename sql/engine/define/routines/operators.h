// What the statements on operators and casts share.
#ifndef SQL_ENGINE_DEFINE_ROUTINES_OPERATORS_H_
#define SQL_ENGINE_DEFINE_ROUTINES_OPERATORS_H_

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

// Returns the OIDs of the operands, or of the source and the target.
absl::StatusOr<std::vector<uint32_t>> ResolveOperandTypes(const Editor& editor,
                                                          const syntax::OperatorOrCast& written);
// Returns the OID of an operator, or 0 if there is none. It checks USAGE on a schema in the name.
absl::StatusOr<uint32_t> LookUpOperator(const Editor& editor, const syntax::Name& name,
                                        const std::vector<uint32_t>& types);
// Finds an operator or a cast that a user has created.
absl::StatusOr<const Object*> ResolveOperatorOrCast(const Editor& editor,
                                                    const syntax::OperatorOrCast& written);
// Like Rights::RequireOwner(), but a cast belongs to the owners of its two types.
absl::Status RequireOwnerOrOwnType(const Editor& editor, const Object& object);

// Sets the object's function, and returns the type of its result. `executes` requires EXECUTE.
absl::StatusOr<uint32_t> SetCallee(const Editor& editor, const syntax::RoutineName& written,
                                   bool executes, CallingObject* object);
// Requires USAGE on the types, and adds what brings them to CallingObject::used.
absl::Status UseTypes(const Editor& editor, const std::vector<uint32_t>& types,
                      CallingObject* object);
// Sets RESTRICT and JOIN.
absl::Status SetSelectivity(const syntax::SelectivityOptions& written, UserOperator* own);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_ROUTINES_OPERATORS_H_
