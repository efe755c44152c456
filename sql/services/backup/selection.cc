#include "sql/services/backup/selection.h"

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/objects/range_parts.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/define/dependencies.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/types/error.h"

namespace sql::backup {
namespace {

std::vector<ObjectId> BroughtBy(const Catalog& catalog, const Object& object) {
  if (object.As<Table>() == nullptr) return DependenciesOf(catalog, object);
  Table alone = *object.As<Table>();
  CutTies({}, &alone);
  std::vector<ObjectId> ids = DependenciesOf(catalog, alone);
  for (const ObjectId part : RequiredPartsOf(catalog, object)) ids.push_back(part);
  for (const Table* user : catalog.objects().Listed<Table>(ObjectSet::List::UsersOf(object.id))) {
    if ((user->partition && user->partition->parent == object.id) || user->IsChildOf(object.id) ||
        (user->sequence && user->sequence->owner_table == object.id)) {
      ids.push_back(user->id);
    }
  }
  return ids;
}

// Whether `brought` is a table or a view that does not store a part of `user`.
bool IsOnlyRead(const Object* brought, const Object& user) {
  const Table* const table = ObjectAs<Table>(brought);
  if (table == nullptr || table->is_type() || table->sequence) return false;
  if (table->partition && table->partition->parent == user.id) return false;
  if (table->IsChildOf(user.id)) return false;
  return user.As<Table>() == nullptr || user.As<Table>()->interleave_in != table->id;
}

}  // namespace

std::string DescribeScope(const pb::Scope& scope) {
  if (scope.database().empty()) return "cluster";
  if (scope.tables().empty()) return "database " + scope.database();
  return absl::StrCat("tables ", absl::StrJoin(scope.tables(), ", "), " of database ",
                      scope.database());
}

std::set<ObjectId> SpansOf(const Catalog& catalog, const Object& object) {
  if (object.kind == Object::Kind::kDatabase) return {object.id};  // It has the large objects.
  const Table* table = object.As<Table>();
  if (table != nullptr && table->sequence) return {table->sequence->home.value_or(table->id)};
  while (table != nullptr && table->interleave_in) table = catalog.FindTable(*table->interleave_in);
  if (table == nullptr || table->kind != Object::Kind::kStored) return {};
  return {object.id, table->id};
}

const Table* FindScopeTable(const Catalog& catalog, ObjectId database, const std::string& name) {
  const absl::StatusOr<std::vector<std::string>> parts = SplitIdentifiers(name);
  if (!parts.ok() || parts->empty() || parts->size() > 2) return nullptr;
  const std::string schema = parts->size() == 2 ? parts->front() : "public";
  const Object* const found =
      catalog.objects().Find({NameSpace::kRelation, database, schema, parts->back()});
  return found == nullptr || found->temporary() ? nullptr : found->As<Table>();
}

absl::Status CheckScope(const Catalog& catalog, const pb::Scope& scope) {
  if (scope.database().empty()) return absl::OkStatus();
  const Object* const database = catalog.FindDatabase(scope.database());
  if (database == nullptr || database->id == kTemplateDatabase) {
    return SqlError(sqlstate::kInvalidDatabase,
                    absl::StrCat("database \"", scope.database(), "\" does not exist"));
  }
  for (const std::string& name : scope.tables()) {
    if (FindScopeTable(catalog, database->id, name) != nullptr) continue;
    return SqlError(sqlstate::kUndefinedTable,
                    absl::StrCat("relation \"", name, "\" of database \"", database->name,
                                 "\" does not exist"));
  }
  return absl::OkStatus();
}

std::set<ObjectId> SelectObjects(const Catalog& catalog, const pb::Scope& scope,
                                 const std::function<bool(const Table&)>& is_shared) {
  const bool all = scope.database().empty();
  const Object* const database =
      all ? catalog.Find(kInitialDatabase) : catalog.FindDatabase(scope.database());
  if (database == nullptr) return {};
  std::set<ObjectId> selected = {database->id};
  if (all) selected.insert(kPostgresDatabase);
  const auto add = [&selected](const Object* object) {
    return object != nullptr && object->kind != Object::Kind::kRole && !object->temporary() &&
           selected.insert(object->id).second;
  };
  if (scope.tables().empty()) {
    for (const Object* object : catalog.objects().Listed()) {
      if (all || object->database == database->id) add(object);
    }
  }
  std::vector<const Object*> pending;
  for (const std::string& name : scope.tables())
    pending.push_back(FindScopeTable(catalog, database->id, name));
  while (!pending.empty()) {
    const Object* const object = pending.back();
    pending.pop_back();
    if (!add(object)) continue;
    for (const ObjectId id : BroughtBy(catalog, *object)) {
      const Object* const brought = catalog.Share(id).get();
      if (!is_shared || !IsOnlyRead(brought, *object) || !is_shared(*brought->As<Table>()))
        pending.push_back(brought);
    }
  }
  return selected;
}

std::vector<std::string> CutTies(const std::set<ObjectId>& selected, Table* table) {
  std::vector<std::string> dropped;
  std::erase_if(table->foreign_keys, [&](const ForeignKey& key) {
    if (selected.contains(key.referenced_table)) return false;
    dropped.push_back(key.name);
    return true;
  });
  std::erase_if(table->replication.listings,
                [&](const Listing& listing) { return !selected.contains(listing.publication); });
  if (table->partition && !selected.contains(table->partition->parent)) {
    table->partition.reset();
    for (Index& index : table->indexes) index.parent.clear();
    for (ForeignKey& key : table->foreign_keys) key.parent.clear();
    for (Trigger& trigger : table->triggers) trigger.inherited = false;
  }
  if (std::erase_if(table->parents, [&](TableId id) { return !selected.contains(id); }) > 0) {
    for (Column& column : table->columns) column.inherited = false;
    for (Check& check : table->checks) check.inherited = false;
  }
  std::optional<SequenceDefinition>& sequence = table->sequence;
  if (sequence && sequence->owner_table && !selected.contains(*sequence->owner_table)) {
    sequence->owner_table.reset();
    sequence->owner_column = {};
    sequence->identity = false;
  }
  DropOrphanedComments(table);
  return dropped;
}

}  // namespace sql::backup
