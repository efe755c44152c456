// The catalog functions that describe functions, built in or not. An unknown OID gives null.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/function_text.h"
#include "sql/engine/expression/functions/texts/name_quoting.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/routine_text.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/print/names.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

const Routine* RoutineWithOid(const Evaluation& in, int64_t oid) {
  return in.session->catalog().FindRoutine(ObjectId(static_cast<uint64_t>(oid)));
}

absl::StatusOr<Datum> TextOrError(absl::StatusOr<std::string> text) {
  RETURN_IF_ERROR(text.status());
  return Datum(*std::move(text));
}

std::optional<bool> FunctionIsVisible(const Evaluation& in, int64_t oid) {
  const Catalog& catalog = in.session->catalog();
  if (const Routine* const routine = RoutineWithOid(in, oid))
    return IsOnSearchPath(catalog, *routine);
  const Function* const function = LibraryOf(in).Find(oid);
  if (function == nullptr) return std::nullopt;
  return std::ranges::count(catalog.lookup_path(), SchemaOf(catalog, *function)) > 0;
}

template <bool kDefaults>
absl::StatusOr<Datum> FunctionArguments(const Evaluation& in, int64_t oid) {
  if (const Routine* const routine = RoutineWithOid(in, oid))
    return TextOrError(ArgumentsText(*in.session, *routine, kDefaults));
  const Function* const function = LibraryOf(in).Find(oid);
  return function != nullptr ? Datum(ArgumentsText(*function)) : Datum();
}

absl::StatusOr<Datum> FunctionArgumentDefault(const Evaluation& in, int64_t oid, int64_t number) {
  const Routine* const routine = RoutineWithOid(in, oid);
  if (routine == nullptr || number < 1 || number > std::ssize(routine->parameters)) return Datum();
  const Routine::Parameter& parameter = routine->parameters[static_cast<size_t>(number) - 1];
  if (parameter.default_value.empty()) return Datum();
  return TextOrError(DefaultText(*in.session, parameter));
}

std::optional<std::string> FunctionResult(const Evaluation& in, int64_t oid) {
  const Routine* const routine = RoutineWithOid(in, oid);
  if (routine != nullptr && routine->form != Routine::Form::kProcedure)
    return ResultText(in.session->catalog(), *routine);
  const Function* const function = LibraryOf(in).Find(oid);
  if (function == nullptr) return std::nullopt;
  return ResultText(*function);
}

absl::StatusOr<Datum> FunctionDefinition(const Evaluation& in, int64_t oid) {
  const Routine* const routine = RoutineWithOid(in, oid);
  const Function* const function = LibraryOf(in).Find(oid);
  if (routine == nullptr && function == nullptr) return Datum();
  if (routine != nullptr ? routine->form == Routine::Form::kAggregate : function->is_aggregate()) {
    return SqlError(sqlstate::kWrongObjectType,
                    absl::StrCat("\"", routine != nullptr ? routine->name : function->name,
                                 "\" is an aggregate function"));
  }
  return routine != nullptr ? TextOrError(DefinitionText(*in.session, *routine))
                            : Datum(DefinitionText(*function));
}

absl::StatusOr<Datum> FunctionSqlBody(const Evaluation& in, int64_t oid) {
  const Routine* const routine = RoutineWithOid(in, oid);
  if (routine == nullptr || !routine->statements) return Datum();
  return TextOrError(SqlBodyText(*in.session, *routine));
}

constexpr FunctionEntry kRoutineFunctions[] = {
    {"pg_function_is_visible(oid) bool", Wrap<FunctionIsVisible>, kStable},
    {"pg_get_function_arguments(oid) text", WrapPrinter<FunctionArguments<true>>, kStable},
    {"pg_get_function_identity_arguments(oid) text", WrapPrinter<FunctionArguments<false>>,
     kStable},
    {"pg_get_function_arg_default(oid, int4) text", WrapPrinter<FunctionArgumentDefault>, kStable,
     runtime::Level::k2},
    {"pg_get_function_result(oid) text", WrapPrinter<FunctionResult>, kStable},
    {"pg_get_functiondef(oid) text", WrapPrinter<FunctionDefinition>, kStable},
    {"pg_get_function_sqlbody(oid) text", WrapPrinter<FunctionSqlBody>, kStable},
};

}  // namespace

FunctionEntries RoutineFunctions() { return kRoutineFunctions; }

}  // namespace sql
