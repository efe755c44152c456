#include "sql/engine/expression/vectors/vector_index.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <functional>
#include <limits>

#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/expression/vectors/clustering.h"
#include "sql/engine/expression/vectors/distances.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/extension_registrar.h"
#include "sql/engine/types/type_definition.h"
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

size_t DimensionsOfPoint(TypeId type, const Datum& value) {
  return FindRecordOfExtension<PointSource>(type)->dimensions(type, value);
}

std::vector<float> CoordinatesOfPoint(TypeId type, const Datum& value) {
  return FindRecordOfExtension<PointSource>(type)->coordinates(type, value);
}

}  // namespace

VectorIndex::VectorIndex(const Table& table, const Index& index)
    : id_(table.id, index.id),
      prefix_(IndexPrefix(table.id, index.id)),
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

size_t VectorIndex::dimensions() const {
  return tree_ != nullptr ? tree_->dimensions() : static_cast<size_t>(type_.modifier);
}

uint64_t VectorIndex::HomeRowsMax(size_t leaf, const GrownLeaves& grown) const {
  constexpr uint64_t kWaitingRows = 128;
  constexpr uint64_t kLowest = 16;
  constexpr uint64_t kHighest = 4000;
  // A search reads both kinds of leaves. So once most are grown, the others are kept nearly empty.
  if (grown.leaves.size() >= leaves()) return std::max(kLowest, kWaitingRows / leaves());
  if (tree_ == nullptr) return PlannedRows();
  // The estimate of a small leaf rests on few points, so none counts as below the average.
  return std::min(kHighest, std::max(PlannedRows() / leaves(), tree_->leaves[leaf].rows) * 5 / 2);
}

storage::Key VectorIndex::PrefixOf(size_t leaf) const {
  storage::Key prefix = prefix_;
  AppendBigEndian(uint64_t{leaf}, &prefix);
  return prefix;
}

size_t VectorIndex::LeafOfKey(absl::string_view entry) const {
  return BinaryReader(entry.substr(prefix_.size())).Read<uint64_t>().value_or(kNoDistanceLeaf);
}

storage::Key VectorIndex::KeyIn(size_t leaf, absl::string_view entry) const {
  const absl::string_view row = RowKeyOf(entry);
  return PrefixOf(leaf).append(row.data(), row.size());
}

std::string VectorIndex::EncodeAddress(size_t leaf) {
  std::string value;
  storage::AppendVarint(leaf, &value);
  return value;
}

absl::StatusOr<size_t> VectorIndex::DecodeAddress(absl::string_view value) {
  storage::Decoder in(value);
  const size_t leaf = in.TakeVarint();
  RETURN_IF_ERROR(in.Finish("an address in a vector index"));
  return leaf;
}

std::string VectorIndex::HomeEntry::Moved() const {
  return EncodeAddress(leaf).append(value.data(), value.size());
}

VectorIndex::HomeEntry VectorIndex::AtHome(size_t leaf, absl::string_view value) {
  if (leaf < GrownLeaves::kFirstNumber) return {leaf, value};
  storage::Decoder in(value);
  const size_t home = in.TakeVarint();
  return {home, in.rest()};
}

absl::StatusOr<std::vector<float>> VectorIndex::RoundedPointOf(HomeEntry entry) const {
  const auto [leaf, value] = entry;
  const bool of_bits = type_.id == TypeId::kBit;
  std::vector<float> point(dimensions());
  if (leaf >= leaves() ||
      value.size() < (of_bits ? (point.size() + 7) / 8 : kVectorEntryHeadBytes + point.size()))
    return absl::DataLossError("an entry of a vector index is malformed");
  if (of_bits) {
    for (size_t i = 0; i < point.size(); ++i)
      point[i] = static_cast<float>((static_cast<uint8_t>(value[i / 8]) >> (i % 8)) & 1);
    return point;
  }
  if (tree_ != nullptr) point = tree_->leaves[leaf].centroid;
  const Quantized offset{std::bit_cast<float>(storage::ReadFixed32(&value[0])),
                         std::string(value.substr(kVectorEntryHeadBytes))};
  for (size_t i = 0; i < point.size(); ++i) point[i] += offset.At(i);
  return point;
}

std::optional<std::vector<float>> VectorIndex::PointOf(const Datum& value) const {
  if (value.is_null()) return std::nullopt;
  const bool of_bits = type_.id == TypeId::kBit;
  if ((of_bits ? value.text().size() : DimensionsOfPoint(type_.id, value)) != dimensions())
    return std::nullopt;
  std::vector<float> point;
  if (of_bits) {
    for (const char digit : value.text()) point.push_back(digit == '1' ? 1 : 0);
    return point;
  }
  point = CoordinatesOfPoint(type_.id, value);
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
                             vectors::Norm(CoordinatesOfPoint(type_.id, value)) > 0);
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
  return target;
}

float VectorTarget::DistanceOf(FloatSpan centroid) const {
  return index_->metric_ == VectorMetric::kInnerProduct
             ? -vectors::InnerProduct(point_, centroid)
             : vectors::SquaredDistance(point_, centroid);
}

// The two kinds are ranked apart, because a new row may be far from the centroid of its home.
void VectorTarget::RankLeaves(const GrownLeaves& grown, size_t home_min, size_t grown_min) {
  Ranking ranking(index_->leaves());
  for (size_t leaf = 0; index_->tree_ != nullptr && leaf < ranking.size(); ++leaf)
    ranking[leaf] = {DistanceOf(index_->tree_->leaves[leaf].centroid), leaf};
  AddLeaves(std::exchange(ranking, {}), home_min);
  ranking.reserve(grown.leaves.size());
  for (const GrownLeaves::Leaf& leaf : grown.leaves)
    ranking.emplace_back(DistanceOf(*leaf.centroid), leaf.number);
  AddLeaves(std::move(ranking), grown_min);
  std::ranges::reverse(required_);
  std::ranges::make_heap(leaves_, std::greater());
}

void VectorTarget::AddLeaves(Ranking ranking, size_t required) {
  std::ranges::make_heap(ranking, std::greater());
  while (required > 0 && !ranking.empty()) {
    std::ranges::pop_heap(ranking, std::greater());
    const auto [distance, leaf] = ranking.back();
    ranking.pop_back();
    required_.push_back(leaf);
    // Equal vectors may fill many leaves, which count as one.
    if (ranking.empty() || ranking.front().first != distance) --required;
  }
  leaves_.insert(leaves_.end(), ranking.begin(), ranking.end());
}

size_t VectorTarget::TakeLeaf() {
  if (has_required_leaves()) {
    const size_t required = required_.back();
    required_.pop_back();
    return required;
  }
  std::ranges::pop_heap(leaves_, std::greater());
  const size_t leaf = leaves_.back().second;
  leaves_.pop_back();
  return leaf;
}

void VectorTarget::Enter(size_t leaf) {
  if (leaf >= index_->leaves() || std::exchange(entered_, leaf) == leaf) return;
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
  if (!entered_ ||
      stored.size() != (bits_.empty() ? kVectorEntryHeadBytes + point_.size() : bits_.size()))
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
