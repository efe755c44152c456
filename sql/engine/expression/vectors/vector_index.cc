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
  target.entered_ = {.metric = index->metric_, .norm = vectors::Norm(target.point_)};
  if (index->type_.id == TypeId::kBit) target.entered_.bits = vectors::PackBits(value.text());
  return target;
}

float DistanceToLeaf(VectorMetric metric, FloatSpan point, FloatSpan centroid) {
  return metric == VectorMetric::kInnerProduct ? -vectors::InnerProduct(point, centroid)
                                               : vectors::SquaredDistance(point, centroid);
}

// The two kinds are ranked apart, because a new row may be far from the centroid of its home.
void VectorTarget::RankLeaves(const GrownLeaves& grown) {
  const CentroidTree* const tree = index_->tree_;
  home_ = grown_ = {};
  home_.left.resize(index_->leaves());
  for (size_t leaf = 0; tree != nullptr && leaf < home_.left.size(); ++leaf)
    home_.left[leaf] = {DistanceToLeaf(index_->metric_, point_, tree->leaves[leaf].centroid), leaf};
  grown_.left.reserve(grown.leaves.size());
  for (const GrownLeaves::Leaf& leaf : grown.leaves)
    grown_.left.emplace_back(DistanceToLeaf(index_->metric_, point_, *leaf.centroid), leaf.number);
  std::ranges::make_heap(home_.left, std::greater());
  std::ranges::make_heap(grown_.left, std::greater());
}

bool VectorTarget::HasLeaves(size_t nearest) const {
  return home_.HasLeaves(nearest) || grown_.HasLeaves(nearest);
}

size_t VectorTarget::TakeLeaf(size_t nearest) {
  if (!HasLeaves(nearest)) nearest = SIZE_MAX;
  const bool from_home = home_.HasLeaves(nearest) &&
                         (!grown_.HasLeaves(nearest) || home_.left.front() < grown_.left.front());
  Ranking& ranking = from_home ? home_ : grown_;
  std::ranges::pop_heap(ranking.left, std::greater());
  const auto [distance, leaf] = ranking.left.back();
  ranking.left.pop_back();
  // Equal vectors may fill many leaves, which count as one.
  if (ranking.left.empty() || ranking.left.front().first != distance) ++ranking.taken;
  return leaf;
}

const LeafTarget& VectorTarget::From(size_t home) {
  if (std::exchange(entered_.home, home) == home) return entered_;
  if (home >= index_->leaves()) {
    entered_.point.clear();
  } else if (index_->metric_ != VectorMetric::kInnerProduct) {
    entered_.point = index_->OffsetIn(home, point_);
  } else {
    entered_.point = point_;
    if (index_->tree_ != nullptr) {
      const FloatSpan centroid = index_->tree_->leaves[home].centroid;
      entered_.centroid_product = vectors::InnerProduct(point_, centroid) +
                                  kSumErrorMax * entered_.norm * vectors::Norm(centroid);
    }
  }
  entered_.rounded = vectors::ShortPoint::Of(entered_.point);
  return entered_;
}

// The bounds follow from the triangle inequality, and from that of Cauchy and Schwarz.
double LeafTarget::LeastDistance(absl::string_view stored) const {
  using enum VectorMetric;
  // The entry of a value without a point is empty.
  if (stored.size() != (bits.empty() ? kVectorEntryHeadBytes + point.size() : bits.size()))
    return -std::numeric_limits<double>::infinity();
  if (metric == kHamming) return vectors::HammingDistance(bits, stored);
  if (metric == kJaccard) return vectors::JaccardDistance(bits, stored);
  const auto scale = std::bit_cast<float>(storage::ReadFixed32(&stored[0]));
  const auto error = std::bit_cast<float>(storage::ReadFixed32(&stored[sizeof(float)]));
  const absl::string_view codes = stored.substr(kVectorEntryHeadBytes);
  if (metric == kL1)
    return std::max(0.0,
                    vectors::TaxicabDistance(point, scale, codes) * (1 - kSumErrorMax) - error);
  const auto [product, squares] = rounded.SumsWith(scale, codes);
  if (metric == kInnerProduct) {
    return -(centroid_product + product) - (norm + kPointNormMin) * error -
           rounded.error * std::sqrt(squares);
  }
  const double apart = std::sqrt(std::max(0.0, rounded.squares - 2 * product + squares));
  const double least = std::max(0.0, apart * (1 - kSumErrorMax) - error - rounded.error);
  // For vectors of length 1, the cosine distance is half the square of the Euclidean one.
  return metric == kCosine ? least * least / 2 - kSumErrorMax : least;
}

}  // namespace sql
