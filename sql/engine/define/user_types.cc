#include "sql/engine/define/user_types.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/tables/constraints.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/rows/column_coding.h"
#include "sql/engine/types/enum_value.h"
#include "sql/engine/types/nested_bytes.h"
#include "sql/engine/types/type_definition.h"

namespace sql::define {

absl::StatusOr<Table*> CreateType(Table::Kind kind, const syntax::Name& name, Editor* editor) {
  ASSIGN_OR_RETURN(const std::string schema, CreationSchema(name, /*temporary=*/false, editor));
  RETURN_IF_ERROR(CheckTypeNameFree(*editor, schema, name.back()));
  if (kind == Table::Kind::kComposite) {
    RETURN_IF_ERROR(CheckRelationNameFree(*editor, schema, name.back()));
  }
  return editor->Create(kind, schema, name.back());
}

Type DeriveType(const Table& object, std::vector<EnumLabel> labels) {
  if (!object.is_type()) return TypeDefinedBy(object);
  TypeDefinition definition{.oid = OidOf(object),
                            .array_oid = OidOfArrayType(object),
                            .schema = object.schema,
                            .name = object.name};
  if (object.kind == Table::Kind::kEnum) {
    definition.kind = TypeDefinition::Kind::kEnum;
    definition.labels = std::move(labels);
  } else if (object.kind == Table::Kind::kRange) {
    definition.kind =
        IsRange(object.type.id) ? TypeDefinition::Kind::kRange : TypeDefinition::Kind::kMultirange;
    definition.base = object.columns.front().type;
  } else if (object.kind == Table::Kind::kDomain) {
    const Column& value = object.columns.front();
    definition.kind = TypeDefinition::Kind::kDomain;
    definition.base = value.type;
    definition.not_null = value.not_null;
    definition.default_text = value.default_value.text;
    for (const Check& check : object.checks) {
      definition.checks.push_back({check.name, check.condition.text, check.validated});
    }
  } else {
    for (const Column& column : object.columns) {
      definition.fields.push_back({column.name, column.type, column.id.value()});
    }
  }
  return DefinedType(std::move(definition));
}

namespace {

// The value for older rows is converted as if it were stored in those rows.
absl::Status RedefineColumn(const Type& type, Column* column) {
  if (!column->missing.is_null()) {
    ColumnWriter writer;
    writer.Append(column->id, column->type, column->missing);
    const std::string stored = writer.Take();
    ColumnReader reader(stored);
    reader.Next();
    ASSIGN_OR_RETURN(column->missing, reader.Take(type));
  }
  column->type = type;
  return absl::OkStatus();
}

// An object that is beyond the limit already may change, as long as it does not grow.
absl::Status CheckSizeOfRowType(const Editor& editor, const Table& object) {
  const auto bytes_of = [](const Table& table) {
    size_t bytes = 0;
    for (const Column& column : table.columns)
      bytes = std::min(bytes + NestedBytesOf(column.type), SIZE_MAX / 4);
    return bytes;
  };
  const Table* const old = editor.original().FindTable(object.id);
  const size_t bytes = bytes_of(object);
  return old != nullptr && bytes <= bytes_of(*old) ? absl::OkStatus() : CheckNestedBytes(bytes);
}

// Returns whether any column changed.
absl::StatusOr<bool> RedefineColumns(const Type& type, Editor* editor) {
  bool changed = false;
  for (const Table* user : editor->UsersOfType(TableId(type.definition->oid))) {
    for (size_t i = 0; i < user->columns.size(); ++i) {
      const Type& old = user->columns[i].type;
      if (!UsesType(old, type.definition->oid) || Redefined(old, type) == old) continue;
      RETURN_IF_ERROR(RedefineColumn(Redefined(old, type), &editor->Edit(user->id)->columns[i]));
      changed = true;
    }
    RETURN_IF_ERROR(CheckSizeOfRowType(*editor, *editor->Find(user->id)));
    RETURN_IF_ERROR(runtime::CheckInterrupt());
  }
  return changed;
}

absl::StatusOr<size_t> RequireLabel(const std::vector<EnumLabel>& labels, const std::string& name) {
  const auto found = std::ranges::find(labels, name, &EnumLabel::name);
  if (found != labels.end()) return static_cast<size_t>(found - labels.begin());
  return Error(sqlstate::kInvalidParameter, Quoted(name), " is not an existing enum label");
}

}  // namespace

absl::Status Apply(const syntax::CreateEnum& written, Editor* editor) {
  ASSIGN_OR_RETURN(Table* const object, CreateType(Table::Kind::kEnum, written.type, editor));
  std::vector<EnumLabel> labels;
  for (const std::string& label : written.labels) {
    RETURN_IF_ERROR(InsertEnumLabel(label, labels.size(), &labels));
  }
  object->type = DeriveType(*object, std::move(labels));
  return absl::OkStatus();
}

absl::Status Apply(const syntax::CreateComposite& written, Editor* editor) {
  ASSIGN_OR_RETURN(Table* const object, CreateType(Table::Kind::kComposite, written.type, editor));
  for (const syntax::ColumnDefinition& attribute : written.attributes) {
    RETURN_IF_ERROR(DefineColumn(attribute, object, editor));
  }
  return absl::OkStatus();
}

absl::Status Apply(const syntax::CreateDomain& written, Editor* editor) {
  ASSIGN_OR_RETURN(Table* const object, CreateType(Table::Kind::kDomain, written.type, editor));
  RETURN_IF_ERROR(DefineColumn(written.value, object, editor));
  Column& value = object->columns.front();
  value.default_value = DefaultFor(editor->catalog(), value);
  for (const syntax::Constraint& check : written.checks) {
    RETURN_IF_ERROR(AddConstraint(check, object, editor));
  }
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::AddLabel& action, Table* table, Editor* editor) {
  std::vector<EnumLabel> labels = LabelsOf(table->type);
  size_t position = labels.size();
  if (action.neighbor) {
    ASSIGN_OR_RETURN(position, RequireLabel(labels, *action.neighbor));
    if (action.after) ++position;
  }
  const absl::Status added = InsertEnumLabel(action.label, position, &labels);
  table->type = DeriveType(*table, std::move(labels));
  return editor->SkipIf(action.if_not_exists && HasState(added, sqlstate::kDuplicateObject), added);
}

absl::Status Apply(const AlterTable::RenameLabel& action, Table* table, Editor* /*editor*/) {
  std::vector<EnumLabel> labels = LabelsOf(table->type);
  ASSIGN_OR_RETURN(const size_t position, RequireLabel(labels, action.from));
  std::vector<EnumLabel> trial = labels;
  RETURN_IF_ERROR(InsertEnumLabel(action.to, 0, &trial));  // Checks the new name.
  labels[position].name = action.to;
  table->type = DeriveType(*table, std::move(labels));
  return absl::OkStatus();
}

bool HasColumnOfType(const Table& object, TableId type) {
  return std::ranges::any_of(object.columns, [type](const Column& column) {
    return UsesType(column.type, static_cast<uint32_t>(type.value()));
  });
}

absl::Status RefuseStoredValues(const Editor& editor, const Table& object) {
  for (const Table* user : editor.UsersOfType(object.id)) {
    // A view stores no rows, but it may have constants of a composite type.
    if (user->is_type() || (user->kind == Table::Kind::kView && !object.is_type())) continue;
    return Error(sqlstate::kFeatureNotSupported, "cannot alter ", NameOf(KindOf(object)), " ",
                 Quoted(object.name), " because a column of ", Quoted(user->name), " uses it");
  }
  return absl::OkStatus();
}

absl::Status PropagateTypes(Editor* editor) {
  // An updated column changes the type of its own object. No type contains itself, so this ends.
  for (bool again = true; again;) {
    again = false;
    for (Table* object : editor->Changed()) {
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      RETURN_IF_ERROR(CheckSizeOfRowType(*editor, *object));
      if (!DefinesType(*object)) continue;
      const Type type = DeriveType(*object, LabelsOf(object->type));
      if (object->is_type()) object->type = type;
      const Table* const old = editor->original().FindTable(object->id);
      if (old == nullptr || TypeDefinedBy(*old) == type) continue;
      if (HasColumnOfType(*object, object->id)) {
        return Error(sqlstate::kInvalidTableDefinition, "composite type ", object->name,
                     " cannot be made a member of itself");
      }
      ASSIGN_OR_RETURN(const bool changed, RedefineColumns(type, editor));
      again |= changed;
    }
  }
  return absl::OkStatus();
}

}  // namespace sql::define
