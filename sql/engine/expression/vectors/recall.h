// RecallMeasure: how many leaves a search of a vector index must read. RecallMeter: finds that out.
//
// *Recall* is the share of the truly nearest rows that a search finds. The meter takes some of the
// index's own vectors as *probes*, finds their neighbours exactly, and notes how many leaves a
// search would have read to reach each of those. Format: docs/formats.md, "Vectors".
#ifndef SQL_ENGINE_EXPRESSION_VECTORS_RECALL_H_
#define SQL_ENGINE_EXPRESSION_VECTORS_RECALL_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/objects/centroid_tree.h"
#include "sql/engine/expression/vectors/clustering.h"
#include "sql/engine/expression/vectors/grown_leaves.h"
#include "sql/engine/rows/index_classes.h"

namespace sql {

// Leaves are counted among the home leaves and among the grown ones, and the larger number counts.
struct RecallMeasure {
  // A search with the default settings reads at least this number, also without a measure.
  static constexpr size_t kLeavesMin = 16;

  // These take an index's tree, which may be null, and its grown leaves.
  static size_t LeavesOf(const CentroidTree* tree, const GrownLeaves& grown);
  // Returns the newest measure. It has no rows if the index has none.
  static absl::StatusOr<RecallMeasure> Of(const CentroidTree* tree, const GrownLeaves& grown);
  bool IsOutdated(const CentroidTree* tree, const GrownLeaves& grown) const;

  std::string Encode() const;
  // Returns the leaves to read for this number of nearest rows, now that the index has
  // `leaves_now`.
  size_t LeavesFor(double nearest, size_t leaves_now) const;

  // These three describe the index as it was measured.
  uint64_t rows = 0;
  uint64_t leaves = 0;
  uint64_t next_number = 0;  // As in GrownLeaves.
  uint64_t for_ten = 0;      // The leaves to read for the nearest ten rows.
  uint64_t for_hundred = 0;
  uint64_t found_per_mille =
      0;  // The recall of the probes' nearest ten, with the default settings.
};

// It sees all vectors twice, in the same order: first in Offer(), and then in Compare().
class RecallMeter {
 public:
  // `share` is that of the index's rows which the meter sees. The pointers must outlive it.
  RecallMeter(VectorMetric metric, const CentroidTree* tree, const GrownLeaves* grown,
              double share = 1);

  // If the vector with this number becomes a probe, returns the place for it. Otherwise null.
  std::vector<float>* Offer(uint64_t number);
  void Compare(uint64_t number, size_t leaf, FloatSpan point);
  RecallMeasure Finish();

 private:
  // A distance, and the rank of the neighbour's leaf. Among equally near rows, any is right.
  using Neighbour = std::pair<float, uint32_t>;
  struct Probe {
    uint64_t number = 0;
    std::vector<float> point = {};
    std::vector<uint32_t> ranks = {};        // From 1, for the home leaves and then the grown ones.
    std::vector<Neighbour> neighbours = {};  // A heap.
  };

  size_t home_leaves() const { return tree_ != nullptr ? tree_->leaves.size() : 0; }
  // Returns how many of the rows that it sees stand for this number of the index's rows.
  size_t Scaled(size_t nearest) const;
  void RankLeaves(Probe* probe) const;
  // Returns the ranks of the nearest neighbours of all probes, in ascending order.
  std::vector<uint32_t> RanksOfNearest(size_t nearest) const;

  const VectorMetric metric_;
  const CentroidTree* const tree_;
  const GrownLeaves& grown_;
  const double share_;
  uint64_t offered_ = 0;
  uint64_t compared_ = 0;
  std::vector<Probe> probes_;
};

// Returns the tree with a measure, which is taken on the sample that has made the tree.
absl::StatusOr<std::shared_ptr<const CentroidTree>> WithMeasure(const CentroidTree& tree,
                                                                VectorMetric metric,
                                                                const vectors::PointSample& sample);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_VECTORS_RECALL_H_
