// VectorIndex: the entries of an hnsw or ivfflat index. VectorTarget: what they tell a search.
//
//   entry:  key [table, index, leaf, key of the row]   value: the rounded vector, and its error
//
// The value gives a lower bound of the row's distance from any target. So a search fetches few
// rows, and still misses none in the leaves that it reads. Format: docs/formats.md, "Vectors".
//
// An entry is written to its *home* leaf, which follows from the index's definition. It may later
// move to a grown leaf (grown_leaves.h). The row's *address* then names that leaf (SC-VECTORS).
#ifndef SQL_ENGINE_EXPRESSION_VECTORS_VECTOR_INDEX_H_
#define SQL_ENGINE_EXPRESSION_VECTORS_VECTOR_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/catalog/objects/centroid_tree.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/expression/vectors/grown_leaves.h"
#include "sql/engine/rows/index_classes.h"
#include "storage/key_range.h"

namespace sql {

// How an index reads a type that an extension has registered. It knows bit strings by itself.
struct PointSource {
  TypeId type;
  int dimensions_max;  // The limit for an indexed column. With 0, CREATE INDEX refuses the type.
  size_t (*dimensions)(TypeId type, const Datum& value);
  std::vector<float> (*coordinates)(TypeId type, const Datum& value);
};

// The index must outlive it.
class VectorIndex {
 public:
  // This leaf has the rows whose distance is always NULL or NaN.
  static constexpr size_t kNoDistanceLeaf = UINT32_MAX;

  using Id = std::pair<TableId, IndexId>;
  // An entry as it was written.
  struct HomeEntry {
    // Returns its value in a grown leaf.
    std::string Moved() const;

    size_t leaf = 0;
    absl::string_view value;
  };

  VectorIndex(const Table& table, const Index& index);

  Id id() const { return id_; }
  VectorMetric metric() const { return metric_; }
  size_t dimensions() const;
  // The number of home leaves, and that of the rows for which they were built.
  size_t leaves() const { return tree_ != nullptr ? tree_->leaves.size() : 1; }
  uint64_t PlannedRows() const;
  // A home leaf with more entries gives them to the grown leaves.
  uint64_t HomeRowsMax(size_t leaf, const GrownLeaves& grown) const;

  storage::Key PrefixOf(size_t leaf) const;
  storage::Key DirectoryKey() const { return PrefixOf(kAddresses + 1); }
  storage::Key CentroidKey(size_t leaf) const { return PrefixOf(kCentroids + leaf); }
  // Whether a key of the index is one of those two.
  bool DescribesLeaves(absl::string_view key) const { return key.size() == prefix_bytes(); }
  // These take the key of an entry.
  size_t LeafOfKey(absl::string_view entry) const;
  absl::string_view RowKeyOf(absl::string_view entry) const {
    return absl::ClippedSubstr(entry, prefix_bytes());
  }
  storage::Key KeyIn(size_t leaf, absl::string_view entry) const;
  storage::Key AddressKey(absl::string_view entry) const { return KeyIn(kAddresses, entry); }

  static std::string EncodeAddress(size_t leaf);
  static absl::StatusOr<size_t> DecodeAddress(absl::string_view value);
  // Takes the value that an entry has in `leaf`.
  static HomeEntry AtHome(size_t leaf, absl::string_view value);
  absl::StatusOr<std::vector<float>> RoundedPointOf(HomeEntry entry) const;

  // Returns the coordinates by which a value is clustered. A value has none if it is null, has
  // another length than the column, or is so large or small that its distances may not fit a float.
  std::optional<std::vector<float>> PointOf(const Datum& value) const;
  // Returns the home leaf of a value, and sets `*stored` to the value of its entry.
  size_t Place(const Datum& value, std::string* stored) const;

 private:
  friend class VectorTarget;

  // In a key, these stand in the place of a leaf.
  static constexpr size_t kAddresses = size_t{1} << 32;
  static constexpr size_t kCentroids = size_t{1} << 63;

  size_t prefix_bytes() const { return prefix_.size() + sizeof(uint64_t); }
  // Subtracts the leaf's centroid.
  std::vector<float> OffsetIn(size_t leaf, std::vector<float> point) const;

  Id id_;
  storage::Key prefix_;
  Type type_;
  VectorMetric metric_;
  const CentroidTree* tree_;
};

class VectorTarget {
 public:
  // Returns nullopt if the value has no point, so that the index cannot help.
  static std::optional<VectorTarget> Of(const VectorIndex* index, const Datum& value);

  // Call it once, before TakeLeaf(). The nearest `home_min` and `grown_min` leaves are *required*.
  void RankLeaves(const GrownLeaves& grown, size_t home_min, size_t grown_min);
  // TakeLeaf() returns each leaf once: the required ones, and then the most promising first.
  bool has_required_leaves() const { return !required_.empty(); }
  bool has_leaves() const { return has_required_leaves() || !leaves_.empty(); }
  size_t TakeLeaf();

  // Call Enter() with the home leaf of the entries that follow.
  void Enter(size_t leaf);
  // The distance operator gives at least this for the row whose entry has the value `stored`.
  double LeastDistance(absl::string_view stored) const;

 private:
  using Ranking = std::vector<std::pair<float, size_t>>;  // Distances and leaves.

  float DistanceOf(FloatSpan centroid) const;
  void AddLeaves(Ranking ranking, size_t required);

  const VectorIndex* index_ = nullptr;
  std::vector<float> point_;
  double norm_ = 0;
  std::string bits_;
  std::vector<size_t> required_;
  Ranking leaves_;  // The others, as a heap.
  std::optional<size_t> entered_;
  // These describe the target from the entered leaf. The inner product uses only the second.
  std::vector<float> offset_;
  double centroid_product_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_VECTORS_VECTOR_INDEX_H_
