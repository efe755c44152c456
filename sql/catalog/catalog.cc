#include "sql/catalog/catalog.h"

#include <algorithm>
#include <tuple>

#include "absl/container/flat_hash_map.h"
#include "runtime/check.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/system_views.h"

namespace sql {
namespace {

const Table* FindById(const std::vector<std::shared_ptr<const Table>>& tables, TableId id) {
  const auto found = std::lower_bound(
      tables.begin(), tables.end(), id,
      [](const std::shared_ptr<const Table>& table, TableId wanted) { return table->id < wanted; });
  return found == tables.end() || (*found)->id != id ? nullptr : found->get();
}

// The databases and schemas that exist without a record, sorted by id. A database gets a record
// when it is first altered.
const Catalog::Objects& BuiltIns() {
  static const Catalog::Objects* const kBuiltIns = [] {
    auto objects = std::make_unique<Catalog::Objects>();
    const auto add = [&objects](TableId id, std::string name, Table::Kind kind) {
      Table object{.id = id, .schema = "", .name = std::move(name), .kind = kind, .columns = {}};
      if (kind == Table::Kind::kDatabase) object.database = id;
      objects->push_back(std::make_shared<const Table>(std::move(object)));
    };
    add(kTemplateDatabase, "template1", Table::Kind::kDatabase);
    add(kPostgresDatabase, "postgres", Table::Kind::kDatabase);
    add(kInitialDatabase, "isochron", Table::Kind::kDatabase);
    for (const SchemaOid& schema : Schemas()) {
      add(TableId(schema.oid), std::string(schema.name), Table::Kind::kSchema);
    }
    return objects.release();
  }();
  return *kBuiltIns;
}

template <typename List>
const List& ListOf(const std::map<TableId, List>& lists, TableId id) {
  static const List kEmpty;
  const auto found = lists.find(id);
  return found == lists.end() ? kEmpty : found->second;
}

}  // namespace

enum class Catalog::Space : uint8_t { kRelation, kIndex, kType, kSchema, kExtension };

// The objects and their lookup tables, which all scopes share.
struct Catalog::Contents {
  explicit Contents(Objects all) : objects(std::move(all)) {
    by_name.reserve(4 * objects.size());
    for (const auto& object : objects) {
      CHECK(FindById(objects, object->id) == object.get())
          << "objects are ascending by id, not so " << object->id;
      Add(object);
    }
  }

  void Add(const std::shared_ptr<const Table>& object) {
    const auto enter = [&](Space space, std::string_view schema, std::string_view name) {
      by_name.emplace(Name(object->database, space, name, schema), object.get());
    };
    if (object->kind == Table::Kind::kDatabase) return;
    if (object->kind == Table::Kind::kSchema) return enter(Space::kSchema, "", object->name);
    by_database[object->database].push_back(object);
    if (object->kind == Table::Kind::kExtension) return enter(Space::kExtension, "", object->name);
    if (object->kind == Table::Kind::kStored) tables.push_back(object);
    if (object->is_relation()) enter(Space::kRelation, object->schema, object->name);
    if (!object->sequence) {
      enter(Space::kType, object->schema, object->name);
    } else if (object->sequence->owner_table) {
      owned_sequences[*object->sequence->owner_table].push_back(object.get());
    }
    for (const Index& index : object->indexes) enter(Space::kIndex, object->schema, index.name);
    for (const ForeignKey& key : object->foreign_keys) {
      references[key.referenced_table].push_back({object.get(), &key});
    }
  }

  // The database, the name space, the name and the schema. The strings belong to `objects`.
  using Name = std::tuple<TableId, Space, std::string_view, std::string_view>;

  const Objects objects;
  Objects tables;
  absl::flat_hash_map<Name, const Table*> by_name;
  std::map<TableId, Objects> by_database;
  std::map<TableId, std::vector<Reference>> references;
  std::map<TableId, std::vector<const Table*>> owned_sequences;
};

Catalog::Catalog(uint64_t version, Objects objects, NameScope scope)
    : version_(version),
      contents_(std::make_shared<const Contents>(std::move(objects))),
      scope_(std::move(scope)) {
  ResolvePath();
}

Catalog::Catalog(const Catalog& other, NameScope scope)
    : version_(other.version_), contents_(other.contents_), scope_(std::move(scope)) {
  ResolvePath();
}

void Catalog::ResolvePath() {
  const auto append_unless_listed = [this](std::string_view name, std::vector<std::string>* path) {
    const Table* const schema = FindSchema(name);
    if (schema != nullptr && std::ranges::count(search_path_, schema->name) == 0) {
      path->push_back(schema->name);
    }
  };
  for (const std::string& name : scope_.search_path) append_unless_listed(name, &search_path_);
  append_unless_listed("pg_temp", &lookup_path_);
  append_unless_listed("pg_catalog", &lookup_path_);
  lookup_path_.insert(lookup_path_.end(), search_path_.begin(), search_path_.end());
}

// --- The whole cluster ---

const Catalog::Objects& Catalog::objects() const { return contents_->objects; }
const Catalog::Objects& Catalog::tables() const { return contents_->tables; }
const Catalog::Objects& Catalog::system_views() const { return SystemViewTables(); }

std::vector<const Table*> Catalog::databases() const {
  std::vector<const Table*> found = {FindTable(kPostgresDatabase), FindTable(kInitialDatabase)};
  for (const auto& object : objects()) {
    if (object->kind == Table::Kind::kDatabase && object->id > kInitialDatabase) {
      found.push_back(object.get());
    }
  }
  return found;
}

const Table* Catalog::FindTable(TableId id) const {
  if (const Table* const stored = FindById(objects(), id)) return stored;
  if (const Table* const view = FindById(system_views(), id)) return view;
  return FindById(BuiltIns(), id);
}

const Table* Catalog::FindDatabase(std::string_view name) const {
  for (const Table* database : databases()) {
    if (database->name == name) return database;
  }
  return nullptr;
}

const std::vector<Catalog::Reference>& Catalog::ReferencesTo(TableId table) const {
  return ListOf(contents_->references, table);
}

const Table* Catalog::FindOwnedSequence(TableId table, ColumnId column) const {
  for (const Table* owned : ListOf(contents_->owned_sequences, table)) {
    if (owned->sequence->owner_column == column) return owned;
  }
  return nullptr;
}

// --- The scope's database ---

const std::shared_ptr<const Catalog>& Catalog::WithScope(const NameScope& scope) const {
  std::shared_ptr<const Catalog>& cached = by_scope_[scope];
  if (cached == nullptr) cached = std::make_shared<const Catalog>(*this, scope);
  return cached;
}

const Catalog::Objects& Catalog::database_objects() const {
  return ListOf(contents_->by_database, scope_.database);
}

std::vector<const Table*> Catalog::schemas() const {
  std::vector<const Table*> found;
  for (const Objects* list : {&BuiltIns(), &objects()}) {
    for (const auto& object : *list) {
      if (object->kind == Table::Kind::kSchema && FindSchema(object->name) == object.get()) {
        found.push_back(object.get());
      }
    }
  }
  return found;
}

const Table* Catalog::Find(Space space, std::string_view schema, std::string_view name) const {
  const auto found = contents_->by_name.find(Contents::Name(scope_.database, space, name, schema));
  if (found != contents_->by_name.end()) return found->second;
  return space == Space::kRelation ? FindSystemView(schema, name) : nullptr;
}

const Table* Catalog::Search(Space space, std::string_view schema, std::string_view name) const {
  if (schema == "pg_temp") return Find(space, scope_.temporary_schema, name);
  if (!schema.empty()) return Find(space, schema, name);
  for (const std::string& listed : lookup_path_) {
    if (const Table* const object = Find(space, listed, name)) return object;
  }
  return nullptr;
}

const Table* Catalog::FindTable(std::string_view schema, std::string_view name) const {
  return Search(Space::kRelation, schema, name);
}

const Table* Catalog::FindIndexOwner(std::string_view schema, std::string_view index) const {
  return Search(Space::kIndex, schema, index);
}

const Table* Catalog::FindType(std::string_view schema, std::string_view name) const {
  return Search(Space::kType, schema, name);
}

const Table* Catalog::FindSchema(std::string_view name) const {
  if (name == "pg_temp") name = scope_.temporary_schema;
  if (const Table* const stored = Find(Space::kSchema, "", name)) return stored;
  if (name == "public") {
    const Table* const database = FindTable(scope_.database);
    if (database == nullptr || !database->initial_schema) return nullptr;
  }
  return FindById(BuiltIns(), TableId(OidOfSchema({name.data(), name.size()})));
}

const Table* Catalog::FindExtension(std::string_view name) const {
  return Find(Space::kExtension, "", name);
}

}  // namespace sql
