#include "sql/engine/define/extension_members.h"

#include <algorithm>
#include <variant>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/objects/text_search.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/namespaces.h"
#include "sql/engine/define/routines/operators.h"
#include "sql/engine/define/routines/routine_names.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"

namespace sql::define {
namespace {

const ExtensionDefinition* ExtensionWithMember(const Editor& editor, ObjectId id) {
  for (const ExtensionDefinition* extension : editor.original().extensions()) {
    if (extension->members.contains(id)) return extension;
  }
  return nullptr;
}

std::string DescribeMember(const Editor& editor, const Object& object) {
  return Describe(editor, {Part::Kind::kObject, object.id});
}

void ForgetMember(ObjectId id, ExtensionDefinition* extension) {
  extension->members.erase(id);
  std::erase_if(extension->dumped, [id](const auto& dumped) { return dumped.table == id; });
}

// Whether an object that a script has created belongs to its extension.
bool BecomesMember(const Editor& editor, const Object& object) {
  if (object.temporary()) return false;
  // The initial schema public gets a new record when it is first changed.
  if (object.kind == Object::Kind::kSchema) return !editor.original().HasSchema(object.name);
  return !object.schema.empty() || object.kind == Object::Kind::kCast;
}

absl::StatusOr<const Object*> ResolveMember(const Editor& editor,
                                            const syntax::ChangeMember& written) {
  if (const auto* const routine = std::get_if<syntax::RoutineName>(&written.member))
    return ResolveRoutine(editor, *routine);
  if (const auto* const calling = std::get_if<syntax::OperatorOrCast>(&written.member))
    return ResolveOperatorOrCast(editor, *calling);
  if (const auto* const named = std::get_if<syntax::ChangeMember::Named>(&written.member)) {
    if (IsInSchema(named->kind)) return Require(editor, named->kind, named->name);
    return ResolvePlain(editor, named->kind, named->name);
  }
  const auto& [dictionary, name] = std::get<syntax::ChangeMember::OfTextSearch>(written.member);
  return RequireSearchObject(
      dictionary ? Object::Kind::kSearchDictionary : Object::Kind::kSearchConfiguration, name,
      editor.original());
}

absl::Status AddToExtension(const Object& object, ExtensionDefinition* extension, Editor* editor) {
  if (const Object* const other = ExtensionWithMember(*editor, object.id)) {
    return Error(sqlstate::kNotInPrerequisiteState, DescribeMember(*editor, object),
                 " is already a member of extension ", Quoted(other->name));
  }
  if (object.kind == Object::Kind::kSchema && object.name == extension->schema) {
    return Error(sqlstate::kNotInPrerequisiteState, "cannot add schema ", Quoted(object.name),
                 " to extension ", Quoted(extension->name),
                 " because the schema contains the extension");
  }
  // The edit gives the object a new revision, so a concurrent DROP or ADD of it conflicts.
  ASSIGN_OR_RETURN(const Object* const member, EditObject(object, editor));
  extension->members[member->id] = member->acls;
  return absl::OkStatus();
}

absl::Status MoveMember(const Object& member, const std::string& schema, Editor* editor) {
  if (member.is_type() || !member.is_relation())
    RETURN_IF_ERROR(editor->rights().RequireOwner(member));
  if (const Table* const table = member.As<Table>()) {
    // An owned sequence moves with its table.
    if (table->sequence && table->sequence->owner_table) return absl::OkStatus();
    return Apply(AlterTable::SetSchema{schema}, editor->Edit(member.id), editor);
  }
  const std::string described = DescribeMember(*editor, member);
  auto* const moved = editor->Edit<Object>(member.id);
  moved->schema = schema;
  if (NamesakeOf(editor->original(), *moved) == nullptr) return absl::OkStatus();
  return Error(IsOverloaded(member) ? sqlstate::kDuplicateFunction : sqlstate::kDuplicateObject,
               described, " already exists in schema ", Quoted(schema));
}

}  // namespace

const ExtensionDefinition* ExtensionInScript(const Editor& editor) {
  for (const ExtensionDefinition* extension : editor.original().extensions()) {
    if (extension->in_script) return extension;
  }
  return nullptr;
}

const ExtensionDefinition* ExtensionThatNeeds(const Editor& editor, const Part& part) {
  if (part.kind != Part::Kind::kObject) return nullptr;
  const ExtensionDefinition* const extension = ExtensionWithMember(editor, part.object);
  return extension != nullptr && !extension->in_script ? extension : nullptr;
}

absl::Status RefuseDropOfMembers(const Editor& editor, const std::vector<Part>& parts) {
  for (const Part& part : parts) {
    const Object* const extension = ExtensionThatNeeds(editor, part);
    if (extension == nullptr || std::ranges::count(parts, extension->id, &Part::object) > 0)
      continue;
    return SqlError(
        {.sqlstate = sqlstate::kDependentObjects,
         .message = absl::StrCat("cannot drop ", Describe(editor, part), " because extension ",
                                 extension->name, " requires it"),
         .hint = absl::StrCat("You can drop extension ", extension->name, " instead.")});
  }
  return absl::OkStatus();
}

absl::Status CheckScriptMayReuse(const Editor& editor, const Object* existing) {
  const ExtensionDefinition* const extension = ExtensionInScript(editor);
  if (existing == nullptr || extension == nullptr || extension->members.contains(existing->id))
    return absl::OkStatus();
  return SqlError(
      {.sqlstate = sqlstate::kNotInPrerequisiteState,
       .message = absl::StrCat(DescribeMember(editor, *existing), " is not a member of extension ",
                               Quoted(extension->name)),
       .detail = "A script may replace or skip only the objects of its own extension."});
}

absl::Status MoveMembers(const ExtensionDefinition& extension, const std::string& schema,
                         Editor* editor) {
  const auto refusal = [&extension] {
    return Error(sqlstate::kFeatureNotSupported, "extension ", Quoted(extension.name),
                 " does not support SET SCHEMA");
  };
  if (extension.members.contains(editor->original().FindSchema(schema)->id)) {
    return Error(sqlstate::kNotInPrerequisiteState, "cannot move extension ",
                 Quoted(extension.name), " into schema ", Quoted(schema),
                 " because the extension contains the schema");
  }
  if (!extension.relocatable) return refusal();
  for (const auto& [id, acls] : extension.members) {
    const Object& member = *editor->original().Find(id);
    if (member.schema.empty()) continue;
    if (member.schema != extension.schema) return refusal();
    RETURN_IF_ERROR(editor->InStep([&] { return MoveMember(member, schema, editor); }));
  }
  return absl::OkStatus();
}

void UpdateMembers(Editor* editor) {
  for (const ExtensionDefinition* extension : editor->original().extensions()) {
    if (editor->removed().contains(extension->id)) continue;
    const auto edit = [&] { return editor->Edit<ExtensionDefinition>(extension->id); };
    for (const ObjectId id : editor->removed()) {
      if (extension->members.contains(id)) ForgetMember(id, edit());
    }
    if (!extension->in_script) continue;
    for (const auto& [id, object] : editor->Changes()) {
      if (object == nullptr) continue;
      const Object* const old = editor->original().Find(id);
      if (old == nullptr && BecomesMember(*editor, *object)) edit()->members[id] = {};
      if (extension->members.contains(id) && old != nullptr && old->acls != object->acls)
        edit()->members[id] = object->acls;
    }
  }
}

absl::Status Apply(const syntax::ChangeMember& written, Editor* editor) {
  ASSIGN_OR_RETURN(const Object* const found,
                   ResolveUnqualified(*editor, syntax::ObjectKind::kExtension, written.extension));
  RETURN_IF_ERROR(editor->rights().RequireOwner(*found));
  ASSIGN_OR_RETURN(const Object* const object, ResolveMember(*editor, written));
  RETURN_IF_ERROR(RefuseSystemObject(*object));
  if (object->temporary() || editor->FindObject(object->id) != object)
    return NotSupported("a temporary or built-in object in an extension");
  RETURN_IF_ERROR(RequireOwnerOrOwnType(*editor, *object));
  auto* const extension = editor->Edit<ExtensionDefinition>(found->id);
  if (written.add) return AddToExtension(*object, extension, editor);
  if (!extension->members.contains(object->id)) {
    return Error(sqlstate::kNotInPrerequisiteState, DescribeMember(*editor, *object),
                 " is not a member of extension ", Quoted(extension->name));
  }
  ForgetMember(object->id, extension);
  return absl::OkStatus();
}

}  // namespace sql::define
