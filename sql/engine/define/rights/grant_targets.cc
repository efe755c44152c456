// Finds what GRANT and REVOKE name.
#include <string>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/rights/grants.h"
#include "sql/engine/define/routines/routine_names.h"
#include "sql/engine/expression/functions/objects/function_rights.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/types/type_definition.h"

namespace sql::define {
namespace {

using GrantedOn = syntax::GrantPrivileges::On;

absl::StatusOr<GrantTarget> FindGrantedRelation(const Editor& editor, GrantedOn on,
                                                const syntax::Name& name) {
  ASSIGN_OR_RETURN(const CatalogObject found, Resolve(editor, syntax::ObjectKind::kTable, name));
  if (found.index != nullptr || found.table->is_type()) {
    return Error(sqlstate::kWrongObjectType, Quoted(name.back()),
                 found.index != nullptr ? " is an index" : " is a composite type");
  }
  if (on == GrantedOn::kSequence) RETURN_IF_ERROR(CheckKind(found, syntax::ObjectKind::kSequence));
  return GrantTarget{SecurableOf(editor.catalog(), *found.table), found.table};
}

absl::StatusOr<GrantTarget> FindGrantedType(const Editor& editor, GrantedOn on,
                                            const syntax::Name& name) {
  ASSIGN_OR_RETURN(const Type type, RequireType({.name = name}, &editor.catalog()));
  if (type.array) {
    return SqlError({.sqlstate = sqlstate::kInvalidGrantOperation,
                     .message = "cannot set privileges of array types",
                     .hint = "Set the privileges of the element type instead."});
  }
  const Table* const object =
      type.definition ? editor.catalog().FindTable(ObjectId(type.definition->oid)) : nullptr;
  if (on == GrantedOn::kDomain && (object == nullptr || object->kind != Object::Kind::kDomain)) {
    return Error(sqlstate::kWrongObjectType, Quoted(name.back()), " is not a domain");
  }
  if (object == nullptr || !object->is_type()) {
    return NotSupported("a privilege on a built-in type or on the row type of a table");
  }
  return GrantTarget{SecurableOf(editor.catalog(), *object)};
}

absl::StatusOr<GrantTarget> FindGranted(const Editor& editor, GrantedOn on,
                                        const syntax::Name& name) {
  const Catalog& catalog = editor.catalog();
  const std::string& last = name.back();
  if (on == GrantedOn::kTable || on == GrantedOn::kSequence)
    return FindGrantedRelation(editor, on, name);
  if (on == GrantedOn::kType || on == GrantedOn::kDomain) return FindGrantedType(editor, on, name);
  if (on == GrantedOn::kLanguage) {
    if (last == "sql" || last == "plpgsql")
      return GrantTarget{BuiltInSecurable(catalog, AclKind::kLanguage, last)};
    const bool known = last == "c" || last == "internal";
    return Error(known ? sqlstate::kWrongObjectType : sqlstate::kUndefinedObject, "language ",
                 Quoted(last), known ? " is not trusted" : " does not exist");
  }
  if (on == GrantedOn::kParameter) {
    if (!editor.session().Setting(last) && last.find('.') == std::string::npos) {
      return Error(sqlstate::kInvalidName, "invalid parameter name ", Quoted(last));
    }
    return GrantTarget{BuiltInSecurable(catalog, AclKind::kParameter, last)};
  }
  // The session may know its database under an alias.
  if (on == GrantedOn::kDatabase && last == editor.session().database()) {
    return GrantTarget{SecurableOf(catalog, *catalog.Find(catalog.scope().database))};
  }
  ASSIGN_OR_RETURN(const Object* const object,
                   ResolveUnqualified(editor,
                                      on == GrantedOn::kDatabase ? syntax::ObjectKind::kDatabase
                                                                 : syntax::ObjectKind::kSchema,
                                      last));
  return GrantTarget{SecurableOf(catalog, *object)};
}

absl::Status AddGrantedRoutine(const Editor& editor, const syntax::RoutineName& name,
                               std::vector<GrantTarget>* targets) {
  const Catalog& catalog = editor.catalog();
  const size_t before = targets->size();
  for (const Function* const function : FindBuiltInRoutines(editor, name))
    targets->push_back({SecurableOf(catalog, *function)});
  if (targets->size() > before) return absl::OkStatus();
  ASSIGN_OR_RETURN(const Routine* const routine, ResolveRoutine(editor, name));
  targets->push_back({SecurableOf(catalog, *routine)});
  return absl::OkStatus();
}

bool IsAmongAll(GrantedOn on, const Object& object) {
  if (on == GrantedOn::kSequence) return object.kind == Object::Kind::kSequence;
  if (on == GrantedOn::kTable) return object.kind <= Object::Kind::kView;
  const Routine* const routine = object.As<Routine>();
  return routine != nullptr &&
         (on == GrantedOn::kRoutine ||
          (on == GrantedOn::kProcedure) == (routine->form == Routine::Form::kProcedure));
}

absl::Status AddAllInSchema(const Editor& editor, GrantedOn on, const std::string& name,
                            std::vector<GrantTarget>* targets) {
  const Catalog& catalog = editor.catalog();
  ASSIGN_OR_RETURN(const Object* const schema,
                   ResolveUnqualified(editor, syntax::ObjectKind::kSchema, name));
  RETURN_IF_ERROR(editor.rights().Require(*schema, privilege::kUsage));
  std::vector<const Object*> objects = catalog.ObjectsIn(schema->name);
  for (const auto& view : catalog.system_views()) {
    if (view->schema == schema->name) objects.push_back(view.get());
  }
  for (const Object* object : objects) {
    if (IsAmongAll(on, *object))
      targets->push_back({SecurableOf(catalog, *object), object->As<Table>()});
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<GrantTarget>> FindGrantTargets(const Editor& editor,
                                                          const syntax::GrantPrivileges& written) {
  std::vector<GrantTarget> targets;
  for (const syntax::RoutineName& name : written.routines)
    RETURN_IF_ERROR(AddGrantedRoutine(editor, name, &targets));
  for (const uint32_t oid : written.large_objects) {
    const Catalog& catalog = editor.catalog();
    const Object& head = *catalog.Find(IdOfLargeObject(catalog.scope().database, oid));
    targets.push_back({SecurableOf(catalog, head)});
  }
  for (const syntax::Name& name : written.names) {
    if (written.target == syntax::GrantPrivileges::Target::kAllInSchemas) {
      RETURN_IF_ERROR(AddAllInSchema(editor, written.on, name.back(), &targets));
    } else {
      ASSIGN_OR_RETURN(GrantTarget target, FindGranted(editor, written.on, name));
      targets.push_back(std::move(target));
    }
  }
  return targets;
}

}  // namespace sql::define
