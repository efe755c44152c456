#include "sql/engine/expression/vectors/recall.h"

#include <algorithm>
#include <cmath>
#include <iterator>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/vectors/distances.h"
#include "sql/engine/expression/vectors/vector_index.h"
#include "sql/engine/types/plain_values.h"
#include "storage/coding.h"

namespace sql {
namespace {

// The recall of 200 probes errs by about 0.006. The margin keeps the true one above 0.95.
constexpr double kRecallOfProbes = 0.97;
constexpr size_t kProbesMin = 200;
constexpr size_t kProbesMax = 600;
constexpr size_t kFewNearest = 10;
constexpr size_t kManyNearest = 100;

// It orders points as the operator of the metric does.
float DistanceOfPoints(VectorMetric metric, FloatSpan a, FloatSpan b) {
  if (metric == VectorMetric::kInnerProduct) return -vectors::InnerProduct(a, b);
  if (metric == VectorMetric::kL1) return vectors::TaxicabDistance(a, b);
  const float squared = vectors::SquaredDistance(a, b);
  if (metric != VectorMetric::kJaccard) return squared;
  const float in_both = vectors::InnerProduct(a, b);
  return in_both > 0 ? squared / (squared + in_both) : 1;
}

// Equal distances share a rank, as in VectorTarget::TakeLeaf().
void AppendRanks(const std::vector<float>& distances, std::vector<uint32_t>* ranks) {
  std::vector<float> sorted = distances;
  std::ranges::sort(sorted);
  sorted.erase(std::ranges::unique(sorted).begin(), sorted.end());
  for (const float distance : distances) {
    const auto nearer = std::ranges::lower_bound(sorted, distance) - sorted.begin();
    ranks->push_back(static_cast<uint32_t>(nearer + 1));
  }
}

uint32_t RankThatReachesRecall(const std::vector<uint32_t>& ranks) {
  if (ranks.empty()) return 1;
  return ranks[static_cast<size_t>(kRecallOfProbes * static_cast<double>(ranks.size()))];
}

}  // namespace

size_t RecallMeasure::LeavesOf(const CentroidTree* tree, const GrownLeaves& grown) {
  return std::max(tree != nullptr ? tree->leaves.size() : 1, grown.leaves.size());
}

absl::StatusOr<RecallMeasure> RecallMeasure::Of(const CentroidTree* tree,
                                                const GrownLeaves& grown) {
  const std::string& bytes =
      grown.measure.empty() && tree != nullptr ? tree->measure : grown.measure;
  if (bytes.empty()) return RecallMeasure();
  storage::Decoder in(bytes);
  const RecallMeasure measure{in.TakeVarint(), in.TakeVarint(), in.TakeVarint(),
                              in.TakeVarint(), in.TakeVarint(), in.TakeVarint()};
  RETURN_IF_ERROR(in.Finish("the recall of a vector index"));
  if (measure.leaves == 0 || measure.for_ten == 0 || measure.for_hundred < measure.for_ten)
    return absl::DataLossError("the recall of a vector index is malformed");
  return measure;
}

std::string RecallMeasure::Encode() const {
  std::string bytes;
  for (const uint64_t value : {rows, leaves, next_number, for_ten, for_hundred, found_per_mille})
    storage::AppendVarint(value, &bytes);
  return bytes;
}

// Splits replace leaves both when an index grows and when its vectors drift.
bool RecallMeasure::IsOutdated(const CentroidTree* tree, const GrownLeaves& grown) const {
  const size_t now = LeavesOf(tree, grown);
  const auto first_new =
      std::ranges::lower_bound(grown.leaves, next_number, {}, &GrownLeaves::Leaf::number);
  const auto new_leaves = static_cast<size_t>(grown.leaves.end() - first_new);
  return now > kLeavesMin && (leaves == 0 || 3 * new_leaves > now);
}

// A larger index needs a smaller share of its leaves, so the measured share is enough.
size_t RecallMeasure::LeavesFor(double nearest, size_t leaves_now) const {
  if (leaves == 0) return kLeavesMin;
  const double tenfolds = std::log10(std::max(1.0, nearest / kFewNearest));
  const double each_tenfold = static_cast<double>(for_hundred) / static_cast<double>(for_ten);
  const auto now = static_cast<double>(leaves_now);
  const double needed = static_cast<double>(for_ten) * std::pow(each_tenfold, tenfolds) *
                        std::max(1.0, now / static_cast<double>(leaves));
  return std::max(kLeavesMin, static_cast<size_t>(std::lround(std::min(needed, now))));
}

RecallMeter::RecallMeter(VectorMetric metric, const CentroidTree* tree, const GrownLeaves* grown,
                         double share)
    : metric_(metric), tree_(tree), grown_(*grown), share_(share) {}

size_t RecallMeter::Scaled(size_t nearest) const {
  return static_cast<size_t>(std::max(1L, std::lround(share_ * static_cast<double>(nearest))));
}

std::vector<float>* RecallMeter::Offer(uint64_t number) {
  // With fewer neighbours for each probe, the same accuracy takes more probes.
  const size_t wanted = std::min(kProbesMax, kProbesMin * kFewNearest / Scaled(kFewNearest));
  ++offered_;
  const uint64_t place = probes_.size() < wanted ? probes_.size() : MixBits(offered_) % offered_;
  if (place >= wanted) return nullptr;
  if (place == probes_.size()) probes_.emplace_back();
  probes_[place].number = number;
  return &probes_[place].point;
}

void RecallMeter::RankLeaves(Probe* probe) const {
  std::vector<float> distances;
  distances.reserve(RecallMeasure::LeavesOf(tree_, grown_));
  for (size_t leaf = 0; leaf < home_leaves(); ++leaf)
    distances.push_back(DistanceToLeaf(metric_, probe->point, tree_->leaves[leaf].centroid));
  AppendRanks(distances, &probe->ranks);
  distances.clear();
  for (const GrownLeaves::Leaf& leaf : grown_.leaves)
    distances.push_back(DistanceToLeaf(metric_, probe->point, *leaf.centroid));
  AppendRanks(distances, &probe->ranks);
}

void RecallMeter::Compare(uint64_t number, size_t leaf, FloatSpan point) {
  if (leaf >= home_leaves()) {
    const GrownLeaves::Leaf* const grown = grown_.Find(leaf);
    if (grown == nullptr) return;
    leaf = home_leaves() + static_cast<size_t>(grown - grown_.leaves.data());
  }
  ++compared_;
  const size_t kept = Scaled(kManyNearest);
  for (Probe& probe : probes_) {
    if (probe.number == number) continue;
    if (probe.ranks.empty()) RankLeaves(&probe);
    const Neighbour neighbour(DistanceOfPoints(metric_, probe.point, point), probe.ranks[leaf]);
    std::vector<Neighbour>& heap = probe.neighbours;
    if (heap.size() == kept) {
      if (neighbour >= heap.front()) continue;
      std::ranges::pop_heap(heap);
      heap.pop_back();
    }
    heap.push_back(neighbour);
    std::ranges::push_heap(heap);
  }
}

std::vector<uint32_t> RecallMeter::RanksOfNearest(size_t nearest) const {
  std::vector<uint32_t> ranks;
  for (const Probe& probe : probes_) {
    for (size_t i = 0; i < std::min(Scaled(nearest), probe.neighbours.size()); ++i)
      ranks.push_back(probe.neighbours[i].second);
  }
  std::ranges::sort(ranks);
  return ranks;
}

RecallMeasure RecallMeter::Finish() {
  for (Probe& probe : probes_) std::ranges::sort(probe.neighbours);
  const std::vector<uint32_t> ranks = RanksOfNearest(kFewNearest);
  RecallMeasure measure{
      .rows = static_cast<uint64_t>(std::llround(static_cast<double>(compared_) / share_)),
      .leaves = RecallMeasure::LeavesOf(tree_, grown_),
      .next_number = grown_.next_number,
      .for_ten = RankThatReachesRecall(ranks)};
  measure.for_hundred =
      std::max<uint64_t>(measure.for_ten, RankThatReachesRecall(RanksOfNearest(kManyNearest)));
  const auto missed = std::ranges::upper_bound(ranks, measure.LeavesFor(0, measure.leaves));
  const auto found = static_cast<size_t>(std::distance(ranks.begin(), missed));
  measure.found_per_mille = ranks.empty() ? 1000 : 1000 * found / ranks.size();
  return measure;
}

absl::StatusOr<std::shared_ptr<const CentroidTree>> WithMeasure(
    const CentroidTree& tree, VectorMetric metric, const vectors::PointSample& sample) {
  const GrownLeaves none;
  const std::vector<FloatSpan> points = sample.points();
  RecallMeter meter(metric, &tree, &none,
                    static_cast<double>(points.size()) / static_cast<double>(sample.seen()));
  // Like the target of a search, a probe has not shaped the leaves.
  for (size_t i = 0; i < points.size(); i += vectors::PointSample::kHeldBackEvery) {
    if (std::vector<float>* const probe = meter.Offer(i))
      probe->assign(points[i].begin(), points[i].end());
  }
  for (size_t i = 0; i < points.size(); ++i) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    meter.Compare(i, vectors::LeafOf(tree, points[i]), points[i]);
  }
  return CentroidTree::Decode(tree.stored, meter.Finish().Encode());
}

}  // namespace sql
