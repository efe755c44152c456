#include "sql/engine/define/dependencies.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/objects/range_parts.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/objects/text_search.h"
#include "sql/engine/define/extension_members.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/tables/indexes.h"
#include "sql/engine/define/tables/interleaving.h"
#include "sql/engine/define/tables/partitions.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/expression/operator_lookup.h"
#include "sql/engine/expression/routine_text.h"
#include "sql/engine/types/type_definition.h"

namespace sql {

std::vector<TableId> DependenciesOf(const Catalog& catalog, const Object& object) {
  const Catalog scoped(catalog, {.database = object.database});
  std::set<TableId> ids = {object.database};
  if (const Object* const schema = scoped.FindSchema(object.schema)) ids.insert(schema->id);
  for (const ObjectId used : ObjectsUsedBy(object)) ids.insert(used);
  if (const Table* const table = object.As<Table>()) {
    for (const absl::string_view name : ExtensionsUsedBy(*table)) {
      if (const Object* const extension = CreatedExtension(scoped, name)) ids.insert(extension->id);
    }
  }
  if (catalog.enforces_rights()) {
    for (const ObjectId role : RolesNamedBy(object)) ids.insert(role);
    if (object.owner.id != ObjectId()) ids.insert(object.owner.id);
  }
  if (IsSearchObject(object)) {
    const Object* const unaccent = scoped.FindExtension("unaccent");
    if (unaccent != nullptr && UsesUnaccent(object)) ids.insert(unaccent->id);
  }
  ids.erase(object.id);
  return {ids.begin(), ids.end()};
}

namespace define {
namespace {

// Some columns cannot be dropped alone: they stand for their index, their view or their type.
Part DroppablePart(const Table& object, const Part& part) {
  if (part.kind != Part::Kind::kColumn) return part;
  const size_t column = *object.FindColumn(part.name);
  if (IsInPartitionKey(object, object.columns[column])) return {Part::Kind::kObject, object.id};
  for (const Index& index : object.indexes) {
    if (object.columns[column].hidden && HasKeyColumn(index, column)) {
      return {Part::Kind::kIndex, object.id, index.name};
    }
  }
  if (object.view || !object.is_relation()) return {Part::Kind::kObject, object.id};
  return part;
}

// Adds the parts of `user` whose definitions use `object` in a way that `matters`.
void AddUsingParts(const Table& user, ObjectId object,
                   absl::FunctionRef<bool(const Dependency&)> matters,
                   std::vector<Dependent>* found) {
  ForEachDefinition(
      user, [&](DefinitionKind kind, const std::string& name, const Definition& each) {
        const Dependency* const use = each.UseOf(object);
        if (use == nullptr || !matters(*use)) return;
        const Part part = PartOf(user, kind, name);
        // The checks and indexes of a table go with its columns.
        found->push_back({part, user.id == object && part.kind != Part::Kind::kColumn &&
                                    part.kind != Part::Kind::kPolicy &&
                                    part.kind != Part::Kind::kListing &&
                                    part.kind != Part::Kind::kTrigger});
      });
}

bool AnyUse(const Dependency& /*use*/) { return true; }

void AddObjectDependents(const Object& object, const Table& other, std::vector<Dependent>* found) {
  const Part whole{Part::Kind::kObject, other.id};
  const bool owned = other.sequence && other.sequence->owner_table;
  if (other.id == object.id) return;
  if (owned && other.sequence->owner_table == object.id) found->push_back({whole, true});
  if (other.interleave_in == object.id || other.IsChildOf(object.id)) found->push_back({whole});
  if (other.partition && other.partition->parent == object.id) found->push_back({whole, true});
  for (const ForeignKey& key : other.foreign_keys) {
    if (key.referenced_table != object.id || !key.parent.empty()) continue;
    found->push_back({{Part::Kind::kForeignKey, other.id, key.name}});
  }
  for (const Column& column : other.columns) {
    if (!column.type.definition || column.type.definition->oid != OidOf(object)) continue;
    found->push_back({DroppablePart(other, {Part::Kind::kColumn, other.id, column.name})});
  }
  for (const Trigger& trigger : other.triggers) {
    if (trigger.function != object.id && trigger.from_table != object.id) continue;
    found->push_back(
        {{Part::Kind::kTrigger, other.id, trigger.name}, trigger.from_table == object.id});
  }
  for (const Listing& listing : other.replication.listings) {
    if (listing.publication != object.id) continue;
    found->push_back({{Part::Kind::kListing, other.id, listing.name()}, true});
  }
  AddUsingParts(other, object.id, AnyUse, found);
}

std::vector<Dependent> ColumnDependents(const Editor& editor, const Table& table, size_t position) {
  const Column& column = table.columns[position];
  std::vector<Dependent> found = {{{Part::Kind::kDefault, table.id, column.name}, true}};
  for (const Index& index : table.indexes) {
    if (!HasKeyColumn(index, position) && std::ranges::count(index.include, position) == 0) {
      continue;
    }
    found.push_back({{Part::Kind::kIndex, table.id, index.name}, true});
  }
  for (const ForeignKey& key : table.foreign_keys) {
    if (std::ranges::count(key.columns, column.id) == 0) continue;
    found.push_back({{Part::Kind::kForeignKey, table.id, key.name}, true});
  }
  for (const Trigger& trigger : table.triggers) {
    if (std::ranges::count(trigger.columns, column.id) > 0)
      found.push_back({{Part::Kind::kTrigger, table.id, trigger.name}});
  }
  for (const Listing& listing : table.replication.listings) {
    if (std::ranges::count(listing.columns, column.id) > 0)
      found.push_back({{Part::Kind::kListing, table.id, listing.name()}});
  }
  const auto reads = [&column](const Dependency& use) {
    return std::ranges::count(use.columns, column.id) > 0;
  };
  for (const Table* user : editor.UsersOf(table.id)) {
    if (user->sequence && user->sequence->owner_column == column.id)
      found.push_back({{Part::Kind::kObject, user->id}, true});
    AddUsingParts(*user, table.id, reads, &found);
  }
  return found;
}

void AddIndexDependents(const Table& table, const Index* index, const Table& other,
                        std::vector<Dependent>* found) {
  for (const ForeignKey& key : other.foreign_keys) {
    if (key.referenced_table == table.id && key.parent.empty() &&
        table.FindUniqueKey(key.referenced_columns) == index) {
      found->push_back({{Part::Kind::kForeignKey, other.id, key.name}});
    }
  }
  if (index == &table.primary())
    AddUsingParts(other, table.id, [](const Dependency& use) { return use.primary_key; }, found);
}

// Returns the copies that the table's partitions have of one of its parts.
std::vector<Dependent> CopiesOf(const Editor& editor, const Table& table, const Part& part) {
  std::vector<Dependent> found;
  for (const Table* partition : PartitionsOf(editor, table)) {
    const auto add_copies = [&](const auto& parts) {
      for (const auto& copy : parts) {
        if (copy.parent == part.name)
          found.push_back({{part.kind, partition->id, copy.name}, true});
      }
    };
    if (part.kind == Part::Kind::kIndex) add_copies(partition->indexes);
    if (part.kind == Part::Kind::kForeignKey) add_copies(partition->foreign_keys);
    if (part.kind == Part::Kind::kTrigger && table.FindTrigger(part.name)->for_each_row)
      found.push_back({{part.kind, partition->id, part.name}, true});
    if (part.kind == Part::Kind::kCheck || part.kind == Part::Kind::kColumn)
      found.push_back({DroppablePart(*partition, {part.kind, partition->id, part.name}), true});
  }
  return found;
}

// A foreign key to a partitioned table also depends on each of its partitions.
void AddKeysToAncestors(const Editor& editor, const Table& table, std::vector<Dependent>* found) {
  const Table* const parent = ParentOf(editor, table);
  if (parent == nullptr) return;
  for (const auto& [user, key] : editor.ReferencesToRowsOf(*parent)) {
    if (ReferencesFollowedTable(editor, *user, *key)) continue;
    found->push_back({{Part::Kind::kForeignKey, user->id, key->name}});
  }
}

std::vector<Dependent> SchemaDependents(const Editor& editor, const Object& schema) {
  std::vector<Dependent> found;
  for (const Object* object : editor.ObjectsIn(schema.name)) {
    const Table* const table = object->As<Table>();
    const bool owned = table != nullptr && table->sequence && table->sequence->owner_table;
    found.push_back({{Part::Kind::kObject, object->id}, owned});
  }
  for (const Table* user : editor.UsersOf(schema.id))
    AddUsingParts(*user, schema.id, AnyUse, &found);
  return found;
}

std::vector<Dependent> CollationDependents(const Editor& editor, const Object& collation) {
  std::vector<Dependent> found;
  for (const Table* user : editor.UsersOf(collation.id)) {
    for (const Column& column : user->columns) {
      if (CollationObjectOf(column.type) != collation.id) continue;
      found.push_back({DroppablePart(*user, {Part::Kind::kColumn, user->id, column.name})});
    }
    AddUsingParts(*user, collation.id, AnyUse, &found);
  }
  return found;
}

// Adds the dictionaries and configurations of text search that depend on `used`.
void AddSearchDependents(const Editor& editor, const Object& used, std::vector<Dependent>* found) {
  for (const auto kind : {Object::Kind::kSearchDictionary, Object::Kind::kSearchConfiguration}) {
    for (const Object* const user : SearchObjects(editor.original(), kind)) {
      if (editor.FindObject(user->id) == user &&
          std::ranges::count(DependenciesOf(editor.original(), *user), used.id) > 0)
        found->push_back({{Part::Kind::kObject, user->id}});
    }
  }
}

// Types and operator classes name their extension instead of its id, so no list has their users.
std::vector<Dependent> ExtensionDependents(const Editor& editor, const Object& extension) {
  std::vector<Dependent> found;
  AddSearchDependents(editor, extension, &found);
  for (const auto& [id, acls] : extension.As<ExtensionDefinition>()->members)
    found.push_back({{Part::Kind::kObject, id}, true});
  for (const Table* user : editor.catalog().database_objects()) {
    for (const Column& column : user->columns) {
      if (ExtensionOf(column.type) != extension.name) continue;
      found.push_back({DroppablePart(*user, {Part::Kind::kColumn, user->id, column.name})});
    }
    for (const Index& index : user->indexes) {
      if (std::ranges::count(index.columns, extension.name, &IndexColumn::extension) > 0)
        found.push_back({{Part::Kind::kIndex, user->id, index.name}});
    }
    for (const Trigger& trigger : user->triggers) {
      if (trigger.function == extension.id)
        found.push_back({{Part::Kind::kTrigger, user->id, trigger.name}});
    }
    AddUsingParts(*user, extension.id, AnyUse, &found);
  }
  return found;
}

// Returns the routines that depend on a part. They are as before the statement.
std::vector<Dependent> DependentRoutines(const Editor& editor, const Part& part) {
  const Table* const table = editor.Find(part.object);
  const auto uses_part = [&](const Definition& definition) {
    if (part.kind == Part::Kind::kColumn)
      return definition.Reads(part.object, table->columns[*table->FindColumn(part.name)].id);
    const Dependency* const use = definition.UseOf(part.object);
    return part.kind == Part::Kind::kIndex && use != nullptr && use->primary_key &&
           table->primary().name == part.name;
  };
  std::vector<Dependent> found;
  for (const Routine* const routine :
       editor.original().objects().Listed<Routine>(ObjectSet::List::UsersOf(part.object))) {
    bool depends = part.kind == Part::Kind::kObject;
    ForEachDefinitionOfRoutine(*routine,
                               [&](const Definition& each) { depends |= uses_part(each); });
    if (depends && editor.FindObject(routine->id) != nullptr)
      found.push_back({{Part::Kind::kObject, routine->id}});
  }
  return found;
}

std::vector<Dependent> DependentsInTables(const Editor& editor, const Object& object) {
  std::vector<Dependent> found;
  for (const Table* user : editor.UsersOf(object.id)) AddObjectDependents(object, *user, &found);
  return found;
}

std::vector<Dependent> OtherDependents(const Editor& editor, const Part& part) {
  const Object& head = *editor.FindObject(part.object);
  if (head.kind == Object::Kind::kSchema) return SchemaDependents(editor, head);
  if (head.kind == Object::Kind::kCollation) return CollationDependents(editor, head);
  if (head.kind == Object::Kind::kExtension) return ExtensionDependents(editor, head);
  if (!Table::HasKind(head.kind)) return DependentsInTables(editor, head);
  const Table& object = *head.As<Table>();
  std::vector<Dependent> found = CopiesOf(editor, object, part);
  if (part.kind == Part::Kind::kColumn) {
    for (Dependent& dependent : ColumnDependents(editor, object, *object.FindColumn(part.name)))
      found.push_back(std::move(dependent));
  }
  if (part.kind == Part::Kind::kObject) AddKeysToAncestors(editor, object, &found);
  if (part.kind != Part::Kind::kObject && part.kind != Part::Kind::kIndex) return found;
  for (const Table* other : editor.UsersOf(object.id)) {
    if (part.kind == Part::Kind::kObject) {
      AddObjectDependents(object, *other, &found);
    } else {
      AddIndexDependents(object, object.FindIndex(part.name), *other, &found);
    }
  }
  return found;
}

}  // namespace

Part PartOf(const Table& table, DefinitionKind kind, const std::string& name) {
  switch (kind) {
    case DefinitionKind::kDefault:
      if (table.kind == Table::Kind::kRange) break;
      return {Part::Kind::kDefault, table.id, name};
    case DefinitionKind::kGeneration:
      return DroppablePart(table, {Part::Kind::kColumn, table.id, name});
    case DefinitionKind::kCheck:
      return {Part::Kind::kCheck, table.id, name};
    case DefinitionKind::kPredicate:
      return {Part::Kind::kIndex, table.id, name};
    case DefinitionKind::kTrigger:
      return {Part::Kind::kTrigger, table.id, name};
    case DefinitionKind::kPolicy:
      return {Part::Kind::kPolicy, table.id, name};
    case DefinitionKind::kRowFilter:
      return {Part::Kind::kListing, table.id, name};
    case DefinitionKind::kQuery:
      break;
  }
  return {Part::Kind::kObject, table.id};
}

std::vector<Dependent> DependentsOf(const Editor& editor, const Part& part) {
  std::vector<Dependent> found;
  const Object& object = *editor.FindObject(part.object);
  for (const ObjectId id : RequiredPartsOf(editor.original(), object))
    found.push_back({{Part::Kind::kObject, id}, true});
  if (const ObjectId type = TypeThatRequires(object); type != ObjectId())
    found.push_back({{Part::Kind::kObject, type}});
  // Objects without stored trees can only depend on whole objects.
  for (const Object* user :
       editor.original().objects().Listed(ObjectSet::List::UsersOf(part.object))) {
    if (part.kind == Part::Kind::kObject && !Table::HasKind(user->kind) &&
        !Routine::HasKind(user->kind) && editor.FindObject(user->id) != nullptr)
      found.push_back({{Part::Kind::kObject, user->id}});
  }
  std::ranges::move(OtherDependents(editor, part), std::back_inserter(found));
  std::ranges::move(DependentRoutines(editor, part), std::back_inserter(found));
  if (const Object* const extension = ExtensionThatNeeds(editor, part))
    found.push_back({{Part::Kind::kObject, extension->id}});
  return found;
}

std::string Describe(const Editor& editor, const Part& part) {
  const Object& object = *editor.FindObject(part.object);
  if (const Routine* const routine = object.As<Routine>())
    return "function " + SignatureText(editor.catalog(), *routine);
  if (const auto* const calling = object.As<CallingObject>())
    return DescribeCallingObject(editor.catalog(), *calling);
  if (object.kind == Object::Kind::kLargeObject) return "large object " + object.name;
  const bool visible = RecordOf(object.kind).within != KindRecord::Within::kSchema ||
                       std::ranges::count(editor.catalog().lookup_path(), object.schema) > 0;
  std::string whole = absl::StrCat(NounOf(object), " ",
                                   visible ? QuoteIdentifier(object.name) : QualifiedName(object));
  switch (part.kind) {
    case Part::Kind::kObject:
      return whole;
    case Part::Kind::kTrigger:
      return absl::StrCat("trigger ", part.name, " on ", whole);
    case Part::Kind::kListing:
      return absl::StrCat("publication of ", whole);
    case Part::Kind::kPolicy:
      return absl::StrCat("policy ", part.name, " on ", whole);
    case Part::Kind::kColumn:
      return absl::StrCat("column ", part.name, " of ", whole);
    case Part::Kind::kDefault:
      return absl::StrCat("default value for column ", part.name, " of ", whole);
    case Part::Kind::kIndex:
      if (!object.As<Table>()->FindIndex(part.name)->constraint)
        return absl::StrCat("index ", part.name);
      break;
    case Part::Kind::kCheck:
    case Part::Kind::kForeignKey:
      break;
  }
  return absl::StrCat("constraint ", part.name, " on ", whole);
}

}  // namespace define
}  // namespace sql
