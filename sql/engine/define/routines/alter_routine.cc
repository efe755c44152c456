// ALTER, DROP and COMMENT ON for functions, procedures and aggregates.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/drop.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/routines/routine_names.h"
#include "sql/engine/define/routines/routines.h"

namespace sql::define {
namespace {

absl::StatusOr<const Routine*> ResolveOwnRoutine(const Editor& editor,
                                                 const syntax::RoutineName& written) {
  ASSIGN_OR_RETURN(const Routine* const routine, ResolveRoutine(editor, written));
  RETURN_IF_ERROR(Rights(editor.original()).RequireOwner(*routine));
  return routine;
}

absl::Status ChangeRoutineSetting(const syntax::RoutineOptions::Setting& written,
                                  const Editor& editor, std::vector<Routine::Setting>* settings) {
  if (written.name.empty()) {
    settings->clear();
    return absl::OkStatus();
  }
  const syntax::AlterDefaults change{.role = std::nullopt,
                                     .database = "",
                                     .setting = written.name,
                                     .values = written.values,
                                     .from_current = written.from_current};
  ASSIGN_OR_RETURN(const StoredSetting checked, editor.context().check_setting(change));
  const auto known = std::ranges::find(*settings, checked.name, &Routine::Setting::name);
  if (known == settings->end()) {
    if (!change.resets()) settings->push_back({checked.name, checked.value});
  } else if (change.resets()) {
    settings->erase(known);
  } else {
    known->value = checked.value;
  }
  return absl::OkStatus();
}

absl::Status MoveRoutine(const std::string& schema, const std::string& name, const Editor& editor,
                         Routine* routine) {
  if (FindNamesake(editor, schema, name, routine->InputTypes()) != nullptr) {
    return Error(sqlstate::kDuplicateFunction, "function ",
                 SignatureInError(editor, name, routine->InputTypes()),
                 " already exists in schema ", Quoted(schema));
  }
  routine->schema = schema;
  routine->name = name;
  return absl::OkStatus();
}

// The notice of IF EXISTS shows the types as they were written.
absl::Status MissingRoutine(const syntax::RoutineName& written) {
  std::vector<std::string> types;
  for (const auto& parameter :
       written.parameters.value_or(std::vector<syntax::RoutineParameter>())) {
    const syntax::TypeName& type = parameter.type.type;
    types.push_back(absl::StrJoin(type.name, ".") + (type.array ? "[]" : ""));
  }
  return Error(sqlstate::kUndefinedFunction, NameOf(written.kind), " ",
               absl::StrJoin(written.name, "."), "(", absl::StrJoin(types, ","),
               ") does not exist");
}

}  // namespace

absl::Status SetRoutineOptions(const syntax::RoutineOptions& written, const Editor& editor,
                               RoutineBody* body) {
  if (written.leakproof.value_or(false) && !Rights(editor.original()).is_superuser())
    return Error(sqlstate::kInsufficientPrivilege,
                 "only superuser can define a leakproof function");
  if (written.rows && !body->returns_set)
    return Error(sqlstate::kInvalidParameter,
                 "ROWS is not applicable when function does not return a set");
  if (written.volatility) body->volatility = static_cast<Routine::Volatility>(*written.volatility);
  if (written.parallel) body->parallel = static_cast<Routine::Parallel>(*written.parallel);
  body->strict = written.strict.value_or(body->strict);
  body->security_definer = written.security_definer.value_or(body->security_definer);
  body->leakproof = written.leakproof.value_or(body->leakproof);
  body->cost = written.cost.value_or(body->cost);
  body->rows = written.rows.value_or(body->rows);
  for (const syntax::RoutineOptions::Setting& setting : written.settings)
    RETURN_IF_ERROR(ChangeRoutineSetting(setting, editor, &body->settings));
  return absl::OkStatus();
}

absl::Status Apply(const syntax::AlterRoutine& written, Editor* editor) {
  ASSIGN_OR_RETURN(const Routine* const old, ResolveOwnRoutine(*editor, written.routine));
  Routine* const routine = editor->Edit<Routine>(old->id);
  if (written.name) return MoveRoutine(routine->schema, *written.name, *editor, routine);
  if (written.owner) return editor->SetOwner(*written.owner, routine);
  if (written.schema) {
    ASSIGN_OR_RETURN(const std::string schema, TargetSchema(*editor, {*written.schema}, *routine));
    return schema == routine->schema ? absl::OkStatus()
                                     : MoveRoutine(schema, routine->name, *editor, routine);
  }
  if (routine->form == Routine::Form::kAggregate)
    return Error(sqlstate::kWrongObjectType, Quoted(routine->name), " is an aggregate function");
  return SetRoutineOptions(written.options, *editor, routine);
}

absl::Status Apply(const syntax::DropRoutine& written, Editor* editor) {
  std::vector<Part> parts;
  for (const syntax::RoutineName& name : written.routines) {
    const absl::StatusOr<const Routine*> found = ResolveOwnRoutine(*editor, name);
    const absl::Status& status = found.status();
    if (written.if_exists && HasState(status, sqlstate::kUndefinedFunction)) {
      RETURN_IF_ERROR(editor->SkipIf(true, MissingRoutine(name)));
    } else if (!status.ok()) {
      const bool missing = HasState(status, sqlstate::kUndefinedObject) ||
                           HasState(status, sqlstate::kInvalidSchema);
      RETURN_IF_ERROR(editor->SkipIf(written.if_exists && missing, status));
    } else if (name.kind == syntax::RoutineKind::kFunction &&
               (*found)->form == Routine::Form::kAggregate) {
      return SqlError({.sqlstate = sqlstate::kWrongObjectType,
                       .message = Quoted((*found)->name) + " is an aggregate function",
                       .hint = "Use DROP AGGREGATE to drop aggregate functions."});
    } else {
      parts.push_back({Part::Kind::kObject, (*found)->id});
    }
  }
  return DropParts(parts, written.cascade, editor);
}

absl::Status Apply(const syntax::CommentOnRoutine& written, Editor* editor) {
  if (!ResolveRoutine(*editor, written.routine).ok() &&
      !FindBuiltInRoutines(*editor, written.routine).empty()) {
    return NotSupported("a comment on a built-in function");
  }
  ASSIGN_OR_RETURN(const Routine* const routine, ResolveOwnRoutine(*editor, written.routine));
  const std::shared_ptr<Object> holder = CopyObject(*routine);
  holder->comments.clear();
  if (!written.text.empty()) holder->comments[CommentKey()] = written.text;
  editor->result().annotations[holder->id] = holder;
  return absl::OkStatus();
}

}  // namespace sql::define
