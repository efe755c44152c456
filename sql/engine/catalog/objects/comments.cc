#include "sql/engine/catalog/objects/comments.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/key_space.h"

namespace sql {
namespace {

// Returns the object and its columns, indexes and constraints, by the keys of their comments.
std::map<std::string, ObjectAddress> CommentableParts(const Object& object) {
  std::map<std::string, ObjectAddress> parts = {{CommentKey(), {ListingOf(object), OidOf(object)}}};
  const Table* const table = object.As<Table>();
  if (table == nullptr) return parts;
  const auto add_constraint = [&parts](const std::string& name, uint32_t oid) {
    parts[CommentKey(CommentOn::kConstraint, name)] = {ObjectClass::kConstraint, oid};
  };
  for (const Column& column : table->columns) {
    parts[CommentKey(column.id)] = {.oid = OidOf(object), .column = column.id.value()};
  }
  for (const Index& index : table->indexes) {
    parts[CommentKey(CommentOn::kIndex, index.name)] = {.oid = OidOf(*table, index)};
    if (index.constraint) add_constraint(index.name, OidOf(*table, index));
  }
  for (size_t i = 0; i < table->checks.size(); ++i) {
    add_constraint(table->checks[i].name, OidOfCheck(*table, i));
  }
  for (const ForeignKey& key : table->foreign_keys) add_constraint(key.name, key.oid);
  for (const Policy& policy : table->row_security.policies) {
    parts[CommentKey(CommentOn::kPolicy, policy.name)] = {ObjectClass::kPolicy, policy.oid};
  }
  for (const Trigger& trigger : table->triggers) {
    parts[CommentKey(CommentOn::kTrigger, trigger.name)] = {ObjectClass::kTrigger, trigger.oid};
    if (trigger.constraint) add_constraint(trigger.name, trigger.oid);
  }
  return parts;
}

// Whether the sessions of the catalog's database see the object in the system catalogs.
bool IsListedHere(const Catalog& catalog, const Object& object) {
  return object.kind == Object::Kind::kDatabase || object.id.value() < kFirstTableId ||
         object.database == catalog.scope().database;
}

// Returns the key of the comment on an index or a constraint.
std::optional<std::string> CommentKeyOfPart(const CatalogObject& part, ObjectClass kind) {
  if (kind == ObjectClass::kRelation && part.index != nullptr) {
    return CommentKey(CommentOn::kIndex, part.index->name);
  }
  if (kind == ObjectClass::kTrigger && part.trigger != nullptr)
    return CommentKey(CommentOn::kTrigger, part.trigger->name);
  if (kind != ObjectClass::kConstraint) return std::nullopt;
  if (part.trigger != nullptr) return CommentKey(CommentOn::kConstraint, part.trigger->name);
  if (part.index != nullptr) return CommentKey(CommentOn::kConstraint, part.index->name);
  if (part.check != nullptr) return CommentKey(CommentOn::kConstraint, part.check->name);
  if (part.foreign_key == nullptr) return std::nullopt;
  return CommentKey(CommentOn::kConstraint, part.foreign_key->name);
}

std::optional<CommentPlace> PlaceOfPolicy(const Catalog& catalog, uint32_t oid) {
  for (const Table* const table : catalog.tables()) {
    for (const Policy& policy : table->row_security.policies) {
      if (policy.oid == oid)
        return CommentPlace{table->id, CommentKey(CommentOn::kPolicy, policy.name)};
    }
  }
  return std::nullopt;
}

std::optional<CommentPlace> PlaceOfAddress(const Catalog& catalog, const ObjectAddress& address,
                                           const std::string& user) {
  if (address.kind == ObjectClass::kRole) {
    const std::string* const role = NameOfRole(catalog, address.oid, user);
    return role != nullptr ? std::optional(PlaceOfRoleComment(catalog, *role)) : std::nullopt;
  }
  if (address.kind == ObjectClass::kPolicy) return PlaceOfPolicy(catalog, address.oid);
  const Object* object = catalog.Find(ObjectId(address.oid));
  std::optional<std::string> key;
  if (object == nullptr) {
    const CatalogObject part = FindObject(catalog, address.oid);
    object = part.table;
    if (address.column == 0) key = CommentKeyOfPart(part, address.kind);
  } else if (address.column != 0) {
    key = CommentKey(ColumnId(address.column));
  } else if (address.kind == ListingOf(*object)) {
    key = CommentKey();
  }
  if (!key || !IsListedHere(catalog, *object)) return std::nullopt;
  return PlaceOfComment(*object, catalog.scope().database, *std::move(key));
}

}  // namespace

std::string CommentKey(CommentOn kind, std::string_view name) {
  return std::string(1, static_cast<char>(kind)).append(name);
}

std::string CommentKey(ColumnId column) {
  return CommentKey(CommentOn::kColumn, absl::StrCat(column.value()));
}

CommentPlace PlaceOfComment(const Object& object, ObjectId database, std::string key) {
  if (object.kind == Object::Kind::kSystemView) {
    return {kInitialDatabase,
            CommentKey(CommentOn::kSystemView, absl::StrCat(object.id.value(), ".", key))};
  }
  if (object.kind == Object::Kind::kSchema && object.id.value() < kFirstTableId) {
    return {database, CommentKey(CommentOn::kBuiltInSchema, object.name)};
  }
  return {object.id, std::move(key)};
}

CommentPlace PlaceOfRoleComment(const Catalog& catalog, std::string_view role) {
  if (const Role* const stored = catalog.FindRole(role)) return {stored->id, CommentKey()};
  return {kInitialDatabase, CommentKey(CommentOn::kUserWithoutRole, role)};
}

const std::string* FindComment(const Catalog& catalog, const CommentPlace& place) {
  const Object* const holder = catalog.Find(place.holder);
  if (holder == nullptr) return nullptr;
  const auto found = holder->comments.find(place.key);
  return found != holder->comments.end() ? &found->second : nullptr;
}

const std::string* FindComment(const Catalog& catalog, const ObjectAddress& address,
                               const std::string& user) {
  const std::optional<CommentPlace> place = PlaceOfAddress(catalog, address, user);
  return place ? FindComment(catalog, *place) : nullptr;
}

std::map<ObjectAddress, std::string> ListComments(const Catalog& catalog, const std::string& user) {
  std::map<ObjectAddress, std::string> comments;
  const auto add = [&](const ObjectAddress& address, const CommentPlace& place) {
    if (const std::string* const text = FindComment(catalog, place)) comments[address] = *text;
  };
  const auto add_all = [&](const Object& object) {
    const ObjectId database = catalog.scope().database;
    const Object* const holder = catalog.Find(PlaceOfComment(object, database).holder);
    if (holder == nullptr || holder->comments.empty()) return;
    for (const auto& [key, address] : CommentableParts(object)) {
      add(address, PlaceOfComment(object, database, key));
    }
  };
  for (const auto& view : catalog.system_views()) add_all(*view);
  for (const Object* object : catalog.objects().Listed()) {
    if (object->database == catalog.scope().database && !IsShared(ListingOf(*object)))
      add_all(*object);
  }
  for (const Object* schema : catalog.schemas()) add_all(*schema);
  for (const Object* database : catalog.databases()) add_all(*database);
  const std::string& owner = *NameOfRole(catalog, kOwnerOid, user);
  for (const Role* role : catalog.roles()) {
    if (role->name != owner) add_all(*role);
  }
  add({ObjectClass::kRole, kOwnerOid}, PlaceOfRoleComment(catalog, owner));
  return comments;
}

void MoveComment(CommentOn kind, const std::string& from, const std::string& to, Table* table) {
  Comments::node_type comment = table->comments.extract(CommentKey(kind, from));
  if (!comment.empty()) table->comments[CommentKey(kind, to)] = std::move(comment.mapped());
}

void DropOrphanedComments(Table* table) {
  if (table->comments.empty()) return;
  const std::map<std::string, ObjectAddress> parts = CommentableParts(*table);
  std::erase_if(table->comments, [&](const auto& entry) { return !parts.contains(entry.first); });
}

void MergeComments(const Comments& before, const Comments& after, Comments* comments) {
  const auto text_in = [](const Comments& all, const std::string& key) {
    const auto found = all.find(key);
    return found != all.end() ? std::string_view(found->second) : std::string_view();
  };
  for (const Comments* keys : {&before, &after}) {
    for (const auto& [key, text] : *keys) {
      if (text_in(*comments, key) != text_in(before, key)) continue;
      comments->erase(key);
      if (const auto kept = after.find(key); kept != after.end()) comments->insert(*kept);
    }
  }
}

}  // namespace sql
