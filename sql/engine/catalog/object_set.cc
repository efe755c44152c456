#include "sql/engine/catalog/object_set.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "sql/engine/catalog/builtins/builtins.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/oids.h"

namespace sql {
namespace {

enum SetTree : uint8_t {
  kById,
  kByName,
  kByKind,
  kByDatabase,
  kBySchema,
  kByUsed,
  kByOid,
  kSetTrees
};

// Names that collide share a group, and their users compare the names.
uint64_t HashOfName(const ObjectName& name) {
  const std::hash<std::string_view> hash;
  return (hash(name.schema) * 31 + hash(name.name)) * 31 + (name.database.value() << 8) +
         static_cast<uint64_t>(name.space);
}

// Calls `visit` with each name of the object, until it returns true.
bool AnyName(const Object& object, absl::FunctionRef<bool(const ObjectName&)> visit) {
  const auto in_schema = [&](NameSpace space, std::string_view name) {
    return visit({space, object.database, object.schema, name});
  };
  const KindRecord& record = RecordOf(object.kind);
  if (record.within == KindRecord::Within::kNothing) return false;
  if (visit(MainNameOf(object))) return true;
  if ((record.traits & kNamesRowType) != 0 && in_schema(NameSpace::kType, object.name)) return true;
  const Table* const table = object.As<Table>();
  return table != nullptr && std::ranges::any_of(table->indexes, [&](const Index& index) {
           return in_schema(NameSpace::kIndex, index.name);
         });
}

std::vector<ObjectSet::List> ListsWith(const Object& object) {
  using List = ObjectSet::List;
  std::vector<List> lists = {List::All(), List::OfKind(object.kind)};
  for (const ObjectName& name : NamesOf(object)) lists.push_back({kByName, HashOfName(name)});
  if (!object.schema.empty()) lists.push_back(List::Near(object.database, object.schema));
  if (object.owner.id != ObjectId()) lists.push_back(List::UsersOf(object.owner.id));
  if (const Table* const table = object.As<Table>()) {
    lists.push_back(List::TablesOf(object.database));
    if (table->on_commit != Table::OnCommit::kPreserveRows)
      lists.push_back(List::WithCommitAction());
    // Parts take their OIDs from the block that starts with the array type, until that is full.
    lists.push_back(List::NearOid(OidOfArrayType(*table)));
    const auto add_beyond_block = [&](const auto& parts) {
      for (const auto& part : parts) {
        const bool in_block = part.oid == 0 || part.oid - OidOfArrayType(*table) < kOidsPerObject;
        if (!in_block) lists.push_back(List::NearOid(part.oid));
      }
    };
    add_beyond_block(table->indexes);
    add_beyond_block(table->checks);
    add_beyond_block(table->foreign_keys);
    add_beyond_block(table->triggers);
  }
  for (const ObjectId used : ObjectsUsedBy(object)) lists.push_back(List::UsersOf(used));
  return lists;
}

template <typename Objects>
CatalogChanges CreationsOf(const Objects& objects) {
  CatalogChanges changes;
  for (const auto& object : objects) changes[object->id] = object;
  return changes;
}

}  // namespace

std::vector<ObjectName> NamesOf(const Object& object) {
  std::vector<ObjectName> names;
  AnyName(object, [&names](const ObjectName& name) {
    names.push_back(name);
    return false;
  });
  return names;
}

ObjectSet::List ObjectSet::List::All() { return {kById, 0}; }
ObjectSet::List ObjectSet::List::OfKind(Object::Kind kind) {
  return {kByKind, static_cast<uint64_t>(kind)};
}
ObjectSet::List ObjectSet::List::TablesOf(ObjectId database) {
  return {kByDatabase, database.value()};
}
ObjectSet::List ObjectSet::List::Near(ObjectId database, std::string_view schema) {
  return {kBySchema, HashOfName({NameSpace::kSchema, database, "", schema})};
}
ObjectSet::List ObjectSet::List::UsersOf(ObjectId object) { return {kByUsed, object.value()}; }
ObjectSet::List ObjectSet::List::NearOid(uint32_t oid) { return {kByOid, oid / kOidsPerObject}; }
ObjectSet::List ObjectSet::List::WithCommitAction() { return {kByKind, UINT64_MAX}; }

struct ObjectSet::Trees : std::array<ObjectTree, kSetTrees> {};

ObjectSet::ObjectSet() : trees_(std::make_shared<const Trees>()) {}
ObjectSet::ObjectSet(std::initializer_list<std::shared_ptr<const Object>> objects)
    : ObjectSet(ObjectSet().With(CreationsOf(objects))) {}
ObjectSet::ObjectSet(const std::vector<std::shared_ptr<const Table>>& tables)
    : ObjectSet(ObjectSet().With(CreationsOf(tables))) {}

ObjectSet ObjectSet::WithBuiltins(const Builtins* builtins) const {
  ObjectSet next = *this;
  next.builtins_ = builtins;
  return next;
}

const Builtins& ObjectSet::builtins() const {
  static const auto* const kNone = new Builtins;
  return builtins_ != nullptr ? *builtins_ : *kNone;
}

ObjectSet ObjectSet::With(const CatalogChanges& changes) const {
  Trees trees = *trees_;
  for (const auto& [id, object] : changes) {
    if (const std::shared_ptr<const Object>& old = Find(id)) {
      for (const List list : ListsWith(*old)) trees[list.tree].Set({list.group, id}, nullptr);
    }
    if (object == nullptr) continue;
    for (const List list : ListsWith(*object)) trees[list.tree].Set({list.group, id}, object);
  }
  ObjectSet next = *this;
  next.trees_ = std::make_shared<const Trees>(std::move(trees));
  return next;
}

CatalogChanges ObjectSet::ChangesSince(const ObjectSet& earlier) const {
  return (*trees_)[kById].ChangesSince((*earlier.trees_)[kById]);
}

const std::shared_ptr<const Object>& ObjectSet::Find(ObjectId id) const {
  return (*trees_)[kById].Find({0, id});
}

const Object* ObjectSet::Find(const ObjectName& name) const {
  return FindIn({kByName, HashOfName(name)}, [&name](const Object& object) {
    return AnyName(object, [&name](const ObjectName& own) { return own == name; });
  });
}

std::vector<const Object*> ObjectSet::FindAll(const ObjectName& name) const {
  std::vector<const Object*> found = Listed({kByName, HashOfName(name)});
  std::erase_if(found, [&name](const Object* object) {
    return !AnyName(*object, [&name](const ObjectName& own) { return own == name; });
  });
  return found;
}

size_t ObjectSet::CountBefore(List list, ObjectId id) const {
  const ObjectTree& tree = (*trees_)[list.tree];
  return tree.CountBefore({list.group, id}) - tree.CountBefore({list.group, ObjectId()});
}

const Object* ObjectSet::FindIn(List list, absl::FunctionRef<bool(const Object&)> wanted) const {
  return (*trees_)[list.tree].FindIn(list.group, wanted);
}

}  // namespace sql
