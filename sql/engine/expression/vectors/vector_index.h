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
#include "sql/engine/expression/vectors/distances.h"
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
  const CentroidTree* tree() const { return tree_; }
  // The number of home leaves, and that of the rows for which they were built.
  size_t leaves() const { return tree_ != nullptr ? tree_->leaves.size() : 1; }
  uint64_t PlannedRows() const;
  // A home leaf with more entries gives them to the grown leaves.
  uint64_t HomeRowsMax(size_t leaf, const GrownLeaves& grown) const;

  storage::Key PrefixOf(size_t leaf) const;
  storage::Key DirectoryKey() const { return PrefixOf(kAddresses + 1); }
  storage::Key CentroidKey(size_t leaf) const { return PrefixOf(kCentroids + leaf); }
  storage::Key MeasureKey() const { return PrefixOf(kAddresses + 2); }
  storage::Key MeasuringLockKey() const { return PrefixOf(kAddresses + 3); }  // It has no row.
  // Whether a key of the index is one of those.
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

// Searches read the leaves in the order of this.
float DistanceToLeaf(VectorMetric metric, FloatSpan point, FloatSpan centroid);

// The target of a search, as the entries of one home leaf need it.
struct LeafTarget {
  // The distance operator gives at least this for the row whose entry has the value `stored`.
  double LeastDistance(absl::string_view stored) const;

  VectorMetric metric = VectorMetric::kL2;
  size_t home = SIZE_MAX;
  std::vector<float> point = {};     // The offset from the centroid, except for the inner product.
  vectors::ShortPoint rounded = {};  // It is made from `point`.
  std::string bits = {};             // For a bit string.
  // These two are for the inner product.
  double norm = 0;
  double centroid_product = 0;
};

class VectorTarget {
 public:
  // Returns nullopt if the value has no point, so that the index cannot help.
  static std::optional<VectorTarget> Of(const VectorIndex* index, const Datum& value);

  // Call it before TakeLeaf(). The home leaves and the grown ones are ranked apart.
  void RankLeaves(const GrownLeaves& grown);
  // Whether a leaf is left that is among the `nearest` of its kind.
  bool HasLeaves(size_t nearest = SIZE_MAX) const;
  // Returns each leaf once: first those among the `nearest`, and then the most promising.
  size_t TakeLeaf(size_t nearest);

  // The result is valid until the next call.
  const LeafTarget& From(size_t home);

 private:
  struct Ranking {
    bool HasLeaves(size_t nearest) const { return !left.empty() && taken < nearest; }

    std::vector<std::pair<float, size_t>> left;  // Distances and leaves, as a heap.
    size_t taken = 0;
  };

  const VectorIndex* index_ = nullptr;
  std::vector<float> point_;
  Ranking home_;
  Ranking grown_;
  LeafTarget entered_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_VECTORS_VECTOR_INDEX_H_
