#include "sql/define/editor.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/status_macros.h"

namespace sql::define {

void Editor::Publish() {
  published_.push_back(std::make_shared<const Catalog>(
      original().version(), original().objects().With(Changes()), scope_));
}

const Object* Editor::FindObject(ObjectId id) const {
  if (removed_.contains(id)) return nullptr;
  const auto edited = edited_.find(id);
  return edited != edited_.end() ? edited->second.get() : original().Find(id);
}

CatalogObject Editor::FindRelation(const std::string& schema, const std::string& name) const {
  std::vector<const Table*> candidates = {original().FindTable(schema, name),
                                          original().FindIndexOwner(schema, name)};
  for (const auto& [id, object] : edited_) candidates.push_back(object->As<Table>());
  for (const Table* candidate : candidates) {
    const Table* const object = candidate == nullptr ? nullptr : Find(candidate->id);
    if (object == nullptr || object->schema != schema || !object->is_relation()) continue;
    if (object->name == name) return {.table = object};
    if (const Index* const index = object->FindIndex(name)) return {object, index};
  }
  return {};
}

template <typename T, typename Belongs>
std::vector<const T*> Editor::WithEdits(std::vector<const T*> listed,
                                        const Belongs& belongs) const {
  std::erase_if(listed, [this](const T* object) {
    return edited_.contains(object->id) || removed_.contains(object->id);
  });
  for (const auto& [id, object] : edited_) {
    const T* const typed = object->template As<T>();
    if (typed != nullptr && !removed_.contains(id) && belongs(*typed)) listed.push_back(typed);
  }
  return listed;
}

std::vector<const Table*> Editor::DatabaseObjects() const {
  return WithEdits(original().database_objects(), [](const Table&) { return true; });
}

std::vector<const Table*> Editor::UsersOf(ObjectId id) const {
  return WithEdits(
      original().objects().Listed<Table>(ObjectSet::List::UsersOf(id)),
      [id](const Table& table) { return std::ranges::count(table.UsedObjects(), id) > 0; });
}

std::vector<const Object*> Editor::ObjectsIn(const std::string& schema) const {
  return WithEdits(original().ObjectsIn(schema),
                   [&schema](const Object& object) { return object.schema == schema; });
}

std::vector<Table*> Editor::Changed() {
  std::vector<Table*> changed;
  for (const auto& [id, object] : edited_) {
    Table* const table = object->As<Table>();
    if (table != nullptr && !removed_.contains(id)) changed.push_back(table);
  }
  return changed;
}

CatalogChanges Editor::Changes() const {
  CatalogChanges changes;
  for (const auto& [id, object] : edited_) {
    if (!removed_.contains(id)) changes[id] = CopyObject(*object);
  }
  for (const ObjectId id : removed_) {
    if (original().objects().Find(id) != nullptr) changes[id] = nullptr;
  }
  return changes;
}

absl::StatusOr<Object*> Editor::CreateObject(Object::Kind kind, std::string schema,
                                             std::string name, bool own_shards) {
  ASSIGN_OR_RETURN(const ObjectId id, context_.new_id(own_shards));
  edited_[id] = NewObject({.id = id,
                           .schema = std::move(schema),
                           .name = std::move(name),
                           .kind = kind,
                           .database = original().scope().database,
                           .owner = session().user()});
  return edited_[id].get();
}

absl::StatusOr<Table*> Editor::Create(Object::Kind kind, std::string schema, std::string name,
                                      bool own_shards) {
  ASSIGN_OR_RETURN(Object* const object,
                   CreateObject(kind, std::move(schema), std::move(name), own_shards));
  return object->As<Table>();
}

absl::StatusOr<std::string> Editor::UseTemporarySchema() {
  if (!context_.temporary_schema) return NotSupported("a temporary object outside a session");
  scope_.temporary_schema = context_.temporary_schema();
  if (!catalog().HasSchema(scope_.temporary_schema)) {
    RETURN_IF_ERROR(CreateObject(Object::Kind::kSchema, "", scope_.temporary_schema).status());
    Publish();
  }
  return scope_.temporary_schema;
}

Object* Editor::EditObject(ObjectId id) {
  std::shared_ptr<Object>& copy = edited_[id];
  if (copy != nullptr) return copy.get();
  copy = CopyObject(*original().Find(id));
  if (Table* const table = copy->As<Table>()) {
    // An older record derives its OIDs from ids and positions, which the edit may change.
    for (Index& index : table->indexes) index.oid = OidOf(*table, index);
    for (size_t i = 0; i < table->checks.size(); ++i) table->checks[i].oid = OidOfCheck(*table, i);
  }
  return copy.get();
}

void Editor::SetOwner(const syntax::RoleName& role, Object* object) {
  object->owner = role.empty() ? session().user() : role;
  if (object->owner != session().user()) result_.required_roles.push_back(role);
}

void Editor::Notice(std::string message, std::string detail) {
  result_.notices.push_back(
      {sqlstate::kSuccessfulCompletion, std::move(message), std::move(detail)});
}

absl::Status Editor::SkipIf(bool skip, const absl::Status& error) {
  if (!skip) return error;
  const ErrorReport report = ReportOf(error);
  Notice(report.message + ", skipping");
  // As in PostgreSQL, only the notice of a duplicate keeps its SQLSTATE.
  if (report.message.ends_with("already exists")) result_.notices.back().sqlstate = report.sqlstate;
  return absl::OkStatus();
}

}  // namespace sql::define
