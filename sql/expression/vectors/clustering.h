// Makes the CentroidTree of a vector index from a sample of its vectors, by k-means.
//
// The same vectors in the same order give the same tree on every node.
#ifndef SQL_EXPRESSION_VECTORS_CLUSTERING_H_
#define SQL_EXPRESSION_VECTORS_CLUSTERING_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/catalog/centroid_tree.h"

namespace sql::vectors {

// An index of fewer vectors gets no tree.
inline constexpr uint64_t kClusteredRowsMin = 1000;

// Returns the leaf to which a point belongs. Stored entries depend on it, so it must never change.
size_t LeafOf(const CentroidTree& tree, FloatSpan point);

// A uniform sample of points of one length, which takes about 128 MB at most.
class PointSample {
 public:
  void Add(std::vector<float> point);
  // Returns null for too few points. It may take seconds, and fails at an interrupt.
  absl::StatusOr<std::shared_ptr<const CentroidTree>> Cluster();

 private:
  uint64_t seen_ = 0;
  // The points with a random number each, as a heap. Those above `number_max_` are left out.
  std::vector<std::pair<uint64_t, std::vector<float>>> points_;
  uint64_t number_max_ = UINT64_MAX;
};

}  // namespace sql::vectors

#endif  // SQL_EXPRESSION_VECTORS_CLUSTERING_H_
