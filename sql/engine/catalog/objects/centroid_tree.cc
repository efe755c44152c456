#include "sql/engine/catalog/objects/centroid_tree.h"

#include <bit>
#include <utility>

#include "storage/coding.h"

namespace sql {

std::string CentroidTree::Encode() const {
  std::string bytes;
  storage::AppendVarint(dimensions(), &bytes);
  for (const Branch& branch : branches) {
    for (const float value : branch.centroid)
      storage::AppendFixed32(std::bit_cast<uint32_t>(value), &bytes);
    storage::AppendVarint(branch.end_leaf - branch.first_leaf, &bytes);
    for (size_t leaf = branch.first_leaf; leaf < branch.end_leaf; ++leaf) {
      std::vector<float> offset = leaves[leaf].centroid;
      for (size_t i = 0; i < offset.size(); ++i) offset[i] -= branch.centroid[i];
      const Quantized rounded = Quantized::Of(offset);
      storage::AppendVarint(leaves[leaf].rows, &bytes);
      storage::AppendFixed32(std::bit_cast<uint32_t>(rounded.scale), &bytes);
      storage::AppendBytes(rounded.codes, &bytes);
    }
  }
  return bytes;
}

absl::StatusOr<std::shared_ptr<const CentroidTree>> CentroidTree::Decode(std::string bytes,
                                                                         std::string measure) {
  const auto malformed = [] {
    return absl::DataLossError("the centroids of an index are malformed");
  };
  auto tree = std::make_shared<CentroidTree>();
  tree->stored = std::move(bytes);
  tree->measure = std::move(measure);
  storage::Decoder in(tree->stored);
  const uint64_t dimensions = in.TakeVarint();
  if (dimensions == 0 || dimensions > in.rest().size()) return malformed();
  while (!in.at_end()) {
    Branch branch{.centroid = std::vector<float>(dimensions), .first_leaf = tree->leaves.size()};
    for (float& value : branch.centroid) value = std::bit_cast<float>(in.TakeFixed32());
    for (uint64_t left = in.TakeVarint(); left > 0; --left) {
      Leaf leaf{.centroid = branch.centroid, .rows = in.TakeVarint()};
      const Quantized offset{std::bit_cast<float>(in.TakeFixed32()), std::string(in.TakeBytes())};
      if (offset.codes.size() != dimensions) return malformed();
      for (size_t i = 0; i < dimensions; ++i) leaf.centroid[i] += offset.At(i);
      tree->rows += leaf.rows;
      tree->leaves.push_back(std::move(leaf));
    }
    branch.end_leaf = tree->leaves.size();
    if (branch.end_leaf == branch.first_leaf) return malformed();
    tree->branches.push_back(std::move(branch));
  }
  return tree;
}

}  // namespace sql
