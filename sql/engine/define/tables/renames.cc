// RENAME, SET SCHEMA and OWNER TO. Definitions refer to objects by id, so none changes.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/owners.h"
#include "sql/engine/define/tables/indexes.h"
#include "sql/engine/define/tables/inherited_parts.h"
#include "sql/engine/define/tables/sequences.h"
#include "sql/engine/define/tables/triggers.h"

namespace sql::define {
namespace {

absl::Status MoveIfFree(const std::string& schema, const std::string& name, Table* object,
                        Editor* editor) {
  if (object->is_relation()) RETURN_IF_ERROR(CheckRelationNameFree(*editor, schema, name));
  RETURN_IF_ERROR(CheckTypeNameFree(*editor, schema, name));
  if (schema != object->schema) {
    for (const Index& index : object->indexes) {
      RETURN_IF_ERROR(CheckRelationNameFree(*editor, schema, index.name));
    }
  }
  object->schema = schema;
  object->name = name;
  // Users do not see the index of row ids, so its name must not get in their way later.
  if (!object->indexes.empty() && !HasPrimaryKey(*object)) {
    Index& index = object->indexes.front();
    index.name.clear();
    index.name = MakeName(*editor, *object, {}, object->columns[index.columns[0].column].name);
  }
  return absl::OkStatus();
}

template <typename T>
bool RenameIn(std::vector<T>* parts, const std::string& from, const std::string& to) {
  const auto found = std::ranges::find(*parts, from, &T::name);
  if (found == parts->end()) return false;
  found->name = to;
  return true;
}

}  // namespace

absl::StatusOr<std::string> TargetSchema(const Editor& editor, const AlterTable::SetSchema& action,
                                         const Object& object) {
  ASSIGN_OR_RETURN(const Object* const schema,
                   ResolveUnqualified(editor, syntax::ObjectKind::kSchema, action.schema));
  RETURN_IF_ERROR(RefuseSystemObject(*schema));
  RETURN_IF_ERROR(editor.rights().Require(*schema, privilege::kCreate));
  if (!schema->temporary() && !object.temporary()) return schema->name;
  return Error(sqlstate::kFeatureNotSupported,
               "cannot move objects into or out of temporary schemas");
}

absl::Status Apply(const AlterTable::RenameTable& action, Table* table, Editor* editor) {
  if (!table->is_type())
    RETURN_IF_ERROR(editor->rights().RequireOnSchema(table->schema, privilege::kCreate));
  return MoveIfFree(table->schema, action.to, table, editor);
}

absl::Status Apply(const AlterTable::SetSchema& action, Table* table, Editor* editor) {
  ASSIGN_OR_RETURN(const std::string schema, TargetSchema(*editor, action, *table));
  if (table->sequence && table->sequence->owner_table) {
    return Error(sqlstate::kFeatureNotSupported,
                 "cannot move an owned sequence into another schema");
  }
  if (schema == table->schema) return absl::OkStatus();
  for (const Table* owned : SequencesOwnedBy(*editor, table->id)) {
    RETURN_IF_ERROR(MoveIfFree(schema, owned->name, editor->Edit(owned->id), editor));
  }
  const absl::Status moved = MoveIfFree(schema, table->name, table, editor);
  if (moved.ok()) return absl::OkStatus();
  const ErrorReport conflict = ReportOf(moved);
  return Error(conflict.sqlstate.c_str(), conflict.message, " in schema ", Quoted(schema));
}

absl::Status Apply(const AlterTable::SetOwner& action, Table* table, Editor* editor) {
  RETURN_IF_ERROR(editor->SetOwner(action.owner, table));
  for (const Table* owned : SequencesOwnedBy(*editor, table->id)) {
    Table* const sequence = editor->Edit(owned->id);
    GiveTo(editor->catalog(), OwnerOf(editor->catalog(), *table), sequence);
    sequence->owner = table->owner;
  }
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::RenameColumn& action, Table* table, Editor* /*editor*/) {
  ASSIGN_OR_RETURN(const size_t position, RequireColumn(*table, action.from));
  if (table->FindColumn(action.to)) {
    return Error(sqlstate::kDuplicateColumn, OfRelation("column", action.to, *table),
                 " already exists");
  }
  const bool has_system_columns = table->kind == Table::Kind::kStored;
  // CREATE TABLE and ADD COLUMN accept these names, so that a dump of such a table still loads.
  for (const char* const system : {"ctid", "xmin", "xmax", "cmin", "cmax", "tableoid"}) {
    if (action.to != system || !has_system_columns) continue;
    return Error(sqlstate::kDuplicateColumn, "column name ", Quoted(action.to),
                 " conflicts with a system column name");
  }
  table->columns[position].name = action.to;
  return absl::OkStatus();
}

absl::Status RenameIndex(const std::string& from, const std::string& to, Table* table,
                         Editor* editor) {
  RETURN_IF_ERROR(CheckRelationNameFree(*editor, table->schema, to));
  if (table->FindIndex(from)->constraint) {
    RETURN_IF_ERROR(CheckConstraintNameFree(*table, to));
    MoveComment(CommentOn::kConstraint, from, to, table);
  }
  MoveComment(CommentOn::kIndex, from, to, table);
  RenameIn(&table->indexes, from, to);
  RenameOriginal(*table, /*is_index=*/true, from, to, editor);
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::RenameConstraint& action, Table* table, Editor* editor) {
  if (!HasConstraint(*table, action.from)) {
    return Error(sqlstate::kUndefinedObject, "constraint ", Quoted(action.from), " for ",
                 NameOf(KindOf(*table)), " ", Quoted(table->name), " does not exist");
  }
  RETURN_IF_ERROR(CheckConstraintNameFree(*table, action.to));
  if (const Trigger* const trigger = table->FindTrigger(action.from);
      trigger && trigger->constraint)
    return RenameTriggerOf(action.from, action.to, table);
  if (!RenameIn(&table->checks, action.from, action.to) &&
      !RenameIn(&table->foreign_keys, action.from, action.to)) {
    return RenameIndex(action.from, action.to, table, editor);
  }
  MoveComment(CommentOn::kConstraint, action.from, action.to, table);
  RenameOriginal(*table, /*is_index=*/false, action.from, action.to, editor);
  return absl::OkStatus();
}

}  // namespace sql::define
