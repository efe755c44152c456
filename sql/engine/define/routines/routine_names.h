// Resolves the types in the signatures of routines, and finds routines by their signatures.
#ifndef SQL_ENGINE_DEFINE_ROUTINES_ROUTINE_NAMES_H_
#define SQL_ENGINE_DEFINE_ROUTINES_ROUTINE_NAMES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/define/editor.h"
#include "sql/engine/expression/function.h"

namespace sql::define {

// Returns the OID of a type, which may be a pseudo-type.
absl::StatusOr<uint32_t> ResolveRoutineType(const Editor& editor,
                                            const syntax::RoutineType& written);

// Finds a user's routine. Fails with 42883 if there is none, with 42725 if a name without arguments
// has several, and with 42809 if it is of another kind.
absl::StatusOr<const Routine*> ResolveRoutine(const Editor& editor,
                                              const syntax::RoutineName& written);
// Returns the built-in functions that fit. A name without arguments stands for all its overloads.
std::vector<const Function*> FindBuiltInRoutines(const Editor& editor,
                                                 const syntax::RoutineName& name);
// Returns the routine with these input types, or null.
const Routine* FindNamesake(const Editor& editor, const std::string& schema,
                            const std::string& name, const std::vector<uint32_t>& types);

// Returns the signature as most errors show it: f(integer, text).
std::string SignatureInError(const Editor& editor, const std::string& name,
                             const std::vector<uint32_t>& types);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_ROUTINES_ROUTINE_NAMES_H_
