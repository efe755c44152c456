#include "txn/kernel/cache_tree.h"

#include <algorithm>
#include <array>
#include <string>

#include "runtime/base/check.h"
#include "txn/kernel/key_head.h"

namespace txn {

// A node has the keys from its `low` to before that of the next node on its level.
struct CacheNode {
  static constexpr size_t kSlots = 28;  // A node then takes 512 bytes.
  union Slot {
    CacheEntry* entry;  // In a leaf.
    CacheNode* child;
  };

  size_t bytes() const { return sizeof(CacheNode) + low.size(); }
  absl::string_view KeyAt(size_t position) const {
    return is_leaf ? slots[position].entry->key() : absl::string_view(slots[position].child->low);
  }

  // Returns the number of slots at or before `key`, which must be in the node's range.
  size_t CountThrough(absl::string_view key) const {
    const uint64_t head = KeyHead(key, shared);
    size_t begin = 0;
    for (size_t end = count; begin < end;) {
      const size_t middle = (begin + end) / 2;
      if (heads[middle] != head ? heads[middle] < head : KeyAt(middle) <= key) {
        begin = middle + 1;
      } else {
        end = middle;
      }
    }
    return begin;
  }

  size_t PositionInParent() const {
    size_t position = 0;
    while (parent->slots[position].child != this) ++position;
    return position;
  }

  // Sets the slot's head, and makes its entry or child point to this node.
  void Adopt(size_t position) {
    heads[position] = KeyHead(KeyAt(position), shared);
    (is_leaf ? slots[position].entry->leaf : slots[position].child->parent) = this;
  }

  // Call it after the node's range has changed.
  void AdoptAll() {
    const absl::string_view high = next == nullptr ? absl::string_view() : next->low;
    shared = static_cast<uint16_t>(std::ranges::mismatch(low, high).in1 - low.begin());
    for (size_t i = 0; i < count; ++i) Adopt(i);
  }

  void InsertAt(size_t position, Slot slot) {
    std::copy_backward(heads.begin() + position, heads.begin() + count, heads.begin() + count + 1);
    std::copy_backward(slots.begin() + position, slots.begin() + count, slots.begin() + count + 1);
    ++count;
    slots[position] = slot;
    Adopt(position);
  }

  void RemoveAt(size_t position) {
    std::copy(heads.begin() + position + 1, heads.begin() + count, heads.begin() + position);
    std::copy(slots.begin() + position + 1, slots.begin() + count, slots.begin() + position);
    --count;
  }

  uint16_t count = 0;
  uint16_t shared = 0;  // All keys in the node's range agree in this many bytes.
  bool is_leaf = true;
  std::array<uint64_t, kSlots> heads = {};
  std::array<Slot, kSlots> slots = {};
  CacheNode* parent = nullptr;
  CacheNode* previous = nullptr;
  CacheNode* next = nullptr;
  std::string low = {};  // Invariant: a node and its first child have the same.
};

namespace {

constexpr size_t kNodeSlotsMin = CacheNode::kSlots / 4;
// Two nodes with more slots than this stay apart, or a few inserts would split them again.
constexpr size_t kJoinedSlotsMax = CacheNode::kSlots - kNodeSlotsMin;

void PrefetchNode(const CacheNode* node) {
  constexpr size_t kLineBytes = 64;
  for (size_t offset = 0; offset < sizeof(CacheNode); offset += kLineBytes) {
    __builtin_prefetch(reinterpret_cast<const char*>(node) + offset);
  }
}

}  // namespace

CacheTree::~CacheTree() { CHECK(empty()) << "the entries of a row cache were not freed"; }

// --- Searches ---

CacheNode* CacheTree::LeafFor(absl::string_view key) const {
  for (CacheNode* node = root_;; node = node->slots[node->CountThrough(key) - 1].child) {
    PrefetchNode(node);
    if (node->is_leaf) return node;
  }
}

CacheEntry* CacheTree::AtOrBefore(absl::string_view key) const {
  if (empty()) return nullptr;
  const CacheNode* const leaf = LeafFor(key);
  const size_t count = leaf->CountThrough(key);
  position_ = count == 0 ? 0 : count - 1;
  CacheEntry* const entry = leaf->slots[position_].entry;
  return count == 0 ? Previous(entry) : entry;
}

CacheEntry* CacheTree::AtOrAfter(absl::string_view key) const {
  CacheEntry* const entry = AtOrBefore(key);
  return entry != nullptr && entry->key() == key ? entry : Next(entry);
}

CacheEntry* CacheTree::Find(absl::string_view key) const {
  CacheEntry* const entry = AtOrBefore(key);
  return entry != nullptr && entry->key() == key ? entry : nullptr;
}

CacheEntry* CacheTree::Outermost(bool last) const {
  for (const CacheNode* node = root_; node != nullptr; node = node->slots[position_].child) {
    position_ = last ? node->count - 1 : 0;
    if (node->is_leaf) return node->slots[position_].entry;
  }
  return nullptr;
}

size_t CacheTree::PositionOf(const CacheEntry* entry) const {
  const CacheNode& leaf = *entry->leaf;
  if (position_ < leaf.count && leaf.slots[position_].entry == entry) return position_;
  size_t position = 0;
  while (leaf.slots[position].entry != entry) ++position;
  return position;
}

CacheEntry* CacheTree::Next(const CacheEntry* entry) const {
  if (entry == nullptr) return Outermost(/*last=*/false);
  const CacheNode* const leaf = entry->leaf;
  position_ = PositionOf(entry) + 1;
  if (position_ < leaf->count) return leaf->slots[position_].entry;
  position_ = 0;
  return leaf->next == nullptr ? nullptr : leaf->next->slots[0].entry;
}

CacheEntry* CacheTree::Previous(const CacheEntry* entry) const {
  if (entry == nullptr) return Outermost(/*last=*/true);
  const CacheNode* leaf = entry->leaf;
  position_ = PositionOf(entry);
  if (position_ == 0) {
    leaf = leaf->previous;
    if (leaf == nullptr) return nullptr;
    position_ = leaf->count;
  }
  return leaf->slots[--position_].entry;
}

void CacheTree::Prefetch(const CacheNode* leaf) {
  for (size_t i = 0; i < leaf->count; ++i) __builtin_prefetch(leaf->slots[i].entry);
  if (leaf->next != nullptr) PrefetchNode(leaf->next);
}

// --- Changes ---

void CacheTree::Insert(CacheEntry* entry) {
  if (empty()) root_ = new CacheNode();
  const absl::string_view key = entry->key();
  CacheNode* leaf = LeafFor(key);
  if (leaf->count == CacheNode::kSlots) {
    Split(leaf);
    if (key >= leaf->next->low) leaf = leaf->next;
  }
  position_ = leaf->CountThrough(key);
  leaf->InsertAt(position_, {.entry = entry});
}

void CacheTree::Replace(const CacheEntry* old, CacheEntry* entry) {
  entry->leaf = old->leaf;
  entry->leaf->slots[PositionOf(old)].entry = entry;
}

void CacheTree::Erase(const CacheEntry* entry) {
  entry->leaf->RemoveAt(PositionOf(entry));
  Mend(entry->leaf);
}

void CacheTree::Split(CacheNode* node) {
  if (node == root_) {
    root_ = new CacheNode{.is_leaf = false};
    root_->InsertAt(0, {.child = node});
    bytes_ += node->bytes();
  } else if (node->parent->count == CacheNode::kSlots) {
    Split(node->parent);
  }
  auto* const right = new CacheNode{.is_leaf = node->is_leaf, .previous = node, .next = node->next};
  bytes_ += right->bytes();
  if (node->next != nullptr) node->next->previous = right;
  node->next = right;
  Share(node, node->count / 2);
  node->parent->InsertAt(node->PositionInParent() + 1, {.child = right});
}

void CacheTree::Mend(CacheNode* node) {
  if (node == root_) {
    if (node->count > (node->is_leaf ? 0 : 1)) return;
    root_ = node->is_leaf ? nullptr : node->slots[0].child;
    if (root_ != nullptr) bytes_ -= root_->bytes();
    delete node;
    return;
  }
  if (node->count >= kNodeSlotsMin) return;
  CacheNode* const parent = node->parent;
  const size_t second = std::max<size_t>(node->PositionInParent(), 1);
  CacheNode* const left = parent->slots[second - 1].child;
  CacheNode* const right = left->next;
  const size_t total = left->count + right->count;
  if (total > kJoinedSlotsMax) {
    Share(left, total / 2);
    parent->Adopt(second);
    return;
  }
  std::copy_n(right->slots.begin(), right->count, left->slots.begin() + left->count);
  left->count = static_cast<uint16_t>(total);
  left->next = right->next;
  if (left->next != nullptr) left->next->previous = left;
  left->AdoptAll();
  bytes_ -= right->bytes();
  delete right;
  parent->RemoveAt(second);
  Mend(parent);
}

void CacheTree::Share(CacheNode* left, size_t count) {
  CacheNode* const right = left->next;
  std::array<CacheNode::Slot, 2 * CacheNode::kSlots> all{};
  std::copy_n(left->slots.begin(), left->count, all.begin());
  std::copy_n(right->slots.begin(), right->count, all.begin() + left->count);
  right->count = static_cast<uint16_t>(left->count + right->count - count);
  left->count = static_cast<uint16_t>(count);
  std::copy_n(all.begin(), left->count, left->slots.begin());
  std::copy_n(all.begin() + count, right->count, right->slots.begin());
  bytes_ -= right->bytes();
  right->low = std::string(right->KeyAt(0));
  bytes_ += right->bytes();
  left->AdoptAll();
  right->AdoptAll();
}

}  // namespace txn
