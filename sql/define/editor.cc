#include "sql/define/editor.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/status_macros.h"

namespace sql::define {

void Editor::Publish() {
  published_.push_back(std::make_shared<const Catalog>(original().version(), Snapshot(), scope_));
}

const Table* Editor::Find(TableId id) const {
  if (removed_.contains(id)) return nullptr;
  const auto edited = edited_.find(id);
  return edited != edited_.end() ? &edited->second : original().FindTable(id);
}

CatalogObject Editor::FindRelation(const std::string& schema, const std::string& name) const {
  std::vector<const Table*> candidates = {original().FindTable(schema, name),
                                          original().FindIndexOwner(schema, name)};
  for (const auto& [id, object] : edited_) candidates.push_back(&object);
  for (const Table* candidate : candidates) {
    const Table* const object = candidate == nullptr ? nullptr : Find(candidate->id);
    if (object == nullptr || object->schema != schema || !object->is_relation()) continue;
    if (object->name == name) return {.table = object};
    if (const Index* const index = object->FindIndex(name)) return {object, index};
  }
  return {};
}

std::vector<const Table*> Editor::DatabaseObjects() const {
  std::vector<const Table*> objects;
  for (const auto& object : original().database_objects()) {
    if (!edited_.contains(object->id) && !removed_.contains(object->id)) {
      objects.push_back(object.get());
    }
  }
  for (const auto& [id, object] : edited_) {
    if (!object.schema.empty() && !removed_.contains(id)) objects.push_back(&object);
  }
  return objects;
}

std::vector<Table*> Editor::Changed() {
  std::vector<Table*> changed;
  for (auto& [id, object] : edited_) {
    if (!removed_.contains(id)) changed.push_back(&object);
  }
  return changed;
}

Catalog::Objects Editor::Snapshot() const {
  Catalog::Objects objects;
  for (const auto& object : original().objects()) {
    if (!edited_.contains(object->id) && !removed_.contains(object->id)) objects.push_back(object);
  }
  for (const auto& [id, object] : edited_) {
    if (!removed_.contains(id)) objects.push_back(std::make_shared<const Table>(object));
  }
  std::ranges::sort(objects, {}, &Table::id);
  return objects;
}

absl::StatusOr<Table*> Editor::Create(Table::Kind kind, std::string schema, std::string name,
                                      bool own_shards) {
  ASSIGN_OR_RETURN(const TableId id, context_.new_id(own_shards));
  return &(edited_[id] = {.id = id,
                          .schema = std::move(schema),
                          .name = std::move(name),
                          .kind = kind,
                          .columns = {},
                          .database = original().scope().database,
                          .owner = session().user()});
}

absl::StatusOr<std::string> Editor::UseTemporarySchema() {
  if (!context_.temporary_schema) return NotSupported("a temporary object outside a session");
  scope_.temporary_schema = context_.temporary_schema();
  if (!catalog().HasSchema(scope_.temporary_schema)) {
    RETURN_IF_ERROR(Create(Table::Kind::kSchema, "", scope_.temporary_schema).status());
    Publish();
  }
  return scope_.temporary_schema;
}

Table* Editor::Edit(TableId id) {
  if (const auto edited = edited_.find(id); edited != edited_.end()) return &edited->second;
  Table& copy = edited_[id] = *original().FindTable(id);
  // An older record derives its OIDs from ids and positions, which the edit may change.
  for (Index& index : copy.indexes) index.oid = OidOf(copy, index);
  for (size_t i = 0; i < copy.checks.size(); ++i) copy.checks[i].oid = OidOfCheck(copy, i);
  return &copy;
}

void Editor::SetOwner(const syntax::RoleName& role, Table* object) {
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
