// Makes the CentroidTree of a vector index from a sample of its vectors, by k-means.
//
// The same vectors in the same order, with the same memory, give the same tree on every node.
#ifndef SQL_ENGINE_EXPRESSION_VECTORS_CLUSTERING_H_
#define SQL_ENGINE_EXPRESSION_VECTORS_CLUSTERING_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/objects/centroid_tree.h"

namespace sql::vectors {

// An index of fewer vectors gets no tree.
inline constexpr uint64_t kClusteredRowsMin = 1000;

// Returns the leaf to which a point belongs. Stored entries depend on it, so it must never change.
size_t LeafOf(const CentroidTree& tree, FloatSpan point);

// Halves the points by k-means until no part has more than `size_max`, and returns the means.
std::vector<std::vector<float>> MeansOfParts(const std::vector<std::vector<float>>& points,
                                             size_t size_max);

// A uniform sample of points of one length. A small sample gives a tree with fewer leaves.
class PointSample {
 public:
  // Cluster() uses every so many of points() only to judge the leaves that the others have shaped.
  static constexpr size_t kHeldBackEvery = 6;

  // It takes about `bytes_max` at most, and never much more than 128 MB.
  explicit PointSample(size_t bytes_max = SIZE_MAX) : bytes_max_(bytes_max) {}

  void Add(std::vector<float> point);
  // The memory of the points. It never shrinks.
  size_t bytes() const;
  // Returns null for too few points. It may take seconds, and fails at an interrupt.
  absl::StatusOr<std::shared_ptr<const CentroidTree>> Cluster();
  // The points that it has kept, and the number of all.
  std::vector<FloatSpan> points() const;
  uint64_t seen() const { return seen_; }

 private:
  size_t bytes_max_;
  uint64_t seen_ = 0;
  // The points with a random number each, as a heap. Those above `number_max_` are left out.
  std::vector<std::pair<uint64_t, std::vector<float>>> points_;
  uint64_t number_max_ = UINT64_MAX;
};

}  // namespace sql::vectors

#endif  // SQL_ENGINE_EXPRESSION_VECTORS_CLUSTERING_H_
