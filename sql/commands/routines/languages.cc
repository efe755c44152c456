#include "sql/commands/routines/languages.h"

#include "sql/commands/interpreter/interpreter.h"
#include "sql/types/error.h"

namespace sql {
namespace {

runtime::Task<absl::StatusOr<Datum>> RefuseToRun(Frame*, RoutineCall*) {
  co_return NotSupported("a routine in this language");
}

absl::Status RefuseToCheck(Frame*, const Function&) {
  return NotSupported("a routine in this language");
}

constexpr RoutineLanguage kSqlLanguage{&RefuseToRun, &RefuseToCheck};

constexpr RoutineLanguage kPlpgsqlLanguage{nullptr, &plpgsql::Interpreter::Check};

}  // namespace

const RoutineLanguage& LanguageOf(const Routine& routine) {
  return routine.language == Routine::Language::kPlpgsql ? kPlpgsqlLanguage : kSqlLanguage;
}

}  // namespace sql
