#include "sql/services/backup/restore_plan.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/objects/publication.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/objects/subscription.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"
#include "sql/services/backup/restored_results.h"
#include "sql/services/backup/rights/acls.h"
#include "sql/services/backup/rights/merging.h"
#include "sql/services/backup/rights/narrowing.h"
#include "sql/services/backup/selection.h"

namespace sql::backup {
namespace {

// Stands for the schema that `into_schema` creates. No object has this id.
constexpr ObjectId kNewSchema(kTableIdsEnd* uint64_t{511});

bool CanStandFor(const Object& existing, const Object& object, const Renumbering& ids) {
  if (existing.kind != object.kind) return false;
  if (const auto* const routine = object.As<Routine>())
    return ids.Map(routine->result) == existing.As<Routine>()->result;
  if (const auto* const cast = object.As<UserCast>()) {
    const auto& other = *existing.As<UserCast>();
    if (cast->method != other.method || cast->context != other.context) return false;
  }
  if (const auto* const calling = object.As<CallingObject>()) {
    const Callee& other = existing.As<CallingObject>()->function;
    return ids.Map(calling->function.routine) == other.routine &&
           calling->function.built_in == other.built_in;
  }
  if (const auto* const collation = object.As<CollationDefinition>()) {
    const auto& other = *existing.As<CollationDefinition>();
    return collation->locale == other.locale && collation->deterministic == other.deterministic;
  }
  return !object.is_type() || ReadsAlike(object.As<Table>()->type, existing.As<Table>()->type);
}

// Whether `existing` has all that `user` needs of `relation`. Definitions name columns by id.
bool Serves(const Table& existing, const Table& relation, const Object& user) {
  const auto is_kept = [&](ColumnId id) {
    const std::optional<size_t> before = relation.FindColumn(id);
    const std::optional<size_t> now = existing.FindColumn(id);
    if (!before || !now) return false;
    const Column& old = relation.columns[*before];
    const Column& column = existing.columns[*now];
    return old.name == column.name && ReadsAlike(old.type, column.type);
  };
  bool serves = true;
  const auto test = [&](const Definition& definition) {
    const Dependency* const use = definition.UseOf(relation.id);
    serves &= use == nullptr || std::ranges::all_of(use->columns, is_kept);
  };
  if (const auto* const routine = user.As<Routine>()) ForEachDefinitionOfRoutine(*routine, test);
  const Table* const table = user.As<Table>();
  if (table == nullptr) return serves;
  ForEachDefinition(
      *table, [&test](DefinitionKind, const std::string&, const Definition& one) { test(one); });
  const auto stores_its_rows = [&relation](const Column& column) {
    return UsesType(column.type, OidOf(relation));
  };
  return serves && (std::ranges::none_of(table->columns, stores_its_rows) ||
                    ReadsAlike(TypeDefinedBy(relation), TypeDefinedBy(existing)));
}

absl::Status OtherDefinition(const Object& object) {
  return SqlError(
      sqlstate::kDuplicateObject,
      absl::StrCat("\"", object.schema, ".", object.name,
                   "\" has another definition than in the backup: restore into another database"));
}

bool RestrictsAccess(const Object& object) {
  const Table* const table = object.As<Table>();
  return !object.acls.empty() || (table != nullptr && table->row_security.enabled);
}

}  // namespace

RestorePlan::RestorePlan(const Catalog* backup, const Catalog* cluster,
                         const CatalogChanges* dropped, pb::RestoreRequest request)
    : backup_(backup),
      cluster_(cluster),
      request_(std::move(request)),
      time_{backup, cluster, Timeline::Scope::kCluster, dropped} {
  if (!request_.scope().database().empty())
    time_.scope = only_tables() ? Timeline::Scope::kTables : Timeline::Scope::kDatabase;
  selected_ = SelectObjects(*backup, request_.scope(), [this](const Table& relation) {
    if (FindRelation(relation) != nullptr) read_.insert(relation.id);
    return read_.contains(relation.id);
  });
  std::erase_if(read_, [this](ObjectId id) { return selected_.contains(id); });
}

absl::StatusOr<RestorePlan> RestorePlan::Make(const Catalog* backup, const Catalog* cluster,
                                              const CatalogChanges* dropped,
                                              pb::RestoreRequest request) {
  RestorePlan plan(backup, cluster, dropped, std::move(request));
  std::vector<const Object*> objects;
  for (const ObjectId id : plan.selected_) {
    if (const DatabaseDefinition* const database = backup->FindDatabase(id)) {
      RETURN_IF_ERROR(plan.AddDatabase(*database));
    } else {
      objects.push_back(backup->Find(id));
    }
  }
  // Types come before routines, whose names include them. A relation has a type too.
  for (const ObjectId id : plan.read_) RETURN_IF_ERROR(plan.ShareRelation(*backup->FindTable(id)));
  std::ranges::sort(objects, {}, [](const Object* each) {
    return std::tuple(IsOverloaded(*each), each->kind, each->id);
  });
  for (const Object* object : objects) RETURN_IF_ERROR(plan.AddObject(*object));
  const std::string& schema = plan.request_.into_schema();
  const auto is_target = [&](const Object* object) {
    return object->kind == Object::Kind::kSchema && object->name == schema;
  };
  if (!schema.empty() && schema != "public" && std::ranges::none_of(objects, is_target)) {
    const ObjectId database = backup->FindDatabase(plan.request_.scope().database())->id;
    RETURN_IF_ERROR(plan.AddObject(*NewObject({.id = kNewSchema,
                                               .schema = "",
                                               .name = schema,
                                               .kind = Object::Kind::kSchema,
                                               .database = database})));
  }
  RETURN_IF_ERROR(plan.CheckEnforcement());
  PlanRoles(plan.time_, &plan.objects_, &plan.notes_);
  return plan;
}

absl::Status RestorePlan::AddDatabase(const DatabaseDefinition& database) {
  const auto copy = std::make_shared<DatabaseDefinition>(database);
  if (!request_.into_database().empty()) copy->name = request_.into_database();
  const DatabaseDefinition* const existing = cluster_->FindDatabase(copy->name);
  if (time_.scope != Timeline::Scope::kCluster) {
    // The initial database keeps these for the whole cluster.
    std::erase_if(copy->settings, std::mem_fn(&StoredSetting::every_database));
    std::erase_if(copy->acls, [](const auto& entry) { return IsClusterAcl(entry.first); });
    copy->placements.clear();
  }
  if (existing == nullptr) {
    objects_.created[database.id] = copy;
    return absl::OkStatus();
  }
  if (existing->id == kTemplateDatabase || !HaveSameLocale(*existing, database)) {
    return SqlError(sqlstate::kDuplicateDatabase,
                    absl::StrCat("database \"", copy->name,
                                 "\" already exists, as a template or with another locale"));
  }
  objects_.reused.Add(database.id, existing->id);
  if (only_tables()) time_.tables_database = existing->id;
  AddExisting(copy, existing->id);
  return absl::OkStatus();
}

void RestorePlan::AddExisting(const std::shared_ptr<Object>& object, ObjectId database) {
  if (only_tables()) return;
  const bool is_built_in = object->kind == Object::Kind::kSchema &&
                           objects_.reused.Map(object->id).value() < kFirstTableId;
  if (!is_built_in &&
      (time_.scope == Timeline::Scope::kCluster || IsEmptyDatabase(*cluster_, database))) {
    objects_.merged[object->id] = object;
    return;
  }
  const auto* const saved = object->As<DatabaseDefinition>();
  const auto is_default = [](const StoredSetting& one) {
    return one.name != kFormerResultsSetting;
  };
  const bool has_settings = saved != nullptr && (std::ranges::any_of(saved->settings, is_default) ||
                                                 saved->connection_limit >= 0);
  if (!has_settings && !time_.enforces()) return;
  notes_.push_back(absl::StrCat("the existing ", Mention(*backup_, *object), " keeps its own ",
                                saved != nullptr ? "settings, limit, " : "",
                                "owner and privileges"));
}

std::pair<const Object*, std::string> RestorePlan::FindNamesake(const Object& object) const {
  if (!objects_.reused.Has(object.database)) return {};
  const auto here = [this](uint32_t type) { return objects_.reused.Map(type); };
  for (ObjectName name : NamesOf(object)) {
    name.database = objects_.reused.Map(name.database);
    std::vector<NameSpace> spaces = {name.space};
    if (name.space == NameSpace::kIndex) spaces.push_back(NameSpace::kRelation);
    if (name.space == NameSpace::kRelation) spaces.push_back(NameSpace::kIndex);
    for (const NameSpace space : spaces) {
      name.space = space;
      for (const Object* other : cluster_->objects().FindAll(name)) {
        if (std::ranges::equal(SignatureOf(object), SignatureOf(*other), {}, here))
          return {other, std::string(name.name)};
      }
    }
  }
  return {};
}

// A publication is known only by its id, so a table returns to it only in the same cluster.
std::vector<Listing> RestorePlan::PresentListings(const Table& table) const {
  std::vector<Listing> present;
  if (time_.dropped == nullptr || !request_.into_schema().empty()) return present;
  for (const Listing& listing : table.replication.listings) {
    const Object* const publication = cluster_->Find(listing.publication);
    if (publication != nullptr && !selected_.contains(listing.publication) &&
        publication->database == time_.tables_database)
      present.push_back(listing);
  }
  return present;
}

absl::Status RestorePlan::AddObject(const Object& original) {
  const std::shared_ptr<Object> object = CopyObject(original);
  Table* const table = object->As<Table>();
  if (table != nullptr) {
    const std::vector<Listing> listings = PresentListings(*table);
    for (std::string& key : CutTies(selected_, table)) dropped_keys_.push_back(std::move(key));
    std::ranges::copy(listings, std::back_inserter(table->replication.listings));
    if (IsPublishable(*table)) table->replication.NoteTruncation();
    // A copy is made to rescue rows, and these may have expired.
    if (!request_.into_schema().empty()) table->expiry.reset();
  }
  auto* const extension = object->As<ExtensionDefinition>();
  // Tables bring only built-in extensions along, and not the objects that were added to those.
  if (extension != nullptr && only_tables()) extension->members.clear();
  if (auto* const subscription = object->As<Subscription>()) {
    // The slot has moved on since the backup, and the original may still use it.
    subscription->enabled = false;
    subscription->slot.clear();
    notes_.push_back(absl::StrCat("subscription \"", subscription->name,
                                  "\" is disabled, and has no slot, tables or position"));
  }
  const bool only_used =
      table == nullptr || table->is_type() || (table->sequence && !table->sequence->owner_table);
  if (!only_used && !request_.into_schema().empty()) object->schema = request_.into_schema();
  auto [existing, name] = FindNamesake(*object);
  // The backup may have replaced the initial schema public, while that is in use here.
  if (existing == nullptr && object->kind == Object::Kind::kSchema &&
      objects_.reused.Has(object->database)) {
    const ObjectId database = objects_.reused.Map(object->database);
    if (only_tables() || !IsEmptyDatabase(*cluster_, database))
      existing = Catalog(*cluster_, {.database = database}).FindSchema(object->name);
  }
  if (existing == nullptr) {
    objects_.created[object->id] = object;
    return absl::OkStatus();
  }
  if (object->kind == Object::Kind::kSchema) {
    objects_.reused.Add(object->id, existing->id);
    AddExisting(object, objects_.reused.Map(object->database));
    return absl::OkStatus();
  }
  if ((extension != nullptr && extension->members.empty()) || (only_tables() && only_used))
    return Reuse(*object, *existing);
  return SqlError(object->is_relation() ? sqlstate::kDuplicateTable : sqlstate::kDuplicateObject,
                  absl::StrCat("\"", object->schema, ".", name, "\" already exists in database \"",
                               cluster_->Find(existing->database)->name,
                               "\": restore into another database or schema"));
}

const Object* RestorePlan::FindRelation(const Table& relation) const {
  const std::string& into = request_.into_database();
  const Object* const database =
      cluster_->FindDatabase(into.empty() ? request_.scope().database() : into);
  if (database == nullptr) return nullptr;
  // In the cluster that took the backup, the relation may have another name by now.
  const Object* const same = time_.dropped != nullptr ? cluster_->FindTable(relation.id) : nullptr;
  if (same != nullptr && same->database == database->id && request_.into_schema().empty())
    return same;
  const std::string& schema =
      request_.into_schema().empty() ? relation.schema : request_.into_schema();
  return cluster_->objects().Find({NameSpace::kRelation, database->id, schema, relation.name});
}

absl::Status RestorePlan::ShareRelation(const Table& relation) {
  const Table& existing = *FindRelation(relation)->As<Table>();
  if (existing.kind != relation.kind) return OtherDefinition(relation);
  for (const Object* user : backup_->objects().Listed(ObjectSet::List::UsersOf(relation.id))) {
    if (selected_.contains(user->id) && !Serves(existing, relation, *user))
      return OtherDefinition(relation);
  }
  objects_.reused.Add(relation.id, existing.id);
  objects_.reused.Add(ObjectId(OidOfArrayType(relation)), ObjectId(OidOfArrayType(existing)));
  reused_types_.push_back(TypeDefinedBy(existing));
  return absl::OkStatus();
}

absl::Status RestorePlan::Reuse(const Object& object, const Object& existing) {
  if (!CanStandFor(existing, object, objects_.reused)) return OtherDefinition(object);
  objects_.reused.Add(object.id, existing.id);
  if (object.kind == Object::Kind::kRoutine && time_.enforces() &&
      OwnerNameOf(*backup_, object) != OwnerNameOf(*cluster_, existing)) {
    notes_.push_back(absl::StrCat("the shared ", Mention(*cluster_, existing), " now belongs to ",
                                  MentionRole(*cluster_, OwnerOf(*cluster_, existing))));
  }
  if (!object.is_type()) return absl::OkStatus();
  objects_.reused.Add(ObjectId(OidOfArrayType(*object.As<Table>())),
                      ObjectId(OidOfArrayType(*existing.As<Table>())));
  reused_types_.push_back(existing.As<Table>()->type);
  return absl::OkStatus();
}

absl::Status RestorePlan::CheckEnforcement() {
  if (backup_->enforces_rights() == cluster_->enforces_rights()) return absl::OkStatus();
  if (cluster_->enforces_rights()) {
    notes_.emplace_back(
        "rights were not enforced at that time, so the objects have the initial privileges");
    return absl::OkStatus();
  }
  if (time_.enforces()) {
    notes_.emplace_back("this cluster enforces rights from now on");
    return absl::OkStatus();
  }
  for (const CatalogChanges* objects : {&objects_.created, &objects_.merged}) {
    for (const auto& [id, object] : *objects) {
      if (!RestrictsAccess(*object)) continue;
      return SqlError(
          sqlstate::kNotInPrerequisiteState,
          absl::StrCat(
              "\"", object->name,
              "\" has privileges, but this cluster does not enforce rights: run a GRANT first"));
    }
  }
  notes_.emplace_back("this cluster does not enforce rights, so every role may use the objects");
  return absl::OkStatus();
}

absl::StatusOr<CatalogChanges> RestorePlan::Changes(Renumbering ids, Notes* notes) const {
  const auto changed = [](const std::string& name) {
    return SqlError(sqlstate::kObjectInUse,
                    absl::StrCat("\"", name, "\" was created or dropped during the restore"));
  };
  const pb::Ids reused = objects_.reused.Encode();
  for (int i = 0; i < reused.from_size(); ++i) {
    const Object* const existing = cluster_->Find(ObjectId(reused.to(i)));
    const ObjectId old(reused.from(i));
    if (existing != nullptr && ids.Has(old) && ids.Map(old) != existing->id)
      return changed(existing->name);
  }
  for (const Type& type : reused_types_) ids.UseExisting(type);
  CatalogChanges changes;
  for (const CatalogChanges* objects : {&objects_.created, &objects_.merged}) {
    for (const auto& [id, original] : *objects) {
      const std::shared_ptr<Object> object = CopyObject(*original);
      ids.ApplyToBound(object.get());
      ids.Apply(object.get());
      if (!ids.Has(id) || (objects == &objects_.created && cluster_->Find(object->id) != nullptr))
        return changed(object->name);
      changes[object->id] = object;
    }
  }
  const std::shared_ptr<const Catalog> draft = cluster_->With(Catalog::kFirstDraft, changes);
  for (const auto& [id, original] : objects_.created) {
    const std::shared_ptr<Object> object = CopyObject(*changes[ids.Map(id)]);
    const Catalog to(*draft, {.database = object->database});
    if (!object->schema.empty() && !to.HasSchema(object->schema))
      return SqlError(sqlstate::kInvalidSchema,
                      absl::StrCat("schema \"", object->schema, "\" does not exist"));
    for (const ObjectName& name : NamesOf(*object)) {
      if (IsOverloaded(*object) || draft->objects().Find(name)->id == object->id) continue;
      return SqlError(
          sqlstate::kDuplicateTable,
          absl::StrCat("two restored objects would be named \"", std::string(name.name), "\""));
    }
    RETURN_IF_ERROR(
        ids.ApplyToTrees(Catalog(*backup_, {.database = original->database}), to, object.get()));
    changes[object->id] = object;
  }
  Notes all = notes_;
  SettleRights(time_, objects_, ids, &changes, &all);
  RETURN_IF_ERROR(SettleResults(time_, objects_, ids, &changes, &all));
  if (notes != nullptr) *notes = std::move(all);
  return changes;
}

}  // namespace sql::backup
