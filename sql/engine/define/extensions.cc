// What CREATE EXTENSION and ALTER EXTENSION ... UPDATE do to the extension's own record.
#include "sql/engine/catalog/builtins/extensions.h"

#include <algorithm>
#include <string>
#include <variant>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/extension_members.h"
#include "sql/engine/define/names.h"
#include "sql/engine/types/type_record.h"

namespace sql::define {
namespace {

using syntax::ExtensionStep;

absl::StatusOr<const Object*> CreateExtension(const ExtensionStep::Begin& step, Editor* editor) {
  std::string schema = step.schema;
  if (schema.empty()) {
    ASSIGN_OR_RETURN(schema,
                     CreationSchema({step.name}, /*temporary=*/false, editor, /*checked=*/false));
  }
  ASSIGN_OR_RETURN(const Object* const home,
                   ResolveUnqualified(*editor, syntax::ObjectKind::kSchema, schema));
  const Extension* const built_in = FindKnownExtension(step.name);
  const bool has_script = built_in == nullptr || !built_in->script.empty();
  if (has_script && home->temporary()) return NotSupported("an extension in a temporary schema");
  if (built_in != nullptr && !built_in->always_present)
    editor->result().need.Add(built_in->since, "the extension " + step.name);
  for (const TypeRecord* const type : AllTypeRecords()) {
    if (type->extension == step.name)
      RETURN_IF_ERROR(CheckTypeNameFree(*editor, home->name, std::string(type->listing.name)));
  }
  ASSIGN_OR_RETURN(Object* const extension,
                   editor->CreateObject(Object::Kind::kExtension, home->name, step.name));
  if (!has_script) return extension;
  extension->As<ExtensionDefinition>()->from_scripts = true;
  if (!step.comment.empty()) extension->comments[CommentKey()] = step.comment;
  return extension;
}

absl::Status ApplyExtensionStep(const ExtensionStep::Begin& step, Editor* editor) {
  const Object* found = editor->original().FindExtension(step.name);
  if (step.creates != (found == nullptr))
    return absl::AbortedError("another transaction changed the extension " + Quoted(step.name));
  if (found == nullptr) {
    ASSIGN_OR_RETURN(found, CreateExtension(step, editor));
  }
  auto* const extension = editor->Edit<ExtensionDefinition>(found->id);
  extension->version = step.version;
  if (!extension->from_scripts) return absl::OkStatus();
  extension->in_script = true;
  extension->relocatable = step.relocatable;
  extension->required.clear();
  for (const std::string& name : step.required) {
    ASSIGN_OR_RETURN(const Object* const required,
                     ResolveUnqualified(*editor, syntax::ObjectKind::kExtension, name));
    extension->required.push_back(required->id);
  }
  return absl::OkStatus();
}

absl::Status ApplyExtensionStep(const ExtensionStep::DumpRows& step, Editor* editor) {
  const ExtensionDefinition* const extension = ExtensionInScript(*editor);
  if (extension == nullptr) {
    return Error(sqlstate::kFeatureNotSupported,
                 "only the script of an extension can call pg_extension_config_dump()");
  }
  const Table* const table = editor->Find(TableId(step.table));
  if (table == nullptr || !table->is_relation())
    return Error(sqlstate::kUndefinedTable, "OID ", step.table, " does not refer to a table");
  if (!extension->members.contains(table->id)) {
    return Error(sqlstate::kNotInPrerequisiteState, "table ", Quoted(table->name),
                 " is not a member of the extension being created");
  }
  auto& dumped = editor->Edit<ExtensionDefinition>(extension->id)->dumped;
  const auto old = std::ranges::find(dumped, table->id, &ExtensionDefinition::Dumped::table);
  (old != dumped.end() ? *old : dumped.emplace_back()) = {table->id, step.condition};
  return absl::OkStatus();
}

absl::Status ApplyExtensionStep(ExtensionStep::EndScript /*step*/, Editor* editor) {
  const ExtensionDefinition* const extension = ExtensionInScript(*editor);
  if (extension == nullptr)
    return Error(sqlstate::kNotInPrerequisiteState, "a script cannot drop its own extension");
  editor->Edit<ExtensionDefinition>(extension->id)->in_script = false;
  return absl::OkStatus();
}

}  // namespace

absl::Status Apply(const syntax::InstallExtension& written, Editor* editor) {
  const absl::StatusOr<const Object*> found =
      ResolveUnqualified(*editor, syntax::ObjectKind::kExtension, written.name);
  if (written.update) {
    RETURN_IF_ERROR(found.status());
    RETURN_IF_ERROR(editor->rights().RequireOwner(**found));
  } else if (found.ok() || written.name == "isochron") {
    // pg_extension lists the built-in schema isochron too, so schema dumps may ask for it.
    return editor->SkipIf(written.if_not_exists, Error(sqlstate::kDuplicateObject, "extension ",
                                                       Quoted(written.name), " already exists"));
  }
  if (ExtensionInScript(*editor) == nullptr) return absl::OkStatus();
  return Error(sqlstate::kFeatureNotSupported, "nested ", written.update ? "ALTER" : "CREATE",
               " EXTENSION is not supported");
}

absl::Status Apply(const ExtensionStep& written, Editor* editor) {
  return std::visit([editor](const auto& step) { return ApplyExtensionStep(step, editor); },
                    written.action);
}

}  // namespace sql::define
