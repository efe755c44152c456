// CacheTree: the entries of a row cache in key order, as a B+ tree.
//
// A search is limited by the processor's cache misses. So a node stores the heads of its keys
// (key_head.h), taken after the bytes that all keys in its range share. A search reads one node on
// each level, and a key only where heads are equal.
//
// Guarantee:   an entry never moves. Each node but the root is at least a quarter full.
// Owner:       a RowCache, which also allocates and frees the entries.
// Concurrency: one loop.
#ifndef TXN_KERNEL_CACHE_TREE_H_
#define TXN_KERNEL_CACHE_TREE_H_

#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/strings/string_view.h"
#include "runtime/base/time.h"

namespace txn {

struct CacheNode;  // Defined in cache_tree.cc.

// The header of an entry. Its key and value follow it in the same allocation.
struct CacheEntry {
  const char* bytes() const { return reinterpret_cast<const char*>(this + 1); }
  absl::string_view key() const { return {bytes(), key_size}; }
  absl::string_view value() const { return {bytes() + key_size, value_size}; }

  CacheNode* leaf = nullptr;  // Only the tree uses it.
  // The row's timestamp, or one from which the key has no row. Max() if the key is unknown: the
  // entry then only ends the gap before it.
  runtime::Timestamp since;
  // From this timestamp on, no row lies between this key and the next entry. Max() if unknown.
  runtime::Timestamp gap_since;
  uint32_t value_size = 0;
  uint16_t key_size = 0;
  bool has_row = false;
  bool used = false;
};

class CacheTree {
 public:
  // Keeps the memory of its nodes, apart from the root, added to `*bytes`.
  explicit CacheTree(size_t* bytes) : bytes_(*bytes) {}
  // Leaves `other` empty.
  CacheTree(CacheTree&& other) noexcept
      : bytes_(other.bytes_), root_(std::exchange(other.root_, nullptr)) {}
  // CHECKs that the tree is empty.
  ~CacheTree();

  bool empty() const { return root_ == nullptr; }

  // --- Searches; they return null if there is no such entry ---

  CacheEntry* AtOrBefore(absl::string_view key) const;
  CacheEntry* AtOrAfter(absl::string_view key) const;
  CacheEntry* Find(absl::string_view key) const;
  // Null stands for the place after the last entry and before the first.
  CacheEntry* Next(const CacheEntry* entry) const;
  CacheEntry* Previous(const CacheEntry* entry) const;
  // Makes the processor load all entries of the leaf at once, for a scan.
  static void Prefetch(const CacheNode* leaf);

  // --- Changes ---

  // The key must be new.
  void Insert(CacheEntry* entry);
  // Both entries must have the same key.
  void Replace(const CacheEntry* old, CacheEntry* entry);
  void Erase(const CacheEntry* entry);

 private:
  CacheNode* LeafFor(absl::string_view key) const;
  // Returns the first or the last entry.
  CacheEntry* Outermost(bool last) const;
  size_t PositionOf(const CacheEntry* entry) const;
  void Split(CacheNode* node);
  // Refills or removes a node that has lost a slot, if it has too few.
  void Mend(CacheNode* node);
  // Moves slots between a node and the next, so that the first has `count` of them.
  void Share(CacheNode* left, size_t count);

  size_t& bytes_;
  CacheNode* root_ = nullptr;
  mutable size_t position_ = 0;  // Where the last result is in its leaf. It may be out of date.
};

}  // namespace txn

#endif  // TXN_KERNEL_CACHE_TREE_H_
