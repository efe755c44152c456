#include "sql/engine/define/names.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/define/collations.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/extension_members.h"
#include "sql/engine/expression/functions/texts/identifier.h"

namespace sql::define {
namespace {

using syntax::ObjectKind;

constexpr size_t kNameBytesMax = 63;

// Returns the extension that brings the type `name` to `schema`, or an empty name.
absl::string_view ExtensionWithType(const Editor& editor, const std::string& schema,
                                    const std::string& name) {
  const std::optional<TypeId> id = FindExtensionType(name);
  return id && HasExtensionIn(editor.catalog(), ExtensionOf(*id), schema) ? ExtensionOf(*id) : "";
}

// Truncates at a character boundary.
absl::string_view Cut(absl::string_view text, size_t bytes) {
  if (text.size() <= bytes) return text;
  while (bytes > 0 && (static_cast<unsigned char>(text[bytes]) & 0xC0) == 0x80) --bytes;
  return text.substr(0, bytes);
}

// Joins the parts of a name, shortening the longer of `table` and `columns` until it fits.
std::string Join(absl::string_view table, absl::string_view columns, const std::string& label) {
  const size_t rest = kNameBytesMax - label.size() - 1 - (columns.empty() ? 0 : 1);
  size_t of_table = table.size();
  size_t of_columns = columns.size();
  while (of_table + of_columns > rest) --(of_table > of_columns ? of_table : of_columns);
  return absl::StrCat(Cut(table, of_table), columns.empty() ? "" : "_", Cut(columns, of_columns),
                      "_", label);
}

// Returns null for an index and a materialized view, which are no kinds of the catalog.
const KindRecord* RecordOfWords(ObjectKind kind) {
  for (const KindRecord& record : KindRecords()) {
    if (absl::string_view(record.noun) == NameOf(kind)) return &record;
  }
  return nullptr;
}

}  // namespace

ObjectKind KindOf(const Object& object) {
  if (object.kind == Object::Kind::kStored && object.As<Table>()->view)
    return ObjectKind::kMaterializedView;
  return syntax::KindNamed(RecordOf(object.kind).noun).value_or(ObjectKind::kTable);
}

std::string QualifiedName(const Object& object) {
  return absl::StrCat(QuoteIdentifier(object.schema), ".", QuoteIdentifier(object.name));
}

std::string OfRelation(const char* part, const std::string& name, const Table& table) {
  return absl::StrCat(part, " ", Quoted(name),
                      table.kind == Table::Kind::kDomain ? " of domain " : " of relation ",
                      Quoted(table.name));
}

bool IsInSchema(ObjectKind kind) {
  const KindRecord* const record = RecordOfWords(kind);
  return record == nullptr || Table::HasKind(record->kind);
}

absl::StatusOr<const Object*> ResolveUnqualified(const Editor& editor, ObjectKind kind,
                                                 const std::string& name) {
  const Catalog& catalog = editor.catalog();
  const KindRecord& record = *RecordOfWords(kind);
  const Object* found = catalog.Find(record.names, "", name);
  // Some schemas and databases are built in.
  if (kind == ObjectKind::kSchema) found = catalog.FindSchema(name);
  if (kind == ObjectKind::kDatabase) found = catalog.FindDatabase(name);
  if (found != nullptr) return found;
  return Error(record.missing, record.noun, " ", Quoted(name), " does not exist");
}

absl::StatusOr<const Object*> ResolvePlain(const Editor& editor, ObjectKind kind,
                                           const syntax::Name& name) {
  if (kind == ObjectKind::kCollation) return ResolveCollation(editor, name);
  return ResolveUnqualified(editor, kind, name.back());
}

absl::StatusOr<CatalogObject> Resolve(const Editor& editor, ObjectKind kind,
                                      const syntax::Name& name) {
  std::vector<std::string> path = editor.catalog().lookup_path();
  if (name.size() > 1) {
    ASSIGN_OR_RETURN(const Object* const schema,
                     ResolveUnqualified(editor, ObjectKind::kSchema, name[name.size() - 2]));
    RETURN_IF_ERROR(editor.rights().Require(*schema, privilege::kUsage));
    path = {schema->name};
  }
  const bool type = kind == ObjectKind::kType || kind == ObjectKind::kDomain;
  for (const std::string& schema : path) {
    const CatalogObject found = type ? CatalogObject{editor.catalog().FindType(schema, name.back())}
                                     : editor.FindRelation(schema, name.back());
    // As in a query, a newer system view yields to a user's own relation.
    if (name.size() == 1 && found.table != nullptr &&
        found.table->kind == Table::Kind::kSystemView) {
      const Table* const visible = editor.catalog().FindTable("", name.back());
      if (const Table* const edited = editor.Find(visible->id)) return CatalogObject{edited};
    }
    if (found.table != nullptr) return found;
    if (const absl::string_view extension = ExtensionWithType(editor, schema, name.back());
        type && !extension.empty()) {
      return Error(sqlstate::kDependentObjects, "cannot change or drop type ", name.back(),
                   " because extension ", extension, " requires it");
    }
  }
  return Error(type ? sqlstate::kUndefinedObject : sqlstate::kUndefinedTable,
               type ? "type " : "relation ", Quoted(absl::StrJoin(name, ".")), " does not exist");
}

absl::Status CheckKind(const CatalogObject& object, ObjectKind kind) {
  const ObjectKind actual = object.index != nullptr ? ObjectKind::kIndex : KindOf(*object.table);
  if (actual == kind || (actual == ObjectKind::kDomain && kind == ObjectKind::kType)) {
    return absl::OkStatus();
  }
  return Error(sqlstate::kWrongObjectType,
               Quoted(object.index != nullptr ? object.index->name : object.table->name),
               kind == ObjectKind::kIndex ? " is not an " : " is not a ", NameOf(kind));
}

absl::Status RefuseSystemObject(const Object& object) {
  if (object.kind == Table::Kind::kSystemView) {
    return Error(sqlstate::kInsufficientPrivilege, "permission denied: ", Quoted(object.name),
                 " is a system catalog");
  }
  if (object.kind == Table::Kind::kSchema && object.id.value() < kFirstTableId &&
      object.name != "public") {
    return Error(sqlstate::kInsufficientPrivilege, "permission denied: schema ",
                 Quoted(object.name), " is a system schema");
  }
  return absl::OkStatus();
}

absl::StatusOr<const Table*> Require(const Editor& editor, ObjectKind kind,
                                     const syntax::Name& name) {
  ASSIGN_OR_RETURN(const CatalogObject found, Resolve(editor, kind, name));
  RETURN_IF_ERROR(RefuseSystemObject(*found.table));
  RETURN_IF_ERROR(CheckKind(found, kind));
  return found.table;
}

absl::StatusOr<std::string> CreationSchema(const syntax::Name& name, bool temporary, Editor* editor,
                                           bool checked) {
  const Catalog& catalog = editor->catalog();
  std::string schema = "pg_temp";
  if (name.size() > 1) {
    schema = name[name.size() - 2];
  } else if (!temporary) {
    const std::vector<std::string>& path = catalog.scope().search_path;
    const auto first = std::ranges::find_if(path, [&catalog](const std::string& listed) {
      return listed == "pg_temp" ||
             (catalog.HasSchema(listed) &&
              Rights(catalog).RequireOnSchema(listed, privilege::kUsage).ok());
    });
    if (first == path.end()) {
      return Error(sqlstate::kInvalidSchema, "no schema has been selected to create in");
    }
    schema = *first;
  }
  if (schema == "pg_temp" || schema == catalog.scope().temporary_schema) {
    return editor->UseTemporarySchema();
  }
  ASSIGN_OR_RETURN(const Object* const found,
                   ResolveUnqualified(*editor, ObjectKind::kSchema, schema));
  if (!RefuseSystemObject(*found).ok()) {
    return Error(sqlstate::kInsufficientPrivilege, "permission denied to create ",
                 Quoted(schema + "." + name.back()));
  }
  if (found->temporary()) {
    return Error(sqlstate::kInvalidTableDefinition,
                 "cannot create relations in temporary schemas of other sessions");
  }
  if (checked) RETURN_IF_ERROR(editor->rights().Require(*found, privilege::kCreate));
  if (!temporary) return schema;
  return Error(sqlstate::kInvalidTableDefinition,
               "cannot create temporary relation in non-temporary schema");
}

absl::Status CheckNameFree(const Editor& editor, Object::Kind kind, const std::string& schema,
                           const std::string& name) {
  const KindRecord& record = RecordOf(kind);
  if (editor.catalog().Find(record.names, schema, name) == nullptr) return absl::OkStatus();
  return Error(sqlstate::kDuplicateObject, record.noun, " ", Quoted(name), " already exists");
}

absl::Status CheckRelationNameFree(const Editor& editor, const std::string& schema,
                                   const std::string& name) {
  if (editor.FindRelation(schema, name).table == nullptr) return absl::OkStatus();
  return Error(sqlstate::kDuplicateTable, "relation ", Quoted(name), " already exists");
}

absl::Status CheckTypeNameFree(const Editor& editor, const std::string& schema,
                               const std::string& name) {
  if (editor.catalog().FindType(schema, name) == nullptr &&
      ExtensionWithType(editor, schema, name).empty())
    return absl::OkStatus();
  return Error(sqlstate::kDuplicateObject, "type ", Quoted(name), " already exists");
}

absl::StatusOr<Table*> CreateRelation(const syntax::Name& name, const NewRelation& options,
                                      Editor* editor) {
  ASSIGN_OR_RETURN(const std::string schema, CreationSchema(name, options.temporary, editor));
  if (const absl::Status free = CheckRelationNameFree(*editor, schema, name.back()); !free.ok()) {
    if (options.if_not_exists)
      RETURN_IF_ERROR(
          CheckScriptMayReuse(*editor, editor->FindRelation(schema, name.back()).table));
    RETURN_IF_ERROR(editor->SkipIf(options.if_not_exists, free));
    return nullptr;
  }
  RETURN_IF_ERROR(CheckTypeNameFree(*editor, schema, name.back()));
  return editor->Create(options.kind, schema, name.back(), options.own_shards);
}

bool HasConstraint(const Table& table, const std::string& name) {
  const Index* const index = table.FindIndex(name);
  const Trigger* const trigger = table.FindTrigger(name);
  return (index != nullptr && index->constraint) || (trigger != nullptr && trigger->constraint) ||
         std::ranges::count(table.checks, name, &Check::name) > 0 ||
         std::ranges::count(table.foreign_keys, name, &ForeignKey::name) > 0;
}

absl::Status CheckConstraintNameFree(const Table& table, const std::string& name) {
  if (!HasConstraint(table, name)) return absl::OkStatus();
  return Error(sqlstate::kDuplicateObject, "constraint ", Quoted(name),
               table.kind == Table::Kind::kDomain ? " for domain " : " for relation ",
               Quoted(table.name), " already exists");
}

std::string MakeName(const Editor& editor, const Table& table,
                     const std::vector<std::string>& columns, const std::string& label) {
  const std::string joined = absl::StrJoin(columns, "_");
  std::string name = Join(table.name, joined, label);
  for (int number = 1;
       HasConstraint(table, name) || editor.FindRelation(table.schema, name).table != nullptr;
       ++number) {
    name = Join(table.name, joined, absl::StrCat(label, number));
  }
  return name;
}

}  // namespace sql::define
