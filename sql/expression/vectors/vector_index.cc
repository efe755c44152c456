#include "sql/expression/vectors/vector_index.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <functional>
#include <limits>

#include "runtime/check.h"
#include "sql/catalog/key_space.h"
#include "sql/expression/vectors/clustering.h"
#include "sql/expression/vectors/distances.h"
#include "sql/types/binary_format.h"
#include "sql/types/type_definition.h"
#include "storage/coding.h"

namespace sql {
namespace {

// The squares of norms between these fit a float with room to spare.
constexpr double kPointNormMin = 1e-15;
constexpr double kPointNormMax = 1e15;
// This exceeds the relative error of a sum in distances.h.
constexpr double kSumErrorMax = 2e-5;
// A value starts with its scale and its error.
constexpr size_t kVectorEntryHeadBytes = 2 * sizeof(float);

}  // namespace

VectorIndex::VectorIndex(const Table& table, const Index& index)
    : prefix_(IndexPrefix(table.id, index.id)),
      type_(BaseTypeOf(table.columns[index.columns.front().column].type)),
      tree_(index.centroids.get()) {
  const IndexClass* const found =
      FindIndexClass(index.method, index.columns.front().operator_class, type_);
  CHECK(found != nullptr) << index.name << " has no operator class";
  metric_ = found->metric;
}

uint64_t VectorIndex::PlannedRows() const {
  return tree_ != nullptr ? tree_->rows : vectors::kClusteredRowsMin;
}

// The estimate of a small leaf rests on few points, so none counts as below the average.
uint64_t VectorIndex::PlannedRowsOf(size_t leaf) const {
  return std::max(PlannedRows() / leaves(), tree_ != nullptr ? tree_->leaves[leaf].rows : 0);
}

storage::Key VectorIndex::PrefixOf(size_t leaf) const {
  storage::Key prefix = prefix_;
  AppendBigEndian(uint64_t{leaf}, &prefix);
  return prefix;
}

std::optional<std::vector<float>> VectorIndex::PointOf(const Datum& value) const {
  if (value.is_null()) return std::nullopt;
  const bool of_bits = type_.id == TypeId::kBit;
  const size_t dimensions = of_bits ? value.text().size() : DimensionsOf(type_.id, value);
  if (dimensions != (tree_ != nullptr ? tree_->dimensions() : static_cast<size_t>(type_.modifier)))
    return std::nullopt;
  std::vector<float> point;
  if (of_bits) {
    for (const char digit : value.text()) point.push_back(digit == '1' ? 1 : 0);
    return point;
  }
  point = Embedding::Of(type_.id, value).values;
  const double norm = vectors::Norm(point);
  if (norm > kPointNormMax) return std::nullopt;
  if (metric_ != VectorMetric::kCosine) return point;
  if (norm < kPointNormMin) return std::nullopt;
  for (float& element : point) element = static_cast<float>(element / norm);
  return point;
}

std::vector<float> VectorIndex::OffsetIn(size_t leaf, std::vector<float> point) const {
  if (tree_ != nullptr)
    std::ranges::transform(point, tree_->leaves[leaf].centroid, point.begin(), std::minus());
  return point;
}

size_t VectorIndex::Place(const Datum& value, std::string* stored) const {
  stored->clear();
  std::optional<std::vector<float>> point = PointOf(value);
  if (!point) {
    const bool has_distance =
        !value.is_null() && (metric_ != VectorMetric::kCosine ||
                             vectors::Norm(Embedding::Of(type_.id, value).values) > 0);
    return has_distance ? 0 : kNoDistanceLeaf;
  }
  const size_t leaf = tree_ != nullptr ? vectors::LeafOf(*tree_, *point) : 0;
  if (type_.id == TypeId::kBit) {
    *stored = vectors::PackBits(value.text());
    return leaf;
  }
  const std::vector<float> offset = OffsetIn(leaf, *std::move(point));
  const auto [scale, codes] = Quantized::Of(offset);
  const auto distance_at = [&](float factor) -> double {
    return metric_ == VectorMetric::kL1
               ? vectors::TaxicabDistance(offset, factor, codes)
               : std::sqrt(vectors::SquaredDistance(offset, factor, codes));
  };
  const double error = distance_at(scale) + kSumErrorMax * distance_at(0) + kPointNormMin;
  storage::AppendFixed32(std::bit_cast<uint32_t>(scale), stored);
  storage::AppendFixed32(std::bit_cast<uint32_t>(static_cast<float>(error)), stored);
  stored->append(codes);
  return leaf;
}

std::optional<VectorTarget> VectorTarget::Of(const VectorIndex* index, const Datum& value) {
  std::optional<std::vector<float>> point = index->PointOf(value);
  if (!point) return std::nullopt;
  VectorTarget target;
  target.index_ = index;
  target.point_ = *std::move(point);
  target.norm_ = vectors::Norm(target.point_);
  if (index->type_.id == TypeId::kBit) target.bits_ = vectors::PackBits(value.text());
  target.leaves_.resize(index->leaves());
  for (size_t leaf = 0; index->tree_ != nullptr && leaf < index->leaves(); ++leaf) {
    const FloatSpan centroid = index->tree_->leaves[leaf].centroid;
    target.leaves_[leaf] = {index->metric_ == VectorMetric::kInnerProduct
                                ? -vectors::InnerProduct(target.point_, centroid)
                                : vectors::SquaredDistance(target.point_, centroid),
                            leaf};
  }
  std::ranges::make_heap(target.leaves_, std::greater());
  return target;
}

size_t VectorTarget::TakeLeaf() {
  std::ranges::pop_heap(leaves_, std::greater());
  const size_t leaf = leaves_.back().second;
  leaves_.pop_back();
  return leaf;
}

void VectorTarget::Enter(size_t leaf) {
  if (leaf == VectorIndex::kNoDistanceLeaf) return;
  if (index_->metric_ != VectorMetric::kInnerProduct) {
    offset_ = index_->OffsetIn(leaf, point_);
  } else if (index_->tree_ != nullptr) {
    const FloatSpan centroid = index_->tree_->leaves[leaf].centroid;
    centroid_product_ =
        vectors::InnerProduct(point_, centroid) + kSumErrorMax * norm_ * vectors::Norm(centroid);
  }
}

// The bounds follow from the triangle inequality, and from that of Cauchy and Schwarz.
double VectorTarget::LeastDistance(absl::string_view stored) const {
  using enum VectorMetric;
  // The entry of a value without a point is empty.
  if (stored.size() != (bits_.empty() ? kVectorEntryHeadBytes + point_.size() : bits_.size()))
    return -std::numeric_limits<double>::infinity();
  const VectorMetric metric = index_->metric_;
  if (metric == kHamming) return vectors::HammingDistance(bits_, stored);
  if (metric == kJaccard) return vectors::JaccardDistance(bits_, stored);
  const auto scale = std::bit_cast<float>(storage::ReadFixed32(&stored[0]));
  const auto error = std::bit_cast<float>(storage::ReadFixed32(&stored[sizeof(float)]));
  const absl::string_view codes = stored.substr(kVectorEntryHeadBytes);
  if (metric == kInnerProduct) {
    return -(centroid_product_ + vectors::InnerProduct(point_, scale, codes)) -
           (norm_ + kPointNormMin) * error;
  }
  const double rounded = metric == kL1 ? vectors::TaxicabDistance(offset_, scale, codes)
                                       : std::sqrt(vectors::SquaredDistance(offset_, scale, codes));
  const double least = std::max(0.0, rounded * (1 - kSumErrorMax) - error);
  // For vectors of length 1, the cosine distance is half the square of the Euclidean one.
  return metric == kCosine ? least * least / 2 - kSumErrorMax : least;
}

}  // namespace sql
