// CentroidTree: how a vector index divides its rows into groups of similar vectors.
//
// The tree has two levels: branches, and their leaves. A row belongs to a leaf whose centroid is
// near its vector. The tree is part of the index's definition, and never changes under one index
// id. So a new entry depends only on its row and that definition. It may move later (SC-VECTORS).
// Format: docs/formats.md, "Vectors".
#ifndef SQL_ENGINE_CATALOG_OBJECTS_CENTROID_TREE_H_
#define SQL_ENGINE_CATALOG_OBJECTS_CENTROID_TREE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/types/numbers/quantized.h"

namespace sql {

struct CentroidTree {
  struct Leaf {
    std::vector<float> centroid;
    uint64_t rows = 0;  // An estimate, from the time of the build.
  };
  struct Branch {
    std::vector<float> centroid;
    size_t first_leaf = 0;
    size_t end_leaf = 0;
  };

  // Encode() rounds the centroids of the leaves, so an index may use only a decoded tree.
  std::string Encode() const;
  static absl::StatusOr<std::shared_ptr<const CentroidTree>> Decode(std::string bytes,
                                                                    std::string measure = {});

  size_t dimensions() const { return branches.front().centroid.size(); }

  std::vector<Branch> branches;  // There is at least one, and each has a leaf.
  std::vector<Leaf> leaves;
  // Decode() sets these three.
  uint64_t rows = 0;
  std::string stored;
  std::string measure;  // The RecallMeasure of the build, or nothing.
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_CENTROID_TREE_H_
