#include "sql/engine/expression/vectors/grown_leaves.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <optional>
#include <utility>

#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/vectors/clustering.h"
#include "sql/engine/expression/vectors/distances.h"
#include "storage/coding.h"

namespace sql {

std::string GrownLeaves::EncodeDirectory() const {
  std::string bytes;
  storage::AppendVarint(next_number, &bytes);
  size_t previous = kFirstNumber;
  for (const Leaf& leaf : leaves) {
    storage::AppendVarint(leaf.number - std::exchange(previous, leaf.number), &bytes);
    storage::AppendVarint(leaf.rows, &bytes);
  }
  return bytes;
}

absl::StatusOr<GrownLeaves> GrownLeaves::DecodeDirectory(std::string bytes) {
  GrownLeaves grown;
  if (bytes.empty()) return grown;
  grown.stored = std::move(bytes);
  storage::Decoder in(grown.stored);
  grown.next_number = in.TakeVarint();
  for (size_t number = kFirstNumber; !in.at_end();) {
    number += in.TakeVarint();
    const size_t lowest = grown.leaves.empty() ? kFirstNumber : grown.leaves.back().number + 1;
    if (number < lowest || number >= grown.next_number)
      return absl::DataLossError("the leaves in the directory of a vector index are out of order");
    grown.leaves.push_back({.number = number, .rows = in.TakeVarint()});
  }
  RETURN_IF_ERROR(in.Finish("the directory of a vector index"));
  return grown;
}

std::string GrownLeaves::EncodeCentroid(const std::vector<float>& centroid) {
  std::string bytes;
  for (const float value : centroid) storage::AppendFixed32(std::bit_cast<uint32_t>(value), &bytes);
  return bytes;
}

absl::StatusOr<GrownLeaves::Centroid> GrownLeaves::DecodeCentroid(absl::string_view bytes,
                                                                  size_t dimensions) {
  if (bytes.size() != dimensions * sizeof(float))
    return absl::DataLossError("a leaf of a vector index has no valid centroid");
  std::vector<float> centroid(dimensions);
  for (size_t i = 0; i < dimensions; ++i)
    centroid[i] = std::bit_cast<float>(storage::ReadFixed32(&bytes[i * sizeof(float)]));
  return std::make_shared<const std::vector<float>>(std::move(centroid));
}

const GrownLeaves::Leaf* GrownLeaves::Find(size_t number) const {
  const auto found = std::ranges::lower_bound(leaves, number, {}, &Leaf::number);
  return found != leaves.end() && found->number == number ? &*found : nullptr;
}

GrownLeaves::Leaf* GrownLeaves::Find(size_t number) {
  return const_cast<Leaf*>(std::as_const(*this).Find(number));
}

// A search compares all centroids, so the leaves of a large table are larger, as in a build.
uint64_t GrownLeaves::LeafRowsMax() const {
  constexpr double kInSmallTable = 160;
  constexpr double kInOneTransaction = 800;
  uint64_t rows = 0;
  for (const Leaf& leaf : leaves) rows += leaf.rows;
  return static_cast<uint64_t>(std::clamp(0.4 * std::sqrt(rows), kInSmallTable, kInOneTransaction));
}

void GrownLeaves::AddLeavesFor(const Points& points) {
  for (std::vector<float>& mean : vectors::MeansOfParts(points, LeafRowsMax() * 3 / 4)) {
    leaves.push_back({.number = next_number++,
                      .centroid = std::make_shared<const std::vector<float>>(std::move(mean))});
  }
}

std::vector<size_t> GrownLeaves::Assign(const Points& points, size_t except,
                                        uint64_t rows_max) const {
  std::vector<uint64_t> added(leaves.size());
  std::vector<size_t> numbers;
  numbers.reserve(points.size());
  for (const std::vector<float>& point : points) {
    std::optional<std::pair<float, size_t>> best;
    for (size_t i = 0; i < leaves.size(); ++i) {
      if (leaves[i].number == except || leaves[i].rows + added[i] >= rows_max) continue;
      const float distance = vectors::SquaredDistance(point, *leaves[i].centroid);
      if (!best || distance < best->first) best.emplace(distance, i);
    }
    CHECK(best.has_value()) << "no leaf has room";
    ++added[best->second];
    numbers.push_back(leaves[best->second].number);
  }
  return numbers;
}

}  // namespace sql
