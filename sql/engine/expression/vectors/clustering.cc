#include "sql/engine/expression/vectors/clustering.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/vectors/distances.h"
#include "sql/engine/types/plain_values.h"

namespace sql::vectors {
namespace {

using Points = std::vector<FloatSpan>;

constexpr double kLeafRows = 100;
constexpr size_t kSampledPerLeaf = 48;
constexpr size_t kSampledPerLeafMin = 16;
constexpr size_t kSampleBytesMax = 128 << 20;
// This counts the elements of all centroids. The tree stores one byte for each.
constexpr size_t kTreeElementsMax = 2 << 20;
// A shorter vector counts as this long, because it has other costs too.
constexpr size_t kCountedDimensionsMin = 128;

size_t SampledBytesOf(size_t dimensions) {
  return sizeof(float) * std::max(dimensions, kCountedDimensionsMin);
}

// A search compares all leaves, so in a large table their number and their size both grow.
size_t LeavesFor(uint64_t rows, size_t dimensions) {
  const auto count = static_cast<double>(rows);
  const auto leaves = static_cast<size_t>(std::min(count / kLeafRows, 4 * std::sqrt(count)));
  return std::min(leaves, kTreeElementsMax / std::max(dimensions, kCountedDimensionsMin));
}

std::vector<float> MeanOf(const Points& points) {
  // The differences from the first point lose fewer digits than the points would.
  const FloatSpan first = points.front();
  std::vector<float> mean(first.size());
  for (const FloatSpan point : points) {
    for (size_t i = 0; i < mean.size(); ++i) mean[i] += point[i] - first[i];
  }
  for (size_t i = 0; i < mean.size(); ++i)
    mean[i] = first[i] + mean[i] / static_cast<float>(points.size());
  return mean;
}

std::vector<std::vector<float>> MeansOf(const std::vector<Points>& groups) {
  std::vector<std::vector<float>> means;
  means.reserve(groups.size());
  for (const Points& group : groups) means.push_back(MeanOf(group));
  return means;
}

// Divides the points into at most `count` groups by k-means. It starts from runs of equal length.
std::vector<Points> Divide(const Points& points, size_t count) {
  constexpr int kRounds = 3;
  std::vector<Points> groups(count);
  for (size_t i = 0; i < points.size(); ++i) groups[i * count / points.size()].push_back(points[i]);
  for (int round = 0; round < kRounds; ++round) {
    const std::vector<std::vector<float>> means = MeansOf(groups);
    std::vector<float> distances(means.size());
    for (Points& group : groups) group.clear();
    for (const FloatSpan point : points) {
      for (size_t i = 0; i < means.size(); ++i) distances[i] = SquaredDistance(point, means[i]);
      groups[std::ranges::min_element(distances) - distances.begin()].push_back(point);
    }
    std::erase_if(groups, [](const Points& group) { return group.empty(); });
  }
  return groups;
}

// Returns a tree with a leaf for each group.
CentroidTree TreeOver(const std::vector<Points>& groups) {
  const std::vector<std::vector<float>> means = MeansOf(groups);
  const auto branches = static_cast<size_t>(std::sqrt(means.size()));
  CentroidTree tree;
  for (const Points& branch : Divide(Points(means.begin(), means.end()), branches)) {
    tree.branches.push_back(
        {MeanOf(branch), tree.leaves.size(), tree.leaves.size() + branch.size()});
    for (const FloatSpan mean : branch) tree.leaves.push_back({{mean.begin(), mean.end()}});
  }
  return tree;
}

absl::StatusOr<std::vector<Points>> GroupByLeaf(const CentroidTree& tree, const Points& points) {
  std::vector<Points> groups(tree.leaves.size());
  for (const FloatSpan point : points) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    groups[LeafOf(tree, point)].push_back(point);
  }
  return groups;
}

// Splits the groups that have far more points than `size`, and drops those that have far fewer.
std::vector<Points> Balanced(std::vector<Points> groups, size_t size) {
  std::vector<Points> balanced;
  for (Points& group : groups) {
    if (group.size() > 2 * size) {
      for (Points& half : Divide(group, 2)) balanced.push_back(std::move(half));
    } else if (8 * group.size() > size) {
      balanced.push_back(std::move(group));
    }
  }
  return balanced;
}

}  // namespace

size_t LeafOf(const CentroidTree& tree, FloatSpan point) {
  constexpr size_t kBranchesSearched = 8;
  std::vector<std::pair<float, size_t>> branches;
  branches.reserve(tree.branches.size());
  for (const CentroidTree::Branch& branch : tree.branches)
    branches.emplace_back(SquaredDistance(point, branch.centroid), branches.size());
  std::ranges::sort(branches);
  branches.resize(std::min(branches.size(), kBranchesSearched));
  std::pair<float, size_t> best = {std::numeric_limits<float>::infinity(), 0};
  for (const auto& [distance, number] : branches) {
    const CentroidTree::Branch& branch = tree.branches[number];
    for (size_t leaf = branch.first_leaf; leaf < branch.end_leaf; ++leaf)
      best = std::min(best, {SquaredDistance(point, tree.leaves[leaf].centroid), leaf});
  }
  return best.second;
}

std::vector<std::vector<float>> MeansOfParts(const std::vector<std::vector<float>>& points,
                                             size_t size_max) {
  std::vector<Points> parts = {Points(points.begin(), points.end())};
  for (size_t i = 0; i < parts.size(); ++i) {
    while (parts[i].size() > size_max) {
      std::vector<Points> halves = Divide(parts[i], 2);
      if (halves.size() == 1) {
        const auto middle = parts[i].begin() + std::ssize(parts[i]) / 2;
        halves = {Points(parts[i].begin(), middle), Points(middle, parts[i].end())};
      }
      parts[i] = std::move(halves.front());
      parts.push_back(std::move(halves.back()));
    }
  }
  return MeansOf(parts);
}

size_t PointSample::bytes() const {
  return points_.empty() ? 0 : points_.size() * SampledBytesOf(points_.front().second.size());
}

std::vector<FloatSpan> PointSample::points() const {
  Points points;
  points.reserve(points_.size());
  for (const auto& [number, point] : points_) points.emplace_back(point);
  return points;
}

void PointSample::Add(std::vector<float> point) {
  const size_t dimensions = point.size();
  const uint64_t number = MixBits(++seen_);
  if (number > number_max_) return;
  points_.emplace_back(number, std::move(point));
  std::ranges::push_heap(points_);
  const size_t fitting = std::min(bytes_max_, kSampleBytesMax) / SampledBytesOf(dimensions);
  const size_t wanted =
      std::clamp<size_t>(fitting, kSampledPerLeafMin,
                         kClusteredRowsMin + kSampledPerLeaf * LeavesFor(seen_, dimensions));
  if (points_.size() <= wanted) return;
  std::ranges::pop_heap(points_);
  number_max_ = points_.back().first;
  points_.pop_back();
}

absl::StatusOr<std::shared_ptr<const CentroidTree>> PointSample::Cluster() {
  constexpr size_t kRounds = 10;
  if (seen_ < kClusteredRowsMin) return nullptr;
  std::ranges::sort(points_);
  // The points that shape the leaves fill them more evenly than others do. So some are held back,
  // and tell how many rows each leaf will get.
  Points shaping;
  Points held_back;
  for (size_t i = 0; i < points_.size(); ++i)
    (i % kHeldBackEvery == 0 ? held_back : shaping).emplace_back(points_[i].second);
  const size_t leaves =
      std::min(LeavesFor(seen_, shaping.front().size()), points_.size() / kSampledPerLeafMin);
  // The points are in a random order. Leaves that start from single points find the small groups of
  // similar rows, which halving would scatter.
  std::vector<Points> groups;
  groups.reserve(leaves);
  for (size_t i = 0; i < leaves; ++i) groups.push_back({shaping[i]});
  CentroidTree tree;
  for (size_t round = 1; !groups.empty(); ++round) {
    tree = TreeOver(groups);
    if (round == kRounds) break;
    ASSIGN_OR_RETURN(groups, GroupByLeaf(tree, shaping));
    groups = Balanced(std::move(groups), shaping.size() / std::max<size_t>(leaves, 1));
  }
  ASSIGN_OR_RETURN(const auto rounded, CentroidTree::Decode(tree.Encode()));
  ASSIGN_OR_RETURN(groups, GroupByLeaf(*rounded, held_back));
  for (size_t leaf = 0; leaf < groups.size(); ++leaf)
    tree.leaves[leaf].rows = groups[leaf].size() * seen_ / held_back.size();
  return CentroidTree::Decode(tree.Encode());
}

}  // namespace sql::vectors
