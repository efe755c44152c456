// ObjectTree: an ordered map from a group and an id to an object, of which a copy is free.
//
// It is a persistent treap. A change copies the O(log n) nodes on its path and shares all others
// with the earlier copies. Priorities are hashes of the keys, so equal sets have equal shapes.
//
// Concurrency: shared nodes never change, so threads may hold copies of the same tree. The original
//              must outlive the changes of a copy, so that no node becomes unshared meanwhile.
#ifndef SQL_ENGINE_CATALOG_OBJECT_TREE_H_
#define SQL_ENGINE_CATALOG_OBJECT_TREE_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "absl/functional/function_ref.h"
#include "sql/engine/catalog/objects/object.h"

namespace sql {

// New definitions by id. Null stands for a dropped object.
using CatalogChanges = std::map<ObjectId, std::shared_ptr<const Object>>;

class ObjectTree {
 public:
  struct Key {
    uint64_t group = 0;
    ObjectId id;

    friend std::strong_ordering operator<=>(const Key&, const Key&) = default;
  };
  struct Node;

  // Adds or replaces an entry. A null `object` erases it.
  void Set(const Key& key, const std::shared_ptr<const Object>& object);
  // The result is null if there is no such entry.
  const std::shared_ptr<const Object>& Find(const Key& key) const;
  // Calls `wanted` with the group's objects by ascending id, and returns the first that it accepts.
  const Object* FindIn(uint64_t group, absl::FunctionRef<bool(const Object&)> wanted) const;

  // Returns the number of entries before `key`, in O(log n).
  size_t CountBefore(const Key& key) const;

  // Returns the entries that differ from those of `earlier`. It compares pointers, and skips the
  // shared subtrees. All entries must be of one group.
  CatalogChanges ChangesSince(const ObjectTree& earlier) const;

 private:
  std::shared_ptr<Node> root_;
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECT_TREE_H_
