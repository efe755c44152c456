#include "sql/engine/catalog/catalog.h"

#include <algorithm>

#include "sql/engine/catalog/builtins/builtins.h"
#include "sql/engine/catalog/builtins/newer_names.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/rights.h"

namespace sql {
namespace {

// The objects that exist without a record. A database gets a record when it is first altered.
const ObjectSet& BuiltIns() {
  static const ObjectSet* const kBuiltIns = [] {
    CatalogChanges objects;
    const auto add = [&objects](ObjectId id, std::string name, Object::Kind kind) {
      Object head{.id = id, .schema = "", .name = std::move(name), .kind = kind};
      if (kind == Object::Kind::kDatabase) head.database = id;
      objects[id] = NewObject(std::move(head));
    };
    add(kTemplateDatabase, "template1", Object::Kind::kDatabase);
    add(kPostgresDatabase, "postgres", Object::Kind::kDatabase);
    add(kInitialDatabase, "isochron", Object::Kind::kDatabase);
    for (const SchemaOid& schema : Schemas()) {
      add(ObjectId(schema.oid), std::string(schema.name), Object::Kind::kSchema);
    }
    return new ObjectSet(ObjectSet().With(objects));
  }();
  return *kBuiltIns;
}

}  // namespace

Catalog::Catalog(uint64_t version, ObjectSet objects, NameScope scope,
                 std::shared_ptr<const SnapshotRights> snapshot_rights)
    : version_(version),
      objects_(std::move(objects)),
      scope_(std::move(scope)),
      snapshot_rights_(std::move(snapshot_rights)) {
  ResolvePath();
}

Catalog::Catalog(const Catalog& other, NameScope scope)
    : version_(other.version_),
      objects_(other.objects_),
      scope_(std::move(scope)),
      snapshot_rights_(other.snapshot_rights_),
      uses_(other.uses_) {
  if (scope_ == other.scope_) {
    search_path_ = other.search_path_;
    lookup_path_ = other.lookup_path_;
  } else {
    ResolvePath();
  }
}

std::shared_ptr<const Catalog> Catalog::With(uint64_t version,
                                             const CatalogChanges& changes) const {
  return std::make_shared<const Catalog>(version, objects_.With(changes), scope_, snapshot_rights_);
}

std::shared_ptr<const Catalog> Catalog::Recording(std::shared_ptr<const Catalog> original,
                                                  std::shared_ptr<CatalogUses> uses) {
  auto recording = std::make_shared<Catalog>(*original, original->scope_);
  recording->uses_ = std::move(uses);
  recording->original_ = std::move(original);
  return recording;
}

void Catalog::ResolvePath() {
  const Rights rights(*this);
  const auto append_unless_listed = [&](std::string_view name, std::vector<std::string>* path) {
    const Object* const schema = FindSchema(name);
    if (schema != nullptr && std::ranges::count(search_path_, schema->name) == 0 &&
        (name == "pg_catalog" || rights.Require(*schema, privilege::kUsage).ok())) {
      path->push_back(schema->name);
    }
  };
  for (const std::string& name : scope_.search_path) append_unless_listed(name, &search_path_);
  append_unless_listed("pg_temp", &lookup_path_);
  append_unless_listed("pg_catalog", &lookup_path_);
  lookup_path_.insert(lookup_path_.end(), search_path_.begin(), search_path_.end());
}

// --- The whole cluster ---

void Catalog::NoteUseOfAll() const {
  if (uses_ != nullptr) uses_->NoteList();
}

StandbyPhase Catalog::standby_phase() const {
  const auto* const initial = ObjectAs<DatabaseDefinition>(objects_.Find(kInitialDatabase).get());
  return initial != nullptr ? initial->standby : StandbyPhase::kNone;
}

const ObjectSet& Catalog::objects() const {
  NoteUseOfAll();
  return objects_;
}

std::vector<const Table*> Catalog::tables() const {
  return objects().Listed<Table>(ObjectSet::List::OfKind(Object::Kind::kStored));
}

const std::vector<std::shared_ptr<const Table>>& Catalog::system_views() const {
  return builtins().views;
}

std::vector<const DatabaseDefinition*> Catalog::databases() const {
  std::vector found = {FindDatabase(kPostgresDatabase), FindDatabase(kInitialDatabase)};
  for (const DatabaseDefinition* database :
       objects().Listed<DatabaseDefinition>(ObjectSet::List::OfKind(Object::Kind::kDatabase))) {
    if (database->id > kInitialDatabase) found.push_back(database);
  }
  return found;
}

const std::shared_ptr<const Object>& Catalog::Share(ObjectId id) const {
  if (uses_ != nullptr) uses_->NoteId(id);
  return objects_.Find(id);
}

const Object* Catalog::Find(const ObjectName& name) const {
  const Object* const found = objects_.Find(name);
  if (uses_ != nullptr) found != nullptr ? uses_->NoteId(found->id) : uses_->NoteMissing(name);
  return found;
}

const Object* Catalog::Find(ObjectId id) const {
  const Object* const stored = Share(id).get();
  if (stored != nullptr) return stored;
  const auto& views = system_views();
  const auto view =
      std::ranges::lower_bound(views, id, {}, [](const auto& each) { return each->id; });
  return view != views.end() && (*view)->id == id ? view->get() : BuiltIns().Find(id).get();
}

const Routine* Catalog::FindRoutine(ObjectId id) const { return ObjectAs<Routine>(Find(id)); }

const DatabaseDefinition* Catalog::FindDatabase(ObjectId id) const {
  return ObjectAs<DatabaseDefinition>(Find(id));
}

const DatabaseDefinition* Catalog::FindDatabase(std::string_view name) const {
  const ObjectName wanted{NameSpace::kDatabase, ObjectId(), "", name};
  const Object* found = Find(wanted);
  if (found == nullptr && name != "template1") found = BuiltIns().Find(wanted);
  return ObjectAs<DatabaseDefinition>(found);
}

std::vector<const Role*> Catalog::roles() const {
  std::vector found = objects().Listed<Role>(ObjectSet::List::OfKind(Object::Kind::kRole));
  std::erase_if(found, [](const Role* role) { return role->id == kBuiltInOwner; });
  return found;
}

const Role* Catalog::FindRole(std::string_view name) const {
  return name.empty() ? nullptr : ObjectAs<Role>(Find({NameSpace::kRole, ObjectId(), "", name}));
}

const Role* Catalog::FindRole(const RoleReference& role) const {
  return role.name.empty() ? ObjectAs<Role>(Find(role.id)) : FindRole(role.name);
}

RoleReference Catalog::ReferenceTo(const Role& role) const {
  return holds_roles() ? RoleReference{.id = role.id} : RoleReference{.name = role.name};
}

std::vector<Catalog::Reference> Catalog::ReferencesTo(TableId table) const {
  if (uses_ != nullptr) uses_->NoteId(table);
  std::vector<Reference> references;
  for (const Table* user : objects_.Listed<Table>(ObjectSet::List::UsersOf(table))) {
    for (const ForeignKey& key : user->foreign_keys) {
      if (key.referenced_table != table) continue;
      if (uses_ != nullptr && key.parent.empty()) uses_->NoteId(user->id);
      references.push_back({user, &key});
    }
  }
  return references;
}

std::vector<Catalog::Reference> Catalog::ReferencesToRowsOf(const Table& table) const {
  std::vector<Reference> references;
  for (const Table* level = &table; level != nullptr; level = ParentOf(*level)) {
    for (const Reference& reference : ReferencesTo(level->id)) {
      if (reference.key->parent.empty()) references.push_back(reference);
    }
  }
  return references;
}

std::vector<const Table*> Catalog::PartitionsOf(const Table& table) const {
  if (!table.partitioning) return {};
  if (uses_ != nullptr) uses_->NoteId(table.id);
  std::vector<const Table*> users = objects_.Listed<Table>(ObjectSet::List::UsersOf(table.id));
  std::erase_if(users, [&table](const Table* user) {
    return !user->partition || user->partition->parent != table.id;
  });
  return users;
}

std::vector<const Table*> Catalog::TreeOf(const Table& table) const {
  std::vector<const Table*> tree = {&table};
  for (size_t next = 0; next < tree.size(); ++next) {
    for (const Table* partition : PartitionsOf(*tree[next])) tree.push_back(partition);
  }
  return tree;
}

const Table* Catalog::FindOwnedSequence(TableId table, ColumnId column) const {
  return ObjectAs<Table>(objects().FindIn(ObjectSet::List::UsersOf(table), [&](const Object& user) {
    if (user.kind != Object::Kind::kSequence) return false;
    const std::optional<SequenceDefinition>& sequence = user.As<Table>()->sequence;
    return sequence && sequence->owner_table == table && sequence->owner_column == column;
  }));
}

// --- The scope's database ---

const std::shared_ptr<const Catalog>& Catalog::WithScope(const NameScope& scope) const {
  std::shared_ptr<const Catalog>& cached = by_scope_[scope];
  if (cached == nullptr) cached = std::make_shared<const Catalog>(*this, scope);
  return cached;
}

std::vector<const Table*> Catalog::database_objects() const {
  return objects().Listed<Table>(ObjectSet::List::TablesOf(scope_.database));
}

std::vector<const Object*> Catalog::ObjectsIn(std::string_view schema) const {
  std::vector<const Object*> found =
      objects().Listed(ObjectSet::List::Near(scope_.database, schema));
  std::erase_if(found, [&](const Object* object) {
    return object->database != scope_.database || object->schema != schema;
  });
  return found;
}

std::vector<const ExtensionDefinition*> Catalog::extensions() const {
  return OfKind<ExtensionDefinition>(Object::Kind::kExtension);
}

std::vector<const Routine*> Catalog::routines() const {
  return OfKind<Routine>(Object::Kind::kRoutine);
}

std::vector<const SchemaDefinition*> Catalog::schemas() const {
  std::vector<const SchemaDefinition*> found;
  for (const ObjectSet* set : {&BuiltIns(), &objects()}) {
    for (const SchemaDefinition* schema :
         set->Listed<SchemaDefinition>(ObjectSet::List::OfKind(Object::Kind::kSchema))) {
      if (FindSchema(schema->name) == schema) found.push_back(schema);
    }
  }
  return found;
}

const Object* Catalog::Find(NameSpace space, std::string_view schema, std::string_view name) const {
  if (const Object* const found = Find({space, scope_.database, schema, name})) {
    return found;
  }
  return space == NameSpace::kRelation ? builtins().FindView(schema, name) : nullptr;
}

const Table* Catalog::Search(NameSpace space, std::string_view schema,
                             std::string_view name) const {
  if (schema == "pg_temp") return ObjectAs<Table>(Find(space, scope_.temporary_schema, name));
  if (!schema.empty()) return ObjectAs<Table>(Find(space, schema, name));
  const Object* newer = nullptr;
  for (const std::string& listed : lookup_path_) {
    const Object* const object = Find(space, listed, name);
    if (object == nullptr) continue;
    if (object->kind == Object::Kind::kSystemView && builtins().newer_views.contains(object->id)) {
      newer = object;
    } else if ((newer == nullptr && !HasNameOfAbsentRelation(*object)) ||
               MayHideNewerName(*this, *object)) {
      return object->As<Table>();
    }
  }
  return ObjectAs<Table>(newer);
}

const Table* Catalog::FindTable(std::string_view schema, std::string_view name) const {
  return Search(NameSpace::kRelation, schema, name);
}

const Table* Catalog::FindIndexOwner(std::string_view schema, std::string_view index) const {
  return Search(NameSpace::kIndex, schema, index);
}

const Table* Catalog::FindType(std::string_view schema, std::string_view name) const {
  return Search(NameSpace::kType, schema, name);
}

std::vector<const Object*> Catalog::FindAll(NameSpace space, std::string_view schema,
                                            std::string_view name) const {
  if (schema == "pg_temp") schema = scope_.temporary_schema;
  const ObjectName wanted{space, scope_.database, schema, name};
  std::vector<const Object*> found = objects_.FindAll(wanted);
  if (uses_ == nullptr) return found;
  for (const Object* const object : found) uses_->NoteId(object->id);
  uses_->NoteMissing(wanted, found.size());
  return found;
}

std::vector<const Routine*> Catalog::FindRoutines(std::string_view schema,
                                                  std::string_view name) const {
  std::vector<const Routine*> routines;
  for (const Object* const found : FindAll(NameSpace::kRoutine, schema, name))
    routines.push_back(found->As<Routine>());
  return routines;
}

const SchemaDefinition* Catalog::FindSchema(std::string_view name) const {
  if (name == "pg_temp") name = scope_.temporary_schema;
  if (const Object* const stored = Find(NameSpace::kSchema, "", name)) {
    return stored->As<SchemaDefinition>();
  }
  if (name == "public") {
    const DatabaseDefinition* const database = FindDatabase(scope_.database);
    if (database == nullptr || !database->initial_schema) return nullptr;
  }
  return ObjectAs<SchemaDefinition>(
      BuiltIns().Find({NameSpace::kSchema, kInitialDatabase, "", name}));
}

const CollationDefinition* Catalog::FindCollation(std::string_view schema,
                                                  std::string_view name) const {
  if (!schema.empty())
    return ObjectAs<CollationDefinition>(Find(NameSpace::kCollation, schema, name));
  for (const std::string& each : lookup_path_) {
    if (const CollationDefinition* const found = FindCollation(each, name)) return found;
  }
  return nullptr;
}

CollationPtr Catalog::default_collation() const {
  const auto* const database = ObjectAs<DatabaseDefinition>(objects_.Find(scope_.database).get());
  return database != nullptr ? database->collation() : CollationPtr();
}

std::vector<const CollationDefinition*> Catalog::collations() const {
  return OfKind<CollationDefinition>(Object::Kind::kCollation);
}

const ExtensionDefinition* Catalog::FindExtension(std::string_view name) const {
  return ObjectAs<ExtensionDefinition>(Find(NameSpace::kExtension, "", name));
}

}  // namespace sql
