#include "sql/engine/define/edit_schema.h"

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/objects/system_row_type.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/extension_members.h"
#include "sql/engine/define/features.h"
#include "sql/engine/define/publications.h"
#include "sql/engine/define/rights/grants.h"
#include "sql/engine/define/tables/composite_order.h"
#include "sql/engine/define/tables/constraints.h"
#include "sql/engine/define/tables/expiry.h"
#include "sql/engine/define/tables/inheritance.h"
#include "sql/engine/define/tables/interleaving.h"
#include "sql/engine/define/tables/partitions.h"
#include "sql/engine/define/tables/rebuilds.h"
#include "sql/engine/define/tables/row_work.h"
#include "sql/engine/define/user_types.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/plan/definitions/definition_level.h"
#include "sql/engine/plan/write/stamped_columns.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/standard_domains.h"
#include "sql/engine/types/text/collation.h"

namespace sql {
namespace {

// Gives an OID to each new index and constraint.
absl::Status AssignOids(const EditContext& context, Table* object) {
  std::vector<uint32_t*> oids;
  for (Index& index : object->indexes) oids.push_back(&index.oid);
  for (Check& check : object->checks) oids.push_back(&check.oid);
  for (ForeignKey& key : object->foreign_keys) oids.push_back(&key.oid);
  for (Trigger& trigger : object->triggers) oids.push_back(&trigger.oid);
  for (Policy& policy : object->row_security.policies) oids.push_back(&policy.oid);
  for (Listing& listing : object->replication.listings) oids.push_back(&listing.oid);
  std::set<uint32_t> used;
  for (const uint32_t* oid : oids) used.insert(*oid);
  const uint32_t block = OidOfArrayType(*object);
  uint32_t next = block + 1;
  for (uint32_t* oid : oids) {
    if (*oid != 0) continue;
    while (used.contains(next)) ++next;
    *oid = next++;
    if (*oid - block < kOidsPerObject) continue;
    ASSIGN_OR_RETURN(const TableId id, context.new_id(/*own_shards=*/false));
    *oid = static_cast<uint32_t>(id.value());
  }
  return absl::OkStatus();
}

// Refuses what a stored definition could not evaluate later.
absl::Status CheckStorable(const syntax::Statement& statement) {
  const auto* const create = syntax::CommandAs<syntax::CreateTableAs>(statement);
  if (create != nullptr && !create->materialized_view) return absl::OkStatus();
  if (statement.parameters > 0) {
    return define::Error(sqlstate::kUndefinedParameter, "there is no parameter $",
                         statement.parameters);
  }
  return absl::OkStatus();
}

// Notes the levels that no field of the table's record shows.
void NoteNeedOfTypes(const Table& changed, define::Editor* editor) {
  LevelNeed& need = editor->result().need;
  for (const Column& column : changed.columns) {
    if (SinceOf(column.type.id) > need.level)
      need.Add(SinceOf(column.type.id), "the type " + TypeName({column.type.id}));
    if (IsStandardDomain(column.type))
      need.Add(SinceOfType(column.type), "the type " + TypeName(column.type));
    if (column.type.collation) {
      const CollationSpec& spec = column.type.collation->spec();
      const bool is_libc = spec.oid == 0 && IsLibcCollationName(spec.name);
      need.Add(is_libc ? runtime::Level::k3 : runtime::feature::kCollations.level,
               "the collation " + spec.name);
    }
  }
  for (const Index& index : changed.indexes) {
    for (const IndexColumn& key : index.columns) {
      if (changed.columns[key.column].type.id == TypeId::kRecord)
        need.Add(runtime::Level::k3, "an index on a composite type");
    }
  }
  std::vector<const Table*> tables = editor->UsersOf(changed.id);
  tables.push_back(&changed);
  for (const Table* const table : tables) {
    if (define::ReferencesNarrowerType(*editor, *table))
      need.Add(runtime::feature::kNarrowForeignKeys);
  }
}

void NoteNeedOfSystemRows(const Catalog& catalog, const std::vector<uint32_t>& oids,
                          LevelNeed* need) {
  for (const uint32_t oid : oids) {
    if (oid >= kFirstTableId) continue;
    if (const Type type = TypeOfOid(catalog, oid).value_or(kUnknownType); IsSystemRowType(type))
      need->Add(SinceOfSystemRowType(catalog, type), "the row type of a system view");
  }
}

void NoteNeedOfTypes(const Catalog& catalog, const Routine& routine, LevelNeed* need) {
  std::vector<uint32_t> oids = {routine.result};
  for (const Routine::Parameter& parameter : routine.parameters) oids.push_back(parameter.type);
  NoteNeedOfSystemRows(catalog, oids, need);
  for (const uint32_t oid : oids) {
    if (IsAnyRange(oid)) continue;  // It is older than the range types of users.
    const Type type =
        IsAnyMultirange(oid) ? Type{TypeId::kMultirange} : TypeOfOid(oid).value_or(kUnknownType);
    need->Add(SinceOfType(type), "the type " + TypeName(type));
  }
}

absl::Status RefuseColumnsOfSystemRows(define::Editor* editor) {
  for (const Table* const table : editor->Changed()) {
    for (const Column& column : table->columns) {
      if (IsSystemRowType(column.type))
        return NotSupported("a column or a type that holds rows of " + TypeName(column.type));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckDefaultsOfChanged(define::Editor* editor) {
  std::vector<Table*> tables = editor->Changed();
  std::erase_if(tables, [](const Table* table) {
    return table->kind != Table::Kind::kStored ||
           std::ranges::none_of(table->columns, MayHaveStampedDefault);
  });
  if (!tables.empty()) editor->Publish();
  const Catalog& catalog = editor->catalog();
  for (const Table* const table : tables)
    RETURN_IF_ERROR(CheckStampedDefaults(catalog, *catalog.FindTable(table->id)));
  return absl::OkStatus();
}

// Makes annotations of the changes that touch only ACLs, so that they hold up no user of a table.
void KeepRevisions(const Catalog& before, SchemaEdit* edit) {
  for (const auto& [id, object] : edit->changes) {
    const Object* const old = before.Find(id);
    if (old == nullptr || object == nullptr) continue;
    const std::shared_ptr<Object> but_for_acls = CopyObject(*object);
    but_for_acls->acls = old->acls;
    if (EncodeObject(*but_for_acls) == EncodeObject(*old)) edit->annotations[id] = object;
  }
  std::erase_if(edit->changes,
                [edit](const auto& change) { return edit->annotations.contains(change.first); });
}

absl::StatusOr<SchemaEdit> EditWithLargeObjects(const syntax::Statement& statement,
                                                EditContext context) {
  const CatalogChanges heads = std::exchange(context.large_objects, {});
  const auto with_heads = context.catalog->With(context.catalog->version(), heads);
  context.catalog = with_heads.get();
  ASSIGN_OR_RETURN(SchemaEdit edit, EditSchema(statement, context));
  for (const auto& [id, head] : heads) {
    edit.large_objects.insert(edit.changes.extract(id));
    edit.large_objects.insert(edit.annotations.extract(id));
  }
  return edit;
}

}  // namespace

absl::StatusOr<SchemaEdit> EditSchema(const syntax::Statement& statement,
                                      const EditContext& context) {
  if (!context.large_objects.empty()) return EditWithLargeObjects(statement, context);
  RETURN_IF_ERROR(CheckStorable(statement));
  if (context.catalog->FindDatabase(context.catalog->scope().database) == nullptr) {
    return define::Error(sqlstate::kInvalidDatabase, "database ",
                         define::Quoted(context.session->database()), " does not exist");
  }
  define::Editor editor(&context);
  RETURN_IF_ERROR(
      std::visit([&editor](const auto& command) { return define::Apply(command, &editor); },
                 std::get<syntax::SchemaChange>(statement.node).command->node));
  RETURN_IF_ERROR(RefuseColumnsOfSystemRows(&editor));
  RETURN_IF_ERROR(define::CheckFollowers(&editor));
  RETURN_IF_ERROR(define::CheckChangedChildren(&editor));
  RETURN_IF_ERROR(define::CheckUsageOfTypes(&editor));
  define::ApplyDefaultPrivileges(&editor);
  RETURN_IF_ERROR(define::PropagateTypes(&editor));
  RETURN_IF_ERROR(define::AdaptOrdersToTypes(&editor));
  RETURN_IF_ERROR(define::UpdateBounds(&editor));
  RETURN_IF_ERROR(define::CheckDependentDefinitions(&editor));
  RETURN_IF_ERROR(define::RecordDefinitions(&editor));
  define::RecordLibraries(&editor);
  ASSIGN_OR_RETURN(editor.result().row_work, define::DeriveRowWork(&editor));
  for (Table* table : editor.Changed()) {
    RETURN_IF_ERROR(define::CheckExpiry(*table));
    RETURN_IF_ERROR(AssignOids(context, table));
    DropOrphanedComments(table);
    DropOrphanedAcls(table);
    NoteNeedOfTypes(*table, &editor);
  }
  RETURN_IF_ERROR(CheckDefaultsOfChanged(&editor));
  define::UpdateMembers(&editor);
  editor.result().changes = editor.Changes();
  define::WarnOfUnfindableRows(&editor);
  for (const auto& [id, object] : editor.result().changes) {
    if (object == nullptr) continue;
    if (object->database == kTemplateDatabase) return NotSupported("a change of template1");
    if (const auto* const routine = object->As<Routine>())
      NoteNeedOfTypes(*context.catalog, *routine, &editor.result().need);
    if (const auto* const cast_or_operator = object->As<CallingObject>())
      NoteNeedOfSystemRows(*context.catalog, cast_or_operator->types, &editor.result().need);
    // One unreadable record would make the whole catalog unreadable.
    const std::string record = EncodeObject(*object);
    if (!DecodeObject(record).ok()) {
      return define::Error(sqlstate::kLimitExceeded, "the definition of ",
                           define::Quoted(object->name), " cannot be stored");
    }
    if (context.level < runtime::kNewestLevel) editor.result().need.Add(NeedOfRecord(record));
  }
  if (syntax::CommandAs<syntax::PrivilegeStatement>(statement) != nullptr) {
    KeepRevisions(*context.catalog, &editor.result());
  }
  return std::move(editor.result());
}

}  // namespace sql
