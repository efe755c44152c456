#include "sql/engine/define/editor.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/owners.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/types/type_definition.h"

namespace sql::define {

void Editor::Publish() {
  published_.push_back(std::make_shared<const Catalog>(
      original().version(), original().objects().With(Changes()), scope_));
}

std::string Editor::NameOf(const syntax::RoleName& role) const {
  if (role == syntax::kSessionUser) return SessionUser(session());
  return role.empty() ? session().user() : role;
}

absl::StatusOr<const Role*> Editor::FindRole(const syntax::RoleName& role) const {
  const std::string name = NameOf(role);
  if (const Role* const found = catalog().FindRole(name)) return found;
  return Error(sqlstate::kUndefinedObject, "role ", Quoted(name), " does not exist");
}

absl::StatusOr<std::vector<ObjectId>> Editor::FindRoles(const std::vector<syntax::RoleName>& roles,
                                                        bool or_public) const {
  std::vector<ObjectId> ids;
  for (const syntax::RoleName& name : roles) {
    ObjectId& id = ids.emplace_back();
    if (or_public && name == syntax::kPublicRole) continue;
    ASSIGN_OR_RETURN(const Role* const role, FindRole(name));
    id = role->id;
  }
  return ids;
}

const Object* Editor::FindObject(ObjectId id) const {
  if (removed_.contains(id)) return nullptr;
  const auto edited = edited_.find(id);
  return edited != edited_.end() ? edited->second.get() : original().Find(id);
}

template <typename Key>
std::vector<ObjectId> Editor::Candidates(const std::map<Key, std::set<ObjectId>>& index,
                                         const Key& key) const {
  const auto closed = index.find(key);
  if (closed == index.end()) return {is_open_.begin(), is_open_.end()};
  std::vector<ObjectId> ids;
  std::ranges::set_union(is_open_, closed->second, std::back_inserter(ids));
  return ids;
}

CatalogObject Editor::FindRelation(const std::string& schema, const std::string& name) const {
  std::vector<const Table*> candidates = {original().FindTable(schema, name),
                                          original().FindIndexOwner(schema, name)};
  for (const ObjectId id : Candidates(closed_names_, name)) candidates.push_back(Find(id));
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
                                        const std::vector<ObjectId>& candidates,
                                        const Belongs& belongs) const {
  std::erase_if(listed, [this](const T* object) {
    return edited_.contains(object->id) || removed_.contains(object->id);
  });
  for (const ObjectId id : candidates) {
    const T* const typed = edited_.at(id)->template As<T>();
    if (typed != nullptr && !removed_.contains(id) && belongs(*typed)) listed.push_back(typed);
  }
  return listed;
}

std::vector<const Table*> Editor::UsersOf(ObjectId id) const {
  return WithEdits(original().objects().Listed<Table>(ObjectSet::List::UsersOf(id)),
                   Candidates(closed_users_, id), [id](const Table& table) {
                     return std::ranges::count(table.UsedObjects(), id) > 0;
                   });
}

std::vector<const Table*> Editor::UsersOfType(ObjectId id) const {
  const auto contains_type = [id](const Column& column) {
    return UsesType(column.type, static_cast<uint32_t>(id.value()));
  };
  std::vector<const Table*> users;
  std::set<ObjectId> seen;
  for (size_t next = 0; next <= users.size(); ++next) {
    for (const Table* user : UsersOf(next == 0 ? id : users[next - 1]->id)) {
      if (std::ranges::any_of(user->columns, contains_type) && seen.insert(user->id).second) {
        users.push_back(user);
      }
    }
  }
  return users;
}

std::vector<const Object*> Editor::ObjectsIn(const std::string& schema) const {
  std::vector<ObjectId> ids;
  ids.reserve(edited_.size());
  for (const auto& [id, object] : edited_) ids.push_back(id);
  return WithEdits(original().ObjectsIn(schema), ids,
                   [&schema](const Object& object) { return object.schema == schema; });
}

std::vector<Catalog::Reference> Editor::ReferencesToRowsOf(const Table& table) const {
  std::vector<Catalog::Reference> all;
  for (const Table* level = &table; level != nullptr; level = original().ParentOf(*level)) {
    const auto [known, is_new] = references_.try_emplace(level->id);
    if (is_new) {
      known->second = original().ReferencesTo(level->id);
      std::erase_if(known->second, [](const auto& one) { return !one.key->parent.empty(); });
    }
    all.insert(all.end(), known->second.begin(), known->second.end());
  }
  return all;
}

std::vector<Table*> Editor::Changed() {
  Close(0);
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

Object* Editor::Add(Object head) {
  Open(head.id);
  std::shared_ptr<Object>& added = edited_[head.id];
  added = NewObject(std::move(head));
  return added.get();
}

absl::StatusOr<Object*> Editor::CreateObject(Object::Kind kind, std::string schema,
                                             std::string name, bool own_shards) {
  ASSIGN_OR_RETURN(const ObjectId id, context_.new_id(own_shards));
  return Add({.id = id,
              .schema = std::move(schema),
              .name = std::move(name),
              .kind = kind,
              .database = original().scope().database,
              .owner = ReferenceToUser(session().user())});
}

absl::StatusOr<Table*> Editor::Create(Object::Kind kind, std::string schema, std::string name,
                                      bool own_shards) {
  ASSIGN_OR_RETURN(Object* const object,
                   CreateObject(kind, std::move(schema), std::move(name), own_shards));
  return object->As<Table>();
}

absl::StatusOr<std::string> Editor::UseTemporarySchema() {
  if (!context_.temporary_schema) return NotSupported("a temporary object outside a session");
  if (!rights().Require(*original().FindDatabase(scope_.database), privilege::kTemporary).ok()) {
    return Error(sqlstate::kInsufficientPrivilege,
                 "permission denied to create temporary tables in database ",
                 Quoted(session().database()));
  }
  scope_.temporary_schema = context_.temporary_schema();
  if (!catalog().HasSchema(scope_.temporary_schema)) {
    RETURN_IF_ERROR(CreateObject(Object::Kind::kSchema, "", scope_.temporary_schema).status());
    Publish();
  }
  return scope_.temporary_schema;
}

void Editor::Open(ObjectId id) {
  if (is_open_.insert(id).second) open_.push_back(id);
}

void Editor::Close(size_t kept) {
  for (; open_.size() > kept; open_.pop_back()) {
    const ObjectId id = open_.back();
    is_open_.erase(id);
    const Table* const table = edited_.at(id)->As<Table>();
    if (table == nullptr) continue;
    for (const ObjectId used : table->UsedObjects()) closed_users_[used].insert(id);
    closed_names_[table->name].insert(id);
    for (const Index& index : table->indexes) closed_names_[index.name].insert(id);
  }
}

absl::Status Editor::InStep(absl::FunctionRef<absl::Status()> step) {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  const size_t kept = open_.size();
  RETURN_IF_ERROR(step());
  Close(kept);
  return absl::OkStatus();
}

Object* Editor::EditObject(ObjectId id) {
  Open(id);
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

RoleReference Editor::ReferenceToUser(const std::string& name) const {
  const Role* const role = original().FindRole(name);
  return role != nullptr ? original().ReferenceTo(*role) : RoleReference{.name = name};
}

absl::Status Editor::SetOwner(const syntax::RoleName& role, Object* object) {
  const std::string name = NameOf(role);
  RETURN_IF_ERROR(RequireRole(name, session()));
  if (!original().enforces_rights()) {
    object->owner = ReferenceToUser(name);
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const Role* const owner, FindRole(name));
  RETURN_IF_ERROR(CheckNewOwner(*this, *object, *owner));
  GiveTo(catalog(), owner->id, object);
  return absl::OkStatus();
}

void Editor::Notice(std::string message, std::string detail) {
  result_.notices.push_back(
      {sqlstate::kSuccessfulCompletion, std::move(message), std::move(detail)});
}

void Editor::Skip(const std::string& reason) {
  Notice(reason + ", skipping");
  result_.skips = true;
}

absl::Status Editor::SkipIf(bool skip, const absl::Status& error) {
  if (!skip || HasState(error, sqlstate::kInsufficientPrivilege)) return error;
  const ErrorReport report = ReportOf(error);
  Skip(report.message);
  // As in PostgreSQL, only the notice of a duplicate keeps its SQLSTATE.
  if (report.message.ends_with("already exists")) result_.notices.back().sqlstate = report.sqlstate;
  return absl::OkStatus();
}

}  // namespace sql::define
