#include "sql/engine/catalog/object_tree.h"

#include <utility>

#include "runtime/base/mix_bits.h"

namespace sql {

struct ObjectTree::Node {
  using Link = std::shared_ptr<Node>;

  Key key;
  Link left;
  Link right;
  std::shared_ptr<const Object> object;
  size_t size = 1;

  static size_t SizeOf(const Link& tree) { return tree != nullptr ? tree->size : 0; }

  static uint64_t PriorityOf(const Key& key) {
    return runtime::MixBits(key.group * 0x9E3779B97F4A7C15 + key.id.value());
  }
  static bool IsAbove(const Key& a, const Key& b) {
    return std::pair(PriorityOf(a), a) > std::pair(PriorityOf(b), b);
  }

  // Makes the node safe to change, by a copy if another tree has it. Its ancestors must be so
  // already. A series of changes therefore copies each node at most once.
  static Node& Unshare(Link* link) {
    if (link->use_count() > 1) *link = std::make_shared<Node>(**link);
    return **link;
  }
  void Recount() { size = SizeOf(left) + 1 + SizeOf(right); }

  // Returns the entries below and above `key`, which is not in the tree.
  static std::pair<Link, Link> Split(Link tree, const Key& key) {
    if (tree == nullptr) return {};
    Node& root = Unshare(&tree);
    const bool is_below = root.key < key;
    auto [below, above] = Split(std::move(is_below ? root.right : root.left), key);
    if (is_below) {
      root.right = std::exchange(below, std::move(tree));
    } else {
      root.left = std::exchange(above, std::move(tree));
    }
    root.Recount();
    return {std::move(below), std::move(above)};
  }

  static Link Join(Link below, Link above) {
    if (below == nullptr) return above;
    if (above == nullptr) return below;
    if (IsAbove(below->key, above->key)) {
      Node& root = Unshare(&below);
      root.right = Join(std::move(root.right), std::move(above));
      root.Recount();
      return below;
    }
    Node& root = Unshare(&above);
    root.left = Join(std::move(below), std::move(root.left));
    root.Recount();
    return above;
  }

  static void Set(Link* tree, const Key& key, const std::shared_ptr<const Object>& object) {
    if (*tree == nullptr || IsAbove(key, (*tree)->key)) {
      if (object == nullptr) return;
      auto [below, above] = Split(std::move(*tree), key);
      *tree = std::make_shared<Node>(Node{key, std::move(below), std::move(above), object});
      return (*tree)->Recount();
    }
    Node& root = Unshare(tree);
    if (root.key != key) {
      Set(key < root.key ? &root.left : &root.right, key, object);
      root.Recount();
    } else if (object != nullptr) {
      root.object = object;
    } else {
      *tree = Join(std::move(root.left), std::move(root.right));
    }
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
  Node::Set(&root_, key, object);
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
