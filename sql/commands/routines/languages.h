// The languages in which routines are written.
#ifndef SQL_COMMANDS_ROUTINES_LANGUAGES_H_
#define SQL_COMMANDS_ROUTINES_LANGUAGES_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/catalog/routine.h"
#include "sql/frame/frame.h"
#include "sql/frame/routine_call.h"

namespace sql {

struct RoutineLanguage {
  // Runs the body. `frame` is the routine's own. It may move the arguments out of `call`.
  runtime::Task<absl::StatusOr<Datum>> (*run)(Frame* frame, RoutineCall* call);
  // Checks the body at CREATE, if check_function_bodies is on. The frame's catalog has the routine,
  // and `function` has its declared types.
  absl::Status (*check)(Frame* frame, const Function& function);
};

const RoutineLanguage& LanguageOf(const Routine& routine);

}  // namespace sql

#endif  // SQL_COMMANDS_ROUTINES_LANGUAGES_H_
