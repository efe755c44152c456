#include "sql/services/flashback/recovery_plan.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/buckets.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/objects/publication.h"
#include "sql/engine/catalog/objects/range_parts.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/dependencies.h"
#include "sql/engine/expression/library_versions.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"
#include "sql/services/backup/left_out.h"
#include "sql/services/backup/restored_results.h"
#include "sql/services/backup/rights/narrowing.h"
#include "sql/services/backup/selection.h"

namespace sql::flashback {
namespace {

absl::Status NotInPlace(const Table& table, const std::string& why) {
  return SqlError(
      {.sqlstate = sqlstate::kNotInPrerequisiteState,
       .message = absl::StrCat("cannot recover \"", table.name, "\" in place, because ", why),
       .hint = "Pass into_schema to get a copy of the table as it was."});
}

// Whether the key's columns in the referenced table still are a unique key of the same types.
bool CanStillReference(const ForeignKey& key, const Table& old, const Table* present) {
  const auto unchanged = [&](ColumnId id) {
    const std::optional<size_t> position = present->FindColumn(id);
    return position && backup::ReadsAlike(old.columns[*old.FindColumn(id)].type,
                                          present->columns[*position].type);
  };
  return present != nullptr && std::ranges::all_of(key.referenced_columns, unchanged) &&
         present->FindUniqueKey(key.referenced_columns) != nullptr;
}

// A dropped table that was interleaved in a partitioned table needs a partition for each of its.
// No table can lie among rows that have got buckets since.
absl::Status CheckStillFollows(const Catalog& then, const Catalog& now, const Table& old) {
  const Table* const parent = old.interleave_in ? now.FindTable(*old.interleave_in) : nullptr;
  if (parent != nullptr && BucketsOf(parent->primary()) > 0)
    return NotInPlace(old, absl::StrCat("the primary key of \"", parent->name, "\" has buckets"));
  if (parent == nullptr ||
      std::ranges::equal(then.PartitionsOf(*then.FindTable(parent->id)), now.PartitionsOf(*parent),
                         {}, &Table::id, &Table::id)) {
    return absl::OkStatus();
  }
  return NotInPlace(old, absl::StrCat("the partitions of \"", parent->name, "\" have changed"));
}

}  // namespace

absl::Status RecoveryPlan::Make(const std::vector<const Table*>& named) {
  for (const Role* const role : now_.roles()) objects_.reused.Add(role->id, role->id);
  for (const Table* const root : named) {
    for (const Table* const table : WithTablesBelow(then_, *root)) tables_.insert(table->id);
  }
  for (const TableId id : tables_) {
    const Table& old = *then_.FindTable(id);
    const Table* const present = into_schema_.empty() ? now_.FindTable(id) : nullptr;
    if (present == nullptr && into_schema_.empty())
      RETURN_IF_ERROR(CheckStillFollows(then_, now_, old));
    RETURN_IF_ERROR(present != nullptr ? Keep(old, *present) : Create(old));
    for (const Column& column : old.columns) {
      const Table* const sequence = then_.FindOwnedSequence(id, column.id);
      if (sequence == nullptr) continue;
      sequences_.insert(sequence->id);
      if (present == nullptr) RETURN_IF_ERROR(Need(sequence->id));
    }
  }
  if (time_.enforces()) backup::PlanRoles(time_, &objects_, &omissions_);
  if (!into_schema_.empty()) return absl::OkStatus();
  for (const TableId id : tables_) NoteLostDependents(*then_.FindTable(id));
  for (const std::string& left : backup::CastsAndOperatorsLeft(then_, objects_.created))
    omissions_.push_back(left + " is not recovered");
  return absl::OkStatus();
}

// --- Dropped objects ---

absl::Status RecoveryPlan::Create(const Object& old) {
  if (objects_.created.contains(old.id)) return absl::OkStatus();
  const std::shared_ptr<Object> object = CopyObject(old);
  objects_.created[old.id] = object;
  if (Table* const table = object->As<Table>()) {
    CutTies(table);
    if (IsPublishable(*table)) table->replication.NoteTruncation();
    // This node makes all its entries anew.
    for (Index& index : table->indexes) {
      for (KeyLibrary& library : index.libraries)
        library.fingerprint = CurrentFingerprint(library.kind, library.part);
    }
    if (table->sequence) sequences_.insert(old.id);
  }
  if (auto* const extension = object->As<ExtensionDefinition>()) extension->members.clear();
  const Object* const schema = then_.FindSchema(old.schema);
  if (!into_schema_.empty()) {
    if (schema != nullptr) object->schema = into_schema_;
  } else if (const Object* const renamed = schema != nullptr ? now_.Find(schema->id) : nullptr) {
    object->schema = renamed->name;
  } else if (schema != nullptr && !now_.HasSchema(old.schema)) {
    RETURN_IF_ERROR(Create(*schema));
  }
  RETURN_IF_ERROR(CheckNamesAreFree(*object));
  named_ = named_.With({{old.id, object}});
  for (const ObjectId id : DependenciesOf(then_, *object)) RETURN_IF_ERROR(Need(id));
  for (const ObjectId id : RequiredPartsOf(then_, old)) RETURN_IF_ERROR(Need(id));
  return absl::OkStatus();
}

absl::Status RecoveryPlan::Need(ObjectId id) {
  using Kind = Object::Kind;
  const Object* const old = then_.Find(id);
  if (old == nullptr || tables_.contains(id) || old->kind == Kind::kRole ||
      old->kind == Kind::kSchema ||
      (old->kind == Kind::kExtension && now_.FindExtension(old->name) != nullptr)) {
    return absl::OkStatus();
  }
  const Table* const table = old->As<Table>();
  const bool is_copied = !into_schema_.empty() && old->kind == Kind::kSequence &&
                         tables_.contains(table->sequence->owner_table.value_or(TableId()));
  if (now_.Find(id) == nullptr || is_copied) {
    if (old->kind != Kind::kStored) return Create(*old);
    return SqlError(sqlstate::kUndefinedTable,
                    absl::StrCat("the dropped table \"", old->name, "\" must be recovered too"));
  }
  if (!old->is_type()) return absl::OkStatus();
  const Type& present = now_.FindTable(id)->type;
  objects_.reused.UseExisting(present);
  if (backup::ReadsAlike(table->type, present)) return absl::OkStatus();
  return SqlError(sqlstate::kNotInPrerequisiteState,
                  absl::StrCat("type \"", old->name, "\" has changed since that time"));
}

void RecoveryPlan::CutTies(Table* table) {
  std::set<ObjectId> reachable = tables_;
  std::set<ObjectId> lost;
  for (const ForeignKey& key : table->foreign_keys) {
    const TableId id = key.referenced_table;
    const Table* const present = into_schema_.empty() ? now_.FindTable(id) : nullptr;
    if (present == nullptr) continue;
    (CanStillReference(key, *then_.FindTable(id), present) ? reachable : lost).insert(id);
  }
  for (const ObjectId id : lost) reachable.erase(id);
  if (table->partition && !tables_.contains(table->partition->parent)) {
    reachable.erase(table->partition->parent);
    omissions_.push_back(
        absl::StrCat("\"", table->name, "\" is not attached to its partitioned table"));
  }
  for (const TableId parent : table->parents) {
    if (tables_.contains(parent)) continue;
    reachable.erase(parent);
    omissions_.push_back(absl::StrCat("\"", table->name, "\" does not inherit from \"",
                                      then_.FindTable(parent)->name, "\""));
  }
  if (table->interleave_in && !tables_.contains(*table->interleave_in) && !into_schema_.empty())
    table->interleave_in.reset();
  for (Index& index : table->indexes) {
    const Table* ancestor = then_.FindTable(table->id);
    for (uint32_t depth = index.interleave_depth; depth > 0 && !into_schema_.empty(); --depth) {
      ancestor = then_.FindTable(*ancestor->interleave_in);
      if (!tables_.contains(ancestor->id)) index.interleave_depth = 0;
    }
  }
  if (table->expiry && !into_schema_.empty()) {
    table->expiry.reset();
    omissions_.push_back(
        absl::StrCat("the rows of the copy of \"", table->name, "\" do not expire"));
  }
  for (const Listing& listing : table->replication.listings) {
    if (!into_schema_.empty()) break;
    if (now_.Find(listing.publication) != nullptr) {
      reachable.insert(listing.publication);
      continue;
    }
    omissions_.push_back(absl::StrCat("\"", table->name, "\" was in the dropped publication \"",
                                      then_.Find(listing.publication)->name, "\""));
  }
  for (const std::string& key : backup::CutTies(reachable, table)) {
    omissions_.push_back(absl::StrCat("foreign key \"", key, "\" is not recovered"));
  }
}

absl::Status RecoveryPlan::CheckNamesAreFree(const Object& object) const {
  const auto collides = [&object](const Object* other) {
    return SignatureOf(*other) == SignatureOf(object);
  };
  for (ObjectName name : NamesOf(object)) {
    std::vector<NameSpace> spaces = {name.space};
    if (name.space <= NameSpace::kType)
      spaces = {NameSpace::kRelation, NameSpace::kIndex, NameSpace::kType};
    for (const NameSpace space : spaces) {
      name.space = space;
      if (std::ranges::none_of(now_.objects().FindAll(name), collides) &&
          std::ranges::none_of(named_.FindAll(name), collides))
        continue;
      return SqlError(
          {.sqlstate =
               object.is_relation() ? sqlstate::kDuplicateTable : sqlstate::kDuplicateObject,
           .message = absl::StrCat("\"", std::string(name.name), "\" already exists in schema \"",
                                   object.schema, "\""),
           .hint = "Rename it, or pass an empty schema as into_schema."});
    }
  }
  return absl::OkStatus();
}

void RecoveryPlan::NoteLostDependents(const Table& old) {
  for (const ObjectId id : old.UsedObjects()) {
    const Table* const before = then_.FindTable(id);
    const Table* const shared = now_.FindTable(id);
    if (shared == nullptr || !shared->sequence || sequences_.contains(id) ||
        shared->sequence->generation == before->sequence->generation)
      continue;
    omissions_.push_back(absl::StrCat("sequence \"", shared->name,
                                      "\" has restarted, and may repeat the values of \"", old.name,
                                      "\""));
  }
  const Table* const present = now_.FindTable(old.id);
  for (const Index& index : old.indexes) {
    if (present == nullptr || present->FindIndex(index.name) != nullptr ||
        present->FindIndex(index.id) != nullptr)
      continue;
    omissions_.push_back(absl::StrCat("index \"", index.name, "\" is not recovered"));
  }
  if (present != nullptr) return;
  for (const Object* const user : then_.objects().Listed(ObjectSet::List::UsersOf(old.id))) {
    if (objects_.created.contains(user->id) || CallingObject::HasKind(user->kind)) continue;
    omissions_.push_back(absl::StrCat("\"", user->name, "\" depended on \"", old.name,
                                      "\", and that part of the schema is not recovered"));
  }
}

// --- Tables that still exist ---

absl::Status RecoveryPlan::Keep(const Table& old, const Table& present) {
  if (!std::ranges::equal(then_.PartitionsOf(old), now_.PartitionsOf(present), {}, &Table::id,
                          &Table::id)) {
    return NotInPlace(old, "its partitions have changed");
  }
  if (!old.partitioning &&
      !std::ranges::equal(WithTablesBelow(then_, old), WithTablesBelow(now_, present), {},
                          &Table::id, &Table::id)) {
    return NotInPlace(old, "its children have changed");
  }
  // The recovery of a dropped parent must not rewind a table that has left it.
  const auto has_left = [&](TableId id) { return tables_.contains(id) && !present.IsChildOf(id); };
  if (std::ranges::any_of(old.parents, has_left))
    return NotInPlace(old, "it no longer inherits from its parent");
  if (old.partition && tables_.contains(old.partition->parent) &&
      (!present.partition || present.partition->parent != old.partition->parent))
    return NotInPlace(old, "it has been detached");
  if (old.view) return NotInPlace(old, "it is a materialized view");
  const auto table = std::make_shared<Table>(present);
  for (const Column& column : old.columns) {
    if (const std::optional<size_t> position = present.FindColumn(column.id)) {
      if (backup::ReadsAlike(column.type, present.columns[*position].type)) continue;
      return NotInPlace(old, absl::StrCat("the type of column \"", column.name, "\" has changed"));
    }
    if (column.hidden) continue;
    if (const std::vector<std::string> readers = NewReaders(old, present, &column);
        !readers.empty()) {
      return NotInPlace(old, absl::StrCat("the dropped column \"", column.name,
                                          "\" would be new to ", absl::StrJoin(readers, ", ")));
    }
    RETURN_IF_ERROR(RegainColumn(column, table.get()));
    altered_[old.id] = table;
    if (!old.acls.contains(CommentKey(column.id))) continue;
    omissions_.push_back(
        absl::StrCat("left out the privileges on the dropped column \"", column.name, "\""));
  }
  if (const std::vector<std::string> readers = NewReaders(old, present, nullptr);
      !readers.empty()) {
    omissions_.push_back(absl::StrCat("the recovered rows of \"", old.name, "\" are new to ",
                                      absl::StrJoin(readers, ", ")));
  }
  if (old.row_security.enabled && !present.row_security.enabled) {
    omissions_.push_back(absl::StrCat("the recovered rows of \"", old.name,
                                      "\" are no longer under row level security"));
  }
  return absl::OkStatus();
}

std::vector<std::string> RecoveryPlan::NewReaders(const Table& old, const Table& present,
                                                  const Column* column) const {
  if (!then_.enforces_rights()) return {};
  std::set<ObjectId> roles = {ObjectId(), OwnerOf(now_, present)};
  for (const ObjectId role : RolesNamedBy(present)) roles.insert(role);
  // The warning about rows also names the members of groups. If PUBLIC may read, it covers them.
  if (column == nullptr &&
      !Rights(now_, ObjectId()).HasOnColumn(present, nullptr, privilege::kSelect)) {
    for (const Role* const role : now_.roles()) roles.insert(role->id);
  }
  std::vector<std::string> readers;
  for (const ObjectId role : roles) {
    const Rights rights(now_, role);
    if (rights.is_superuser() || !rights.HasOnColumn(present, column, privilege::kSelect) ||
        Rights(then_, role).HasOnColumn(old, column, privilege::kSelect))
      continue;
    readers.push_back(backup::MentionRole(now_, role));
  }
  return readers;
}

// A row that was not written since the drop still holds its value under the column's id.
absl::Status RecoveryPlan::RegainColumn(const Column& column, Table* table) const {
  const auto stores_row_type = [table](const Table* user) {
    return std::ranges::any_of(
        user->columns, [table](const Column& each) { return UsesType(each.type, OidOf(*table)); });
  };
  Table alone;
  alone.columns = {column};
  const auto has_changed = [&](ObjectId id) {
    const Object* const used = now_.Find(id);
    return id != table->id && (used == nullptr || used->revision != then_.Find(id)->revision);
  };
  if (table->FindColumn(column.name) || table->partitioning || table->partition ||
      !ChildrenOf(now_, *table).empty() || column.identity != Column::Identity::kNone ||
      std::ranges::any_of(alone.UsedObjects(), has_changed) ||
      std::ranges::any_of(now_.objects().Listed<Table>(ObjectSet::List::UsersOf(table->id)),
                          stores_row_type)) {
    return NotInPlace(*table,
                      absl::StrCat("the dropped column \"", column.name, "\" no longer fits it"));
  }
  const auto place = std::ranges::lower_bound(table->columns, column.id, {}, &Column::id);
  const auto position = static_cast<size_t>(place - table->columns.begin());
  table->columns.insert(place, column)->inherited = false;  // No parent has it any longer.
  for (Index& index : table->indexes) {
    for (IndexColumn& key : index.columns) key.column += key.column >= position ? 1 : 0;
    for (size_t& included : index.include) included += included >= position ? 1 : 0;
  }
  return absl::OkStatus();
}

absl::StatusOr<CatalogChanges> RecoveryPlan::Changes(const backup::Renumbering& ids) {
  CatalogChanges changes = altered_;
  for (const auto& [id, old] : objects_.created) {
    const std::shared_ptr<Object> object = CopyObject(*old);
    ids.Apply(object.get());
    changes[object->id] = object;
  }
  const std::shared_ptr<const Catalog> draft = now_.With(Catalog::kFirstDraft, changes);
  for (const auto& [id, old] : objects_.created) {
    const std::shared_ptr<Object> object = CopyObject(*changes[ids.Map(id)]);
    RETURN_IF_ERROR(ids.ApplyToTrees(then_, *draft, object.get()));
    changes[object->id] = object;
  }
  backup::SettleRights(time_, objects_, ids, &changes, &omissions_);
  RETURN_IF_ERROR(backup::SettleResults(time_, objects_, ids, &changes, &omissions_));
  return changes;
}

}  // namespace sql::flashback
