#include "sql/engine/define/routines/routine_names.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/resolver/routine_choice.h"
#include "sql/engine/expression/routine_text.h"
#include "sql/engine/plan/bind/type_name.h"
#include "sql/engine/print/names.h"

namespace sql::define {
namespace {

using syntax::RoutineKind;

bool IsOfRoutineKind(const Routine& routine, RoutineKind kind) {
  if (kind == RoutineKind::kAggregate) return routine.form == Routine::Form::kAggregate;
  return kind == RoutineKind::kRoutine ||
         (kind == RoutineKind::kProcedure) == (routine.form == Routine::Form::kProcedure);
}

// Returns the routines of the name that no other hides.
absl::StatusOr<std::vector<const Routine*>> VisibleRoutines(const Editor& editor,
                                                            const syntax::Name& name) {
  const Catalog& catalog = editor.catalog();
  if (name.size() > 1) {
    ASSIGN_OR_RETURN(
        const Object* const schema,
        ResolveUnqualified(editor, syntax::ObjectKind::kSchema, name[name.size() - 2]));
    RETURN_IF_ERROR(editor.rights().Require(*schema, privilege::kUsage));
    return catalog.FindRoutines(schema->name, name.back());
  }
  std::vector<const Routine*> found;
  for (const std::string& schema : catalog.search_path()) {
    for (const Routine* const routine : catalog.FindRoutines(schema, name.back())) {
      if (IsOnSearchPath(catalog, *routine)) found.push_back(routine);
    }
  }
  return found;
}

absl::StatusOr<const Routine*> OnlyRoutine(std::vector<const Routine*> found,
                                           const syntax::RoutineName& written) {
  const std::string name = Quoted(absl::StrJoin(written.name, "."));
  std::erase_if(found, [&](const Routine* one) { return !IsOfRoutineKind(*one, written.kind); });
  if (found.size() == 1) return found[0];
  if (found.empty()) {
    return Error(sqlstate::kUndefinedFunction, "could not find a ",
                 written.kind == RoutineKind::kProcedure ? "procedure" : "function", " named ",
                 name);
  }
  const char* const kind = NameOf(written.kind);
  return SqlError(
      {.sqlstate = sqlstate::kAmbiguousFunction,
       .message = absl::StrCat(kind, " name ", name, " is not unique"),
       .hint = absl::StrCat("Specify the argument list to select the ", kind, " unambiguously.")});
}

absl::StatusOr<bool> HasSignature(const Editor& editor, const Function& function,
                                  const syntax::RoutineName& name) {
  if (!name.parameters) return true;
  if (name.parameters->size() != function.arguments.size()) return false;
  for (size_t i = 0; i < function.arguments.size(); ++i) {
    if (function.arguments[i].id == TypeId::kUnknown) continue;  // It takes any type.
    ASSIGN_OR_RETURN(const uint32_t type, ResolveRoutineType(editor, (*name.parameters)[i].type));
    if (type != OidOf(function.arguments[i])) return false;
  }
  return true;
}

}  // namespace

absl::StatusOr<uint32_t> ResolveRoutineType(const Editor& editor,
                                            const syntax::RoutineType& written) {
  const syntax::Name& name = written.type.name;
  if (written.of_column) {
    ASSIGN_OR_RETURN(const CatalogObject found,
                     Resolve(editor, syntax::ObjectKind::kTable, {name.begin(), name.end() - 1}));
    ASSIGN_OR_RETURN(const size_t column, RequireColumn(*found.table, name.back()));
    return OidOf(found.table->columns[column].type);
  }
  if (!written.type.array && (name.size() == 1 || name.front() == "pg_catalog")) {
    for (const SignatureType& known : kSignatureTypes) {
      if (known.name == QuoteIdentifier(name.back())) return static_cast<uint32_t>(known.oid);
    }
  }
  const absl::StatusOr<Type> type = BindType(editor.catalog(), written.type);
  if (!type.ok()) return Relocated(type.status(), -1);
  return OidOf(*type);
}

absl::StatusOr<const Routine*> ResolveRoutine(const Editor& editor,
                                              const syntax::RoutineName& written) {
  ASSIGN_OR_RETURN(const std::vector<const Routine*> visible,
                   VisibleRoutines(editor, written.name));
  if (!written.parameters) return OnlyRoutine(visible, written);
  std::vector<uint32_t> types;
  bool has_modes = false;
  for (const syntax::RoutineParameter& parameter : *written.parameters) {
    has_modes |= parameter.mode.has_value();
    if (parameter.mode == static_cast<char>(Routine::Parameter::Mode::kOut)) continue;
    ASSIGN_OR_RETURN(types.emplace_back(), ResolveRoutineType(editor, parameter.type));
  }
  const std::string name = absl::StrJoin(written.name, ".");
  const std::string signature = types.empty() && written.kind == RoutineKind::kAggregate
                                    ? name + "(*)"
                                    : SignatureInError(editor, name, types);
  // Without modes, the list of a procedure may have the output parameters too.
  const bool may_list_all = !has_modes && (written.kind == RoutineKind::kProcedure ||
                                           written.kind == RoutineKind::kRoutine);
  auto found = std::ranges::find(visible, types, &Routine::InputTypes);
  if (found == visible.end() && may_list_all) {
    found = std::ranges::find_if(visible, [&types](const Routine* routine) {
      return std::ranges::equal(routine->parameters, types, {}, &Routine::Parameter::type);
    });
  }
  if (found == visible.end()) {
    return Error(
        sqlstate::kUndefinedFunction,
        NameOf(written.kind == RoutineKind::kRoutine ? RoutineKind::kFunction : written.kind), " ",
        signature, " does not exist");
  }
  if (IsOfRoutineKind(**found, written.kind)) return *found;
  if (written.kind == RoutineKind::kAggregate)
    return Error(sqlstate::kWrongObjectType, "function ", signature, " is not an aggregate");
  return Error(sqlstate::kWrongObjectType, signature, " is not a ", NameOf(written.kind));
}

std::vector<const Function*> FindBuiltInRoutines(const Editor& editor,
                                                 const syntax::RoutineName& name) {
  ParameterTypes none;
  const absl::StatusOr<Overloads> overloads =
      Resolver(&none, &editor.catalog()).FindFunctions(name.name, -1);
  if (!overloads.ok() || name.kind == RoutineKind::kProcedure) return {};
  std::vector<const Function*> found;
  const bool has_own = ResolveRoutine(editor, name).ok();
  for (const Function* const function : overloads->functions) {
    if (has_own && YieldsToRoutines(editor.catalog(), *function, *overloads, {})) continue;
    if (function->routine == nullptr && HasSignature(editor, *function, name).value_or(false))
      found.push_back(function);
  }
  return found;
}

const Routine* FindNamesake(const Editor& editor, const std::string& schema,
                            const std::string& name, const std::vector<uint32_t>& types) {
  const std::vector<const Routine*> all = editor.catalog().FindRoutines(schema, name);
  const auto found = std::ranges::find(all, types, &Routine::InputTypes);
  return found != all.end() ? *found : nullptr;
}

std::string SignatureInError(const Editor& editor, const std::string& name,
                             const std::vector<uint32_t>& types) {
  std::vector<std::string> names;
  names.reserve(types.size());
  for (const uint32_t type : types) names.push_back(DeclaredTypeName(editor.catalog(), type));
  return absl::StrCat(name, "(", absl::StrJoin(names, ", "), ")");
}

}  // namespace sql::define
