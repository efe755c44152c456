#include "sql/catalog/object_tree.h"

#include <utility>

namespace sql {

struct ObjectTree::Node {
  using Link = std::shared_ptr<const Node>;

  Key key;
  Link left;
  Link right;
  std::shared_ptr<const Object> object;
  size_t size = SizeOf(left) + 1 + SizeOf(right);

  static size_t SizeOf(const Link& tree) { return tree != nullptr ? tree->size : 0; }

  // The finalizer of SplitMix64.
  static uint64_t PriorityOf(const Key& key) {
    uint64_t bits = key.group * 0x9E3779B97F4A7C15 + key.id.value();
    bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9;
    bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EB;
    return bits ^ (bits >> 31);
  }
  static bool IsAbove(const Key& a, const Key& b) {
    return std::pair(PriorityOf(a), a) > std::pair(PriorityOf(b), b);
  }

  // Returns `node` with these children.
  static Link With(const Link& node, Link left, Link right) {
    if (left == node->left && right == node->right) return node;
    return std::make_shared<const Node>(
        Node{node->key, std::move(left), std::move(right), node->object});
  }

  // Returns the entries below and above `key`, which is not in the tree.
  static std::pair<Link, Link> Split(const Link& tree, const Key& key) {
    if (tree == nullptr) return {};
    if (tree->key < key) {
      auto [below, above] = Split(tree->right, key);
      return {With(tree, tree->left, std::move(below)), std::move(above)};
    }
    auto [below, above] = Split(tree->left, key);
    return {std::move(below), With(tree, std::move(above), tree->right)};
  }

  static Link Join(const Link& below, const Link& above) {
    if (below == nullptr || above == nullptr) return below != nullptr ? below : above;
    if (IsAbove(below->key, above->key)) return With(below, below->left, Join(below->right, above));
    return With(above, Join(below, above->left), above->right);
  }

  static Link Set(const Link& tree, const Key& key, const std::shared_ptr<const Object>& object) {
    if (tree != nullptr && tree->key == key) {
      if (object == nullptr) return Join(tree->left, tree->right);
      return std::make_shared<const Node>(Node{key, tree->left, tree->right, object});
    }
    if (tree == nullptr || IsAbove(key, tree->key)) {
      if (object == nullptr) return tree;
      auto [below, above] = Split(tree, key);
      return std::make_shared<const Node>(Node{key, std::move(below), std::move(above), object});
    }
    if (key < tree->key) return With(tree, Set(tree->left, key, object), tree->right);
    return With(tree, tree->left, Set(tree->right, key, object));
  }

  static const Object* FindIn(const Node* tree, uint64_t group,
                              absl::FunctionRef<bool(const Object&)> wanted) {
    while (tree != nullptr) {
      if (tree->key.group == group) {
        if (const Object* const found = FindIn(tree->left.get(), group, wanted)) return found;
        if (wanted(*tree->object)) return tree->object.get();
      }
      tree = (group < tree->key.group ? tree->left : tree->right).get();
    }
    return nullptr;
  }

  // If the roots differ, the one with the higher priority cannot be in the other tree.
  static void Compare(const Link& before, const Link& after, CatalogChanges* changes) {
    if (before == after) return;
    if (before != nullptr && after != nullptr && before->key == after->key) {
      if (before->object != after->object) (*changes)[after->key.id] = after->object;
      Compare(before->left, after->left, changes);
      Compare(before->right, after->right, changes);
    } else if (before == nullptr || (after != nullptr && IsAbove(after->key, before->key))) {
      (*changes)[after->key.id] = after->object;
      const auto [below, above] = Split(before, after->key);
      Compare(below, after->left, changes);
      Compare(above, after->right, changes);
    } else {
      (*changes)[before->key.id] = nullptr;
      const auto [below, above] = Split(after, before->key);
      Compare(before->left, below, changes);
      Compare(before->right, above, changes);
    }
  }
};

void ObjectTree::Set(const Key& key, const std::shared_ptr<const Object>& object) {
  root_ = Node::Set(root_, key, object);
}

const std::shared_ptr<const Object>& ObjectTree::Find(const Key& key) const {
  for (const Node* node = root_.get(); node != nullptr;) {
    if (node->key == key) return node->object;
    node = (key < node->key ? node->left : node->right).get();
  }
  static const auto* const kNone = new std::shared_ptr<const Object>();
  return *kNone;
}

const Object* ObjectTree::FindIn(uint64_t group,
                                 absl::FunctionRef<bool(const Object&)> wanted) const {
  return Node::FindIn(root_.get(), group, wanted);
}

size_t ObjectTree::CountBefore(const Key& key) const {
  size_t count = 0;
  for (const Node* node = root_.get(); node != nullptr;) {
    if (node->key < key) count += Node::SizeOf(node->left) + 1;
    node = (node->key < key ? node->right : node->left).get();
  }
  return count;
}

CatalogChanges ObjectTree::ChangesSince(const ObjectTree& earlier) const {
  CatalogChanges changes;
  Node::Compare(earlier.root_, root_, &changes);
  return changes;
}

}  // namespace sql
