// ObjectSet: the stored objects of one catalog version, with their indexes.
//
// A set never changes. With() makes the next one in O(log n) for each changed object, and shares
// everything else. A copy costs one pointer.
//
// Concurrency: threads may share a set.
#ifndef SQL_ENGINE_CATALOG_OBJECT_SET_H_
#define SQL_ENGINE_CATALOG_OBJECT_SET_H_

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sql/engine/catalog/object_tree.h"
#include "sql/engine/catalog/objects/table.h"

namespace sql {

struct Builtins;

// Objects in different name spaces may have the same name. kIndex leads to the index's table.
// Only objects with a signature (object_kinds.h) share a name within their space.
enum class NameSpace : uint8_t {
  kRelation,
  kIndex,
  kType,
  kSchema,
  kExtension,
  kDatabase,
  kRole,
  kRoutine,
  kCollation,
  kSearchDictionary,
  kSearchConfiguration,
  kPublication,
  kSubscription,
  kOperator,
  kCast,
  kNone,
};

struct ObjectName {
  NameSpace space;
  ObjectId database;        // 0 for a database or a role.
  std::string_view schema;  // Empty for a schema, an extension, a database or a role.
  std::string_view name;

  friend bool operator==(const ObjectName&, const ObjectName&) = default;
};
// The result points into `object`.
std::vector<ObjectName> NamesOf(const Object& object);

class ObjectSet {
 public:
  // A list of objects that the set keeps sorted by id.
  struct List {
    static List All();
    static List OfKind(Object::Kind kind);
    // The relations and types of a database.
    static List TablesOf(ObjectId database);
    // The contents of a schema. It may also have objects of other schemas.
    static List Near(ObjectId database, std::string_view schema);
    // The objects whose definitions refer to this one by its id. For a role, those that it owns.
    static List UsersOf(ObjectId object);
    // The tables that may have given this OID to an index, a constraint or their array type.
    static List NearOid(uint32_t oid);
    // The temporary tables of all sessions that a commit empties or drops.
    static List WithCommitAction();

    uint8_t tree;
    uint64_t group;
  };

  ObjectSet();
  ObjectSet(std::initializer_list<std::shared_ptr<const Object>> objects);
  // NOLINTNEXTLINE(google-explicit-constructor)
  ObjectSet(const std::vector<std::shared_ptr<const Table>>& tables);

  // The sets that descend from the result have the same built-in objects.
  ObjectSet WithBuiltins(const Builtins* builtins) const;
  // Empty unless they were given.
  const Builtins& builtins() const;

  ObjectSet With(const CatalogChanges& changes) const;
  // The inverse of With(). It compares pointers, and costs O(log n) for each difference if one set
  // descends from the other.
  CatalogChanges ChangesSince(const ObjectSet& earlier) const;

  // These return null if there is no such object.
  const std::shared_ptr<const Object>& Find(ObjectId id) const;
  const Object* Find(const ObjectName& name) const;
  const Object* FindIn(List list, absl::FunctionRef<bool(const Object&)> wanted) const;

  // Returns all objects of a name, sorted by id.
  std::vector<const Object*> FindAll(const ObjectName& name) const;

  // Returns how many objects of a list have an id below `id`.
  size_t CountBefore(List list, ObjectId id) const;
  // Returns the objects of a list that are a T.
  template <typename T = Object>
  std::vector<const T*> Listed(List list = List::All()) const {
    std::vector<const T*> found;
    FindIn(list, [&found](const Object& object) {
      if (const T* const typed = object.As<T>()) found.push_back(typed);
      return false;
    });
    return found;
  }

 private:
  struct Trees;
  std::shared_ptr<const Trees> trees_;
  const Builtins* builtins_ = nullptr;
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECT_SET_H_
