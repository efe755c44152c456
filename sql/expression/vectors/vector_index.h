// VectorIndex: the entries of an hnsw or ivfflat index. VectorTarget: what they tell a search.
//
//   entry:  key [table, index, leaf, key of the row]   value: the rounded vector, and its error
//
// The value gives a lower bound of the row's distance from any target. So a search fetches few
// rows, and still misses none in the leaves that it reads. Format: docs/formats.md, "Vectors".
#ifndef SQL_EXPRESSION_VECTORS_VECTOR_INDEX_H_
#define SQL_EXPRESSION_VECTORS_VECTOR_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/catalog/centroid_tree.h"
#include "sql/catalog/table.h"
#include "sql/rows/index_classes.h"
#include "storage/key_range.h"

namespace sql {

// The index must outlive it.
class VectorIndex {
 public:
  // This leaf has the rows whose distance is always NULL or NaN.
  static constexpr size_t kNoDistanceLeaf = UINT32_MAX;

  VectorIndex(const Table& table, const Index& index);

  VectorMetric metric() const { return metric_; }
  size_t leaves() const { return tree_ != nullptr ? tree_->leaves.size() : 1; }
  // The number of rows for which the index was built, and the part of them to expect in a leaf.
  uint64_t PlannedRows() const;
  uint64_t PlannedRowsOf(size_t leaf) const;
  storage::Key PrefixOf(size_t leaf) const;

  // Returns the coordinates by which a value is clustered. A value has none if it is null, has
  // another length than the column, or is so large or small that its distances may not fit a float.
  std::optional<std::vector<float>> PointOf(const Datum& value) const;
  // Returns the leaf of a value, and sets `*stored` to the value of its entry.
  size_t Place(const Datum& value, std::string* stored) const;

 private:
  friend class VectorTarget;

  // Subtracts the leaf's centroid.
  std::vector<float> OffsetIn(size_t leaf, std::vector<float> point) const;

  storage::Key prefix_;
  Type type_;
  VectorMetric metric_;
  const CentroidTree* tree_;
};

class VectorTarget {
 public:
  // Returns nullopt if the value has no point, so that the index cannot help.
  static std::optional<VectorTarget> Of(const VectorIndex* index, const Datum& value);

  // TakeLeaf() returns each leaf once, the most promising first.
  bool has_leaves() const { return !leaves_.empty(); }
  size_t TakeLeaf();

  // Call Enter() before the entries of each leaf.
  void Enter(size_t leaf);
  // The distance operator gives at least this for the row whose entry has the value `stored`.
  double LeastDistance(absl::string_view stored) const;

 private:
  const VectorIndex* index_ = nullptr;
  std::vector<float> point_;
  double norm_ = 0;
  std::string bits_;
  std::vector<std::pair<float, size_t>> leaves_;  // A heap by distance.
  // These describe the target from the entered leaf. The inner product uses only the second.
  std::vector<float> offset_;
  double centroid_product_ = 0;
};

// A search has found far more entries in some leaves than the index was built for.
struct Crowding {
  static bool Holds(uint64_t entries, uint64_t planned) { return 2 * entries > 5 * planned; }

  TableId table;
  IndexId index;
  std::vector<size_t> leaves = {};
  double waste = 0;  // The excess entries, as a share of the index's PlannedRows().
};

}  // namespace sql

#endif  // SQL_EXPRESSION_VECTORS_VECTOR_INDEX_H_
