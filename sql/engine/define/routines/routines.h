// What the statements on functions, procedures and aggregates share.
#ifndef SQL_ENGINE_DEFINE_ROUTINES_ROUTINES_H_
#define SQL_ENGINE_DEFINE_ROUTINES_ROUTINES_H_

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

// Checks and sets RoutineBody::parameters. The form and the language must be set.
absl::Status DefineParameters(const std::vector<syntax::RoutineParameter>& written, Editor* editor,
                              RoutineBody* body);
// Fails with 42P13 if the type is polymorphic and the input parameters cannot determine it. `role`
// is "result" or "transition".
absl::Status CheckDetermined(const Editor& editor, const RoutineBody& body, uint32_t type,
                             const char* role);
absl::Status SetRoutineOptions(const syntax::RoutineOptions& written, const Editor& editor,
                               RoutineBody* body);

// Creates the routine, or with `replace` gives an existing one this body.
absl::StatusOr<Routine*> StoreRoutine(const syntax::Name& name, bool replace, RoutineBody body,
                                      Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_ROUTINES_ROUTINES_H_
