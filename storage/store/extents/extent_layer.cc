#include "storage/store/extents/extent_layer.h"

#include <utility>

#include "storage/crc32c.h"
#include "storage/store/extents/extent_set.h"

namespace storage {

struct ExtentNode {
  std::shared_ptr<const Extent> extent;
  uint64_t rank = 0;  // No node below has a higher one. Scattered ranks keep the tree balanced.
  std::shared_ptr<const ExtentNode> left = nullptr;
  std::shared_ptr<const ExtentNode> right = nullptr;
  // These cover the node and all below it.
  uint64_t file_bytes = 0;
  bool all_whole = false;
};

namespace {

using ExtentTree = std::shared_ptr<const ExtentNode>;

// A checksum is linear in its input. The multiplications break that up.
uint64_t RankOf(const Extent& extent) {
  constexpr uint64_t kOdd = 0x9e3779b97f4a7c15;
  const uint64_t mixed = (Crc32c(extent.keys.start) + (extent.file->number << 32U)) * kOdd;
  return (mixed ^ (mixed >> 32U)) * kOdd;
}

ExtentTree WithChildren(const ExtentNode& node, ExtentTree left, ExtentTree right) {
  ExtentNode made{.extent = node.extent,
                  .rank = node.rank,
                  .left = std::move(left),
                  .right = std::move(right),
                  .file_bytes = node.extent->file->bytes,
                  .all_whole = node.extent->is_whole()};
  for (const ExtentNode* const child : {made.left.get(), made.right.get()}) {
    if (child == nullptr) continue;
    made.file_bytes += child->file_bytes;
    made.all_whole = made.all_whole && child->all_whole;
  }
  return std::make_shared<const ExtentNode>(std::move(made));
}

// All extents of `low` come before those of `high`.
ExtentTree JoinTrees(const ExtentTree& low, const ExtentTree& high) {
  if (low == nullptr || high == nullptr) return low == nullptr ? high : low;
  if (low->rank >= high->rank) return WithChildren(*low, low->left, JoinTrees(low->right, high));
  return WithChildren(*high, JoinTrees(low, high->left), high->right);
}

// Divides a tree before the first extent for which `is_low` does not hold.
std::pair<ExtentTree, ExtentTree> DivideTree(const ExtentTree& tree,
                                             absl::FunctionRef<bool(const Extent&)> is_low) {
  if (tree == nullptr) return {};
  if (is_low(*tree->extent)) {
    auto [low, high] = DivideTree(tree->right, is_low);
    return {WithChildren(*tree, tree->left, std::move(low)), std::move(high)};
  }
  auto [low, high] = DivideTree(tree->left, is_low);
  return {std::move(low), WithChildren(*tree, std::move(high), tree->right)};
}

// The last extent for which `is_low` holds, and the first for which it does not.
template <typename IsLow>
std::pair<const Extent*, const Extent*> NeighboursIn(const ExtentNode* node, IsLow is_low) {
  std::pair<const Extent*, const Extent*> found;
  while (node != nullptr) {
    const bool low = is_low(*node->extent);
    (low ? found.first : found.second) = node->extent.get();
    node = (low ? node->right : node->left).get();
  }
  return found;
}

bool EndsAfterStartOf(const Extent& extent, const KeyRange& range) {
  return extent.keys.end > range.start;
}

bool StartsBeforeEndOf(const Extent& extent, const KeyRange& range) {
  return range.end.empty() || extent.keys.start < range.end;
}

void AppendTree(const ExtentNode* node, const KeyRange& range, Extents* found) {
  if (node == nullptr) return;
  const bool looks_left = EndsAfterStartOf(*node->extent, range);
  const bool looks_right = StartsBeforeEndOf(*node->extent, range);
  if (looks_left) AppendTree(node->left.get(), range, found);
  if (looks_left && looks_right) found->push_back(node->extent);
  if (looks_right) AppendTree(node->right.get(), range, found);
}

// Says whether a subtree is known to start within a range, and to end within it.
struct EndsWithin {
  bool start = false;
  bool end = false;
};

uint64_t BytesOfTree(const ExtentNode* node, const KeyRange& range, EndsWithin within,
                     absl::FunctionRef<uint64_t(const Extent&)> measure) {
  if (node == nullptr) return 0;
  if (within.start && within.end && node->all_whole) return node->file_bytes;
  const bool looks_left = EndsAfterStartOf(*node->extent, range);
  const bool looks_right = StartsBeforeEndOf(*node->extent, range);
  uint64_t bytes = looks_left && looks_right ? measure(*node->extent) : 0;
  if (looks_left) {
    bytes += BytesOfTree(node->left.get(), range, {within.start, looks_right}, measure);
  }
  if (looks_right) {
    bytes += BytesOfTree(node->right.get(), range, {looks_left, within.end}, measure);
  }
  return bytes;
}

}  // namespace

const Extent* ExtentLayer::At(absl::string_view key) const {
  const Extent* const next = FirstAfter(key);
  return next != nullptr && next->keys.start <= key ? next : nullptr;
}

const Extent* ExtentLayer::FirstAfter(absl::string_view key) const {
  const auto is_low = [key](const Extent& extent) { return extent.keys.end <= key; };
  return NeighboursIn(root_.get(), is_low).second;
}

const Extent* ExtentLayer::FirstAfterStored(absl::string_view stored_key) const {
  const auto is_low = [stored_key](const Extent& one) { return one.stored.end <= stored_key; };
  return NeighboursIn(root_.get(), is_low).second;
}

const Extent* ExtentLayer::LastBeforeStored(absl::string_view stored_key) const {
  const auto is_low = [stored_key](const Extent& one) { return one.stored.start < stored_key; };
  return NeighboursIn(root_.get(), is_low).first;
}

void ExtentLayer::AppendOverlapping(const KeyRange& range, Extents* found) const {
  if (!range.empty()) AppendTree(root_.get(), range, found);
}

uint64_t ExtentLayer::Bytes(const KeyRange& range,
                            absl::FunctionRef<uint64_t(const Extent&)> measure) const {
  if (range.empty()) return 0;
  return BytesOfTree(root_.get(), range, {range.start.empty(), range.end.empty()}, measure);
}

bool ExtentLayer::Add(const std::shared_ptr<const Extent>& extent) {
  const KeyRange& keys = extent->keys;
  const Extent* const next = FirstAfter(keys.start);
  if (next != nullptr && StartsBeforeEndOf(*next, keys)) return false;
  const auto [low, high] =
      DivideTree(root_, [&keys](const Extent& one) { return !EndsAfterStartOf(one, keys); });
  const ExtentTree alone = WithChildren({.extent = extent, .rank = RankOf(*extent)}, {}, {});
  root_ = JoinTrees(JoinTrees(low, alone), high);
  return true;
}

void ExtentLayer::Take(const KeyRange& range, Extents* taken) {
  const size_t before = taken->size();
  AppendOverlapping(range, taken);
  if (taken->size() == before) return;
  const auto [low, rest] =
      DivideTree(root_, [&range](const Extent& one) { return !EndsAfterStartOf(one, range); });
  const auto is_taken = [&range](const Extent& one) { return StartsBeforeEndOf(one, range); };
  root_ = JoinTrees(low, DivideTree(rest, is_taken).second);
}

}  // namespace storage
