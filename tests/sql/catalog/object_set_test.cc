// ObjectSet against a plain map, and what a change of it copies.
#include "sql/engine/catalog/object_set.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"

namespace sql {
namespace {

using List = ObjectSet::List;

std::shared_ptr<const Object> NumberedTable(uint64_t id, std::string name, uint64_t parent = 0) {
  Table table{{.id = ObjectId(id), .name = std::move(name)}};
  table.indexes.push_back({.id = IndexId(1), .name = table.name + "_pkey", .columns = {}});
  if (parent != 0) table.interleave_in = ObjectId(parent);
  return CopyObject(table);
}

const Object* FindNamed(const ObjectSet& set, NameSpace space, const std::string& name) {
  return set.Find({space, kInitialDatabase, "public", name});
}

void ExpectSameObjects(const ObjectSet& set, const CatalogChanges& model) {
  std::vector<const Object*> all;
  std::vector<const Object*> children;
  for (const auto& [id, object] : model) {
    ASSERT_EQ(set.CountBefore(List::OfKind(Object::Kind::kStored), id), all.size());
    all.push_back(object.get());
    if (object->As<Table>()->interleave_in == ObjectId(1)) children.push_back(object.get());
    ASSERT_EQ(set.Find(id), object);
    ASSERT_EQ(FindNamed(set, NameSpace::kRelation, object->name), object.get());
    ASSERT_EQ(FindNamed(set, NameSpace::kIndex, object->name + "_pkey"), object.get());
    ASSERT_EQ(FindNamed(set, NameSpace::kIndex, object->name), nullptr);
  }
  EXPECT_EQ(set.Listed(), all);
  EXPECT_EQ(set.Listed(List::TablesOf(kInitialDatabase)), all);
  EXPECT_EQ(set.Listed(List::UsersOf(ObjectId(1))), children);
}

TEST(ObjectSet, EveryVersionKeepsItsObjectsAndKnowsItsDifferences) {
  runtime::Random random(1);
  std::vector<std::pair<ObjectSet, CatalogChanges>> versions(1);
  for (int step = 0; step < 200; ++step) {
    auto [set, model] = versions.back();
    CatalogChanges changes;
    for (int64_t left = random.Uniform(1, 5); left > 0; --left) {
      const auto id = static_cast<uint64_t>(random.Uniform(1, 80));
      const auto parent = static_cast<uint64_t>(random.Uniform(0, 2));
      changes[ObjectId(id)] =
          random.Chance(0.3) ? nullptr : NumberedTable(id, absl::StrCat(id, "_", step), parent);
    }
    set = set.With(changes);
    for (const auto& [id, object] : changes) {
      if (const auto old = model.extract(id)) {
        ASSERT_EQ(FindNamed(set, NameSpace::kRelation, old.mapped()->name), nullptr);
      }
      if (object != nullptr) model[id] = object;
    }
    versions.emplace_back(set, model);
  }
  for (const auto& [set, model] : versions) {
    ExpectSameObjects(set, model);
    const auto& [other, other_model] = versions[static_cast<size_t>(random.Uniform(0, 200))];
    const CatalogChanges changes = set.ChangesSince(other);
    ExpectSameObjects(other.With(changes), model);
    for (const auto& [id, object] : changes) EXPECT_NE(other.Find(id), object);
  }
}

// Each node of a tree holds a reference to its object, so the references count the nodes.
TEST(ObjectSet, AChangeCopiesOnlyItsPaths) {
  CatalogChanges objects;
  for (uint64_t id = 1; id <= 3000; ++id) {
    objects[ObjectId(id)] = NumberedTable(id, absl::StrCat("t", id));
  }
  const auto count_nodes = [&objects] {
    int64_t nodes = 0;
    for (const auto& [id, object] : objects) nodes += object.use_count() - 1;
    return nodes;
  };
  const ObjectSet before = ObjectSet().With(objects);
  const int64_t whole = count_nodes();
  const CatalogChanges changes = {{ObjectId(1500), nullptr},
                                  {ObjectId(4000), NumberedTable(4000, "new")}};
  const ObjectSet after = before.With(changes);
  EXPECT_LT(count_nodes() - whole, whole / 50);
  EXPECT_EQ(after.ChangesSince(before), changes);
}

}  // namespace
}  // namespace sql
