#include "sql/engine/define/routines/operators.h"

#include <algorithm>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/builtins/newer_names.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/drop.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/owners.h"
#include "sql/engine/define/routines/routine_names.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/function_rights.h"
#include "sql/engine/expression/operator_lookup.h"
#include "sql/engine/expression/resolver/missing_overloads.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/expression/routine_text.h"
#include "sql/engine/types/type_definition.h"

namespace sql::define {
namespace {

// Returns the type, table or view that defines a type or its elements. Null if it is built in.
const Object* DefinerOfType(const Catalog& catalog, uint32_t oid) {
  const Type type = DeclaredType(catalog, oid).value_or(kUnknownType);
  return type.definition ? catalog.Share(ObjectId(type.definition->oid)).get() : nullptr;
}

// `used` may be null.
absl::Status AddUsedObject(const Object* used, CallingObject* object) {
  if (used == nullptr || std::ranges::count(object->used, used->id) > 0) return absl::OkStatus();
  if (used->temporary() && !object->temporary())
    return NotSupported(
        absl::StrCat("a permanent ", NounOf(*object), " that uses a temporary object"));
  object->used.push_back(used->id);
  return absl::OkStatus();
}

// Returns null if no built-in function has the name and the types.
const Function* FindBuiltInCallee(const Editor& editor, const syntax::RoutineName& written,
                                  std::vector<uint32_t>* types) {
  Overloads overloads{"", FindBuiltInRoutines(editor, {written.kind, written.name})};
  std::erase_if(overloads.functions,
                [](const Function* one) { return one->schema != "pg_catalog"; });
  if (written.parameters) {
    for (const syntax::RoutineParameter& parameter : *written.parameters)
      types->push_back(ResolveRoutineType(editor, parameter.type).value_or(0));
  } else if (overloads.functions.size() == 1) {
    for (const Type& type : overloads.functions[0]->arguments) types->push_back(OidOf(type));
  }
  return FindDeclaredWith(overloads, *types);
}

absl::Status CheckCalleeForm(const CallingObject& object, bool is_function, bool returns_set) {
  if (is_function && !returns_set) return absl::OkStatus();
  if (is_function && object.kind == Object::Kind::kOperator)
    return NotSupported("an operator that returns a set");
  return Error(sqlstate::kInvalidObjectDefinition, NounOf(object), " function must ",
               is_function ? "not return a set" : "be a normal function");
}

absl::StatusOr<const Object*> ResolveCast(const Catalog& catalog,
                                          const std::vector<uint32_t>& types) {
  for (const auto* const cast : catalog.OfKind<UserCast>(Object::Kind::kCast)) {
    if (cast->types == types) return cast;
  }
  if (HasSpecificCast(TypeOfOid(types[0]).value_or(kUnknownType),
                      TypeOfOid(types[1]).value_or(kUnknownType)))
    return NotSupported("a change of a built-in cast");
  return Error(sqlstate::kUndefinedObject, "cast from type ", DeclaredTypeName(catalog, types[0]),
               " to type ", DeclaredTypeName(catalog, types[1]), " does not exist");
}

absl::Status DropOperatorsOrCasts(const syntax::ChangeOperatorOrCast& written, Editor* editor) {
  std::vector<Part> parts;
  for (const syntax::OperatorOrCast& name : written.objects) {
    const absl::StatusOr<const Object*> found = ResolveOperatorOrCast(*editor, name);
    if (found.ok()) {
      RETURN_IF_ERROR(name.is_cast() ? RequireOwnerOrOwnType(*editor, **found)
                                     : RequireRightToDrop(*editor, **found));
      parts.push_back({Part::Kind::kObject, (*found)->id});
    } else if (written.if_exists && HasState(found.status(), sqlstate::kUndefinedFunction)) {
      editor->Skip("operator " + absl::StrJoin(name.name, ".") + " does not exist");
    } else {
      const bool missing = !HasState(found.status(), sqlstate::kFeatureNotSupported);
      RETURN_IF_ERROR(editor->SkipIf(written.if_exists && missing, found.status()));
    }
  }
  return DropParts(parts, written.cascade, editor);
}

}  // namespace

absl::StatusOr<std::vector<uint32_t>> ResolveOperandTypes(const Editor& editor,
                                                          const syntax::OperatorOrCast& written) {
  std::vector<uint32_t> types;
  for (const syntax::RoutineType& type : written.types) {
    if (const syntax::Name& name = type.type.name; name.size() > 1 && name[0] != "pg_catalog")
      RETURN_IF_ERROR(editor.rights().RequireOnSchema(name[name.size() - 2], privilege::kUsage));
    ASSIGN_OR_RETURN(types.emplace_back(), ResolveRoutineType(editor, type));
  }
  return types;
}

absl::StatusOr<uint32_t> LookUpOperator(const Editor& editor, const syntax::Name& name,
                                        const std::vector<uint32_t>& types) {
  if (name.size() == 1) return FindOperator(editor.catalog(), "", name.back(), types);
  ASSIGN_OR_RETURN(const Object* const schema,
                   ResolveUnqualified(editor, syntax::ObjectKind::kSchema, name[name.size() - 2]));
  RETURN_IF_ERROR(editor.rights().Require(*schema, privilege::kUsage));
  return FindOperator(editor.catalog(), schema->name, name.back(), types);
}

absl::StatusOr<const Object*> ResolveOperatorOrCast(const Editor& editor,
                                                    const syntax::OperatorOrCast& written) {
  const Catalog& catalog = editor.catalog();
  ASSIGN_OR_RETURN(const std::vector<uint32_t> types, ResolveOperandTypes(editor, written));
  if (written.is_cast()) return ResolveCast(catalog, types);
  ASSIGN_OR_RETURN(const uint32_t oid, LookUpOperator(editor, written.name, types));
  if (const UserOperator* const own = UserOperatorWithOid(catalog, oid)) return own;
  // PostgreSQL has no operator with the types of an instance, so IF EXISTS must skip it.
  if (oid != 0 && !StandsForPolymorphic(*CoreFunctions().operators()[oid - kFirstOperator]))
    return NotSupported("a change of a built-in operator");
  return Error(sqlstate::kUndefinedFunction, "operator does not exist: ",
               types.size() == 1 ? "" : DeclaredTypeName(catalog, types[0]) + " ",
               absl::StrJoin(written.name, "."), " ", DeclaredTypeName(catalog, types.back()));
}

absl::Status RequireOwnerOrOwnType(const Editor& editor, const Object& object) {
  const Rights rights = editor.rights();
  const auto* const cast = object.As<UserCast>();
  if (cast == nullptr || rights.is_superuser()) return rights.RequireOwner(object);
  for (const uint32_t type : cast->types) {
    const Object* const definer = DefinerOfType(editor.catalog(), type);
    if (definer != nullptr && rights.Owns(*definer)) return absl::OkStatus();
  }
  return Error(sqlstate::kInsufficientPrivilege, "must be owner of type ",
               DeclaredTypeName(editor.catalog(), cast->source()), " or type ",
               DeclaredTypeName(editor.catalog(), cast->target()));
}

absl::StatusOr<uint32_t> SetCallee(const Editor& editor, const syntax::RoutineName& written,
                                   bool executes, CallingObject* object) {
  const Catalog& catalog = editor.catalog();
  const absl::StatusOr<const Routine*> found = ResolveRoutine(editor, written);
  if (!found.ok() && !HasState(found.status(), sqlstate::kUndefinedFunction)) return found.status();
  std::vector<uint32_t> types;
  const Function* const built_in = FindBuiltInCallee(editor, written, &types);
  const auto rank = [&catalog](absl::string_view schema) {
    return std::ranges::find(catalog.lookup_path(), schema);
  };
  if (built_in != nullptr &&
      (!found.ok() || rank(SchemaOf(catalog, *built_in)) < rank((*found)->schema))) {
    RETURN_IF_ERROR(CheckCalleeForm(*object, !built_in->is_aggregate() && !built_in->is_window(),
                                    built_in->returns_set));
    if (executes)
      RETURN_IF_ERROR(
          editor.rights().Require(SecurableOf(catalog, *built_in), privilege::kExecute));
    RETURN_IF_ERROR(AddUsedObject(CreatedExtension(catalog, built_in->extension), object));
    object->function = {.built_in = built_in->name, .arguments = types};
    return DeclaredResultOf(*built_in, types);
  }
  RETURN_IF_ERROR(found.status());
  const Routine& routine = **found;
  if (written.name.size() == 1 && StandsForMissingFunction(routine) &&
      !MayHideNewerName(catalog, routine)) {
    return Error(sqlstate::kUndefinedFunction, "function ",
                 SignatureInError(editor, routine.name, routine.InputTypes()), " does not exist");
  }
  RETURN_IF_ERROR(
      CheckCalleeForm(*object, routine.form == Routine::Form::kFunction, routine.returns_set));
  if (executes) RETURN_IF_ERROR(editor.rights().Require(routine, privilege::kExecute));
  RETURN_IF_ERROR(AddUsedObject(&routine, object));
  object->function = {.routine = routine.id, .arguments = routine.InputTypes()};
  return routine.result;
}

absl::Status UseTypes(const Editor& editor, const std::vector<uint32_t>& types,
                      CallingObject* object) {
  const Catalog& catalog = editor.catalog();
  for (const uint32_t oid : types) {
    const absl::StatusOr<Type> type = DeclaredType(catalog, oid);
    if (!type.ok())
      return NotSupported("an operator for the type " + DeclaredTypeName(catalog, oid));
    const Object* const definer = DefinerOfType(catalog, oid);
    if (definer != nullptr && definer->is_type())
      RETURN_IF_ERROR(editor.rights().Require(*definer, privilege::kUsage));
    RETURN_IF_ERROR(AddUsedObject(definer, object));
    RETURN_IF_ERROR(AddUsedObject(CreatedExtension(catalog, ExtensionOf(*type)), object));
  }
  return absl::OkStatus();
}

absl::Status Apply(const syntax::ChangeOperatorOrCast& written, Editor* editor) {
  using Action = syntax::ChangeOperatorOrCast::Action;
  if (written.action == Action::kDrop) return DropOperatorsOrCasts(written, editor);
  ASSIGN_OR_RETURN(const Object* const old, ResolveOperatorOrCast(*editor, written.objects[0]));
  RETURN_IF_ERROR(RequireOwnerOrOwnType(*editor, *old));
  if (written.action == Action::kComment) {
    const std::shared_ptr<Object> holder = CopyObject(*old);
    holder->comments.clear();
    if (!written.text.empty()) holder->comments[CommentKey()] = written.text;
    editor->result().annotations[holder->id] = holder;
    return absl::OkStatus();
  }
  auto* const own = editor->Edit<UserOperator>(old->id);
  if (written.action == Action::kSetOwner) return editor->SetOwner(written.text, own);
  if (written.action == Action::kSetSelectivity) return SetSelectivity(written.selectivity, own);
  ASSIGN_OR_RETURN(own->schema, TargetSchema(*editor, {written.text}, *own));
  if (own->schema == old->schema ||
      FindOperator(editor->catalog(), own->schema, own->name, own->types) == 0)
    return absl::OkStatus();
  return Error(sqlstate::kDuplicateFunction, "operator ", own->name, " already exists in schema ",
               Quoted(own->schema));
}

}  // namespace sql::define
